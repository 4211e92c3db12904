//! The source from which jobs and units fetch their blobs, and the errors of fetching inputs.

use std::sync::Arc;

use futures_util::{StreamExt as _, stream};
use manyhands_core::base::digest::Digest;
use manyhands_core::swarm::WHOLE_BYTES_MAX;

use super::memory::OverMemory;
use crate::cache::{Cache, DownloadError, Origin, Pin};

/// Concurrent downloads of small blobs for one unit.
const CONCURRENT_DOWNLOADS: usize = 16;

/// Provides blobs from the cache, from peers, or from the coordinator if it is connected.
#[derive(Clone, Debug)]
pub(super) struct BlobSource {
    pub(super) cache: Cache,
    pub(super) origin: Option<Origin>,
}

impl BlobSource {
    /// Returns the verified blob. The error is transient if no source is reachable.
    pub(super) async fn obtain(&self, digest: Digest, bytes: u64) -> Result<Pin, DownloadError> {
        self.cache.obtain(self.origin.as_ref(), digest, bytes).await
    }

    /// Returns the blobs with these digests and sizes, in the same order. Small blobs are
    /// downloaded concurrently, because each costs a round trip to the coordinator and possibly to
    /// its bucket.
    pub(super) async fn obtain_all(
        &self,
        blobs: Vec<(Digest, u64)>,
    ) -> Result<Vec<Arc<Pin>>, DownloadError> {
        self.cache.check_download(blobs.iter().copied())?;
        let mut pins = Vec::with_capacity(blobs.len());
        for batch in blobs.chunk_by(|a, b| a.1.max(b.1) <= WHOLE_BYTES_MAX) {
            let downloads =
                stream::iter(batch.to_vec()).map(|(digest, bytes)| self.obtain(digest, bytes));
            let mut downloads = downloads.buffered(CONCURRENT_DOWNLOADS);
            while let Some(pin) = downloads.next().await {
                pins.push(Arc::new(pin?));
            }
        }
        Ok(pins)
    }
}

/// Why a lease's inputs could not be fetched.
#[derive(Debug, thiserror::Error)]
pub(super) enum FetchError {
    #[error(transparent)]
    Blob(#[from] DownloadError),
    #[error(transparent)]
    Memory(#[from] OverMemory),
    #[error("the coordinator assigned unit {0}, but the job has no such unit")]
    NoSuchUnit(u32),
    /// A predecessor's result has changed since the lease was granted.
    #[error("cannot run the unit: an earlier unit's result, which it takes as input, has changed")]
    Outdated,
    /// There is no connection, or it was lost.
    #[error("cannot list the unit's inputs: the coordinator is unreachable")]
    Unreachable,
    /// The coordinator refused to list the inputs, or sent an invalid list.
    #[error("cannot get the list of the unit's inputs from the coordinator: {0}")]
    List(String),
}
