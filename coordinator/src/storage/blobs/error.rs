//! The blob store's errors.

use std::io;

use manyhands_core::base::digest::Digest;
use manyhands_os::advice;

/// Why a blob operation failed. A rejected blob leaves no data behind.
#[derive(Debug, thiserror::Error)]
pub enum BlobError {
    /// The content does not match the declared digest.
    #[error("the uploaded data has checksum {actual}, not {declared}: upload it again")]
    Mismatch {
        /// The value that the sender declared.
        declared: Digest,
        /// The digest of the received data.
        actual: Digest,
    },
    /// The content does not match the declared size.
    #[error("received {received} bytes of a file whose declared size is {declared}")]
    Size {
        /// The value that the sender declared.
        declared: u64,
        /// The number of bytes received so far.
        received: u64,
    },
    /// The blob exceeds the size limit. Clients look for "above the limit" in this message.
    #[error("a file of {size} bytes is above the limit of {max} bytes")]
    TooLarge {
        /// The value that the sender declared.
        size: u64,
        /// The limit.
        max: u64,
    },
    /// No such blob.
    #[error("file {0} is not stored on the coordinator")]
    NotHeld(Digest),
    /// The stored file no longer matches its digest.
    #[error("file {0} is damaged on the coordinator's disk")]
    Damaged(Digest),
    /// The stored file cannot be read, for example for lack of permission.
    #[error("stored file {} cannot be read: {}", .0, advice::file(.1))]
    Unreadable(Digest, io::Error),
    /// The requested range extends past the end of the blob.
    #[error("cannot read {length} bytes at offset {offset} of a file of {size} bytes")]
    Range {
        /// The start of the range.
        offset: u64,
        /// The length of the range.
        length: u64,
        /// The size of the blob.
        size: u64,
    },
    /// The disk is full. A retry may succeed.
    #[error("the coordinator's disk is full: its operator must free space")]
    Full,
    /// The blob cannot be split into pieces, because it is damaged or empty.
    #[error("the file cannot be shared peer-to-peer: {0}")]
    Pieces(manyhands_swarm::BlobError),
    /// A request to the bucket failed. A retry may succeed.
    #[error("the grid's bucket is unavailable: {0}")]
    Bucket(String),
    /// Another database owns the blobs.
    #[error(transparent)]
    NotOwner(#[from] NotOwner),
    /// The blob would use the reserved disk space. A retry may succeed.
    #[error(
        "the coordinator's disk is nearly full (`blobs.reserve`): its operator must free space"
    )]
    Reserve,
    /// Any other I/O error.
    #[error("the coordinator cannot read or write a stored file: {}", advice::describe(.0))]
    Io(io::Error),
    /// An upload cannot continue at that offset, or its earlier attempt has not timed out yet.
    #[error("the upload cannot be resumed yet; try again")]
    CannotResume,
}

impl BlobError {
    /// Whether only this blob is lost, so that other blobs can still be read.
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

pub(super) type Result<T> = std::result::Result<T, BlobError>;

/// Receives a blob's bytes in pieces.
pub(super) type Sink<'a> = &'a mut dyn FnMut(&[u8]) -> Result<()>;

/// Why a database may only read its blobs.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotOwner {
    /// Another copy of the database owns them. It was last reached at this address.
    #[error(
        "this database is a copy, or was restored or moved: only the original, last seen at \
         {0}, may change the grid's stored files"
    )]
    Copy(String),
    /// The database was rolled back to an earlier state.
    #[error("this database is an outdated copy: it lacks the grid's latest changes")]
    Outdated,
    /// There is no ownership record, and no evidence that this database is the owner.
    #[error(
        "cannot confirm that this database is the grid's original database, rather than a copy"
    )]
    Unknown,
}
