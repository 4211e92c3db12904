//! The lower bound on a job's completion time, under any scheduling policy.

use std::collections::BTreeMap;

use manyhands_core::base::time::{Span, Timestamp};

use crate::random::scaled;
use crate::uptime::UptimeInterval;

/// An interval in which a host could compute, with its speed and slots.
#[derive(Clone, Copy, Debug)]
pub(super) struct Capacity {
    pub(super) uptime: UptimeInterval,
    /// The speed of each slot.
    pub(super) speed: f64,
    pub(super) slots: u16,
}

/// The time that all hosts together need for `work`, or that the best single slot needs for the
/// `longest` unit, whichever is longer. Both inputs are run times on a host of speed 1.
///
/// The bound uses the hosts' actual availability in the run, so no policy can be faster. It may be
/// unreachable: a perfect policy would have to know each unit's cost and when each host leaves,
/// units do not divide evenly, non-resumable programs lose work at shutdown, and messages take
/// time.
pub(super) fn bound(
    capacities: &[Capacity],
    submitted_at: Timestamp,
    work: Span,
    longest: Span,
) -> Span {
    let usable: Vec<_> = capacities.iter().filter_map(|it| it.after(submitted_at)).collect();
    let ends_at = finish_parallel(&usable, submitted_at, work).max(finish_serial(&usable, longest));
    ends_at.since(submitted_at)
}

impl Capacity {
    /// The part of the interval after `from`, if any.
    fn after(self, from: Timestamp) -> Option<Self> {
        let uptime = UptimeInterval { from: self.uptime.from.max(from), ..self.uptime };
        (uptime.from < uptime.until).then_some(Self { uptime, ..self })
    }
}

/// The earliest time at which all slots together could have done `work`.
fn finish_parallel(capacities: &[Capacity], from: Timestamp, work: Span) -> Timestamp {
    let changes = capacities.iter().flat_map(|Capacity { uptime, speed, slots }| {
        let speed = speed * f64::from(*slots);
        [(uptime.from, speed), (uptime.until, -speed)]
    });
    let mut changes: Vec<(Timestamp, f64)> = changes.collect();
    changes.sort_by_key(|(at, _)| *at);
    let (mut now, mut speed, mut remaining) = (from, 0.0, work);
    for (at, change) in changes {
        let done = scaled(at.since(now), speed);
        if done >= remaining {
            return now.plus(scaled(remaining, 1.0 / speed));
        }
        (now, speed, remaining) = (at, speed + change, remaining.minus(done));
    }
    now
}

/// The earliest time at which a single slot could have done `work`.
fn finish_serial(capacities: &[Capacity], work: Span) -> Timestamp {
    let mut remaining = BTreeMap::new();
    let ends = capacities.iter().filter_map(|Capacity { uptime, speed, .. }| {
        let remaining = remaining.entry(uptime.place).or_insert(work);
        let done = scaled(uptime.until.since(uptime.from), *speed);
        let ends_at =
            (done >= *remaining).then(|| uptime.from.plus(scaled(*remaining, 1.0 / speed)));
        *remaining = remaining.minus(done);
        ends_at
    });
    ends.min().unwrap_or(Timestamp(u64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn capacity(host: u32, from: u64, until: u64, speed: f64, slots: u16) -> Capacity {
        let uptime = UptimeInterval { place: host, from: Timestamp(from), until: Timestamp(until) };
        Capacity { uptime, speed, slots }
    }

    fn assert_bound(capacities: &[Capacity], work: u64, longest: u64, expected: u64) {
        assert_eq!(bound(capacities, Timestamp(1_000), Span(work), Span(longest)), Span(expected));
    }

    #[test]
    fn total_work_is_divided_by_the_available_speed() {
        let always = capacity(0, 0, u64::MAX, 1.0, 2);
        assert_bound(&[always], 600, 1, 300);
        // From 1100 to 1200, the total speed is four times as high.
        assert_bound(&[always, capacity(1, 1_100, 1_200, 6.0, 1)], 1_200, 1, 300);
        assert_bound(&[always, capacity(1, 0, 900, 6.0, 1)], 600, 1, 300);
    }

    #[test]
    fn longest_unit_runs_on_a_single_slot() {
        let slow = capacity(0, 0, u64::MAX, 0.5, 8);
        assert_bound(&[slow], 400, 400, 800);
        assert_bound(&[slow, capacity(1, 1_100, u64::MAX, 2.0, 1)], 400, 400, 300);
        let with_pause = [capacity(1, 0, 1_100, 2.0, 1), capacity(1, 1_300, 2_000, 2.0, 1)];
        assert_bound(&with_pause, 400, 400, 400);
    }
}
