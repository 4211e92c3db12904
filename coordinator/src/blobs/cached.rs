//! A store whose blobs are in a bucket. Its folder is a cache of verified copies.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::Path;
use std::time::Instant;

use manyhands_core::base::digest::Digest;
use manyhands_os::disk;
use tempfile::{NamedTempFile, TempDir};

use super::bucket::repeating;
use super::cache::Cache;
use super::remote::Remote;
use super::{BlobError, Blobs, Shared, outboard};
use crate::config::BlobPolicy;

/// The cache of a command that runs beside the coordinator. It only needs manifests.
const SCRATCH_BYTES: u64 = 64 << 20;

/// See the module.
#[derive(Debug)]
pub(super) struct Cached {
    pub(super) remote: Remote,
    cache: Cache,
    _scratch: Option<TempDir>,
}

impl Blobs {
    /// The store in a bucket. The folder `cache` is emptied.
    pub(crate) fn in_bucket(remote: Remote, cache: &Path, policy: &BlobPolicy) -> io::Result<Self> {
        disk::remove(cache)?;
        let cached = Cached { remote, cache: Cache::new(policy.cache_bytes_max), _scratch: None };
        Self::with_cache(Shared::new(cache, policy.size_bytes_max, policy.grace), cached)
    }

    /// The store in a bucket that a coordinator may be using.
    pub(crate) fn beside(remote: Remote) -> io::Result<Self> {
        let scratch = tempfile::tempdir()?;
        let shared = Shared::new(scratch.path(), u64::MAX, std::time::Duration::MAX);
        let cache = Cache::new(SCRATCH_BYTES);
        Self::with_cache(shared, Cached { remote, cache, _scratch: Some(scratch) })
    }

    fn with_cache(shared: Shared, cached: Cached) -> io::Result<Self> {
        let blobs = Self { shared: Shared { cached: Some(cached), ..shared }.into() };
        fs::create_dir_all(blobs.incoming_dir())?;
        Ok(blobs)
    }

    /// The bucket, if the blobs are in one.
    pub(crate) fn remote(&self) -> Option<&Remote> {
        self.shared.cached.as_ref().map(|cached| &cached.remote)
    }

    /// Makes sure that the blob's file exists, if it is in a bucket.
    pub(super) fn fetch(&self, digest: &Digest) -> Result<(), BlobError> {
        let Some(cached) = &self.shared.cached else { return Ok(()) };
        let object = cached.remote.object(digest)?.ok_or_else(|| self.not_held(digest))?;
        let _alone = cached.cache.download(*digest);
        self.touch(cached, *digest, object.bytes);
        if self.path(digest).is_file() {
            return Ok(());
        }
        let file = repeating(|| {
            let mut file = NamedTempFile::new_in(self.incoming_dir())?;
            self.download(digest, &mut |bytes| Ok(file.write_all(bytes)?)).map(|_| file)
        })?;
        Ok(self.cache_file(cached, file, *digest, object.bytes)?)
    }

    /// Passes the bytes of a blob in the bucket to `take`, verifies them, and returns their number.
    pub(super) fn download(
        &self,
        digest: &Digest,
        take: &mut dyn FnMut(&[u8]) -> Result<(), BlobError>,
    ) -> Result<u64, BlobError> {
        let remote = self.remote().ok_or(BlobError::NotHeld(*digest))?;
        let object = remote.object(digest)?.ok_or(BlobError::NotHeld(*digest))?;
        remote.download(&object, take).inspect_err(|error| {
            if matches!(error, BlobError::NotHeld(_) | BlobError::Damaged(_)) {
                self.raise_suspicion();
            }
        })?;
        Ok(object.bytes)
    }

    /// Uploads a verified file, and keeps it as a copy: it is usually read soon.
    pub(super) fn upload(
        &self,
        cached: &Cached,
        file: NamedTempFile,
        digest: Digest,
        bytes: u64,
    ) -> Result<(), BlobError> {
        cached.remote.upload(digest, bytes, &File::open(file.path())?)?;
        Ok(self.cache_file(cached, file, digest, bytes)?)
    }

    fn cache_file(
        &self,
        cached: &Cached,
        file: NamedTempFile,
        digest: Digest,
        bytes: u64,
    ) -> io::Result<()> {
        let path = self.path(&digest);
        path.parent().map(fs::create_dir_all).transpose()?;
        self.touch(cached, digest, bytes);
        disk::persist(file.into_temp_path(), &path)
    }

    fn touch(&self, cached: &Cached, digest: Digest, bytes: u64) {
        cached.cache.touch(digest, bytes, Instant::now(), |old| self.evict(old));
    }

    /// Removes the copies that were not read for the grace period, so that deleted blobs go too.
    pub(crate) fn expire_cache(&self) {
        if let Some(cached) = &self.shared.cached {
            cached.cache.expire(self.shared.grace, Instant::now(), |old| self.evict(old));
        }
    }

    /// Removes a local copy.
    pub(super) fn evict(&self, digest: &Digest) {
        let path = self.path(digest);
        if let Err(error) =
            [&outboard(&path), &path].iter().try_for_each(|it| disk::remove_file(it))
        {
            tracing::warn!(file = %path.display(), %error, "cannot evict a cached blob");
        }
    }

    /// All blobs, if asking for them one by one would cost a query each; otherwise none.
    pub(crate) fn inventory(&self) -> Result<BTreeSet<Digest>, BlobError> {
        let digests = self.remote().map(|remote| remote.digests("")).transpose()?;
        Ok(digests.into_iter().flatten().collect())
    }

    /// Copies a blob from another store, and verifies it on the way. Returns its size.
    pub(crate) fn copy_from(&self, from: &Self, digest: &Digest) -> Result<u64, BlobError> {
        let bytes = from.size(digest)?.ok_or(BlobError::NotHeld(*digest))?;
        repeating(|| {
            let mut incoming = self.begin(*digest, bytes)?;
            if from.remote().is_some() {
                from.download(digest, &mut |piece| incoming.write(piece))?;
            } else {
                let mut reader = from.read(digest, 0, 0)?;
                while let Some(piece) = reader.next_piece(1 << 20)? {
                    incoming.write(&piece)?;
                }
            }
            incoming.finish().map(|()| bytes)
        })
    }
}
