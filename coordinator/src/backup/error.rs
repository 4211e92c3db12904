//! Why a backup or a restore failed.

use std::io;
use std::path::{Path, PathBuf};

use manyhands_core::base::digest::Digest;
use manyhands_os::advice;

use super::Copied;
use crate::blobs::BlobError;
use crate::store::sqlite::CopyError;

/// Why there is no complete copy. Except with `Incomplete`, an earlier backup stays as it was.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// There is nothing to copy.
    #[error(
        "{}: there is no `{missing}` in it, so this is not the data folder of a coordinator, or \
         not a complete backup",
        path.display()
    )]
    NotOne {
        /// The folder.
        path: PathBuf,
        /// What is missing.
        missing: &'static str,
    },
    /// The target holds something else.
    #[error("{} is not empty: choose a new folder", .0.display())]
    Taken(PathBuf),
    /// The target is a data folder, or inside one.
    #[error(
        "{} is the data folder of a coordinator, and no backup is written there: name the data \
         folder with --data, and a folder outside it for the backup",
        .0.display()
    )]
    Live(PathBuf),
    /// Source and target are the same, or one contains the other.
    #[error("{} and {} overlap: choose two separate folders", .0.display(), .1.display())]
    Overlap(PathBuf, PathBuf),
    /// The target holds a backup of another coordinator.
    #[error(
        "{} holds a backup with another `coordinator.key`: choose another folder",
        .0.display()
    )]
    Other(PathBuf),
    /// The source is a backup, and the target a later one.
    #[error("{} holds a newer backup than the one to be copied onto it", .0.display())]
    Newer(PathBuf),
    /// The target has jobs, hosts or results that the source lacks.
    #[error(
        "{} has {kept}, and the source only {found}: restore that backup if the source has lost \
         data, or choose another folder",
        path.display()
    )]
    Ahead {
        /// The target.
        path: PathBuf,
        /// What it has.
        kept: String,
        /// What the source has.
        found: String,
    },
    /// A file or folder among the blobs of the target is a symbolic link.
    #[error("{} is a link, and a backup needs its own copies: remove the link", .0.display())]
    Linked(PathBuf),
    /// Another backup or restore has the folder.
    #[error("another backup or restore is using {}: wait for its end", .0.display())]
    Busy(PathBuf),
    /// A file without which there is no grid is damaged.
    #[error("{} is damaged: {reason}", path.display())]
    Corrupt {
        /// The file.
        path: PathBuf,
        /// What is wrong with it.
        reason: String,
    },
    /// The copy was made and is usable, but the source has damaged or missing files.
    #[error("all intact files were copied, but:\n{}", problems.join("\n"))]
    Incomplete {
        /// What was copied.
        copied: Copied,
        /// One line for each file.
        problems: Vec<String>,
    },
    /// Not returned: missing files are listed by `Incomplete`.
    #[error("{count} files were removed while they were copied, such as {first}: try again")]
    Gone {
        /// How many.
        count: usize,
        /// One of them.
        first: Digest,
    },
    /// A file cannot be read or written.
    #[error("{}: {}", path.display(), advice::file(source))]
    File {
        /// The file.
        path: PathBuf,
        /// What the system said.
        source: io::Error,
    },
    /// The database cannot be copied.
    #[error("cannot copy `coordinator.db`: {0}")]
    Database(#[from] CopyError),
    /// The folder's database is in PostgreSQL, and none was named.
    #[error(
        "this grid's database is {0}: name it with --database, --config or MANYHANDS_DATABASE, and \
         the backup will have its rows, blobs and key"
    )]
    Postgres(String),
    /// PostgreSQL or the bucket cannot be used.
    #[error(transparent)]
    Storage(#[from] crate::storage::StorageError),
    /// A blob cannot be written.
    #[error("cannot write to `blobs`: {0}")]
    Blobs(#[from] BlobError),
    /// The copy cannot be read.
    #[error("cannot read `coordinator.db`: {0}")]
    Read(Box<dyn std::error::Error + Send + Sync>),
}

pub(super) fn at(path: &Path) -> impl Fn(io::Error) -> BackupError + '_ {
    move |source| BackupError::File { path: path.to_owned(), source }
}
