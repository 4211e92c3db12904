//! Bytes by their BLAKE3 digest, in a folder or in a bucket.
//!
//! [`Blobs`] verifies what comes in and goes out, and a `backend` stores it: `folder`, or `cached`
//! in front of the bucket's `remote`. Blobs are always read from a local file. Beside one that
//! workers fetched in pieces lies `….bao`, which proves each piece.
//!
//! Everything here blocks, except `permits`. The services call it off the runtime's threads.

mod backend;
mod bucket;
mod cache;
mod cached;
mod catalogue;
mod collect;
mod copy;
mod error;
mod folder;
mod incoming;
pub(crate) mod listing;
pub(crate) mod owner;
mod permits;
mod reader;
mod remote;
mod reserve;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use manyhands_core::base::digest::Digest;
use manyhands_os::disk;
use manyhands_swarm::Blob as Pieces;

pub(crate) use backend::relative_path;
use backend::{Backend, Sweep};
pub use bucket::{BucketUrl, BucketUrlError};
use cached::Cached;
pub(crate) use catalogue::Catalogue;
pub(crate) use copy::concurrently;
pub use error::BlobError;
use folder::Folder;
pub use incoming::Incoming;
use owner::Access;
pub use owner::NotOwner;
pub(crate) use permits::Permit;
use permits::Permits;
pub use reader::BlobReader;
pub(crate) use remote::Remote;

use crate::clock;
use crate::config::BlobPolicy;

/// The blob store of one grid; clones share it.
#[derive(Debug, Clone)]
pub struct Blobs {
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    backend: Box<dyn Backend>,
    size_bytes_max: u64,
    grace: Duration,
    access: Mutex<Access>,
    permits: Permits,
    /// Bytes that uploads leave free on the disk.
    reserve: OnceLock<u64>,
    /// Whether the last look at the disk found no more than that.
    is_at_reserve: AtomicBool,
    /// Whether a read has found a blob damaged or missing.
    is_suspect: AtomicBool,
}

/// How much is held.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct BlobStats {
    /// Number of blobs.
    pub blobs: u64,
    /// Their sizes together.
    pub bytes: u64,
}

impl BlobStats {
    pub(crate) fn add(&mut self, bytes: u64) {
        self.blobs += 1;
        self.bytes += bytes;
    }
}

/// What a sweep did.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Swept {
    /// What it removed.
    pub removed: BlobStats,
    /// What it left.
    pub left: BlobStats,
}

impl Blobs {
    /// Opens the store in `root`, making it when missing and clearing what a crash left.
    ///
    /// `grace` is how long a blob that nothing refers to outlives its last use.
    ///
    /// # Errors
    /// When the folder cannot be made or read.
    pub fn open(root: &Path, size_bytes_max: u64, grace: Duration) -> Result<Self, BlobError> {
        let blobs = Self::new(Folder::new(root, grace), size_bytes_max, grace);
        fs::create_dir_all(blobs.incoming_dir())?;
        for leftover in fs::read_dir(blobs.incoming_dir())? {
            fs::remove_file(leftover?.path())?;
        }
        Ok(blobs)
    }

    /// The store in `root`, which another process may be using. Nothing is created or cleared.
    pub(crate) fn existing(root: &Path) -> Self {
        Self::new(Folder::new(root, Duration::ZERO), u64::MAX, Duration::ZERO)
    }

    /// The store in a bucket. The folder `cache` is emptied.
    pub(crate) fn in_bucket(remote: Remote, cache: &Path, policy: &BlobPolicy) -> io::Result<Self> {
        Ok(Self::new(Cached::new(remote, cache, policy)?, policy.size_bytes_max, policy.grace))
    }

    /// The store in a bucket that a coordinator may be using.
    pub(crate) fn beside(remote: Remote) -> io::Result<Self> {
        Ok(Self::new(Cached::scratch(remote)?, u64::MAX, Duration::MAX))
    }

    /// A bucket is only read until [`Blobs::check_owner`] has succeeded.
    fn new(backend: impl Backend + 'static, size_bytes_max: u64, grace: Duration) -> Self {
        let access =
            backend.remote().map_or(Access::Private, |_| Access::Denied(NotOwner::Unknown));
        let (backend, access) = (Box::new(backend), Mutex::new(access));
        let shared = Shared {
            backend,
            size_bytes_max,
            grace,
            access,
            permits: Permits::default(),
            reserve: OnceLock::new(),
            is_at_reserve: AtomicBool::new(false),
            is_suspect: AtomicBool::new(false),
        };
        Self { shared: shared.into() }
    }

    /// The bucket, if the blobs are in one.
    pub(crate) fn remote(&self) -> Option<&Remote> {
        self.backend().remote()
    }

    /// Why blobs cannot be stored now, if that is known. Does not block.
    pub(crate) fn outage(&self) -> Option<BlobError> {
        let bucket = self.remote().and_then(|remote| remote.bucket.outage());
        let full = self.shared.is_at_reserve.load(Ordering::Relaxed).then_some(BlobError::Reserve);
        bucket.map(BlobError::Bucket).or_else(|| self.check_writable().err()).or(full)
    }

    /// The blob's size, if it is held. Unlike [`Blobs::keep`], this changes nothing.
    pub(crate) fn size(&self, digest: &Digest) -> Result<Option<u64>, BlobError> {
        self.backend().size(digest)
    }

    /// Whether the blob is known to be held. This changes nothing either.
    pub(crate) fn contains(&self, digest: &Digest) -> bool {
        matches!(self.size(digest), Ok(Some(_)))
    }

    /// Whether a read has found a blob damaged or missing since the last call.
    pub(crate) fn take_suspicion(&self) -> bool {
        self.shared.is_suspect.swap(false, Ordering::Relaxed)
    }

    /// Asks for a search for lost blobs.
    pub(crate) fn raise_suspicion(&self) {
        self.shared.is_suspect.store(true, Ordering::Relaxed);
    }

    /// Raises suspicion if the error is a loss.
    fn noticed(&self, error: BlobError) -> BlobError {
        if error.is_loss() {
            self.raise_suspicion();
        }
        error
    }

    /// Begins to store a blob of exactly `size_bytes`.
    ///
    /// # Errors
    /// When that is above the limit, or the disk refuses.
    pub fn begin(&self, digest: Digest, size_bytes: u64) -> Result<Incoming, BlobError> {
        self.check_size(size_bytes)?;
        self.check_writable()?;
        self.check_room(size_bytes)?;
        Incoming::create(self.clone(), digest, size_bytes)
    }

    pub(crate) fn check_size(&self, size: u64) -> Result<(), BlobError> {
        let max = self.shared.size_bytes_max;
        if size > max { Err(BlobError::TooLarge { size, max }) } else { Ok(()) }
    }

    /// Stores bytes that are all at hand and returns their digest.
    ///
    /// # Errors
    /// As [`Blobs::begin`] and [`Incoming::finish`].
    pub fn put(&self, bytes: &[u8]) -> Result<Digest, BlobError> {
        let digest = Digest::of(bytes);
        if !self.keep(&digest)? {
            let mut incoming = self.begin(digest, bytes.len() as u64)?;
            incoming.write(bytes)?;
            incoming.finish()?;
        }
        Ok(digest)
    }

    /// Whether the blob is held; if so, its grace begins anew, so that whoever asked may refer
    /// to it without putting it again.
    ///
    /// # Errors
    /// When the file system fails.
    pub fn keep(&self, digest: &Digest) -> Result<bool, BlobError> {
        Ok(!self.held(&[*digest])?.is_empty())
    }

    /// Those of `digests` that are held, each with its size. They are kept as by [`Blobs::keep`].
    ///
    /// # Errors
    /// When the file system fails.
    pub fn held(&self, digests: &[Digest]) -> Result<BTreeMap<Digest, u64>, BlobError> {
        self.backend().keep(digests)
    }

    /// Those of `digests` that are not held, in the same order. The others are kept as by
    /// [`Blobs::keep`].
    ///
    /// # Errors
    /// When the file system fails.
    pub fn missing(&self, digests: &[Digest]) -> Result<Vec<Digest>, BlobError> {
        let held = self.held(digests)?;
        Ok(digests.iter().filter(|digest| !held.contains_key(digest)).copied().collect())
    }

    /// Checks that a bucket still has these blobs. Those that it has lost are no longer held, so
    /// that whoever has them puts them again.
    pub(crate) fn confirm(&self, digests: &[Digest]) -> Result<(), BlobError> {
        self.backend().confirm(digests)
    }

    /// Opens `length` bytes from `offset`; a `length` of 0 means to the end.
    ///
    /// # Errors
    /// When the blob is not held or the range is not within it.
    pub fn read(&self, digest: &Digest, offset: u64, length: u64) -> Result<BlobReader, BlobError> {
        self.backend().fetch(digest).map_err(|error| self.noticed(error))?;
        let file = File::open(self.path(digest)).map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => self.noticed(BlobError::NotHeld(*digest)),
            _ => BlobError::from(error),
        })?;
        BlobReader::open(self.clone(), *digest, file, offset, length)
    }

    /// The whole blob, when it is at most `bytes_max` long.
    ///
    /// # Errors
    /// As [`Blobs::read`], and when the blob is longer.
    pub fn get(&self, digest: &Digest, bytes_max: u64) -> Result<Vec<u8>, BlobError> {
        let mut reader = self.read(digest, 0, 0)?;
        if reader.remaining() > bytes_max {
            return Err(BlobError::TooLarge { size: reader.remaining(), max: bytes_max });
        }
        reader.read_to_end()
    }

    /// A blob as the origin of a swarm has it. It is read once, which verifies it, and what proves
    /// its pieces is written beside it.
    ///
    /// # Errors
    /// When it is not held or is damaged, or the file system fails.
    pub(crate) fn in_pieces(&self, digest: &Digest) -> Result<Pieces, BlobError> {
        if !self.keep(digest)? {
            return Err(self.noticed(BlobError::NotHeld(*digest)));
        }
        self.backend().fetch(digest).map_err(|error| self.noticed(error))?;
        let outboard = self.backend().files().outboard(digest);
        disk::remove_file(&outboard)?;
        Pieces::whole(&self.path(digest), &outboard, *digest).or_else(|error| {
            self.verify(digest)?;
            Err(match error {
                manyhands_swarm::BlobError::Io(error) => error.into(),
                other => BlobError::Pieces(other),
            })
        })
    }

    /// Counts what is held.
    ///
    /// # Errors
    /// When the file system fails.
    pub fn stats(&self) -> Result<BlobStats, BlobError> {
        self.backend().stats()
    }

    /// Hashes a stored blob and returns its size. A damaged one is then no longer held.
    pub(crate) fn verify(&self, digest: &Digest) -> Result<u64, BlobError> {
        self.backend().verify(digest).map_err(|error| self.noticed(error))
    }

    /// Stores a lost blob again, if the cache has a copy.
    pub(crate) fn restore_from_cache(&self, digest: &Digest) -> Result<(), BlobError> {
        let cache = Self::existing(&self.backend().files().0);
        if cache.contains(digest) && !self.contains(digest) {
            self.copy_from(&cache, digest)?;
        }
        Ok(())
    }

    /// Removes each blob for which `referred` is false and whose grace is over.
    ///
    /// A blob that somebody put or asked about within the grace stays even when nothing refers to
    /// it yet: a submission may be under way that will.
    ///
    /// # Errors
    /// When the file system fails; what was removed until then stays removed.
    pub fn sweep(&self, referred: impl Fn(&Digest) -> bool) -> Result<Swept, BlobError> {
        self.sweep_since(clock::file_time(), referred)
    }

    /// The same with references that were read after `began_at`, however long ago that was.
    pub(crate) fn sweep_since(
        &self,
        began_at: SystemTime,
        referred: impl Fn(&Digest) -> bool,
    ) -> Result<Swept, BlobError> {
        self.check_writable()?;
        let before = began_at.checked_sub(self.shared.grace).unwrap_or(UNIX_EPOCH);
        let check_owner = &|| self.confirm_owner();
        self.backend().sweep(&Sweep { before, is_referred: &referred, check_owner })
    }

    /// Removes cached copies that were not read for the grace period.
    pub(crate) fn expire_cache(&self) {
        self.backend().expire_cache();
    }

    /// The blobs whose digests begin with this byte.
    pub(crate) fn shard(&self, first: u8) -> Result<Vec<Digest>, BlobError> {
        self.backend().shard(first)
    }

    /// All blobs.
    pub(crate) fn digests(&self) -> Result<Vec<Digest>, BlobError> {
        let shards: Result<Vec<_>, _> = (0..=u8::MAX).map(|first| self.shard(first)).collect();
        Ok(shards?.concat())
    }

    /// The blobs that the background scrub verifies in the turn of this shard.
    pub(crate) fn to_scrub(&self, first: u8) -> Result<Vec<Digest>, BlobError> {
        self.backend().to_scrub(first)
    }

    /// All blobs, if asking for them one by one would cost a query each; otherwise none.
    pub(crate) fn inventory(&self) -> Result<BTreeSet<Digest>, BlobError> {
        self.backend().inventory()
    }

    /// What messages call a blob.
    pub(crate) fn name(&self, digest: &Digest) -> String {
        self.backend().name(digest)
    }

    pub(crate) fn path(&self, digest: &Digest) -> PathBuf {
        self.backend().files().path(digest)
    }

    fn incoming_dir(&self) -> PathBuf {
        self.backend().files().incoming()
    }

    fn backend(&self) -> &dyn Backend {
        &*self.shared.backend
    }
}

#[cfg(test)]
mod tests;
