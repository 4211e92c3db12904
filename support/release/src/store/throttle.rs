//! Limits the rate of all downloads together, and shares it equally among clients' addresses.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;

use tokio::sync::Mutex as AsyncMutex;
use tokio::time::{Instant, sleep_until};

/// How much unused time counts towards later chunks. Timers are too coarse for a smaller burst.
const BURST: Duration = Duration::from_millis(100);

/// The lock that lets only one download of an address wait for the shared rate.
pub(super) type AddressLock = Arc<AsyncMutex<()>>;

#[derive(Debug)]
pub(super) struct Throttle {
    bytes_per_s: u64,
    /// When the chunks that were granted so far are paid for.
    free_at: AsyncMutex<Instant>,
    addresses: Mutex<BTreeMap<IpAddr, Weak<AsyncMutex<()>>>>,
}

impl Throttle {
    pub(super) fn new(bytes_per_s: u64) -> Self {
        let (free_at, addresses) = (AsyncMutex::new(Instant::now()), Mutex::default());
        Self { bytes_per_s: bytes_per_s.max(1), free_at, addresses }
    }

    pub(super) fn lock_of(&self, address: IpAddr) -> AddressLock {
        let mut addresses = self.addresses.lock().unwrap_or_else(PoisonError::into_inner);
        addresses.retain(|_, lock| lock.strong_count() > 0);
        let lock = addresses.get(&address).and_then(Weak::upgrade).unwrap_or_default();
        addresses.insert(address, Arc::downgrade(&lock));
        lock
    }

    /// Waits until a chunk may be sent. The time is reserved only after the wait of earlier chunks,
    /// so cancelled downloads cannot use up the future.
    pub(super) async fn wait(&self, address: &AddressLock, bytes: u64) {
        let _address = address.lock().await;
        let cost = Duration::from_nanos(bytes.saturating_mul(1_000_000_000) / self.bytes_per_s);
        let mut free_at = self.free_at.lock().await;
        sleep_until(*free_at).await;
        let now = Instant::now();
        *free_at = now.checked_sub(BURST).unwrap_or(now).max(*free_at) + cost;
    }
}

#[cfg(test)]
mod tests {
    use futures_util::future::join_all;

    use super::*;

    /// When each download ends, in seconds. All have ten chunks of one second.
    async fn ends(addresses: &[u8]) -> Vec<u64> {
        let (throttle, start) = (&Throttle::new(1_000), Instant::now());
        let download = |address: &u8| {
            let lock = throttle.lock_of(IpAddr::from([127, 0, 0, *address]));
            async move {
                for _ in 0..10 {
                    throttle.wait(&lock, 1_000).await;
                }
                start.elapsed().as_secs()
            }
        };
        join_all(addresses.iter().map(download)).await
    }

    #[tokio::test(start_paused = true)]
    async fn address_with_many_downloads_gets_no_larger_share() {
        assert_eq!(ends(&[1]).await, [9]);
        let ends = ends(&[1, 1, 1, 1, 2]).await;
        assert_eq!(ends.iter().max(), Some(&49));
        assert!(ends[4] <= 21, "{ends:?}");
    }
}
