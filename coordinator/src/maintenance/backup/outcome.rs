//! The outcome of a backup or a restore.

use std::path::{Path, PathBuf};
use std::{fmt, io};

use manyhands_core::base::digest::Digest;
use manyhands_core::base::size::Size;
use manyhands_os::advice;
use manyhands_store::CopyError;

use crate::storage::StorageError;
use crate::storage::blobs::BlobError;

/// Statistics of a backup or a restore.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Copied {
    /// Blobs in the copy.
    pub blobs: u64,
    /// Bytes of blobs that were missing or damaged at the destination.
    pub fresh_bytes: u64,
    /// Bytes of the database.
    pub database_bytes: u64,
}

impl fmt::Display for Copied {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { blobs, fresh_bytes, database_bytes } = *self;
        let (database, fresh) = (Size(database_bytes), Size(fresh_bytes));
        let files = if blobs == 1 { "file" } else { "files" };
        write!(f, "the database ({database}) and {blobs} {files} ({fresh} newly copied)")
    }
}

/// Why a backup or a restore failed. Except with `Incomplete`, an earlier backup is unchanged.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// The source is neither a data folder nor a complete backup.
    #[error(
        "{} is neither a coordinator's data folder nor a complete backup: `{missing}` is missing",
        path.display()
    )]
    NotOne {
        /// The folder.
        path: PathBuf,
        /// The missing file.
        missing: &'static str,
    },
    /// The target is not empty, and is not a backup.
    #[error("{} is not empty: choose a new folder", .0.display())]
    Taken(PathBuf),
    /// The target is a data folder, or inside one.
    #[error(
        "{} is the data folder of a coordinator, so it cannot hold a backup: pass the data folder \
         with --data, and choose a folder outside it for the backup",
        .0.display()
    )]
    Live(PathBuf),
    /// Source and target are the same, or one contains the other.
    #[error("{} and {} overlap: choose two separate folders", .0.display(), .1.display())]
    Overlap(PathBuf, PathBuf),
    /// The target holds a backup of another coordinator.
    #[error(
        "{} holds a backup of another grid (its `coordinator.key` differs): choose another folder",
        .0.display()
    )]
    Other(PathBuf),
    /// The source is a backup that is older than the one in the target.
    #[error("{} holds a newer backup than the source: choose another folder", .0.display())]
    Newer(PathBuf),
    /// The target has jobs, hosts or results that the source lacks.
    #[error(
        "the backup in {} has {kept}, but the source has only {found}: restore that backup if the \
         source has lost data, or choose another folder",
        path.display()
    )]
    Ahead {
        /// The target.
        path: PathBuf,
        /// The target's counts of jobs, hosts and ledger rows.
        kept: String,
        /// The source's counts.
        found: String,
    },
    /// A file or folder among the blobs of the target is a symbolic link.
    #[error("{} is a symbolic link, which a backup cannot contain: remove it", .0.display())]
    Linked(PathBuf),
    /// Another backup or restore has locked the folder.
    #[error("another backup or restore is using {}: wait for it to finish", .0.display())]
    Busy(PathBuf),
    /// The key, the database or the backup's catalogue is damaged.
    #[error("{} is damaged: {reason}", path.display())]
    Corrupt {
        /// The file.
        path: PathBuf,
        /// What is wrong with it.
        reason: String,
    },
    /// The copy is usable, but the source has damaged or missing files.
    #[error("all intact files were copied, but:\n{}", problems.join("\n"))]
    Incomplete {
        /// Statistics of the files that were copied.
        copied: Copied,
        /// One line for each file.
        problems: Vec<String>,
    },
    /// Never returned, and retained only for API stability. `Incomplete` lists missing files.
    #[error("{count} files were removed while they were copied, such as {first}: try again")]
    Gone {
        /// The number of files.
        count: usize,
        /// The first of the files.
        first: Digest,
    },
    /// A file cannot be read or written.
    #[error("{}: {}", path.display(), advice::file(source))]
    File {
        /// The file.
        path: PathBuf,
        /// The I/O error.
        source: io::Error,
    },
    /// The database cannot be copied.
    #[error("cannot copy `coordinator.db`: {0}")]
    Database(#[from] CopyError),
    /// The grid is in PostgreSQL, but no database URL is configured.
    #[error(
        "this grid's database is {0}: specify it with --database, --config or MANYHANDS_DATABASE. \
         The backup will then include the database, the key and the files in `blobs`"
    )]
    Postgres(String),
    /// PostgreSQL or the bucket cannot be used.
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// A blob cannot be written.
    #[error("cannot copy the grid's stored files: {0}")]
    Blobs(#[from] BlobError),
    /// The copy cannot be read.
    #[error("cannot read `coordinator.db`: {0}")]
    Read(Box<dyn std::error::Error + Send + Sync>),
}

pub(super) fn file_error(path: &Path) -> impl Fn(io::Error) -> BackupError + '_ {
    move |source| BackupError::File { path: path.to_owned(), source }
}
