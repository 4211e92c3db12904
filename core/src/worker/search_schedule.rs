//! Schedules searches for a new coordinator address during an outage.
//!
//! Known addresses are redialled by [`Retry`](super::retry::Retry), whose backoff grows long to
//! protect a recovering coordinator. A search only reads a file, listens on the LAN and queries a
//! few peers, so it runs more often. A new address is dialled soon, but with jitter, since all
//! hosts may find it at the same time.

use rand_core::Rng;

use crate::base::backoff::pause;
use crate::base::time::{Span, Timestamp};

/// Maximum delay of the first search. Most outages are over by then.
const DELAY_MIN: Span = Span::seconds(5);
/// Maximum interval between searches.
const DELAY_MAX: Span = Span::minutes(1);

/// The search schedule for one outage.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SearchSchedule {
    searches: u32,
    next_at: Option<Timestamp>,
    hints: u32,
    last_hint_at: Option<Timestamp>,
}

impl SearchSchedule {
    /// The time of the next search.
    pub fn next_at(&mut self, now: Timestamp, rng: &mut impl Rng) -> Timestamp {
        let searches = self.searches;
        let first = || now.plus(pause(DELAY_MIN, DELAY_MAX, searches.saturating_add(1), rng));
        *self.next_at.get_or_insert_with(first)
    }

    /// Records a search, and schedules the next.
    pub fn record_search(&mut self, now: Timestamp, rng: &mut impl Rng) {
        self.searches = self.searches.saturating_add(1);
        self.next_at =
            Some(now.plus(pause(DELAY_MIN, DELAY_MAX, self.searches.saturating_add(1), rng)));
    }

    /// Whether to act on a hint of a new address before the reconnect backoff ends. The first hint
    /// is accepted immediately. The interval between later hints doubles up to a minute, so that
    /// false hints cannot make hosts flood a target.
    #[must_use]
    pub fn accept_hint(&mut self, now: Timestamp) -> bool {
        let backoff = DELAY_MIN.doubled(self.hints.saturating_sub(1), DELAY_MAX);
        if self.last_hint_at.is_some_and(|at| now.since(at) < backoff) {
            return false;
        }
        (self.hints, self.last_hint_at) = (self.hints.saturating_add(1), Some(now));
        true
    }
}

#[cfg(test)]
mod tests {
    use rand_chacha::ChaCha8Rng;
    use rand_core::SeedableRng;

    use super::*;

    const LOST_AT: Timestamp = Timestamp(1_000_000);

    #[test]
    fn search_interval_grows_to_a_minute() {
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let mut schedule = SearchSchedule::default();
        let mut now = LOST_AT;
        let mut pauses = Vec::new();
        for _ in 0..20 {
            let next = schedule.next_at(now, &mut rng);
            assert_eq!(schedule.next_at(now.plus(Span(1)), &mut rng), next, "not redrawn");
            pauses.push(next.since(now));
            now = next;
            schedule.record_search(now, &mut rng);
        }
        assert!((Span(2_500)..=DELAY_MIN).contains(&pauses[0]), "{pauses:?}");
        let minute = Span::seconds(30)..=DELAY_MAX;
        assert!(pauses[5..].iter().all(|pause| minute.contains(pause)), "{pauses:?}");
    }

    #[test]
    fn address_hints_are_rate_limited() {
        let mut schedule = SearchSchedule::default();
        let hints = (0..3_600).filter(|s| schedule.accept_hint(LOST_AT.plus(Span::seconds(*s))));
        let hints: Vec<u32> = hints.collect();
        assert_eq!(hints[..6], [0, 5, 15, 35, 75, 135]);
        assert!(hints.len() <= 64, "{}", hints.len());
    }
}
