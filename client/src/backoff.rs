//! Exponential backoff for requests that exceed the coordinator's rate limit for a key.

use std::time::Duration;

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
