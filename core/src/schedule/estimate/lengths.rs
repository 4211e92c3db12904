//! Estimates the work count ("length") of a job's units from their position in its parameter grid.
//!
//! In a sweep from p = 3 to p = 4,999, units may differ by a factor of ten thousand, while
//! neighbours hardly differ. So a unit's length is modelled as a product: one factor for the job,
//! and one per axis for the band of values that the unit is in. Each report moves the factors
//! towards its own length. The bands with the fewest samples are the least certain, so they take
//! most of the correction.

use super::log::{DOUBLE, Log};
use crate::job::shape::{Band, GridAxis, Shape};

/// Maximum number of bands per axis. Each band has its own factor.
const BANDS_MAX: u32 = 32;

/// A band's weight stops falling after about this many reports, so its factor can still change.
const SAMPLES_MAX: i32 = 1_024;

/// A band without samples is weighted as if it had seen this many reports.
const PRIOR_SAMPLES: i32 = 16;

/// An extrapolated trend changes a length at most 64-fold.
const TREND_MAX: i32 = 6 * DOUBLE;

/// The length model of one job.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Lengths {
    samples: u32,
    /// The length of the first reported unit.
    base: Log,
    axes: Vec<Axis>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Axis {
    grid_axis: GridAxis,
    bands: Vec<BandStats>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct BandStats {
    samples: i32,
    factor: Log,
}

/// The bands of all axes, each with its number.
pub(super) struct Bands {
    /// Bands without samples.
    pub(super) unsampled: Vec<(u32, Band)>,
    /// Bands with samples, longest units first.
    pub(super) sampled: Vec<(u32, Band)>,
    /// The estimated length of the longest unit.
    pub(super) longest: Log,
    /// The largest ratio between two bands of one axis, as a logarithm.
    pub(super) spread: i32,
}

impl Lengths {
    #[must_use]
    pub(super) fn new(shape: &Shape) -> Self {
        let axis = |grid_axis: GridAxis| {
            let bands = grid_axis.count.min(BANDS_MAX) as usize;
            Axis { grid_axis, bands: vec![BandStats::default(); bands] }
        };
        Self { samples: 0, base: Log::default(), axes: shape.axes().map(axis).collect() }
    }

    #[must_use]
    pub(super) fn sample_count(&self) -> u32 {
        self.samples
    }

    /// The unit's estimated length. Meaningless before the first report.
    #[must_use]
    pub(super) fn estimate(&self, index: u32) -> Log {
        self.axes.iter().fold(self.base, |sum, axis| sum.times(axis.factor(axis.band_index(index))))
    }

    /// The factor by which the unit differs from its [estimate](Self::estimate) if the trend of
    /// each axis continues into its bands without samples.
    pub(super) fn trend(&self, index: u32) -> Log {
        let trends = self.axes.iter().map(|axis| axis.trend(axis.band_index(index)));
        trends.fold(Log::default(), Log::times)
    }

    /// Whether the unit's band has a sample on every axis.
    pub(super) fn has_samples_near(&self, index: u32) -> bool {
        self.axes.iter().all(|axis| axis.bands[axis.band_index(index)].samples > 0)
    }

    /// Records the length of a reported unit.
    pub(super) fn record(&mut self, index: u32, length: Log) {
        self.samples = self.samples.saturating_add(1);
        if self.samples == 1 {
            self.base = length;
        }
        let error = length.over(self.estimate(index)).0;
        let weights: i32 = self.axes.iter().map(|axis| axis.weight(axis.band_index(index))).sum();
        for axis in &mut self.axes {
            let at = axis.band_index(index);
            let (factor, weight) = (axis.factor(at), axis.weight(at));
            let band = &mut axis.bands[at];
            // The cap limits the effect of an outlier on a band that has samples.
            let step = if band.samples == 0 { error } else { error.clamp(-DOUBLE, DOUBLE) / 2 };
            band.factor = factor.times(Log(step * weight / weights));
            band.samples = (band.samples + 1).min(SAMPLES_MAX);
        }
    }

    pub(super) fn bands(&self) -> Bands {
        let (mut unsampled, mut sampled) = (Vec::new(), Vec::new());
        let (mut longest, mut spread) = (self.base, 0);
        for (axis, first_number) in self.axes.iter().zip((0_u32..).step_by(BANDS_MAX as usize)) {
            for (at, band) in (0_u32..).zip(&axis.bands) {
                let numbered = (first_number + at, axis.band(at));
                match band.samples {
                    0 => unsampled.push(numbered),
                    _ => sampled.push((band.factor, numbered)),
                }
            }
            let factors = axis.bands.iter().filter(|band| band.samples > 0);
            let factors = factors.map(|band| band.factor);
            if let (Some(max), Some(min)) = (factors.clone().max(), factors.min()) {
                longest = longest.times(max);
                spread = spread.max(max.over(min).0);
            }
        }
        sampled.sort_by_key(|(factor, (number, _))| (std::cmp::Reverse(*factor), *number));
        let sampled = sampled.into_iter().map(|(_, numbered)| numbered).collect();
        Bands { unsampled, sampled, longest, spread }
    }
}

impl Axis {
    /// The range of axis values in band `at`.
    fn band(&self, at: u32) -> Band {
        let bands = self.bands.len() as u64;
        // The smallest value that `band_index` maps to this band.
        let first = |at: u32| {
            let value = (u64::from(at) * u64::from(self.grid_axis.count)).div_ceil(bands.max(1));
            u32::try_from(value).unwrap_or(u32::MAX)
        };
        Band { place: self.grid_axis, from: first(at), to: first(at + 1) }
    }

    fn band_index(&self, index: u32) -> usize {
        let at = u64::from(self.grid_axis.value(index)) * self.bands.len() as u64;
        usize::try_from(at / u64::from(self.grid_axis.count.max(1))).unwrap_or(0)
    }

    /// The share of a correction that band `at` takes, relative to the unit's other bands. The
    /// bands of a short axis fill faster without being more certain, so their samples count less.
    fn weight(&self, at: usize) -> i32 {
        let bands = i32::try_from(self.bands.len()).unwrap_or(1);
        let samples = (self.bands[at].samples * bands).min(SAMPLES_MAX);
        SAMPLES_MAX * PRIOR_SAMPLES / (PRIOR_SAMPLES + samples)
    }

    /// Extrapolates from the nearer half of the sampled bands to a band beyond them.
    fn trend(&self, at: usize) -> Log {
        if self.bands[at].samples > 0 {
            return Log::default();
        }
        let sampled = (0_i32..).zip(&self.bands).filter(|(_, band)| band.samples > 0);
        let sampled: Vec<(i32, i32)> = sampled.map(|(at, band)| (at, band.factor.0)).collect();
        let (at, middle) = (i32::try_from(at).unwrap_or(0), sampled.len() / 2);
        let (edge, inner) = match sampled[..] {
            [first, _, _, _, ..] if at < first.0 => (first, sampled[middle]),
            [_, _, _, .., last] if at > last.0 => (last, sampled[middle]),
            _ => return Log::default(),
        };
        let change = (edge.1 - inner.1) * (at - edge.0) / (edge.0 - inner.0);
        // Noise goes up and down, so its net change is a small part of all its steps.
        let steps = sampled.windows(2).map(|pair| i64::from(pair[1].1 - pair[0].1));
        let (net, all) = (steps.clone().sum::<i64>(), steps.map(i64::abs).sum::<i64>().max(1));
        let damped = i64::from(change.clamp(-TREND_MAX, TREND_MAX)) * net / all * net / all;
        Log(i32::try_from(damped).unwrap_or(0))
    }

    /// The factor of band `at`, or of the nearest band that has samples.
    fn factor(&self, at: usize) -> Log {
        let sampled = |at: usize| self.bands.get(at).filter(|band| band.samples > 0);
        let nearest = (0..self.bands.len())
            .find_map(|gap| sampled(at + gap).or_else(|| sampled(at.checked_sub(gap)?)));
        nearest.map_or_else(Log::default, |band| band.factor)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Records the `samples`, then asserts that no estimate is off by a ratio above `percent`.
    fn assert_accuracy(axes: &[u32], length: impl Fn(u32) -> u64, samples: &[u32], percent: u64) {
        let mut model = Lengths::new(&Shape::new(axes.iter().copied()));
        for index in samples {
            model.record(*index, Log::new(length(*index)));
        }
        for index in 0..axes.iter().product() {
            let (actual, estimate) = (length(index), model.estimate(index).value().max(1));
            let ratio = actual.max(estimate) * 100 / actual.min(estimate);
            assert!(ratio <= percent, "unit {index} has length {actual}, estimated {estimate}");
        }
    }

    /// The indexes of `count` evenly spaced units out of `total`.
    fn evenly_spaced(total: u32, count: u32) -> Vec<u32> {
        (0..count).map(|nth| (nth * 2 + 1) * total / (count * 2)).collect()
    }

    #[test]
    fn few_reports_suffice_for_a_sweep_over_four_orders_of_magnitude() {
        let length = |index: u32| u64::from(index + 10).pow(2) * 1_000;
        assert_accuracy(&[5_000], |index| length(index + 500), &evenly_spaced(5_000, 64), 140);
    }

    #[test]
    fn inner_axis_can_determine_the_length() {
        let length = |index: u32| 1_000_000_u64 << (index % 10);
        assert_accuracy(&[50, 10], length, &evenly_spaced(500, 167), 130);
    }

    #[test]
    fn first_report_of_a_band_is_not_attributed_to_a_well_sampled_axis() {
        let length = |index: u32| 1_000_000_u64 << (index % 10);
        let shortest = (0..500).step_by(10);
        let samples: Vec<u32> = shortest.cycle().take(250).chain(1..10).collect();
        assert_accuracy(&[50, 10], length, &samples, 130);
    }

    #[test]
    fn bands_are_sorted_by_length_and_contain_their_units() {
        let mut model = Lengths::new(&Shape::new([100, 7]));
        assert_eq!(model.bands().unsampled.len(), 32 + 7);
        (0..700).for_each(|index| model.record(index, Log::new(1 << (10 + index % 7))));
        let bands = model.bands();
        assert!(bands.unsampled.is_empty() && bands.spread > DOUBLE * 4, "{}", bands.spread);
        let longest: Vec<_> = bands.sampled[..3].iter().filter_map(|(_, it)| it.unit(0)).collect();
        assert_eq!(longest, [6, 5, 4]);
        let axis = &model.axes[1];
        for at in 0..32 {
            let band = axis.band(at);
            let units = (0..band.units(700)).filter_map(|nth| band.unit(nth));
            assert!(units.into_iter().all(|index| axis.band_index(index) == at as usize));
        }
    }

    #[test]
    fn one_report_suffices_for_equal_units() {
        assert_accuracy(&[100, 100], |_| 5_000_000, &[7], 101);
        assert_accuracy(&[1], |_| 12, &[0], 101);
    }

    #[test]
    fn single_outlier_has_little_effect() {
        let mut model = Lengths::new(&Shape::new([1_000]));
        (0..20).for_each(|_| model.record(5, Log::new(1_000)));
        model.record(5, Log::new(1_000_000));
        assert!(model.estimate(5).value() < 3_000);
    }
}
