//! Backoff for reconnecting to the coordinator.

use rand_core::Rng;

use crate::base::backoff::below;
use crate::base::time::Span;

/// Exponential backoff over consecutive failures.
///
/// Each delay is uniform between zero and its maximum ("full jitter"), so hosts reconnect gradually
/// after an outage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Retry {
    base: Span,
    cap: Span,
    spread: Span,
    failures: u32,
}

/// Reconnects per second that any coordinator is assumed to handle.
const RECONNECTS_PER_S: u64 = 50;

/// The window over which `hosts` should spread their reconnects after an outage. The rate is the
/// normal rate of renewals, or [`RECONNECTS_PER_S`] if that is higher. So a restart causes no more
/// than the usual load, and a small grid reconnects almost immediately.
#[must_use]
pub fn return_within(hosts: u64, heartbeat: Span) -> Span {
    heartbeat.min(Span(hosts.saturating_mul(1_000) / RECONNECTS_PER_S))
}

impl Default for Retry {
    /// Starts at up to one second, and grows to five minutes.
    fn default() -> Self {
        Self::new(Span::seconds(1), Span::minutes(5))
    }
}

impl Retry {
    /// The maximum delay starts at `base`, and doubles after each failure up to `cap`.
    #[must_use]
    pub fn new(base: Span, cap: Span) -> Self {
        Self { base, cap, spread: Span::ZERO, failures: 0 }
    }

    /// Raises the first delay's maximum to `within`, to spread the load of a large grid. See
    /// [`return_within`].
    pub fn return_within(&mut self, within: Span) {
        self.spread = within;
    }

    /// Records a failure, and returns the delay before the next attempt.
    pub fn failed(&mut self, rng: &mut impl Rng) -> Span {
        let spread = self.spread.min(self.cap);
        let longest = self.base.max(spread).doubled(self.failures, self.cap);
        self.failures = self.failures.saturating_add(1);
        Span(below(longest.0.saturating_add(1), rng))
    }

    /// The delay before dialling a newly learned address. It is jittered like a first retry, since
    /// other hosts may have learned the address at the same time.
    pub fn heard(&self, rng: &mut impl Rng) -> Span {
        let longest = self.base.max(self.spread.min(self.cap));
        Span(below(longest.0.saturating_add(1), rng))
    }

    /// The number of consecutive failures.
    #[must_use]
    pub fn failures(&self) -> u32 {
        self.failures
    }

    /// Records a success, which resets the backoff.
    pub fn worked(&mut self) {
        self.failures = 0;
    }
}

#[cfg(test)]
mod tests {
    use rand_chacha::ChaCha8Rng;
    use rand_core::SeedableRng;

    use super::*;

    #[test]
    fn backoff_grows_to_the_cap_and_resets_on_success() {
        let mut rng = ChaCha8Rng::seed_from_u64(3);
        let mut retry = Retry::default();
        for failure in 0..70 {
            let longest = Span::seconds(1).doubled(failure, Span::minutes(5));
            assert!(retry.failed(&mut rng) <= longest);
        }
        retry.worked();
        assert!(retry.failed(&mut rng) <= Span::seconds(1));
    }

    #[test]
    fn reconnect_window_grows_with_the_host_count() {
        let minute = Span::minutes(1);
        assert_eq!(return_within(10, minute), Span(200));
        assert_eq!(return_within(10_000, minute), minute);
        assert_eq!(return_within(u64::MAX, minute), minute);
        let mut rng = ChaCha8Rng::seed_from_u64(5);
        let mut retry = Retry::default();
        retry.return_within(minute);
        let firsts: Vec<u64> = (0..100).map(|_| retry.clone().failed(&mut rng).0).collect();
        assert!(firsts.iter().any(|it| *it > 50_000) && firsts.iter().all(|it| *it <= 60_000));
        // Dials to a new address are spread out too, regardless of earlier failures.
        (0..9).for_each(|_| _ = retry.failed(&mut rng));
        let delays: Vec<u64> = (0..100).map(|_| retry.heard(&mut rng).0).collect();
        assert!(delays.iter().any(|it| *it > 50_000) && delays.iter().all(|it| *it <= 60_000));
        retry.worked();
        retry.return_within(Span(200));
        assert!((0..100).all(|_| retry.clone().failed(&mut rng) <= Span::seconds(1)));
        // The cap also limits the reconnect window.
        retry.return_within(Span::hours(9));
        assert!((0..100).all(|_| retry.clone().failed(&mut rng) <= Span::minutes(5)));
    }

    #[test]
    fn hosts_that_failed_together_reconnect_at_different_times() {
        let mut rng = ChaCha8Rng::seed_from_u64(4);
        let retry = Retry { failures: 9, ..Retry::default() };
        let mut pauses: Vec<u64> = (0..100).map(|_| retry.clone().failed(&mut rng).0).collect();
        pauses.sort_unstable();
        assert!(pauses[10] < 60_000 && pauses[90] > 240_000, "{pauses:?}");
    }
}
