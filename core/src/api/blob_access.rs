//! The lists of readers that keep the blobs of confidential jobs from other members.
//!
//! A blob without a list is open to every member. The engine only stores the lists. The coordinator
//! reads them, and changes one only for a caller who has uploaded the blob or may read it.

use crate::base::digest::Digest;
use crate::base::key::Key;
use crate::base::time::Timestamp;

/// A change to the readers of some blobs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlobAccess {
    /// The blobs.
    pub blobs: Vec<Digest>,
    /// The change for each of them.
    pub change: ReaderChange,
}

/// A change to the readers of one blob.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReaderChange {
    /// Adds a reader, or renews the entry. That closes an open blob to all others.
    Add(Key),
    /// Deletes the entries from before this time. A blob that has none left is open.
    DropBefore(Timestamp),
}

impl ReaderChange {
    /// Opens the blob to every member.
    pub const OPEN: Self = Self::DropBefore(Timestamp(u64::MAX));
}
