//! The result of a fetch: a summary, or an error.

use std::path::PathBuf;

use manyhands_core::base::plural;
use manyhands_os::advice;
use manyhands_proto::convert::WireError;
use thiserror::Error;
use tonic::Status;

use crate::download::DownloadError;

/// Maximum number of changed or lost files that a summary lists.
pub const CHANGES_NAMED_MAX: usize = 1_000;

/// Maximum number of distinct failure reasons in a summary.
pub const REASONS_MAX: usize = 3;

/// The summary of a fetch.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Fetched {
    /// Units that succeeded.
    pub units_done: u32,
    /// Units that failed. `results.csv` has the reasons.
    pub units_failed: u32,
    /// All units of the job.
    pub units_total: u32,
    /// Files that were created.
    pub files_written: u64,
    /// Files that existed with different content, and were renamed and replaced. Either the
    /// coordinator has retracted the earlier result, or the file was edited.
    pub files_changed: u64,
    /// The paths of the first [`CHANGES_NAMED_MAX`] changed files.
    pub changes: Vec<String>,
    /// Files that were already up to date.
    pub files_present: u64,
    /// Files that are damaged or missing on the coordinator.
    pub files_lost: u64,
    /// Temporary outputs that were skipped.
    pub files_temporary: u64,
    /// The paths of the first [`CHANGES_NAMED_MAX`] lost files.
    pub lost: Vec<String>,
    /// Total size of the created, changed and up-to-date files.
    pub size_bytes: u64,
    /// Entries of the job's `outputs` that no unit wrote.
    pub never_written: Vec<String>,
    /// The first [`REASONS_MAX`] distinct failure reasons.
    pub reasons: Vec<Reason>,
}

/// A failure reason that one or more units share.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reason {
    /// The error message, including the program's own text if there is any.
    pub words: String,
    /// The first unit that failed with this message.
    pub first: u32,
    /// The number of units that failed with this message.
    pub units: u32,
}

/// A declared output that some units did not write, although they succeeded.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Unwritten {
    /// Its name or pattern in the first of those units.
    pub output: String,
    /// That unit.
    pub first: u32,
    /// The number of those units.
    pub units: u32,
}

/// An error during a fetch. Downloaded files remain, and the next fetch gets the rest.
#[derive(Debug, Error)]
pub enum FetchError {
    /// A download failed.
    #[error(transparent)]
    Download(#[from] DownloadError),
    /// The coordinator's response is malformed.
    #[error("invalid response from the coordinator: {0}")]
    Wire(#[from] WireError),
    /// The coordinator sent a duplicate, out-of-order or nonexistent unit.
    #[error("invalid response from the coordinator: unit {0} is out of order")]
    Order(u32),
    /// The folder contains the outputs of another job.
    #[error("{} contains the outputs of another job", .0.display())]
    Taken(PathBuf),
    /// Writing `results.csv` or the marker file, or syncing the folder, failed.
    #[error("{}: {}", path.display(), advice::file(error))]
    Index {
        /// The file or folder.
        path: PathBuf,
        /// The underlying error.
        error: std::io::Error,
    },
    /// Some files are lost. All others were fetched.
    #[error("cannot fetch {}: damaged or missing on the coordinator", plural::files(.0.files_lost))]
    Incomplete(Box<Fetched>),
    /// A request to the coordinator failed.
    #[error("{}", .0.message())]
    Refused(#[from] Status),
}
