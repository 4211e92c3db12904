//! The blob store's handle and its basic operations.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;
use std::{fs, io};

use manyhands_core::base::digest::Digest;
use manyhands_os::disk;
use manyhands_swarm::Blob as Pieces;

use super::backend::Backend;
use super::cached::Cached;
use super::error::{BlobError, NotOwner};
use super::folder::FolderBackend;
use super::permits::{Permit, Permits};
use super::remote::Remote;
use super::stats::BlobStats;
use crate::config::BlobPolicy;
use crate::sync::lock;

/// Whether a store may be written.
#[derive(Clone, Debug)]
pub(super) enum Access {
    /// The store is a folder next to an SQLite file, so no other database can refer to it.
    Private,
    /// This database is the owner, with this token.
    Owner(String),
    Denied(NotOwner),
}

/// The blob store of one grid; clones share it.
#[derive(Debug, Clone)]
pub struct Blobs {
    pub(super) inner: Arc<Inner>,
}

#[derive(Debug)]
pub(super) struct Inner {
    backend: Box<dyn Backend>,
    size_bytes_max: u64,
    pub(super) grace: Duration,
    pub(super) access: Mutex<Access>,
    permits: Permits,
    /// The files of resumable uploads that are being written.
    pub(super) active_uploads: Mutex<BTreeSet<PathBuf>>,
    /// Bytes that uploads must leave free on the disk.
    pub(super) reserve: OnceLock<u64>,
    /// Whether free space was below the reserve when it was last measured.
    pub(super) is_at_reserve: AtomicBool,
    /// Set when a read finds a blob damaged or missing.
    is_scan_requested: AtomicBool,
}

impl Blobs {
    /// Opens or creates the store in `root`, and removes unfinished uploads.
    ///
    /// `grace` is how long an unreferenced blob is retained after its last use.
    ///
    /// # Errors
    /// When the folder cannot be created or read.
    pub fn open(root: &Path, size_bytes_max: u64, grace: Duration) -> Result<Self, BlobError> {
        let blobs = Self::new(FolderBackend::new(root, grace), size_bytes_max, grace);
        fs::create_dir_all(blobs.incoming_dir())?;
        for leftover in fs::read_dir(blobs.incoming_dir())? {
            fs::remove_file(leftover?.path())?;
        }
        Ok(blobs)
    }

    /// The store in `root`, which another process may be using. Nothing is created or cleared.
    pub(crate) fn existing(root: &Path) -> Self {
        Self::new(FolderBackend::new(root, Duration::ZERO), u64::MAX, Duration::ZERO)
    }

    /// The store in a bucket. The folder `cache` is emptied.
    pub(crate) fn in_bucket(remote: Remote, cache: &Path, policy: &BlobPolicy) -> io::Result<Self> {
        Ok(Self::new(Cached::new(remote, cache, policy)?, policy.size_bytes_max, policy.grace))
    }

    /// The store in a bucket, for a command that may run alongside a coordinator.
    pub(crate) fn for_command(remote: Remote) -> io::Result<Self> {
        Ok(Self::new(Cached::scratch(remote)?, u64::MAX, Duration::MAX))
    }

    /// A bucket is read-only until [`Blobs::check_owner`] has succeeded.
    fn new(backend: impl Backend + 'static, size_bytes_max: u64, grace: Duration) -> Self {
        let access =
            backend.remote().map_or(Access::Private, |_| Access::Denied(NotOwner::Unknown));
        let (backend, access) = (Box::new(backend), Mutex::new(access));
        let inner = Inner {
            backend,
            size_bytes_max,
            grace,
            access,
            permits: Permits::default(),
            active_uploads: Mutex::default(),
            reserve: OnceLock::new(),
            is_at_reserve: AtomicBool::new(false),
            is_scan_requested: AtomicBool::new(false),
        };
        Self { inner: inner.into() }
    }

    /// The bucket, if the blobs are in one.
    pub(crate) fn remote(&self) -> Option<&Remote> {
        self.backend().remote()
    }

    /// Why blobs cannot be stored now, if that is known. Does not block.
    pub(crate) fn outage(&self) -> Option<BlobError> {
        let bucket = self.remote().and_then(|remote| remote.bucket.outage());
        let full = self.inner.is_at_reserve.load(Ordering::Relaxed).then_some(BlobError::Reserve);
        bucket.map(BlobError::Bucket).or_else(|| self.check_writable().err()).or(full)
    }

    /// Fails unless the last check allowed writes.
    pub(crate) fn check_writable(&self) -> Result<(), BlobError> {
        match &*lock(&self.inner.access) {
            Access::Denied(reason) => Err(reason.clone().into()),
            Access::Private | Access::Owner(_) => Ok(()),
        }
    }

    /// Waits for permission to read a blob, which may have to be downloaded from the bucket.
    pub(crate) async fn read_permit(&self, digest: Digest) -> Result<Permit, BlobError> {
        self.inner.permits.read(self.backend(), digest).await
    }

    /// Waits for permission to store this many bytes.
    pub(crate) async fn write_permit(&self, bytes: u64) -> Result<Permit, BlobError> {
        self.inner.permits.write(self.backend(), bytes).await
    }

    /// A stored blob's size. Unlike [`Blobs::keep`], this does not count as a use.
    pub(crate) fn size(&self, digest: &Digest) -> Result<Option<u64>, BlobError> {
        self.backend().size(digest)
    }

    /// Whether the blob is known to be stored. Does not count as a use.
    pub(crate) fn contains(&self, digest: &Digest) -> bool {
        matches!(self.size(digest), Ok(Some(_)))
    }

    /// Whether a scan was requested since the last call.
    pub(crate) fn take_scan_request(&self) -> bool {
        self.inner.is_scan_requested.swap(false, Ordering::Relaxed)
    }

    /// Asks the repair task to scan for lost blobs.
    pub(crate) fn request_scan(&self) {
        self.inner.is_scan_requested.store(true, Ordering::Relaxed);
    }

    /// Requests a scan if the error means that a blob is lost.
    pub(super) fn note_loss(&self, error: BlobError) -> BlobError {
        if error.is_loss() {
            self.request_scan();
        }
        error
    }

    pub(crate) fn check_size(&self, size: u64) -> Result<(), BlobError> {
        let max = self.inner.size_bytes_max;
        if size > max { Err(BlobError::TooLarge { size, max }) } else { Ok(()) }
    }

    /// Whether the blob is stored. If so, its grace period restarts, so the caller may refer to it
    /// without uploading it again.
    ///
    /// # Errors
    /// When the file system fails.
    pub fn keep(&self, digest: &Digest) -> Result<bool, BlobError> {
        Ok(!self.held(&[*digest])?.is_empty())
    }

    /// The sizes of the stored blobs among `digests`. Restarts their grace period.
    ///
    /// # Errors
    /// When the file system fails.
    pub fn held(&self, digests: &[Digest]) -> Result<BTreeMap<Digest, u64>, BlobError> {
        self.backend().mark_used(digests)
    }

    /// The digests that are not stored, in the same order. Restarts the grace period of the others.
    ///
    /// # Errors
    /// When the file system fails.
    pub fn missing(&self, digests: &[Digest]) -> Result<Vec<Digest>, BlobError> {
        let held = self.held(digests)?;
        Ok(digests.iter().filter(|digest| !held.contains_key(digest)).copied().collect())
    }

    /// Checks that the bucket still has these blobs. Lost ones are dropped from the catalogue, so
    /// that they are uploaded again.
    pub(crate) fn confirm(&self, digests: &[Digest]) -> Result<(), BlobError> {
        self.backend().confirm(digests)
    }

    /// Prepares a blob for seeding a swarm: reads and verifies it, and writes its outboard.
    pub(crate) fn open_pieces(&self, digest: &Digest) -> Result<Pieces, BlobError> {
        if !self.keep(digest)? {
            return Err(self.note_loss(BlobError::NotHeld(*digest)));
        }
        self.backend().fetch(digest).map_err(|error| self.note_loss(error))?;
        let outboard = self.backend().files().outboard(digest);
        disk::remove_file(&outboard)?;
        Pieces::complete(&self.path(digest), &outboard, *digest).or_else(|error| {
            self.verify(digest)?;
            Err(match error {
                manyhands_swarm::BlobError::Io(error) => error.into(),
                other => BlobError::Pieces(other),
            })
        })
    }

    /// Counts the stored blobs.
    ///
    /// # Errors
    /// When the file system fails.
    pub fn stats(&self) -> Result<BlobStats, BlobError> {
        self.backend().stats()
    }

    /// Verifies a blob and returns its size. A damaged blob is removed from the store.
    pub(crate) fn verify(&self, digest: &Digest) -> Result<u64, BlobError> {
        self.backend().verify(digest).map_err(|error| self.note_loss(error))
    }

    /// Removes cached files that were not read for the grace period.
    pub(crate) fn expire_cache(&self) {
        self.backend().expire_cache();
    }

    /// The blobs whose digests begin with this byte.
    pub(crate) fn shard(&self, first: u8) -> Result<Vec<Digest>, BlobError> {
        self.backend().shard(first)
    }

    pub(crate) fn digests(&self) -> Result<Vec<Digest>, BlobError> {
        let shards: Result<Vec<_>, _> = (0..=u8::MAX).map(|first| self.shard(first)).collect();
        Ok(shards?.concat())
    }

    /// See [`Backend::to_scrub`].
    pub(crate) fn to_scrub(&self, first: u8) -> Result<Vec<Digest>, BlobError> {
        self.backend().to_scrub(first)
    }

    /// See [`Backend::inventory`].
    pub(crate) fn inventory(&self) -> Result<BTreeSet<Digest>, BlobError> {
        self.backend().inventory()
    }

    /// The blob's name in messages.
    pub(crate) fn name(&self, digest: &Digest) -> String {
        self.backend().name(digest)
    }

    pub(crate) fn path(&self, digest: &Digest) -> PathBuf {
        self.backend().files().path(digest)
    }

    pub(super) fn incoming_dir(&self) -> PathBuf {
        self.backend().files().incoming()
    }

    pub(super) fn backend(&self) -> &dyn Backend {
        &*self.inner.backend
    }
}
