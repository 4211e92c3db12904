//! Errors in a folder of fetched outputs.

use std::io;
use std::path::PathBuf;

use manyhands_os::advice;
use thiserror::Error;

use crate::layout::INDEX_FILE;

/// Why a folder is not what a fetch leaves.
#[derive(Debug, Error)]
pub enum FetchedError {
    /// The table or a file cannot be read.
    #[error("{}: {}", path.display(), advice::file(error))]
    Io {
        /// Which one.
        path: PathBuf,
        /// Why.
        error: io::Error,
    },
    /// A line of the table is none that a fetch writes.
    #[error("{}:{line}: {what}", path.display())]
    Table {
        /// The table.
        path: PathBuf,
        /// The line on which the record ends, from 1.
        line: u64,
        /// What is wrong.
        what: String,
    },
    /// A file is not what the table says.
    #[error("{}: the content differs from what {INDEX_FILE} says: the file was changed; fetch it again", .0.display())]
    Changed(PathBuf),
}
