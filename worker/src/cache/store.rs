//! The [`Cache`] handle: looks up, stores and downloads blobs.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::{fs, io};

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::size::Size;
use manyhands_core::job::manifest::Artefact;
use manyhands_core::swarm::WHOLE_BYTES_MAX;
use manyhands_os::disk;
use manyhands_swarm::{Blob, Swarm};

use super::download::{DownloadError, download};
use super::error::{CacheError, io_error, shortage_error};
use super::files::{blocking, hash_file, scan, write_blob};
use super::index::{Index, State};
use super::name::Name;
use super::pieces::{self, Origin, blob_error};
use super::shared::{Pin, Quotas, Shared};
use crate::disk_quota::DiskQuota;

/// A handle to the cache. Clones share the same cache.
#[derive(Clone, Debug)]
pub(crate) struct Cache {
    shared: Arc<Shared>,
    /// Whether this handle finds and stores the blobs of confidential jobs, or the others.
    is_confidential: bool,
}

/// How space for a new blob is reserved.
type Reserve = fn(&Arc<Shared>, Name, u64) -> Result<Pin, CacheError>;

impl Cache {
    /// Adds the swarm's traffic to [`transferred_bytes`](Self::transferred_bytes).
    pub(crate) fn collect_swarm_bytes(&self) {
        let bytes = self.shared.swarm.as_ref().map_or(0, Swarm::take_transferred_bytes);
        self.shared.transferred_bytes.fetch_add(bytes, Ordering::Relaxed);
    }

    /// Total blob bytes sent and received.
    pub(crate) fn transferred_bytes(&self) -> u64 {
        self.shared.transferred_bytes.load(Ordering::Relaxed)
    }

    pub(crate) fn disk(&self) -> &Arc<DiskQuota> {
        &self.shared.quotas.disk
    }

    /// Total bytes downloaded directly from the coordinator, outside a swarm.
    pub(crate) fn direct_bytes(&self) -> u64 {
        self.shared.direct_bytes.load(Ordering::Relaxed)
    }

    /// Returns the blob bytes written to disk since the last call, including those that slots
    /// wrote.
    pub(crate) fn take_written_bytes(&self) -> u64 {
        self.shared.written_bytes.swap(0, Ordering::Relaxed)
    }

    /// Opens the cache in `root` and removes temporary files left by a crash.
    pub(crate) fn open(
        root: &Path,
        bytes_max: u64,
        swarm: Option<Swarm>,
        quotas: Quotas,
    ) -> Result<Self, CacheError> {
        let mut index = Index::new(bytes_max);
        let new = root.join("new");
        if new.exists() {
            fs::remove_dir_all(&new).map_err(|source| io_error(&new, source))?;
        }
        for state in [State::Unverified, State::Pieces, State::Partial] {
            let dir = root.join(state.folder());
            fs::create_dir_all(&dir).map_err(|source| io_error(&dir, source))?;
            scan(&dir, state, &mut index)?;
        }
        fs::create_dir_all(&new).map_err(|source| io_error(&new, source))?;
        let shared = Arc::new(Shared::new(root.to_owned(), index, swarm, quotas));
        shared.clear_outboards()?;
        shared.trim();
        let weak = Arc::downgrade(&shared);
        shared.quotas.disk.add_cache(Box::new(move |bytes| Some(weak.upgrade()?.shrink(bytes))));
        Ok(Self { shared, is_confidential: false })
    }

    /// Changes the size limit, and evicts what exceeds it or the disk quota.
    pub(crate) fn set_limit(&self, bytes_max: u64) {
        self.shared.index().set_bytes_max(bytes_max);
        self.trim();
    }

    /// The handle for the blobs of a job.
    pub(crate) fn for_job(&self, is_confidential: bool) -> Self {
        Self { shared: Arc::clone(&self.shared), is_confidential }
    }

    fn name(&self, digest: Digest) -> Name {
        Name { digest, is_confidential: self.is_confidential }
    }

    /// Returns a blob of any job, if it is cached.
    pub(crate) async fn find(&self, digest: Digest) -> Result<Option<Pin>, CacheError> {
        match self.for_job(true).get(digest).await? {
            None => self.for_job(false).get(digest).await,
            pin => Ok(pin),
        }
    }

    /// Returns the blob if it is cached. A blob that this process has not verified yet is hashed
    /// first, and removed if it is corrupt.
    pub(crate) async fn get(&self, digest: Digest) -> Result<Option<Pin>, CacheError> {
        let name = self.name(digest);
        let Some((bytes, state)) = self.shared.index().pin(name) else { return Ok(None) };
        let pin = Pin { shared: Arc::clone(&self.shared), name, bytes };
        match state {
            State::Verified => Ok(Some(pin)),
            State::Partial | State::Pieces => Ok(None),
            State::Unverified => {
                let path = pin.path();
                if blocking(move || hash_file(&path)).await.is_ok_and(|actual| actual == digest) {
                    self.shared.index().set_state(name, State::Verified);
                    return Ok(Some(pin));
                }
                tracing::warn!(%digest, "a cached file is corrupt; fetching it again");
                // Remove the file even if it has other pins, so that the swarm stops serving it.
                self.shared.remove_file(state, name);
                pin.discard();
                Ok(None)
            }
        }
    }

    /// Returns a blob from the cache, downloading it first if necessary. Large blobs come through
    /// the swarm. The error is transient if no source is reachable.
    pub(crate) async fn obtain(
        &self,
        origin: Option<&Origin>,
        digest: Digest,
        bytes: u64,
    ) -> Result<Pin, DownloadError> {
        if let Some(pin) = self.get(digest).await? {
            return Ok(pin);
        }
        let lock = self.shared.download_lock(self.name(digest));
        let _guard = lock.lock().await;
        if let Some(pin) = self.get(digest).await? {
            return Ok(pin);
        }
        let partial = self.shared.path(State::Partial, self.name(digest)).metadata();
        let missing = bytes.saturating_sub(partial.map_or(0, |it| it.len()));
        let _traffic = self.shared.quotas.traffic.reserve(missing).map_err(shortage_error)?;
        let pin = self.shared.reserve(self.name(digest), bytes)?;
        // Peers may have the blob even when no coordinator is connected.
        let use_swarm = !self.is_confidential
            && bytes > WHOLE_BYTES_MAX
            && origin.is_none_or(|origin| origin.peer.is_some());
        match (&self.shared.swarm, origin) {
            (Some(swarm), _) if use_swarm => {
                pieces::fetch(&self.shared, swarm, origin, &pin).await?
            }
            (_, Some(origin)) => download(&self.shared, &origin.channel, &pin).await?,
            (_, None) => return Err(DownloadError::Interrupted(digest)),
        }
        Ok(pin)
    }

    /// Opens a large cached blob for sharing. The pin prevents eviction until sharing has started.
    pub(crate) async fn open_for_sharing(
        &self,
        digest: Digest,
    ) -> Result<Option<(Pin, Blob)>, CacheError> {
        let Some(pin) = self.for_job(false).get(digest).await? else { return Ok(None) };
        if pin.bytes <= WHOLE_BYTES_MAX {
            return Ok(None);
        }
        let (data, outboard) = (pin.path(), self.shared.outboard(digest));
        let blob = blocking(move || Blob::complete(&data, &outboard, digest)).await;
        Ok(Some((pin, blob.map_err(|error| blob_error(&self.shared, digest, error))?)))
    }

    /// Fails if the blobs can never be in the cache together.
    pub(crate) fn check_fit<'a>(
        &self,
        blobs: impl Iterator<Item = &'a Artefact>,
    ) -> Result<(), CacheError> {
        let distinct: BTreeMap<Digest, u64> = blobs.map(|blob| (blob.digest, blob.bytes)).collect();
        self.check_size(distinct.into_values().fold(0, u64::saturating_add))
    }

    /// Fails if the limit on traffic leaves too little for those of these blobs that are missing.
    pub(crate) fn check_download(
        &self,
        blobs: impl IntoIterator<Item = (Digest, u64)>,
    ) -> Result<(), CacheError> {
        let index = self.shared.index();
        let missing =
            blobs.into_iter().filter(|(digest, _)| !index.is_complete(self.name(*digest)));
        let distinct: BTreeMap<Digest, u64> = missing.collect();
        let bytes = distinct.into_values().fold(0, u64::saturating_add);
        self.shared.quotas.traffic.check(bytes).map_err(shortage_error)
    }

    /// Fails if this many bytes can never be in the cache.
    pub(crate) fn check_size(&self, needed: u64) -> Result<(), CacheError> {
        let limit = self.shared.index().bytes_max();
        if needed > limit {
            return Err(CacheError::TooSmall { needed: Size(needed), limit: Size(limit) });
        }
        Ok(())
    }

    /// Whether outputs have pushed the cache over its size limit or the disk quota.
    pub(crate) fn is_over_limit(&self) -> bool {
        !self.disk().trim() || self.shared.index().is_over_limit()
    }

    /// Evicts unpinned blobs until the cache is within its size limit.
    pub(crate) fn trim(&self) {
        self.shared.trim();
        self.disk().trim();
    }

    /// Evicts every unpinned blob for which `keep` returns `false`.
    pub(crate) fn evict_unused(&self, keep: impl Fn(Digest) -> bool) {
        let victims = self.shared.index().remove_unused(|name| keep(name.digest));
        self.shared.evict(victims);
    }

    /// Forces every blob to be hashed before its next use. Called after a file was found corrupt or
    /// missing.
    pub(crate) fn invalidate(&self) {
        self.shared.index().invalidate();
        for folder in ["whole", "partial", "pieces", "outboard", "new"] {
            // If this fails, so does the next write, and that is reported.
            drop(fs::create_dir_all(self.shared.root.join(folder)));
        }
    }

    /// Stores `content` durably under its digest.
    pub(crate) async fn put(&self, content: Bytes) -> Result<Pin, CacheError> {
        self.write(content, Shared::reserve, true).await
    }

    /// Like [`put`](Self::put), but without a flush: an input can be fetched again, and every blob
    /// is hashed before its first use after a restart.
    pub(crate) async fn put_input(&self, content: Bytes) -> Result<Pin, CacheError> {
        self.write(content, Shared::reserve, false).await
    }

    /// Like [`put`](Self::put), but may exceed the size limit: a finished result is never
    /// discarded.
    pub(crate) async fn put_output(&self, content: Bytes) -> Result<Pin, CacheError> {
        self.write(content, Shared::reserve_output, true).await
    }

    async fn write(
        &self,
        content: Bytes,
        reserve: Reserve,
        flush: bool,
    ) -> Result<Pin, CacheError> {
        let digest = Digest::of(&content);
        if let Some(pin) = self.get(digest).await? {
            return Ok(pin);
        }
        let pin = reserve(&self.shared, self.name(digest), content.len() as u64)?;
        let (root, path) = (self.shared.root.clone(), pin.path());
        let result = blocking(move || write_blob(&root, &path, &content, flush)).await;
        result.map_err(|source| io_error(&self.shared.root, source))?;
        self.shared.count_written(pin.bytes);
        self.shared.index().set_state(pin.name, State::Verified);
        Ok(pin)
    }

    /// Moves a file into the cache; it must be on the same file system. `path` is free for reuse as
    /// soon as this returns, and the returned future hashes and indexes the file.
    pub(crate) fn adopt(
        &self,
        path: &Path,
    ) -> impl Future<Output = Result<Pin, CacheError>> + Send + use<> {
        self.take_file(path, Shared::admit)
    }

    /// Like [`adopt`](Self::adopt), but may exceed the size limit, and rejects a file that does not
    /// match `digest`: a failing disk must not produce a wrong result.
    pub(crate) async fn adopt_output(
        &self,
        path: &Path,
        digest: Digest,
    ) -> Result<Pin, CacheError> {
        let pin = self.take_file(path, Shared::admit_output).await?;
        if pin.digest() == digest {
            return Ok(pin);
        }
        pin.discard();
        Err(io_error(path, io::Error::other("the file changed on disk after it was written")))
    }

    fn take_file(
        &self,
        path: &Path,
        reserve: Reserve,
    ) -> impl Future<Output = Result<Pin, CacheError>> + Send + use<> {
        let new = self.shared.root.join("new");
        let renamed = tempfile::Builder::new()
            .make_in(new, |temp| disk::adopt(path, temp))
            .map_err(|source| io_error(path, source));
        let cache = self.clone();
        async move {
            let temp = renamed?.into_temp_path();
            let file = temp.to_path_buf();
            let hash = move || Ok((hash_file(&file)?, fs::metadata(&file)?.len()));
            let (digest, bytes) = blocking(hash).await.map_err(|error| io_error(&temp, error))?;
            cache.shared.count_written(bytes);
            if let Some(pin) = cache.get(digest).await? {
                return Ok(pin);
            }
            let pin = reserve(&cache.shared, cache.name(digest), bytes)?;
            let to = pin.path();
            disk::persist(temp, &to).map_err(|source| io_error(&to, source))?;
            cache.shared.index().set_state(pin.name, State::Verified);
            Ok(pin)
        }
    }
}
