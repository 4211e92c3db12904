//! Exponential backoff for transfers that failed.

use rand_chacha::ChaCha8Rng;
use rand_core::SeedableRng as _;

use crate::base::time::{Span, Timestamp};
use crate::worker::retry::Retry;

/// The maximum delay after the first failure. It doubles up to `CAP`.
const BASE: Span = Span::seconds(1);
const CAP: Span = Span::minutes(1);

#[derive(Debug)]
pub(super) struct Backoff {
    retry: Retry,
    until: Timestamp,
    seed: u64,
}

impl Backoff {
    pub(super) fn new(seed: u64) -> Self {
        Self { retry: Retry::new(BASE, CAP), until: Timestamp(0), seed }
    }

    /// Ends the backoff, after a successful transfer or once the cause of the failures is gone.
    pub(super) fn reset(&mut self) {
        self.until = Timestamp(0);
        self.retry.worked();
    }

    pub(super) fn record_failure(&mut self, now: Timestamp) {
        self.seed = self.seed.wrapping_add(1);
        self.until = now.plus(self.retry.failed(&mut ChaCha8Rng::seed_from_u64(self.seed)));
    }

    /// The end of the current delay; `None` if it has passed.
    pub(super) fn ends_at(&self, now: Timestamp) -> Option<Timestamp> {
        (now < self.until).then_some(self.until)
    }
}
