//! How soon a job can have ended, whoever hands it out.

use std::collections::BTreeMap;

use manyhands_core::base::time::{Span, Timestamp};

use crate::attendance::Stay;
use crate::chance::scaled;

/// A while for which somebody could compute, and how fast.
#[derive(Clone, Copy, Debug)]
pub(super) struct Shift {
    pub(super) stay: Stay,
    /// How fast each slot is.
    pub(super) speed: f64,
    pub(super) slots: u16,
}

/// The least time that a job takes: until all machines together could have done `work`, or any slot the `longest` unit,
/// whichever is later. Both are in time of a host of speed 1.
///
/// It counts machines as they really were there in that run, with pauses and nights. So it is a bound: no rule is
/// quicker. It is no promise that any rule is as quick. A perfect one would have to know how long each unit takes and when each machine
/// leaves; units do not part evenly among machines; a program that cannot be resumed loses what it did when its machine is switched off;
/// and messages take time.
pub(super) fn bound(shifts: &[Shift], submitted_at: Timestamp, work: Span, longest: Span) -> Span {
    let shifts: Vec<Shift> = shifts.iter().filter_map(|shift| shift.after(submitted_at)).collect();
    let ends_at = all_together(&shifts, submitted_at, work).max(alone(&shifts, longest));
    ends_at.since(submitted_at)
}

impl Shift {
    /// What of it is after this.
    fn after(self, from: Timestamp) -> Option<Self> {
        let stay = Stay { from: self.stay.from.max(from), ..self.stay };
        (stay.from < stay.until).then_some(Self { stay, ..self })
    }
}

fn all_together(shifts: &[Shift], from: Timestamp, work: Span) -> Timestamp {
    let changes = shifts.iter().flat_map(|Shift { stay, speed, slots }| {
        let speed = speed * f64::from(*slots);
        [(stay.from, speed), (stay.until, -speed)]
    });
    let mut changes: Vec<(Timestamp, f64)> = changes.collect();
    changes.sort_by_key(|(at, _)| *at);
    let (mut now, mut speed, mut left) = (from, 0.0, work);
    for (at, change) in changes {
        let done = scaled(at.since(now), speed);
        if done >= left {
            return now.plus(scaled(left, 1.0 / speed));
        }
        (now, speed, left) = (at, speed + change, left.minus(done));
    }
    now
}

/// When the first slot could have done so much by itself.
fn alone(shifts: &[Shift], work: Span) -> Timestamp {
    let mut left = BTreeMap::new();
    let ends = shifts.iter().filter_map(|Shift { stay, speed, .. }| {
        let left = left.entry(stay.place).or_insert(work);
        let done = scaled(stay.until.since(stay.from), *speed);
        let ends_at = (done >= *left).then(|| stay.from.plus(scaled(*left, 1.0 / speed)));
        *left = left.minus(done);
        ends_at
    });
    ends.min().unwrap_or(Timestamp(u64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shift(place: u32, from: u64, until: u64, speed: f64, slots: u16) -> Shift {
        let stay = Stay { place, from: Timestamp(from), until: Timestamp(until) };
        Shift { stay, speed, slots }
    }

    fn check(shifts: &[Shift], work: u64, longest: u64, expected: u64) {
        assert_eq!(bound(shifts, Timestamp(1_000), Span(work), Span(longest)), Span(expected));
    }

    #[test]
    fn all_work_is_shared_by_all_speed_that_is_there() {
        let always = shift(0, 0, u64::MAX, 1.0, 2);
        check(&[always], 600, 1, 300);
        // From 1100 to 1200 there is four times the speed.
        check(&[always, shift(1, 1_100, 1_200, 6.0, 1)], 1_200, 1, 300);
        check(&[always, shift(1, 0, 900, 6.0, 1)], 600, 1, 300);
    }

    #[test]
    fn the_longest_unit_is_done_by_one_slot() {
        let slow = shift(0, 0, u64::MAX, 0.5, 8);
        check(&[slow], 400, 400, 800);
        check(&[slow, shift(1, 1_100, u64::MAX, 2.0, 1)], 400, 400, 300);
        // With a pause.
        let with_pause = [shift(1, 0, 1_100, 2.0, 1), shift(1, 1_300, 2_000, 2.0, 1)];
        check(&with_pause, 400, 400, 400);
    }
}
