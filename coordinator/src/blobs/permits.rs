//! Bounds a coordinator's transfers to and from its bucket. Callers wait without taking a thread.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use manyhands_core::base::digest::Digest;
use tokio::sync::{Mutex as AsyncMutex, OwnedMutexGuard, OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;

use super::{BlobError, Blobs};

/// Transfers at a time, besides large uploads.
const TRANSFERS_MAX: usize = 64;

/// Large uploads at a time. Each has a part in memory.
const LARGE_MAX: usize = 8;
const LARGE_BYTES_MIN: u64 = 1 << 20;

/// How often a waiting caller looks whether the bucket is down.
const CHECK_EVERY: Duration = Duration::from_secs(2);

#[derive(Debug)]
pub(super) struct Permits {
    transfers: Arc<Semaphore>,
    large: Arc<Semaphore>,
    /// Callers for the same blob take turns, so that they hold one permit between them.
    downloads: Mutex<BTreeMap<Digest, Arc<AsyncMutex<()>>>>,
}

/// The right to one transfer. It has to move to the thread that does it.
#[derive(Debug, Default)]
pub(crate) struct Permit {
    _transfer: Option<OwnedSemaphorePermit>,
    _turn: Option<OwnedMutexGuard<()>>,
}

impl Default for Permits {
    fn default() -> Self {
        let [transfers, large] = [TRANSFERS_MAX, LARGE_MAX].map(|it| Arc::new(Semaphore::new(it)));
        Self { transfers, large, downloads: Mutex::default() }
    }
}

impl Permits {
    fn turn(&self, digest: Digest) -> Arc<AsyncMutex<()>> {
        let mut turns = self.downloads.lock().unwrap_or_else(PoisonError::into_inner);
        turns.retain(|_, turn| Arc::strong_count(turn) > 1);
        Arc::clone(turns.entry(digest).or_default())
    }
}

impl Blobs {
    /// Waits until a blob may be read. A local one needs no permit.
    pub(crate) async fn read_permit(&self, digest: Digest) -> Result<Permit, BlobError> {
        if self.backend().is_local(&digest) {
            return Ok(Permit::default());
        }
        let turn = self.unless_down(self.shared.permits.turn(digest).lock_owned()).await?;
        if self.backend().is_local(&digest) {
            return Ok(Permit::default());
        }
        Ok(Permit { _turn: Some(turn), ..self.write_permit(0).await? })
    }

    /// Waits until so many bytes may be stored.
    pub(crate) async fn write_permit(&self, bytes: u64) -> Result<Permit, BlobError> {
        if self.remote().is_none() {
            return Ok(Permit::default());
        }
        let Permits { transfers, large, .. } = &self.shared.permits;
        let permits = Arc::clone(if bytes < LARGE_BYTES_MIN { transfers } else { large });
        Ok(Permit { _transfer: self.unless_down(permits.acquire_owned()).await?.ok(), _turn: None })
    }

    async fn unless_down<T>(&self, wait: impl Future<Output = T>) -> Result<T, BlobError> {
        tokio::pin!(wait);
        loop {
            if let Ok(granted) = timeout(CHECK_EVERY, &mut wait).await {
                return Ok(granted);
            }
            if let Some(cause) = self.remote().and_then(|remote| remote.bucket.outage()) {
                return Err(BlobError::Bucket(cause));
            }
        }
    }
}
