//! The result of a fetch: a summary, or an error.

use std::path::PathBuf;

use manyhands_os::advice;
use manyhands_proto::convert::WireError;
use thiserror::Error;
use tonic::Status;

use crate::download::DownloadError;

/// Most changed files that a fetch names.
pub const CHANGES_NAMED_MAX: usize = 1_000;

/// Most reasons of failures that a fetch tells.
pub const REASONS_MAX: usize = 3;

/// What a fetch did.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Fetched {
    /// Units whose outputs are there.
    pub units_done: u32,
    /// Units that failed; the table says why.
    pub units_failed: u32,
    /// Units of the job.
    pub units_total: u32,
    /// Files that were written.
    pub files_written: u64,
    /// Files that were there with other content, and were set aside: what the coordinator took back
    /// since, or what somebody else wrote.
    pub files_changed: u64,
    /// The first [`CHANGES_NAMED_MAX`] of them.
    pub changes: Vec<String>,
    /// Files that were there already.
    pub files_present: u64,
    /// Files that are damaged or missing at the coordinator.
    pub files_lost: u64,
    /// Temporary outputs, which were left out.
    pub files_temporary: u64,
    /// The first [`CHANGES_NAMED_MAX`] of them.
    pub lost: Vec<String>,
    /// Bytes of all files.
    pub size_bytes: u64,
    /// Outputs that the job names, and that no unit wrote.
    pub never_written: Vec<String>,
    /// Why units failed: the first [`REASONS_MAX`] different reasons.
    pub reasons: Vec<Reason>,
}

/// Why units failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reason {
    /// In the words of the program, if it had any.
    pub words: String,
    /// The first of the units.
    pub first: u32,
    /// How many units it was.
    pub units: u32,
}

/// Why a fetch stopped. What it got stays, and the next one goes on from there.
#[derive(Debug, Error)]
pub enum FetchError {
    /// A file could not be had.
    #[error(transparent)]
    Download(#[from] DownloadError),
    /// The coordinator's answer makes no sense.
    #[error("the coordinator's answer cannot be used: {0}")]
    Wire(#[from] WireError),
    /// The coordinator names a unit twice, out of order, or one that the job does not have.
    #[error("the coordinator's answer cannot be used: unit {0} is out of order")]
    Order(u32),
    /// The folder has the outputs of another job.
    #[error("{} has the outputs of another job", .0.display())]
    Taken(PathBuf),
    /// The table cannot be written.
    #[error("{}: {}", path.display(), advice::file(error))]
    Index {
        /// The table.
        path: PathBuf,
        /// Why.
        error: std::io::Error,
    },
    /// Everything else was fetched.
    #[error("files that are damaged or missing at the coordinator: {}", .0.files_lost)]
    Incomplete(Box<Fetched>),
    /// The coordinator refused.
    #[error("{}", .0.message())]
    Refused(#[from] Status),
}
