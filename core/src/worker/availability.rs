//! Estimates the fraction of time that this machine computes, and for how long without a restart,
//! so that it takes only work that it can finish.
//!
//! The fraction is a moving average with a time constant of ten days, as in BOINC's client
//! (`on_frac` and `active_frac` in `time_stats.cpp`). Stretches are counted in a decaying histogram
//! with exponential buckets. Desktop availability has a falling hazard rate (Nurmi, Brevik and
//! Wolski, *Modeling machine availability in enterprise and wide-area distributed computing
//! environments*, 2005, fit Weibull shapes below 1). So a stretch that exceeds all earlier ones is
//! expected to last as long again.
//!
//! A *stretch* is the computing time between two starts of the worker, which limits programs
//! without checkpoints. Pauses do not end it, since a paused program stays in memory.

use crate::base::time::Span;
use crate::host::availability::{ALWAYS_PPM, AvailabilityForecast};

/// Time constant of the moving average.
pub const MEMORY: Span = Span::hours(10 * 24);

/// Number of histogram buckets. They start at 0, 1, 1½, 2, 3, 4, 6, 8, … minutes, up to 22 days.
pub const BUCKETS: usize = 32;

/// The initial weight of a finished stretch.
const WEIGHT: u32 = 1 << 16;

/// Each finished stretch reduces the earlier weights by `1 / DECAY_DIVISOR`.
const DECAY_DIVISOR: u32 = 16;

/// Shorter stretches are probably trial runs, and are ignored.
const STRETCH_MIN: Span = Span::minutes(5);

/// Recent stretches required to forecast the current one.
const STRETCHES_MIN: u64 = 3;

/// Observation time required for any forecast.
const OBSERVED_MIN: Span = Span::hours(24);

/// A machine's availability history.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Availability {
    /// Total observed time, capped at [`MEMORY`].
    observed: Span,
    /// The available fraction of that time, in millionths.
    available_ppm: u32,
    /// Length of the current stretch.
    current: Span,
    /// Histogram of earlier stretches by length.
    stretches: [u32; BUCKETS],
}

/// An [`Availability`] flattened for storage, in field order.
pub type Numbers = [u64; 3 + BUCKETS];

impl Availability {
    /// Restores the history of a process that ended `downtime` ago.
    #[must_use]
    pub fn recall(numbers: &Numbers, downtime: Span) -> Self {
        let to_u32 = |number: u64| u32::try_from(number).unwrap_or(u32::MAX);
        let mut availability = Self {
            observed: Span(numbers[0]).min(MEMORY),
            available_ppm: to_u32(numbers[1]).min(ALWAYS_PPM),
            current: Span(numbers[2]),
            stretches: [0; BUCKETS],
        };
        for (weight, number) in availability.stretches.iter_mut().zip(&numbers[3..]) {
            *weight = to_u32(*number).min(WEIGHT * DECAY_DIVISOR);
        }
        availability.end_stretch();
        availability.average(downtime.min(MEMORY), false);
        availability
    }

    /// Flattens the history for storage.
    #[must_use]
    pub fn numbers(&self) -> Numbers {
        let first = [self.observed.0, self.available_ppm.into(), self.current.0];
        let stretches = self.stretches.iter().map(|weight| u64::from(*weight));
        let mut all = first.into_iter().chain(stretches);
        std::array::from_fn(|_| all.next().unwrap_or_default())
    }

    /// Records whether the machine was available for computing during `span`.
    pub fn note(&mut self, span: Span, is_available: bool) {
        if is_available {
            self.current = self.current.plus(span);
        }
        self.average(span, is_available);
    }

    /// The current forecast.
    #[must_use]
    pub fn forecast(&self) -> AvailabilityForecast {
        if self.observed < OBSERVED_MIN {
            return AvailabilityForecast::ALWAYS;
        }
        AvailabilityForecast { available_ppm: self.available_ppm, stretch: self.remaining() }
    }

    /// The median remaining length of the current stretch; `None` with too little history.
    fn remaining(&self) -> Option<Span> {
        if self.longer_than(Span::ZERO) < STRETCHES_MIN * u64::from(WEIGHT) * 7 / 8 {
            return None;
        }
        let all = self.longer_than(self.current);
        if all == 0 {
            return Some(self.current);
        }
        let is_likely =
            |start: &Span| *start >= self.current && 2 * self.longer_than(*start) >= all;
        let until = (0..BUCKETS).map(bucket_start).filter(is_likely).max();
        Some(until.map_or(Span::ZERO, |until| until.minus(self.current)))
    }

    /// Total weight of the stretches of at least `span`, rounded down to their bucket's start.
    fn longer_than(&self, span: Span) -> u64 {
        let buckets = self.stretches.iter().enumerate().filter(|(at, _)| bucket_start(*at) >= span);
        buckets.map(|(_, weight)| u64::from(*weight)).sum()
    }

    fn end_stretch(&mut self) {
        let length = std::mem::replace(&mut self.current, Span::ZERO);
        if length < STRETCH_MIN {
            return;
        }
        self.stretches.iter_mut().for_each(|weight| *weight -= weight.div_ceil(DECAY_DIVISOR));
        let at = (0..BUCKETS).rev().find(|at| bucket_start(*at) <= length).unwrap_or(0);
        self.stretches[at] += WEIGHT;
    }

    fn average(&mut self, span: Span, is_available: bool) {
        let observed = u128::from(self.observed.0);
        let new = u128::from(span.0);
        let now_ppm = if is_available { u128::from(ALWAYS_PPM) } else { 0 };
        let Some(ppm) =
            (u128::from(self.available_ppm) * observed + now_ppm * new).checked_div(observed + new)
        else {
            return;
        };
        self.available_ppm = u32::try_from(ppm).unwrap_or(ALWAYS_PPM);
        self.observed = self.observed.plus(span).min(MEMORY);
    }
}

fn bucket_start(bucket: usize) -> Span {
    let Some(above) = bucket.checked_sub(1) else { return Span::ZERO };
    let minute = Span::minutes(1).0;
    let octave = minute << (above / 2);
    Span(if above % 2 == 0 { octave } else { octave / 2 * 3 })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// The history of a machine that computes for `hours` a day, and is otherwise off.
    fn daily(hours: u32, days: u32) -> Availability {
        let mut availability = Availability::default();
        for _ in 0..days {
            for _ in 0..hours * 60 {
                availability.note(Span::minutes(1), true);
            }
            availability = Availability::recall(&availability.numbers(), Span::hours(24 - hours));
        }
        availability
    }

    #[test]
    fn bucket_starts_grow_exponentially() {
        let minutes = [0, 1, 2, 3, 4, 5, 6].map(|at| bucket_start(at).0 / 1_000);
        assert_eq!(minutes, [0, 60, 90, 120, 180, 240, 360]);
        assert!((1..BUCKETS).all(|at| bucket_start(at - 1) < bucket_start(at)));
        assert!(bucket_start(BUCKETS - 1) > Span::hours(20 * 24));
    }

    #[test]
    fn too_little_history_gives_no_forecast() {
        let mut availability = Availability::default();
        availability.note(Span::hours(1), false);
        assert_eq!(availability.forecast(), AvailabilityForecast::ALWAYS);
        assert_eq!(daily(4, 2).forecast().median_session(), None);
    }

    #[test]
    fn forecast_matches_four_hours_a_day() {
        let mut availability = daily(4, 12);
        let forecast = availability.forecast();
        assert!(forecast.available_ppm.abs_diff(166_666) < 10_000, "{forecast:?}");
        // 4 hours are in the bucket of 192 to 256 minutes.
        assert_eq!(forecast.median_session(), Some(Span::minutes(192)));
        availability.note(Span::hours(3), true);
        assert_eq!(availability.forecast().median_session(), Some(Span::minutes(12)));
        availability.note(Span::hours(7), true);
        assert_eq!(
            availability.forecast().median_session(),
            Some(Span::hours(10)),
            "longer than ever"
        );
    }

    #[test]
    fn old_history_decays() {
        let mut availability = daily(2, 60);
        for _ in 0..60 {
            availability.note(Span::hours(24), true);
        }
        let availability = Availability::recall(&availability.numbers(), Span::ZERO);
        assert!(availability.forecast().available_ppm > 990_000);
        let mut availability = availability;
        for _ in 0..30 {
            availability.note(Span::hours(5), true);
            availability = Availability::recall(&availability.numbers(), Span::ZERO);
        }
        assert_eq!(availability.forecast().median_session(), Some(Span::minutes(256)));
    }

    proptest! {
        #[test]
        fn restored_state_stays_within_bounds(
            numbers in prop::collection::vec(any::<u64>(), 3 + BUCKETS),
            downtime in any::<u64>(),
            samples in prop::collection::vec((any::<u64>(), any::<bool>()), 0..20),
        ) {
            let numbers: Numbers = numbers.try_into().unwrap();
            let mut availability = Availability::recall(&numbers, Span(downtime));
            for (span, is_available) in samples {
                availability.note(Span(span), is_available);
            }
            let forecast = availability.forecast();
            prop_assert!(forecast.available_ppm <= ALWAYS_PPM);
            let restored = Availability::recall(&availability.numbers(), Span::ZERO);
            prop_assert_eq!(restored.available_ppm, availability.available_ppm);
            prop_assert!(restored.stretches.iter().all(|it| *it <= WEIGHT * (DECAY_DIVISOR + 1)));
        }

        #[test]
        fn available_time_never_lowers_availability(
            samples in prop::collection::vec((0_u64..100_000_000, any::<bool>()), 1..20),
            extra_ms in 1_u64..100_000_000,
        ) {
            let mut availability = Availability::default();
            for (span, is_available) in samples {
                availability.note(Span(span), is_available);
            }
            let before = availability.available_ppm;
            availability.note(Span(extra_ms), true);
            prop_assert!(availability.available_ppm >= before);
        }
    }
}
