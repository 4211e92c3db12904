//! Bytes on disk by their BLAKE3 digest.
//!
//! A blob is written to `incoming/`, verified, made durable, and only then renamed to its place
//! `ab/cdef…`, so what stands under a digest is always whole and has that digest. What a crash
//! leaves in `incoming/` is removed at the next start. Beside a blob that workers fetched in pieces lies `cdef….bao`,
//! with which each piece can be proved.
//!
//! A disk may still change a file later. Reading a whole blob verifies it, and a damaged one is
//! moved to `quarantine/`, so that it can be put again.
//!
//! With a bucket, `remote` holds the blobs, and the folder is only a cache of them (`cached`).
//!
//! Everything here blocks; the services call it off the runtime's threads.

mod bucket;
mod cache;
mod cached;
mod catalogue;
mod incoming;
mod quarantine;
mod reader;
mod remote;
mod sweep;

use std::collections::BTreeMap;
use std::fs::{self, File, FileTimes};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError, RwLock, RwLockReadGuard};
use std::time::Duration;

use manyhands_core::base::digest::Digest;
use manyhands_os::{advice, disk};
use manyhands_swarm::Blob as Pieces;

pub use bucket::{BucketUrl, BucketUrlError};
use cached::Cached;
pub(crate) use catalogue::Catalogue;
pub use incoming::Incoming;
pub use reader::BlobReader;
pub(crate) use remote::Remote;
pub use sweep::Swept;

use crate::clock;

/// The blob store of one data folder; clones share it.
#[derive(Debug, Clone)]
pub struct Blobs {
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    root: PathBuf,
    size_bytes_max: u64,
    grace: Duration,
    /// Read by whoever relies on a blob staying, written by the sweep for each removal.
    presence: RwLock<()>,
    /// Held while a blob is checked again and moved to quarantine.
    quarantining: Mutex<()>,
    /// Whether a read has found a blob damaged or missing.
    is_suspect: AtomicBool,
    /// The bucket, if `root` is its cache.
    cached: Option<Cached>,
}

impl Shared {
    fn new(root: &Path, size_bytes_max: u64, grace: Duration) -> Self {
        let (presence, quarantining, is_suspect, cached) = Default::default();
        let root = root.to_owned();
        Self { root, size_bytes_max, grace, presence, quarantining, is_suspect, cached }
    }
}

/// How much is held.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct BlobStats {
    /// Number of blobs.
    pub blobs: u64,
    /// Their sizes together.
    pub bytes: u64,
}

/// Why a blob was not stored or not found. Nothing of a refused blob is kept.
#[derive(Debug, thiserror::Error)]
pub enum BlobError {
    /// The bytes have another digest than the one given.
    #[error("the bytes have digest {actual}, not {declared}: put them again")]
    Mismatch {
        /// What the sender said.
        declared: Digest,
        /// What arrived.
        actual: Digest,
    },
    /// More or fewer bytes came than were announced.
    #[error("{received} bytes came, {declared} were announced")]
    Size {
        /// What the sender said.
        declared: u64,
        /// What arrived so far.
        received: u64,
    },
    /// The blob is larger than this store accepts.
    #[error("a blob of {size} bytes is above the limit of {max} bytes")]
    TooLarge {
        /// What the sender said.
        size: u64,
        /// The limit.
        max: u64,
    },
    /// No such blob.
    #[error("blob {0} is not held here")]
    NotHeld(Digest),
    /// The stored file no longer has its digest.
    #[error("blob {0} is damaged on the coordinator's disk")]
    Damaged(Digest),
    /// A range that starts or ends behind the blob's end.
    #[error("the range starts at {offset} and has {length} bytes, the blob has {size}")]
    Range {
        /// First byte wanted.
        offset: u64,
        /// Bytes wanted.
        length: u64,
        /// Bytes there are.
        size: u64,
    },
    /// The disk is full; the same may work later.
    #[error("no space is left for blobs: free some, then try again")]
    Full,
    /// It is not what it should be, or empty.
    #[error("the blob cannot be had in pieces: {0}")]
    Pieces(manyhands_swarm::BlobError),
    /// The file system failed otherwise.
    #[error("the coordinator's blob store failed: {}", advice::own_words(.0))]
    Io(io::Error),
}

impl From<io::Error> for BlobError {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => Self::Full,
            _ => Self::Io(error),
        }
    }
}

impl Blobs {
    /// Opens the store in `root`, making it when missing and clearing what a crash left.
    ///
    /// `grace` is how long a blob that nothing refers to outlives its last use.
    ///
    /// # Errors
    /// When the folder cannot be made or read.
    pub fn open(root: &Path, size_bytes_max: u64, grace: Duration) -> Result<Self, BlobError> {
        let incoming = root.join("incoming");
        fs::create_dir_all(&incoming)?;
        for leftover in fs::read_dir(&incoming)? {
            fs::remove_file(leftover?.path())?;
        }
        Ok(Self::at(root, size_bytes_max, grace))
    }

    /// The store in `root`, which another process may be using. Nothing is created or cleared.
    pub(crate) fn existing(root: &Path) -> Self {
        Self::at(root, u64::MAX, Duration::ZERO)
    }

    fn at(root: &Path, size_bytes_max: u64, grace: Duration) -> Self {
        Self { shared: Arc::new(Shared::new(root, size_bytes_max, grace)) }
    }

    /// The blob's size, if it is held. Unlike [`Blobs::keep`], this changes nothing.
    pub(crate) fn size(&self, digest: &Digest) -> Result<Option<u64>, BlobError> {
        match self.remote() {
            Some(remote) => Ok(remote.object(digest)?.map(|object| object.bytes)),
            None => {
                Ok(self.path(digest).metadata().ok().filter(|it| it.is_file()).map(|it| it.len()))
            }
        }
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

    fn not_held(&self, digest: &Digest) -> BlobError {
        self.raise_suspicion();
        BlobError::NotHeld(*digest)
    }

    /// Begins to store a blob of exactly `size_bytes`.
    ///
    /// # Errors
    /// When that is above the limit, or the disk refuses.
    pub fn begin(&self, digest: Digest, size_bytes: u64) -> Result<Incoming, BlobError> {
        self.check_size(size_bytes)?;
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

    /// The size of a blob in the folder, which is kept, if it is held.
    fn kept(&self, digest: &Digest) -> Result<Option<u64>, BlobError> {
        let _present = self.present();
        let path = self.path(digest);
        let metadata = match fs::metadata(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            other => other?,
        };
        let now = clock::file_time();
        let age = now.duration_since(metadata.modified()?).unwrap_or_default();
        // A stamp is exact enough when it is young: asking for the same blob all day then costs
        // one write in the first quarter of its grace, not one for each question.
        if age > self.shared.grace / 4 {
            // Windows needs write access for this.
            let file = File::options().read(true).append(cfg!(windows)).open(&path)?;
            file.set_times(FileTimes::new().set_modified(now))?;
        }
        Ok(Some(metadata.len()))
    }

    /// Those of `digests` that are held, each with its size. They are kept as by [`Blobs::keep`].
    ///
    /// # Errors
    /// When the file system fails.
    pub fn held(&self, digests: &[Digest]) -> Result<BTreeMap<Digest, u64>, BlobError> {
        if let Some(remote) = self.remote() {
            return remote.keep(digests);
        }
        let mut held = BTreeMap::new();
        for digest in digests {
            held.extend(self.kept(digest)?.map(|bytes| (*digest, bytes)));
        }
        Ok(held)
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

    /// Opens `length` bytes from `offset`; a `length` of 0 means to the end.
    ///
    /// # Errors
    /// When the blob is not held or the range is not within it.
    pub fn read(&self, digest: &Digest, offset: u64, length: u64) -> Result<BlobReader, BlobError> {
        self.fetch(digest)?;
        let file = File::open(self.path(digest)).map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => self.not_held(digest),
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
            return Err(self.not_held(digest));
        }
        self.fetch(digest)?;
        let path = self.path(digest);
        let pieces = {
            let _present = self.present();
            disk::remove_file(&outboard(&path))?;
            Pieces::whole(&path, &outboard(&path), *digest)
        };
        pieces.or_else(|error| {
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
        if let Some(remote) = self.remote() {
            return remote.catalogue.stats();
        }
        let mut stats = BlobStats::default();
        self.for_each(|_, metadata| {
            stats.blobs += 1;
            stats.bytes += metadata.len();
            Ok(())
        })?;
        Ok(stats)
    }

    /// What messages call a blob.
    pub(crate) fn name(&self, digest: &Digest) -> String {
        match self.remote() {
            Some(_) => format!("blob {digest}"),
            None => self.path(digest).display().to_string(),
        }
    }

    pub(crate) fn path(&self, digest: &Digest) -> PathBuf {
        self.shared.root.join(relative_path(digest))
    }

    fn incoming_dir(&self) -> PathBuf {
        self.shared.root.join("incoming")
    }

    fn present(&self) -> RwLockReadGuard<'_, ()> {
        // Nothing is behind the lock, so a panic while it was held broke nothing.
        self.shared.presence.read().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Where a blob is, below the folder of a store.
pub(crate) fn relative_path(digest: &Digest) -> PathBuf {
    let name = digest.to_string();
    Path::new(&name[..2]).join(&name[2..])
}

/// What proves the pieces of the blob at `path`.
fn outboard(path: &Path) -> PathBuf {
    path.with_extension("bao")
}

#[cfg(test)]
mod tests;
