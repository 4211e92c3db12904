//! How long the units of one job are, beside each other, by where they are in its grid.
//!
//! A sweep from p = 3 to p = 4,999 has units that differ ten thousandfold, and neighbours that hardly differ. So the length of a
//! unit is taken for a product: one factor for the job, and one for where the unit is on each axis. What each answer
//! counted moves the factors towards itself, by less the more is known.

use super::log::{DOUBLE, Log};
use crate::job::shape::{Band, GridAxis, Shape};

/// An axis is cut into at most so many stretches, each with a factor of its own.
const STRETCHES_MAX: u32 = 32;

/// An answer moves what is known from others half of the way, and not as if it differed more than twofold.
const ANSWERS_MAX: i32 = 2;

/// What is known of the lengths of a job's units.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Lengths {
    /// How many answers it is known from.
    answers: u32,
    first: Log,
    axes: Vec<Axis>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Axis {
    place: GridAxis,
    stretches: Vec<Stretch>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Stretch {
    answers: i32,
    factor: Log,
}

impl Lengths {
    /// Nothing is known yet of the units of a grid.
    #[must_use]
    pub(super) fn new(shape: &Shape) -> Self {
        let axis = |place: GridAxis| {
            let stretches = place.count.min(STRETCHES_MAX) as usize;
            Axis { place, stretches: vec![Stretch::default(); stretches] }
        };
        Self { answers: 0, first: Log::default(), axes: shape.axes().map(axis).collect() }
    }

    /// From how many answers it is known.
    #[must_use]
    pub(super) fn answers(&self) -> u32 {
        self.answers
    }

    /// How long the unit is likely to be; nothing of use before there is an answer.
    #[must_use]
    pub(super) fn of(&self, index: u32) -> Log {
        self.axes.iter().fold(self.first, |sum, axis| sum.times(axis.factor(axis.stretch(index))))
    }

    /// Whether there are answers from the unit's stretch of each axis.
    pub(super) fn knows(&self, index: u32) -> bool {
        self.axes.iter().all(|axis| axis.stretches[axis.stretch(index)].answers > 0)
    }

    /// A unit was so long.
    pub(super) fn learn(&mut self, index: u32, length: Log) {
        self.answers = self.answers.saturating_add(1);
        if self.answers == 1 {
            self.first = length;
        }
        let off = length.over(self.of(index)).0;
        let axes = i32::try_from(self.axes.len()).unwrap_or(i32::MAX).max(1);
        for axis in &mut self.axes {
            let at = axis.stretch(index);
            let factor = axis.factor(at);
            let stretch = &mut axis.stretches[at];
            stretch.answers = (stretch.answers + 1).min(ANSWERS_MAX);
            let off = if stretch.answers == 1 { off } else { off.clamp(-DOUBLE, DOUBLE) };
            stretch.factor = factor.times(Log(off / (axes * stretch.answers)));
        }
    }
}

/// The stretches of all axes, each with its number.
pub(super) struct Bands {
    /// Those without an answer.
    pub(super) unknown: Vec<(u32, Band)>,
    /// The others, the longest units first.
    pub(super) known: Vec<(u32, Band)>,
    /// How long the longest units are.
    pub(super) longest: Log,
    /// How much longer the longest are than the shortest.
    pub(super) differ_by: i32,
}

impl Lengths {
    /// All stretches, by the length of their units.
    pub(super) fn bands(&self) -> Bands {
        let (mut unknown, mut known) = (Vec::new(), Vec::new());
        let (mut longest, mut differ_by) = (self.first, 0);
        for (axis, first) in self.axes.iter().zip((0_u32..).step_by(STRETCHES_MAX as usize)) {
            for (at, stretch) in (0_u32..).zip(&axis.stretches) {
                let numbered = (first + at, axis.band(at));
                match stretch.answers {
                    0 => unknown.push(numbered),
                    _ => known.push((stretch.factor, numbered)),
                }
            }
            let factors = axis.stretches.iter().filter(|stretch| stretch.answers > 0);
            let factors = factors.map(|stretch| stretch.factor);
            if let (Some(most), Some(least)) = (factors.clone().max(), factors.min()) {
                longest = longest.times(most);
                differ_by = differ_by.max(most.over(least).0);
            }
        }
        known.sort_by_key(|(factor, (number, _))| (std::cmp::Reverse(*factor), *number));
        let known = known.into_iter().map(|(_, numbered)| numbered).collect();
        Bands { unknown, known, longest, differ_by }
    }
}

impl Axis {
    /// The units of a stretch.
    fn band(&self, at: u32) -> Band {
        let stretches = self.stretches.len() as u64;
        // The least value of a stretch, as `stretch` has it.
        let first = |at: u32| {
            let value = (u64::from(at) * u64::from(self.place.count)).div_ceil(stretches.max(1));
            u32::try_from(value).unwrap_or(u32::MAX)
        };
        Band { place: self.place, from: first(at), to: first(at + 1) }
    }

    fn stretch(&self, index: u32) -> usize {
        let at = u64::from(self.place.value(index)) * self.stretches.len() as u64;
        usize::try_from(at / u64::from(self.place.count.max(1))).unwrap_or(0)
    }

    /// The factor of a stretch; that of the nearest one of which there are answers, if there are none of this one.
    fn factor(&self, at: usize) -> Log {
        let known = |at: usize| self.stretches.get(at).filter(|stretch| stretch.answers > 0);
        let near = (0..self.stretches.len())
            .find_map(|off| known(at + off).or_else(|| known(at.checked_sub(off)?)));
        near.map_or_else(Log::default, |stretch| stretch.factor)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether all units are known to within a factor of `most` in hundredths, after answers to these.
    fn check(lengths: &[u32], of: impl Fn(u32) -> u64, answered: &[u32], most: u64) {
        let mut known = Lengths::new(&Shape::new(lengths.iter().copied()));
        for index in answered {
            known.learn(*index, Log::of(of(*index)));
        }
        for index in 0..lengths.iter().product() {
            let (is, expected) = (of(index), known.of(index).number().max(1));
            let ratio = is.max(expected) * 100 / is.min(expected);
            assert!(ratio <= most, "unit {index} takes {is}, expected were {expected}");
        }
    }

    /// So many units, evenly spread.
    fn spread(total: u32, count: u32) -> Vec<u32> {
        (0..count).map(|nth| (nth * 2 + 1) * total / (count * 2)).collect()
    }

    #[test]
    fn a_sweep_over_four_decades_is_known_from_a_few_answers() {
        let of = |index: u32| u64::from(index + 10).pow(2) * 1_000;
        check(&[5_000], |index| of(index + 500), &spread(5_000, 64), 140);
    }

    #[test]
    fn the_faster_of_two_axes_may_decide() {
        let of = |index: u32| 1_000_000_u64 << (index % 10);
        check(&[50, 10], of, &spread(500, 167), 130);
    }

    #[test]
    fn the_longest_stretches_come_first_and_hold_the_units_that_they_are_known_by() {
        let mut known = Lengths::new(&Shape::new([100, 7]));
        assert_eq!(known.bands().unknown.len(), 32 + 7);
        (0..700).for_each(|index| known.learn(index, Log::of(1 << (10 + index % 7))));
        let bands = known.bands();
        assert!(bands.unknown.is_empty() && bands.differ_by > DOUBLE * 4, "{}", bands.differ_by);
        let longest: Vec<u32> = bands.known[..3].iter().filter_map(|(_, it)| it.unit(0)).collect();
        assert_eq!(longest, [6, 5, 4]);
        let axis = &known.axes[1];
        for at in 0..32 {
            let band = axis.band(at);
            let units = (0..band.units(700)).filter_map(|nth| band.unit(nth));
            assert!(units.into_iter().all(|index| axis.stretch(index) == at as usize));
        }
    }

    #[test]
    fn equal_units_are_known_from_one_answer() {
        check(&[100, 100], |_| 5_000_000, &[7], 101);
        check(&[1], |_| 12, &[0], 101);
    }

    #[test]
    fn one_odd_answer_does_not_move_much() {
        let mut known = Lengths::new(&Shape::new([1_000]));
        (0..20).for_each(|_| known.learn(5, Log::of(1_000)));
        known.learn(5, Log::of(1_000_000));
        assert!(known.of(5).number() < 3_000);
    }
}
