//! A keyed token-bucket rate limiter, built on the `governor` crate.

use std::hash::Hash;
use std::net::IpAddr;
use std::num::NonZeroU32;
use std::sync::atomic::{AtomicUsize, Ordering};

use governor::clock::{Clock, MonotonicClock};
use governor::middleware::NoOpMiddleware;
use governor::state::keyed::HashMapStateStore;
use governor::{Quota, RateLimiter};
use manyhands_core::base::id::VolunteerId;

/// Full buckets are dropped after this many calls. The table therefore holds the keys that were
/// active within one refill period, plus at most this many others.
const PRUNE_EVERY: usize = 16_384;

/// One token bucket per key.
#[derive(Debug)]
pub struct Buckets<K: Hash + Eq + Clone, C: Clock = MonotonicClock> {
    limiter: RateLimiter<K, HashMapStateStore<K>, C, NoOpMiddleware<C::Instant>>,
    calls: AtomicUsize,
}

impl<K: Hash + Eq + Clone> Buckets<K> {
    /// Allows each key `per_s` calls per second, with bursts of `burst`.
    pub fn new(per_s: u32, burst: u32) -> Self {
        Self::with_clock(per_s, burst, MonotonicClock)
    }

    /// Allows each key one call per minute, with bursts of `burst`.
    pub(crate) fn per_minute(burst: NonZeroU32) -> Self {
        let quota = Quota::per_minute(NonZeroU32::MIN).allow_burst(burst);
        let limiter = RateLimiter::hashmap_with_clock(quota, MonotonicClock);
        Self { limiter, calls: AtomicUsize::new(1) }
    }
}

impl<K: Hash + Eq + Clone, C: Clock> Buckets<K, C> {
    fn with_clock(per_s: u32, burst: u32, clock: C) -> Self {
        // `governor` counts in whole nanoseconds.
        let rate =
            |count: u32| NonZeroU32::new(count.min(1_000_000_000)).unwrap_or(NonZeroU32::MIN);
        let quota = Quota::per_second(rate(per_s)).allow_burst(rate(burst));
        Self { limiter: RateLimiter::hashmap_with_clock(quota, clock), calls: AtomicUsize::new(1) }
    }

    /// Takes a token for `key`. Returns false if its bucket is empty.
    pub fn admits(&self, key: &K) -> bool {
        if self.calls.fetch_add(1, Ordering::Relaxed).is_multiple_of(PRUNE_EVERY) {
            self.limiter.retain_recent();
        }
        self.limiter.check_key(key).is_ok()
    }
}

/// The number of codes that can be created or tried at once. After that, it is one per minute.
const CODES_BURST: NonZeroU32 = NonZeroU32::new(20).unwrap();

/// Limits how often accounts' codes are created and tried.
#[derive(Debug)]
pub(crate) struct CodeLimits {
    pub(crate) created: Buckets<VolunteerId>,
    pub(crate) tried: Buckets<IpAddr>,
}

impl CodeLimits {
    pub(crate) fn new() -> Self {
        Self { created: Buckets::per_minute(CODES_BURST), tried: Buckets::per_minute(CODES_BURST) }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use governor::clock::FakeRelativeClock;

    use super::*;

    #[test]
    fn a_burst_is_spent_and_refills_with_time() {
        let clock = FakeRelativeClock::default();
        let buckets = Buckets::with_clock(10, 3, clock.clone());
        let admitted = [1, 1, 1, 1, 2].map(|key| buckets.admits(&key));
        assert_eq!(admitted, [true, true, true, false, true], "each key has its own bucket");
        clock.advance(Duration::from_millis(100));
        assert_eq!([1; 2].map(|key| buckets.admits(&key)), [true, false]);
        clock.advance(Duration::from_secs(3_600));
        assert_eq!([1; 4].map(|key| buckets.admits(&key)), [true, true, true, false]);
    }

    #[test]
    fn idle_keys_are_dropped_and_a_busy_one_stays_limited() {
        let clock = FakeRelativeClock::default();
        let buckets = Buckets::with_clock(1, 1, clock.clone());
        (1..100).for_each(|key| assert!(buckets.admits(&key)));
        clock.advance(Duration::from_secs(10));
        assert!(buckets.admits(&0));
        (0..PRUNE_EVERY).for_each(|_| assert!(!buckets.admits(&0)));
        assert_eq!(buckets.limiter.len(), 1);
    }
}
