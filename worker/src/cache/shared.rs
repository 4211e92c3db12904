//! The state that cache handles and pins share, and [`Pin`] itself.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::{fs, io, mem};

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::size::Size;
use manyhands_net::internal::TrafficMeter;
use manyhands_os::disk;
use manyhands_swarm::Swarm;
use tokio::sync::Mutex as AsyncMutex;

use super::error::{CacheError, io_error};
use super::files::blocking;
use super::index::{Index, State};
use super::name::Name;
use crate::disk_quota::{DiskGrant, DiskQuota};

/// The owner's limits, which the caches of all projects share.
#[derive(Clone, Debug)]
pub(crate) struct Quotas {
    pub(crate) disk: Arc<DiskQuota>,
    pub(crate) traffic: Arc<TrafficMeter>,
}

#[cfg(test)]
impl Quotas {
    pub(crate) fn unlimited() -> Self {
        let disk = Arc::new(DiskQuota::new(Path::new("/nonexistent"), u64::MAX));
        Self { disk, traffic: Arc::default() }
    }
}

#[derive(Debug)]
pub(super) struct Shared {
    pub(super) quotas: Quotas,
    pub(super) root: PathBuf,
    index: Mutex<Index>,
    download_locks: Mutex<BTreeMap<Name, Arc<AsyncMutex<()>>>>,
    /// Total blob bytes sent and received.
    pub(super) transferred_bytes: AtomicU64,
    /// Total bytes downloaded directly from the coordinator.
    pub(super) direct_bytes: AtomicU64,
    /// `None` if peer sharing is off.
    pub(super) swarm: Option<Swarm>,
    /// Blob bytes written to disk since the counter was last taken.
    pub(super) written_bytes: AtomicU64,
}

/// A verified blob, which cannot be evicted while this handle exists.
#[derive(Debug)]
pub(crate) struct Pin {
    pub(super) shared: Arc<Shared>,
    pub(super) name: Name,
    pub(super) bytes: u64,
}

impl Shared {
    pub(super) fn new(root: PathBuf, index: Index, swarm: Option<Swarm>, quotas: Quotas) -> Self {
        let (download_locks, transferred_bytes, direct_bytes, written_bytes) = Default::default();
        let index = Mutex::new(index);
        Self {
            root,
            index,
            download_locks,
            transferred_bytes,
            quotas,
            direct_bytes,
            swarm,
            written_bytes,
        }
    }

    /// The lock that allows only one download of a blob at a time.
    pub(super) fn download_lock(&self, name: Name) -> Arc<AsyncMutex<()>> {
        let mut locks = self.download_locks.lock().unwrap_or_else(PoisonError::into_inner);
        locks.retain(|_, lock| Arc::strong_count(lock) > 1);
        Arc::clone(locks.entry(name).or_default())
    }

    /// Reserves space for a blob that is about to be written, and pins it.
    pub(super) fn reserve(self: &Arc<Self>, name: Name, bytes: u64) -> Result<Pin, CacheError> {
        self.index().check_capacity(name, bytes)?;
        let _space = self.reserve_disk(name, bytes)?;
        self.admit(name, bytes)
    }

    /// The space for the part of a blob that the index does not count yet.
    fn reserve_disk(&self, name: Name, bytes: u64) -> Result<DiskGrant, CacheError> {
        let missing = bytes.saturating_sub(self.index().bytes_of(name).unwrap_or(0));
        self.quotas.disk.reserve_blob(missing).map_err(|_full| CacheError::OverDisk(Size(bytes)))
    }

    /// Like [`reserve`](Self::reserve), for a blob that is already on the disk.
    pub(super) fn admit(self: &Arc<Self>, name: Name, bytes: u64) -> Result<Pin, CacheError> {
        let mut index = self.index();
        index.check_capacity(name, bytes)?;
        index.reserve(name, bytes);
        drop(index);
        self.trim();
        Ok(Pin { shared: Arc::clone(self), name, bytes })
    }

    /// Like [`reserve`](Self::reserve), but may exceed the cache's own limit.
    pub(super) fn reserve_output(
        self: &Arc<Self>,
        name: Name,
        bytes: u64,
    ) -> Result<Pin, CacheError> {
        let _space = self.reserve_disk(name, bytes)?;
        self.admit_output(name, bytes)
    }

    /// Like [`admit`](Self::admit), but may exceed the cache's own limit.
    pub(super) fn admit_output(
        self: &Arc<Self>,
        name: Name,
        bytes: u64,
    ) -> Result<Pin, CacheError> {
        self.index().reserve(name, bytes);
        self.trim();
        Ok(Pin { shared: Arc::clone(self), name, bytes })
    }

    pub(super) fn trim(&self) {
        let victims = self.index().trim();
        self.evict(victims);
    }

    /// Evicts about `bytes` of unused blobs, and returns the disk space that the rest take.
    pub(super) fn shrink(&self, bytes: u64) -> u64 {
        let victims = self.index().shrink(bytes);
        self.evict(victims);
        self.index().disk_bytes()
    }

    pub(super) fn evict(&self, victims: Vec<(Name, State)>) {
        for (name, state) in victims {
            tracing::debug!(%name, "removed a file from the cache");
            self.remove_file(state, name);
        }
    }

    pub(super) fn count_transferred(&self, bytes: usize) {
        self.transferred_bytes.fetch_add(bytes as u64, Ordering::Relaxed);
    }

    pub(super) fn count_direct(&self, bytes: usize) {
        self.count_transferred(bytes);
        self.direct_bytes.fetch_add(bytes as u64, Ordering::Relaxed);
    }

    pub(super) fn count_written(&self, bytes: u64) {
        self.written_bytes.fetch_add(bytes, Ordering::Relaxed);
    }

    pub(super) fn index(&self) -> MutexGuard<'_, Index> {
        // The index is consistent even if poisoned: no update can panic halfway.
        self.index.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn path(&self, state: State, name: Name) -> PathBuf {
        self.root.join(state.folder()).join(name.to_string())
    }

    /// The path of the hash tree that verifies the blob's pieces.
    pub(super) fn outboard(&self, digest: Digest) -> PathBuf {
        self.root.join("outboard").join(digest.to_string())
    }

    /// Removes the outboards of blobs that are not cached.
    pub(super) fn clear_outboards(&self) -> Result<(), CacheError> {
        let dir = self.root.join("outboard");
        let clear = || {
            fs::create_dir_all(&dir)?;
            for entry in fs::read_dir(&dir)? {
                let path = entry?.path();
                let digest = path.file_name().and_then(|name| name.to_str()?.parse().ok());
                if !digest.is_some_and(|digest| self.index().contains(digest)) {
                    fs::remove_file(&path)?;
                }
            }
            Ok(())
        };
        clear().map_err(|source| io_error(&dir, source))
    }

    pub(super) fn remove_file(&self, state: State, name: Name) {
        let shared = (!name.is_confidential).then_some(name.digest);
        if let Some((swarm, digest)) = self.swarm.as_ref().zip(shared) {
            // An open swarm would keep the deleted files on disk.
            swarm.leave(digest);
        }
        let outboard = shared.map(|digest| self.outboard(digest));
        for path in [self.path(state, name)].into_iter().chain(outboard) {
            if let Err(error) = fs::remove_file(&path)
                && error.kind() != io::ErrorKind::NotFound
            {
                tracing::warn!(path = %path.display(), %error, "cannot delete a cached file");
            }
        }
    }
}

impl Pin {
    pub(crate) fn digest(&self) -> Digest {
        self.name.digest
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.bytes
    }

    /// The blob's file, which exists as long as this pin does.
    pub(crate) fn path(&self) -> PathBuf {
        self.shared.path(State::Verified, self.name)
    }

    /// Reads the whole blob into memory.
    pub(crate) async fn read(&self) -> Result<Bytes, CacheError> {
        let path = self.path();
        let content = blocking(move || fs::read(path)).await;
        content.map(Bytes::from).map_err(|source| io_error(&self.path(), source))
    }

    /// Moves a verified download into place. It is not flushed, because every blob is hashed again
    /// before its first use after a restart.
    pub(super) async fn install(&self, download: &Path) -> Result<(), CacheError> {
        let (from, to) = (download.to_owned(), self.path());
        let result = blocking(move || disk::rename(&from, &to)).await;
        result.map_err(|source| io_error(download, source))?;
        self.shared.index().set_state(self.name, State::Verified);
        Ok(())
    }

    /// Removes the blob, unless another pin holds it.
    pub(crate) fn discard(self) {
        let removed = self.shared.index().unpin_and_remove(self.name);
        if let Some(state) = removed {
            self.shared.remove_file(state, self.name);
        }
        // The index has already released this pin.
        mem::forget(self);
    }
}

impl Drop for Pin {
    fn drop(&mut self) {
        self.shared.index().unpin(self.name);
    }
}
