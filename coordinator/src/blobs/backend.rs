//! What a place for blobs has to provide. There are two: a folder, and a bucket with a cache.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use manyhands_core::base::digest::Digest;
use tempfile::NamedTempFile;

use super::{BlobError, BlobStats, Remote, Swept};

pub(super) type Result<T> = std::result::Result<T, BlobError>;

/// Receives a blob's bytes in pieces.
pub(super) type Sink<'a> = &'a mut dyn FnMut(&[u8]) -> Result<()>;

/// The name of the record that says which database owns the blobs.
pub(super) const OWNER: &str = "owner";

/// What a sweep may remove.
pub(super) struct Sweep<'a> {
    /// Blobs that were used since then stay.
    pub(super) before: SystemTime,
    pub(super) is_referred: &'a dyn Fn(&Digest) -> bool,
    /// Fails once another database has taken the blobs over.
    pub(super) check_owner: &'a dyn Fn() -> Result<()>,
}

/// All calls block, except `is_local`, `transfers` and `name`.
pub(super) trait Backend: Debug + Send + Sync {
    /// The folder of the local files.
    fn files(&self) -> &Files;

    /// What messages call a blob.
    fn name(&self, digest: &Digest) -> String;

    /// How many blobs are best copied at once.
    fn transfers(&self) -> usize;

    /// The size of a blob, if it is held. Changes nothing.
    fn size(&self, digest: &Digest) -> Result<Option<u64>>;

    /// The sizes of those blobs that are held. Their grace period starts again.
    fn keep(&self, digests: &[Digest]) -> Result<BTreeMap<Digest, u64>>;

    /// Whether `fetch` would transfer nothing.
    fn is_local(&self, digest: &Digest) -> bool;

    /// Makes sure that a blob that is held has a local file.
    fn fetch(&self, digest: &Digest) -> Result<()>;

    /// Stores a verified file durably.
    fn store(&self, file: NamedTempFile, digest: Digest, bytes: u64) -> Result<()>;

    /// Passes the stored bytes on without caching them. The caller verifies them.
    fn stream(&self, digest: &Digest, sink: Sink<'_>) -> Result<()>;

    /// Hashes the stored bytes, and returns their number. A damaged blob is then no longer held.
    fn verify(&self, digest: &Digest) -> Result<u64>;

    /// The blobs whose digests begin with this byte.
    fn shard(&self, first: u8) -> Result<Vec<Digest>>;

    /// The blobs that the background scrub verifies in the turn of this shard.
    fn to_scrub(&self, first: u8) -> Result<Vec<Digest>>;

    fn stats(&self) -> Result<BlobStats>;

    fn sweep(&self, sweep: &Sweep<'_>) -> Result<Swept>;

    fn read_owner(&self) -> Result<Option<Vec<u8>>>;

    fn write_owner(&self, record: Vec<u8>) -> Result<()>;

    /// All blobs, if asking for them one by one would cost a query each; otherwise none.
    fn inventory(&self) -> Result<BTreeSet<Digest>> {
        Ok(BTreeSet::new())
    }

    /// Checks that blobs which only a catalogue lists still exist, and drops those that do not.
    fn confirm(&self, _digests: &[Digest]) -> Result<()> {
        Ok(())
    }

    /// Removes cached copies that were not read lately.
    fn expire_cache(&self) {}

    /// Removes all copies that are not in use.
    fn empty_cache(&self) {}

    /// The bucket, for what only a bucket can do: presigned URLs and reconciliation.
    fn remote(&self) -> Option<&Remote> {
        None
    }
}

/// A folder with blobs at `ab/cdef…`, and files on their way in.
#[derive(Debug)]
pub(super) struct Files(pub(super) PathBuf);

impl Files {
    pub(super) fn path(&self, digest: &Digest) -> PathBuf {
        self.0.join(relative_path(digest))
    }

    /// The proofs of a blob's pieces.
    pub(super) fn outboard(&self, digest: &Digest) -> PathBuf {
        self.path(digest).with_extension("bao")
    }

    pub(super) fn incoming(&self) -> PathBuf {
        self.0.join("incoming")
    }
}

/// Where a blob is, below the folder of a store.
pub(crate) fn relative_path(digest: &Digest) -> PathBuf {
    let name = digest.to_string();
    Path::new(&name[..2]).join(&name[2..])
}
