//! Retries: of requests that exceed the coordinator's rate limit, and of interrupted transfers.

use std::error::Error as _;
use std::time::{Duration, Instant};

use tonic::{Code, Status};

/// The delay before the first retry. It doubles with each further retry.
const DELAY_MIN: Duration = Duration::from_millis(50);

/// Once the delay exceeds this, the error is returned to the caller.
const DELAY_MAX: Duration = Duration::from_secs(6);

/// The delay before the next retry.
#[derive(Debug)]
pub(crate) struct Backoff(Duration);

impl Backoff {
    pub(crate) fn new() -> Self {
        Self(DELAY_MIN)
    }

    /// Sleeps and returns `true` if the request was rate-limited and should be retried.
    pub(crate) async fn wait_if_rate_limited(&mut self, status: &Status) -> bool {
        let should_retry = status.code() == Code::ResourceExhausted && self.0 <= DELAY_MAX;
        if should_retry {
            tokio::time::sleep(self.0).await;
            self.0 *= 2;
        }
        should_retry
    }
}

/// How long a transfer is retried without progress. The coordinator may be restarting, or may not
/// have noticed yet that the earlier connection is dead.
const STALL_MAX: Duration = Duration::from_secs(60);

/// The same before any progress, when the coordinator is more likely to be down.
const FIRST_STALL_MAX: Duration = Duration::from_secs(5);

/// The delay between two attempts without progress.
const RECONNECT_DELAY: Duration = Duration::from_millis(500);

/// Decides whether to continue a transfer after its connection was lost.
#[derive(Debug, Default)]
pub(crate) struct Resumption {
    position: u64,
    stalled_since: Option<Instant>,
}

impl Resumption {
    /// Waits if necessary, and returns `true` if a transfer that is at `position` should continue.
    pub(crate) async fn should_continue(&mut self, status: &Status, position: u64) -> bool {
        if status.source().is_none() && status.code() != Code::Aborted {
            return false;
        }
        if position > self.position {
            *self = Self { position, stalled_since: None };
            return true;
        }
        let stall_max = if self.position > 0 { STALL_MAX } else { FIRST_STALL_MAX };
        let should_retry =
            self.stalled_since.get_or_insert_with(Instant::now).elapsed() < stall_max;
        if should_retry {
            tokio::time::sleep(RECONNECT_DELAY).await;
        }
        should_retry
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn retries_only_rate_limits_and_eventually_gives_up() {
        let mut backoff = Backoff::new();
        assert!(!backoff.wait_if_rate_limited(&Status::not_found("")).await);
        assert!(backoff.wait_if_rate_limited(&Status::resource_exhausted("")).await);
        backoff.0 = DELAY_MAX * 2;
        assert!(!backoff.wait_if_rate_limited(&Status::resource_exhausted("")).await);
    }
}
