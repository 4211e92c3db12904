//! Why a blob was not stored or not found.

use std::io;

use manyhands_core::base::digest::Digest;
use manyhands_os::advice;

use super::NotOwner;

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
    /// The stored file cannot be read, for example for lack of permission.
    #[error("blob {} cannot be read: {}", .0, advice::file(.1))]
    Unreadable(Digest, io::Error),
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
    /// A request to the bucket failed; the same may work later.
    #[error("the grid's bucket is unavailable: {0}")]
    Bucket(String),
    /// Another database owns the blobs.
    #[error(transparent)]
    NotOwner(#[from] NotOwner),
    /// The blob would use the disk's reserve; the same may work later.
    #[error(
        "the coordinator's disk is nearly full (`blobs.reserve`): its operator must free space"
    )]
    Reserve,
    /// The file system failed otherwise.
    #[error("the coordinator's blob store failed: {}", advice::own_words(.0))]
    Io(io::Error),
}

impl BlobError {
    /// Whether it is about one stored blob, so that others can still be read.
    pub(crate) fn is_loss(&self) -> bool {
        matches!(self, Self::NotHeld(_) | Self::Damaged(_) | Self::Unreadable(..))
    }
}

impl From<io::Error> for BlobError {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => Self::Full,
            _ => Self::Io(error),
        }
    }
}
