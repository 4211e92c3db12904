//! Rate-limits a neighbour's redundant messages.

use crate::base::time::Timestamp;

/// Bucket capacity, in messages.
const BURST: u64 = 64;
/// Refill rate, in messages per second.
const PER_SECOND: u64 = 4;

/// Each redundant message costs a token. Honest neighbours send a few when messages cross; a steady
/// stream is an attack.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct TokenBucket {
    /// In thousandths of a token, so that the bucket refills every millisecond.
    tokens: u64,
    at: Timestamp,
}

impl TokenBucket {
    pub(super) fn new(now: Timestamp) -> Self {
        Self { tokens: BURST * 1_000, at: now }
    }

    /// Takes a token. Returns `false` if the bucket is empty.
    pub(super) fn spend(&mut self, now: Timestamp) -> bool {
        let earned = now.since(self.at).0.saturating_mul(PER_SECOND);
        self.tokens = self.tokens.saturating_add(earned).min(BURST * 1_000);
        self.at = now;
        let has_token = self.tokens >= 1_000;
        if has_token {
            self.tokens -= 1_000;
        }
        has_token
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn burst_is_limited_and_tokens_refill() {
        let mut token_bucket = TokenBucket::new(Timestamp(0));
        assert_eq!((0..1_000).filter(|_| token_bucket.spend(Timestamp(0))).count(), 64);
        assert!(!token_bucket.spend(Timestamp(249)));
        assert!((1..100).all(|n| token_bucket.spend(Timestamp(n * 250))));
        assert!(token_bucket.spend(Timestamp(u64::MAX)));
    }
}
