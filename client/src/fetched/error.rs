//! Errors in a folder of fetched outputs.

use std::io;
use std::path::PathBuf;

use manyhands_os::advice;
use thiserror::Error;

use crate::layout::INDEX_FILE;

/// An error while verifying a folder of fetched outputs.
#[derive(Debug, Error)]
pub enum FetchedError {
    /// `results.csv` or an output cannot be read.
    #[error("{}: {}", path.display(), advice::file(error))]
    Io {
        /// The file.
        path: PathBuf,
        /// The underlying error.
        error: io::Error,
    },
    /// `results.csv` has an invalid row.
    #[error("{}:{line}: {what}", path.display())]
    Table {
        /// The path of `results.csv`.
        path: PathBuf,
        /// The line on which the record ends, counted from 1.
        line: u64,
        /// The error message.
        what: String,
    },
    /// A file's size or digest differs from its row.
    #[error("{}: the file does not match its row in {INDEX_FILE}; fetch it again", .0.display())]
    Changed(PathBuf),
}
