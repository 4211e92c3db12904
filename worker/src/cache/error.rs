//! Cache errors, and the classification of I/O and gRPC failures.

use std::io;
use std::path::{Path, PathBuf};

use manyhands_core::base::size::Size;
use manyhands_net::internal::Shortage;
use manyhands_os::advice;
use manyhands_sandbox::internal::OVER_DISK_LIMIT;
use tonic::Code;

/// Why the cache cannot store a blob. These are all host errors.
#[derive(Debug, thiserror::Error)]
pub enum CacheError {
    /// Pinned blobs leave too little space.
    #[error(
        "cannot cache {bytes} more bytes: the cache is limited to {bytes_max} bytes, and running \
         and queued units need the files in it; increase `disk_max` or `cache_max`"
    )]
    Full {
        /// The size of the new blob.
        bytes: u64,
        /// The cache's size limit.
        bytes_max: u64,
    },
    /// A unit's inputs would not fit even into an empty cache.
    #[error(
        "the cache is too small: the unit needs {needed}, but `disk_max` or `cache_max` leaves \
         its project {limit}"
    )]
    TooSmall {
        /// The total size of the inputs.
        needed: Size,
        /// The cache's size limit.
        limit: Size,
    },
    /// The disk is full.
    #[error("no space left on the disk that holds {}: free some space", .0.display())]
    DiskFull(PathBuf),
    /// Any other I/O error.
    #[error("cannot use {}: {}", path.display(), advice::file(source))]
    Io {
        /// The file or folder.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// The owner's limit on traffic leaves too little for a download.
    #[error(
        "the unit needs {needed} of network traffic, but this machine's daily or monthly limit \
         leaves {left}"
    )]
    OverTraffic {
        /// The size of the downloads, with their headers.
        needed: Size,
        /// What the limit leaves.
        left: Size,
    },
    /// The owner's limit on disk space leaves too little for a blob of this size.
    #[error("cannot store a file of {0}: {OVER_DISK_LIMIT}")]
    OverDisk(Size),
    /// A download may not start yet.
    #[error("a download waits for this machine's limits on network traffic")]
    Postponed,
}

pub(super) fn shortage_error(shortage: Shortage) -> CacheError {
    match shortage {
        Shortage::Busy => CacheError::Postponed,
        Shortage::Limit { needed_bytes, limit } => {
            let left = Size(limit.left_bytes.try_into().unwrap_or(0));
            CacheError::OverTraffic { needed: Size(needed_bytes), left }
        }
    }
}

/// Whether a failed call may succeed if it is retried unchanged.
pub(crate) fn is_transient(code: Code) -> bool {
    use Code::{Aborted, Cancelled, DeadlineExceeded, ResourceExhausted, Unavailable, Unknown};
    matches!(
        code,
        Unavailable | Cancelled | DeadlineExceeded | ResourceExhausted | Unknown | Aborted
    )
}

/// Wraps an I/O error, and recognises a full disk.
pub(super) fn io_error(path: &Path, source: io::Error) -> CacheError {
    let path = path.to_owned();
    match source.kind() {
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => CacheError::DiskFull(path),
        _ => CacheError::Io { path, source },
    }
}
