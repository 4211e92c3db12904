//! The drift search: sums power along every line, and converts the sums to signal-to-noise ratios.

use std::ops::Range;

use thiserror::Error;

use crate::filterbank::Header;
use crate::plane::Plane;
use crate::robust::median_and_sigma;
use crate::taylor;

/// Maximum number of Taylor trees per direction. Faster drifts are too smeared to detect anyway.
const BLOCKS_MAX: f64 = 64.0;

/// A straight line through the observation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Line {
    /// The line's channel in the first row.
    pub channel: usize,
    /// The number of channels that the line moves over [`Search::rows`] rows.
    pub drift: i64,
}

/// The strongest line that starts in a given channel.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub struct Best {
    /// The line's drift, in channels.
    pub drift: i64,
    /// The line's signal-to-noise ratio, relative to all lines with the same drift.
    pub snr: f32,
}

/// The result of a drift search.
#[derive(Debug, Clone)]
pub struct Search {
    /// Number of rows in the observation, rounded up to a power of two.
    rows: usize,
    /// The best line from each channel.
    best: Vec<Best>,
    /// Median and standard deviation of the sums for each drift, starting at `drift_min`.
    noise: Vec<(f32, f32)>,
    drift_min: i64,
    hz_s_per_drift: f64,
}

/// Invalid search parameters.
#[derive(Debug, Error, PartialEq)]
pub enum SearchError {
    /// The requested drift rate is too high for the observation.
    #[error("--max-drift is {asked} Hz/s: {most:.3} at most can be seen in this observation")]
    TooFast {
        /// The requested maximum drift rate, in Hz/s.
        asked: f64,
        /// The highest drift rate that this observation supports, in Hz/s.
        most: f64,
    },
}

impl Search {
    /// Searches all positive and negative drift rates up to `max_drift_hz_s`.
    ///
    /// # Errors
    /// If the drift rate would smear a signal over more than 64 channels per row.
    pub fn run(plane: &Plane, header: &Header, max_drift_hz_s: f64) -> Result<Self, SearchError> {
        let rows = plane.rows().next_power_of_two();
        let steps = as_i64(rows - 1);
        let hz_s_per_drift = header.foff_mhz * 1e6 / (header.tsamp_s * as_f64(steps));
        let per_block = hz_s_per_drift.abs() * as_f64(steps);
        if max_drift_hz_s > per_block * BLOCKS_MAX {
            let most = per_block * BLOCKS_MAX;
            return Err(SearchError::TooFast { asked: max_drift_hz_s, most });
        }
        // The maximum drift in whole channels. The check above keeps the quotient small.
        #[expect(clippy::cast_possible_truncation, reason = "at most 64 times the rows")]
        let drift_max = (max_drift_hz_s / hz_s_per_drift.abs()) as i64;
        let mut search = Self {
            rows,
            best: vec![Best::default(); plane.channels()],
            noise: Vec::new(),
            drift_min: -drift_max,
            hz_s_per_drift,
        };
        for block in (-drift_max).div_euclid(steps)..=drift_max.div_euclid(steps) {
            let first = block * steps;
            let drifts = first.max(-drift_max)..(first + steps).min(drift_max + 1);
            search.add_block(plane, block, &drifts);
        }
        Ok(search)
    }

    /// Shears the plane by `block` channels per row, and searches one Taylor tree's drifts.
    fn add_block(&mut self, plane: &Plane, block: i64, drifts: &Range<i64>) {
        let sums = taylor::tree(sheared(plane, self.rows, block));
        let mut scratch = Vec::with_capacity(plane.channels());
        for drift in drifts.clone() {
            let row = usize::try_from(drift - block * as_i64(self.rows - 1)).unwrap_or(0);
            let sums = sums.row(row);
            let (median, sigma) = median_and_sigma(sums, &mut scratch);
            self.noise.push((median, sigma));
            if sigma <= 0.0 {
                continue;
            }
            for (best, &sum) in self.best.iter_mut().zip(sums) {
                let snr = (sum - median) / sigma;
                if snr > best.snr {
                    *best = Best { drift, snr };
                }
            }
        }
    }

    /// The best line from each channel.
    #[must_use]
    pub fn best(&self) -> &[Best] {
        &self.best
    }

    /// The rows over which a line's drift is counted, a power of two.
    #[must_use]
    pub fn rows(&self) -> usize {
        self.rows
    }

    /// Converts a drift to Hz/s; negative if the frequency falls.
    #[must_use]
    pub fn drift_hz_s(&self, drift: i64) -> f64 {
        as_f64(drift) * self.hz_s_per_drift
    }

    /// The signal-to-noise ratio of `sum`, relative to all lines with this drift.
    #[must_use]
    pub fn snr(&self, drift: i64, sum: f32) -> f32 {
        let index = usize::try_from(drift - self.drift_min).ok();
        match index.and_then(|index| self.noise.get(index)) {
            Some(&(median, sigma)) if sigma > 0.0 => (sum - median) / sigma,
            _ => 0.0,
        }
    }

    /// The channel of a line in a row, or `None` if the line has left the band.
    #[must_use]
    pub fn channel_at(&self, line: Line, row: usize) -> Option<usize> {
        let steps = as_i64(self.rows - 1);
        let block = line.drift.div_euclid(steps);
        let drift = usize::try_from(line.drift.rem_euclid(steps)).ok()?;
        let shift = block * as_i64(row) + as_i64(taylor::offset(drift, row, self.rows));
        let channel = usize::try_from(as_i64(line.channel) + shift).ok()?;
        (channel < self.best.len()).then_some(channel)
    }
}

/// Returns the plane with row t shifted by `shear`·t channels, zero-padded to `rows` rows.
fn sheared(plane: &Plane, rows: usize, shear: i64) -> Plane {
    let mut moved = Plane::zero(rows, plane.channels());
    for row in 0..plane.rows() {
        let shift = shear * as_i64(row);
        let distance = usize::try_from(shift.unsigned_abs()).unwrap_or(usize::MAX);
        let distance = distance.min(plane.channels());
        let inside = plane.channels() - distance;
        if shift >= 0 {
            moved.row_mut(row)[..inside].copy_from_slice(&plane.row(row)[distance..]);
        } else {
            moved.row_mut(row)[distance..].copy_from_slice(&plane.row(row)[..inside]);
        }
    }
    moved
}

fn as_i64(count: usize) -> i64 {
    i64::try_from(count).unwrap_or(i64::MAX)
}

#[expect(clippy::cast_precision_loss, reason = "counts far below 2^53")]
fn as_f64(count: i64) -> f64 {
    count as f64
}
