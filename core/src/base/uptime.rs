//! The time that a coordinator has seen pass. Only that time counts towards deleting anything: it
//! cannot tell a long stop from a wrong clock.

use crate::base::time::{Span, Timestamp};

/// The oldest intervals beyond this number are forgotten, which only delays deletions.
const INTERVALS_MAX: usize = 1_000;

/// The difference between two clocks that still counts as one interval.
const TOLERANCE: Span = Span::seconds(1);

/// The intervals of the engine's clock during which the coordinator ran, in the order of their
/// occurrence. After a restart with a corrected clock, an interval may start before earlier ones.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Uptime(pub Vec<(Timestamp, Timestamp)>);

impl Uptime {
    /// Records that `elapsed` has passed on a monotonic clock since the last call or the start.
    pub fn record(&mut self, now: Timestamp, elapsed: Span) {
        match self.0.last_mut() {
            Some((_, end)) if *end <= now && now.since(*end) <= elapsed.plus(TOLERANCE) => {
                *end = now
            }
            Some(_) | None => self.0.push((now.minus(elapsed), now)),
        }
        self.0.drain(..self.0.len().saturating_sub(INTERVALS_MAX));
    }

    /// The uptime since the engine's clock showed `at`.
    #[must_use]
    pub fn since(&self, at: Timestamp) -> Span {
        let (mut sum, mut next_start) = (Span::ZERO, Timestamp(0));
        // For a time just after the latest that was recorded, before a crash.
        let mut after_latest = (Timestamp(0), Span::ZERO);
        for (start, end) in self.0.iter().rev().copied() {
            if start <= at && (at <= end || at < next_start) {
                return sum.plus(end.since(at));
            }
            after_latest = if end > after_latest.0 { (end, sum) } else { after_latest };
            (sum, next_start) = (sum.plus(end.since(start)), start);
        }
        if at > after_latest.0 { after_latest.1 } else { sum }
    }

    /// The latest time that is at least `span` of uptime ago, if there was that much.
    #[must_use]
    pub fn ago(&self, span: Span) -> Option<Timestamp> {
        let (mut rest, now) = (span, self.0.last()?.1);
        for (start, end) in self.0.iter().rev().copied() {
            if rest <= end.since(start) {
                return Some(end.minus(rest).min(now.minus(span)));
            }
            rest = Span(rest.0 - end.since(start).0);
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// From pairs of the engine's time and the elapsed time, in seconds.
    fn uptime(records: &[(u64, u64)]) -> Uptime {
        let mut uptime = Uptime::default();
        records.iter().for_each(|(now, elapsed)| uptime.record(at(*now), Span(elapsed * 1_000)));
        uptime
    }

    fn at(seconds: u64) -> Timestamp {
        Timestamp(seconds * 1_000)
    }

    #[test]
    fn jump_or_stop_does_not_count() {
        let uptime = uptime(&[(100, 0), (160, 60), (9_000, 0), (9_030, 30)]);
        let since = [50, 100, 150, 5_000, 9_010, 9_999].map(|it| uptime.since(at(it)).0 / 1_000);
        assert_eq!(since, [90, 90, 40, 30, 20, 0]);
        let ago = [10, 40, 91].map(|it| uptime.ago(Span::seconds(it)));
        assert_eq!(ago, [Some(at(9_020)), Some(at(150)), None]);
    }

    #[test]
    fn times_from_a_wrong_clock_age_after_it_is_corrected() {
        let uptime = uptime(&[(100, 0), (160, 60), (9_000, 0), (9_030, 30), (200, 0), (210, 10)]);
        let since = [150, 205, 9_010, 9_040].map(|it| uptime.since(at(it)).0 / 1_000);
        assert_eq!(since, [50, 5, 30, 10]);
        assert_eq!(uptime.ago(Span::seconds(20)), Some(at(190)));
    }

    #[test]
    fn size_is_bounded() {
        let records: Vec<_> = (1..2_000).map(|start| (start * 100, 10)).collect();
        assert_eq!(uptime(&records).0.len(), INTERVALS_MAX);
    }
}
