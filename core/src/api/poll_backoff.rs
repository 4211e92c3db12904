//! Backoff for repeating a lease request when work exists but no wake-up will announce it.
//!
//! The first retry is immediate. Later waits double, so a retry is never later than the time
//! already waited.

use crate::api::reply::Idle;
use crate::base::time::Span;

/// The base of the exponential delay.
const DELAY_BASE: Span = Span(10);

/// The longest delay. A host on probation gets little work for hours, but a small grid may need it
/// to become trusted; with a longer delay, disputes there stayed unresolved for minutes.
const DELAY_MAX: Span = Span::seconds(30);

/// Whether a host that got no lease for this reason must poll: the search was cut short, or there
/// is work that the host may not take yet. In all other cases, new work is announced.
#[must_use]
pub fn needs_polling(idle: Option<Idle>) -> bool {
    match idle {
        Some(Idle::SEARCH_INCOMPLETE | Idle::OnProbation | Idle::AT_QUOTA) => true,
        None
        | Some(
            Idle::LeasesFull { .. }
            | Idle::QUEUE_FULL
            | Idle::Paused
            | Idle::NoJobs
            | Idle::JOBS_ON_HOLD
            | Idle::NothingFits(_)
            | Idle::TooLong
            | Idle::Backoff
            | Idle::StorageFull
            | Idle::NothingLeft,
        ) => false,
    }
}

#[doc(hidden)]
pub use needs_polling as is_some_left;

/// Counts a host's consecutive empty lease requests.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PollBackoff(u32);

impl PollBackoff {
    /// Resets the count, after the host got a lease or no longer needs to poll.
    pub fn reset(&mut self) {
        self.0 = 0;
    }

    /// Records an empty request. Returns the delay before the next one, or `None` for no delay.
    pub fn next_delay(&mut self) -> Option<Span> {
        let delay = (self.0 > 0).then(|| DELAY_BASE.doubled(self.0, DELAY_MAX));
        self.0 = self.0.saturating_add(1);
        delay
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_retry_is_immediate_and_delays_stay_within_the_elapsed_time() {
        let mut backoff = PollBackoff::default();
        let delays: Vec<Option<Span>> = (0..20).map(|_| backoff.next_delay()).collect();
        assert_eq!(delays[..3], [None, Some(Span(20)), Some(Span(40))]);
        assert_eq!(delays.last(), Some(&Some(DELAY_MAX)));
        let mut elapsed = Span(20);
        for delay in delays.into_iter().flatten().skip(1) {
            assert!(delay <= Span(elapsed.0 + 20), "{delay} after {elapsed}");
            elapsed = elapsed.plus(delay);
        }
    }

    #[test]
    fn reset_restarts_the_backoff() {
        let mut backoff = PollBackoff::default();
        assert_eq!((backoff.next_delay(), backoff.next_delay()), (None, Some(Span(20))));
        backoff.reset();
        assert_eq!(backoff.next_delay(), None);
    }
}
