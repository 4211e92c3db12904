//! The trait for blob storage. Its implementations are a folder, and a bucket with a cache.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

use manyhands_core::base::digest::Digest;
use tempfile::NamedTempFile;

use super::error::{Result, Sink};
use super::layout::Files;
use super::remote::Remote;
use super::stats::{BlobStats, Sweep, Swept};

/// All calls block, except `is_local`, `transfers` and `name`.
pub(super) trait Backend: Debug + Send + Sync {
    /// The folder of the local files.
    fn files(&self) -> &Files;

    /// The blob's name in messages.
    fn name(&self, digest: &Digest) -> String;

    /// The number of blobs to copy concurrently.
    fn transfers(&self) -> usize;

    /// A stored blob's size. Does not count as a use.
    fn size(&self, digest: &Digest) -> Result<Option<u64>>;

    /// The sizes of the stored blobs among `digests`. Restarts their grace period.
    fn mark_used(&self, digests: &[Digest]) -> Result<BTreeMap<Digest, u64>>;

    /// Whether `fetch` would transfer nothing.
    fn is_local(&self, digest: &Digest) -> bool;

    /// Ensures that a stored blob has a local file.
    fn fetch(&self, digest: &Digest) -> Result<()>;

    /// Stores a verified file durably.
    fn store(&self, file: NamedTempFile, digest: Digest, bytes: u64) -> Result<()>;

    /// Streams the stored bytes without caching them. The caller verifies them.
    fn stream(&self, digest: &Digest, sink: Sink<'_>) -> Result<()>;

    /// Verifies a blob and returns its size. A damaged blob is removed from the store.
    fn verify(&self, digest: &Digest) -> Result<u64>;

    /// The blobs whose digests begin with this byte.
    fn shard(&self, first: u8) -> Result<Vec<Digest>>;

    /// The blobs that the background scrub verifies when it reaches this shard.
    fn to_scrub(&self, first: u8) -> Result<Vec<Digest>>;

    fn stats(&self) -> Result<BlobStats>;

    fn sweep(&self, sweep: &Sweep<'_>) -> Result<Swept>;

    /// Lets the next sweep remove the blob, unless it is referenced or used before then.
    fn end_grace(&self, digest: &Digest) -> Result<()>;

    fn read_owner(&self) -> Result<Option<Vec<u8>>>;

    fn write_owner(&self, record: Vec<u8>) -> Result<()>;

    /// All digests, if looking them up individually would cost a query each; otherwise empty.
    fn inventory(&self) -> Result<BTreeSet<Digest>> {
        Ok(BTreeSet::new())
    }

    /// Checks that blobs which only a catalogue lists still exist, and drops those that do not.
    fn confirm(&self, _digests: &[Digest]) -> Result<()> {
        Ok(())
    }

    /// Removes cached files that were not read recently.
    fn expire_cache(&self) {}

    /// Removes all cached files that are not in use.
    fn empty_cache(&self) {}

    /// The bucket, for presigned URLs and reconciliation.
    fn remote(&self) -> Option<&Remote> {
        None
    }
}
