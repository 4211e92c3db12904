//! Limits concurrent transfers to and from the bucket. Callers wait without occupying a thread.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use manyhands_core::base::digest::Digest;
use tokio::sync::{Mutex as AsyncMutex, OwnedMutexGuard, OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;

use super::backend::Backend;
use super::error::{BlobError, Result};
use crate::sync::lock;

/// Concurrent transfers, not counting large uploads.
const TRANSFERS_MAX: usize = 64;

/// Concurrent large uploads. Each holds one part in memory.
const LARGE_MAX: usize = 8;
const LARGE_BYTES_MIN: u64 = 1 << 20;

/// How often a waiting caller checks whether the bucket is down.
const CHECK_EVERY: Duration = Duration::from_secs(2);

#[derive(Debug)]
pub(super) struct Permits {
    transfers: Arc<Semaphore>,
    large: Arc<Semaphore>,
    /// One lock per blob, so that its concurrent readers share a single download.
    downloads: Mutex<BTreeMap<Digest, Arc<AsyncMutex<()>>>>,
}

/// Permission for one transfer. Move it to the thread that performs the transfer.
#[derive(Debug, Default)]
pub(crate) struct Permit {
    _transfer: Option<OwnedSemaphorePermit>,
    _download: Option<OwnedMutexGuard<()>>,
}

impl Default for Permits {
    fn default() -> Self {
        let [transfers, large] =
            [TRANSFERS_MAX, LARGE_MAX].map(|max| Arc::new(Semaphore::new(max)));
        Self { transfers, large, downloads: Mutex::default() }
    }
}

impl Permits {
    /// A blob with a local file needs no permit.
    pub(super) async fn read(&self, backend: &dyn Backend, digest: Digest) -> Result<Permit> {
        if backend.is_local(&digest) {
            return Ok(Permit::default());
        }
        let guard = unless_down(backend, self.download_lock(digest).lock_owned()).await?;
        if backend.is_local(&digest) {
            return Ok(Permit::default());
        }
        Ok(Permit { _download: Some(guard), ..self.write(backend, 0).await? })
    }

    pub(super) async fn write(&self, backend: &dyn Backend, bytes: u64) -> Result<Permit> {
        if backend.remote().is_none() {
            return Ok(Permit::default());
        }
        let permits = if bytes < LARGE_BYTES_MIN { &self.transfers } else { &self.large };
        let permit = unless_down(backend, Arc::clone(permits).acquire_owned()).await?;
        Ok(Permit { _transfer: permit.ok(), _download: None })
    }

    fn download_lock(&self, digest: Digest) -> Arc<AsyncMutex<()>> {
        let mut locks = lock(&self.downloads);
        locks.retain(|_, mutex| Arc::strong_count(mutex) > 1);
        Arc::clone(locks.entry(digest).or_default())
    }
}

/// Awaits `future`, but fails as soon as the bucket is known to be down.
async fn unless_down<T>(backend: &dyn Backend, future: impl Future<Output = T>) -> Result<T> {
    tokio::pin!(future);
    loop {
        if let Ok(output) = timeout(CHECK_EVERY, &mut future).await {
            return Ok(output);
        }
        if let Some(cause) = backend.remote().and_then(|remote| remote.bucket.outage()) {
            return Err(BlobError::Bucket(cause));
        }
    }
}
