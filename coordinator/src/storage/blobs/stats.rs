//! Blob counts and sizes, and the parameters of a sweep.

use std::time::SystemTime;

use manyhands_core::base::digest::Digest;

use super::error::Result;

/// The number and total size of some blobs.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct BlobStats {
    /// Number of blobs.
    pub blobs: u64,
    /// Total size.
    pub bytes: u64,
}

impl BlobStats {
    pub(crate) fn add(&mut self, bytes: u64) {
        self.blobs += 1;
        self.bytes += bytes;
    }
}

/// The outcome of a sweep, which removes unreferenced blobs.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Swept {
    /// The removed blobs.
    pub removed: BlobStats,
    /// The remaining blobs.
    pub left: BlobStats,
}

pub(super) struct Sweep<'a> {
    /// Blobs that were used after this time are retained.
    pub(super) before: SystemTime,
    pub(super) is_referenced: &'a dyn Fn(&Digest) -> bool,
    /// Fails once another database has taken ownership of the blobs.
    pub(super) check_owner: &'a dyn Fn() -> Result<()>,
}
