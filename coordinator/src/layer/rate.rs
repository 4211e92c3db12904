//! A bound on the calls of one key, by `governor`.

use std::hash::Hash;
use std::num::NonZeroU32;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::{Context, Poll};

use governor::clock::{Clock, MonotonicClock};
use governor::middleware::NoOpMiddleware;
use governor::state::keyed::HashMapStateStore;
use governor::{Quota, RateLimiter};
use manyhands_net::link::Peer;
use manyhands_proto::identity::PublicKey;
use tonic::Status;
use tower::{Layer, Service};

use super::{BoxFuture, Request, Response};

/// Keys whose buckets are full again are dropped after so many calls. The table therefore has at
/// most this many keys beside those that called within one refill time.
const PRUNE_EVERY: usize = 16_384;

/// Makes [`RateLimit`] services that share their buckets.
#[derive(Debug, Clone)]
pub(crate) struct RateLimitLayer {
    buckets: Arc<Buckets<Option<PublicKey>>>,
}

impl RateLimitLayer {
    /// `per_s` calls of one key each second, and `burst` at once after a quiet time.
    pub(crate) fn new(per_s: u32, burst: u32) -> Self {
        Self { buckets: Arc::new(Buckets::new(per_s, burst)) }
    }
}

impl<S> Layer<S> for RateLimitLayer {
    type Service = RateLimit<S>;

    fn layer(&self, inner: S) -> RateLimit<S> {
        RateLimit { inner, buckets: Arc::clone(&self.buckets) }
    }
}

/// Refuses calls of a key that calls too often. Callers without a key share a bucket.
#[derive(Debug, Clone)]
pub(crate) struct RateLimit<S> {
    inner: S,
    buckets: Arc<Buckets<Option<PublicKey>>>,
}

/// A bucket for each key.
#[derive(Debug)]
pub(crate) struct Buckets<K: Hash + Eq + Clone, C: Clock = MonotonicClock> {
    limiter: RateLimiter<K, HashMapStateStore<K>, C, NoOpMiddleware<C::Instant>>,
    calls: AtomicUsize,
}

impl<K: Hash + Eq + Clone> Buckets<K> {
    pub(crate) fn new(per_s: u32, burst: u32) -> Self {
        Self::with_clock(per_s, burst, MonotonicClock)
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

    /// Whether this key may call now.
    pub(crate) fn admits(&self, key: &K) -> bool {
        if self.calls.fetch_add(1, Ordering::Relaxed).is_multiple_of(PRUNE_EVERY) {
            self.limiter.retain_recent();
        }
        self.limiter.check_key(key).is_ok()
    }
}

impl<S> Service<Request> for RateLimit<S>
where
    S: Service<Request, Response = Response, Future: Send + 'static>,
{
    type Response = Response;
    type Error = S::Error;
    type Future = BoxFuture<S::Error>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.inner.poll_ready(cx)
    }

    fn call(&mut self, request: Request) -> Self::Future {
        let key = match Peer::read(request.extensions(), request.headers()) {
            Ok(peer) => peer.key,
            Err(error) => return Box::pin(async move { Ok(Status::from(error).into_http()) }),
        };
        if self.buckets.admits(&key) {
            return Box::pin(self.inner.call(request));
        }
        let refused = Status::resource_exhausted("too many calls with your key: slow down");
        Box::pin(async move { Ok(refused.into_http()) })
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
        assert_eq!(admitted, [true, true, true, false, true], "each key has its own");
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
