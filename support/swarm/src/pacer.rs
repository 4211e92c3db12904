//! Enforces one upload rate limit across all blobs and all neighbours on the internet.
//!
//! The core's `Uplink` sets the rate. It measures queueing delay with *probes*, to which the
//! receiver replies with the time at which it read them.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use manyhands_core::base::time::Timestamp;
use manyhands_core::swarm::{PathId, Uplink, UploadLimit};
use tokio::time::{Instant, sleep_until};

/// A sender may catch up on this much lateness. Otherwise timer jitter would lower the rate.
const SLACK: Duration = Duration::from_millis(5);

/// A rate limiter that serves uploads in FIFO order.
#[derive(Debug)]
pub struct Pacer {
    uplink: Option<Mutex<Uplink>>,
    started_at: Instant,
    /// When the next part may be sent. The next sender holds this fair lock while it waits, so
    /// senders proceed in order, and a cancelled sender consumes no bandwidth.
    free_at: tokio::sync::Mutex<Instant>,
    next_path: AtomicU64,
}

impl Pacer {
    /// Creates a pacer. Without a limit, it never delays uploads.
    #[must_use]
    pub fn new(limit: Option<UploadLimit>) -> Self {
        let started_at = Instant::now();
        Self {
            uplink: limit.map(|limit| Mutex::new(Uplink::new(limit, Timestamp(0)))),
            started_at,
            free_at: tokio::sync::Mutex::new(started_at),
            next_path: AtomicU64::new(0),
        }
    }

    /// Registers the path to a neighbour. Returns `None` if there is no limit.
    pub(crate) fn new_path(pacer: &Arc<Self>) -> Option<PacedPath> {
        pacer.uplink.as_ref()?;
        let id = PathId(pacer.next_path.fetch_add(1, Ordering::Relaxed));
        Some(PacedPath { pacer: Arc::clone(pacer), id })
    }

    /// Locks the rate controller, if there is a limit.
    pub(crate) fn uplink(&self) -> Option<MutexGuard<'_, Uplink>> {
        // The controller holds only statistics, so it remains usable after a panic.
        self.uplink.as_ref().map(|uplink| uplink.lock().unwrap_or_else(PoisonError::into_inner))
    }

    fn now(&self) -> Timestamp {
        Timestamp(u64::try_from(self.started_at.elapsed().as_millis()).unwrap_or(u64::MAX))
    }
}

/// The rate-limited path to one neighbour.
#[derive(Debug)]
pub(crate) struct PacedPath {
    pacer: Arc<Pacer>,
    id: PathId,
}

impl PacedPath {
    /// The size that the next part should have.
    pub(crate) fn part_bytes(&self) -> u64 {
        self.pacer.uplink().map_or(u64::MAX, |uplink| uplink.part_bytes())
    }

    /// Waits until `bytes` may be sent. Returns the id of a probe to send first, if one is due.
    pub(crate) async fn acquire(&self, bytes: u64) -> Option<u32> {
        let mut free_at = self.pacer.free_at.lock().await;
        sleep_until(*free_at).await;
        let mut uplink = self.pacer.uplink()?;
        let probe = uplink.sends(self.id, bytes, self.pacer.now());
        let micros = bytes.saturating_mul(1_000_000) / uplink.bytes_per_s().max(1);
        *free_at = next_free_time(*free_at, Instant::now(), Duration::from_micros(micros));
        probe
    }

    /// Records a neighbour's reply to a probe. Returns `false` if the reply was not expected.
    pub(crate) fn record_reply(&self, probe: u32, at_ms: u32) -> bool {
        let now = self.pacer.now();
        self.pacer.uplink().is_some_and(|mut uplink| uplink.answered(self.id, probe, at_ms, now))
    }
}

/// Returns when the uplink is free again, after a transfer of `duration` that starts at `now`.
fn next_free_time(free_at: Instant, now: Instant, duration: Duration) -> Instant {
    free_at.max(now.checked_sub(SLACK).unwrap_or(free_at)) + duration
}

impl Drop for PacedPath {
    fn drop(&mut self) {
        if let Some(mut uplink) = self.pacer.uplink() {
            uplink.left(self.id);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::num::NonZeroU64;

    use super::*;

    fn pacer(bytes_per_s: u64) -> Arc<Pacer> {
        let limit = UploadLimit::Fixed(NonZeroU64::new(bytes_per_s).unwrap());
        Arc::new(Pacer::new(Some(limit)))
    }

    #[test]
    fn idle_time_does_not_accumulate_credit() {
        let now = Instant::now();
        let duration = Duration::from_millis(500);
        let ms = Duration::from_millis;
        assert_eq!(next_free_time(now, now, duration), now + duration);
        // A slightly late timer does not lower the rate.
        assert_eq!(next_free_time(now, now + ms(2), duration), now + duration);
        let later = now + ms(60_000);
        assert_eq!(next_free_time(now, later, duration), later - SLACK + duration);
    }

    #[tokio::test]
    async fn cancelled_sender_consumes_no_bandwidth() {
        let pacer = pacer(1_000);
        let path = Pacer::new_path(&pacer).unwrap();
        path.acquire(1 << 20).await;
        let free_at = *pacer.free_at.lock().await;
        let cancelled = tokio::time::timeout(Duration::ZERO, path.acquire(1 << 40)).await;
        assert!(cancelled.is_err());
        assert_eq!(*pacer.free_at.try_lock().unwrap(), free_at);
    }

    #[test]
    fn unlimited_pacer_creates_no_path() {
        assert!(Pacer::new_path(&Arc::new(Pacer::new(None))).is_none());
    }
}
