//! Errors in a job file, with their location.

mod wording;

use std::path::{Path, PathBuf};
use std::{fmt, io};

use manyhands_core::base::quantity::exact_size;
use manyhands_core::base::text::NotText;
use manyhands_core::job::manifest::ManifestError;
use manyhands_os::advice;
use manyhands_prepare::Refusal;
use manyhands_proto::convert::WireError;
use thiserror::Error;

use super::confidence::ConfidenceTextError;
use super::table::TableError;
use super::workflow_error::WorkflowError;
use crate::quantity::QuantityError;

/// The first error in a job file.
#[derive(Debug, Error)]
#[error("{place}: {problem}")]
pub struct JobFileError {
    /// The file and line.
    pub place: Location,
    /// The cause.
    pub problem: Box<Problem>,
}

/// A line of a job file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Location {
    /// The job file.
    pub file: PathBuf,
    /// The line, counted from 1, or `None` if the error concerns the entire file.
    pub line: Option<usize>,
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.file.display())?;
        self.line.map_or(Ok(()), |line| write!(f, ":{line}"))
    }
}

/// The cause of a [`JobFileError`].
#[derive(Debug, Error)]
pub enum Problem {
    /// The job file itself cannot be read.
    #[error("{}", advice::file(.0))]
    Read(io::Error),
    /// An uploaded job file references a path outside its folder.
    #[error(
        "`{0}` was not uploaded: put it in the job file's folder, and use a relative path in \
         which no file or folder name starts with a dot"
    )]
    Outside(String),
    /// The job file is too long.
    #[error("the job file is larger than {}; move the values to an `axis.table`", exact_size(*max))]
    TooLarge {
        /// The size limit in bytes.
        max: u64,
    },
    /// The file is a WebAssembly module.
    #[error(
        "this is a WebAssembly module, not a job file; write a job file with `module = \"{name}\"`"
    )]
    Program {
        /// The module's file name.
        name: String,
    },
    /// The file is not text.
    #[error(transparent)]
    NotText(#[from] NotText),
    /// Not TOML, an unknown key, or a value of the wrong type.
    #[error("{}", wording::toml(.0))]
    Toml(String),
    /// A size or duration is invalid.
    #[error("{key}: {error}")]
    Quantity {
        /// The key.
        key: &'static str,
        /// The parse error.
        error: QuantityError,
    },
    /// The `confidence` key is invalid.
    #[error("confidence: {0}")]
    Confidence(ConfidenceTextError),
    /// Two mutually exclusive keys are both set.
    #[error("{key}: cannot be combined with `{other}`; remove one of them")]
    Both {
        /// The key.
        key: &'static str,
        /// The conflicting key.
        other: &'static str,
    },
    /// A table needs exactly one of several keys.
    #[error("{key}: set exactly one of {choices}")]
    OneOf {
        /// The table.
        key: &'static str,
        /// The alternatives.
        choices: &'static str,
    },
    /// A required key is missing.
    #[error("{key}: `{missing}` is missing")]
    Missing {
        /// The table.
        key: &'static str,
        /// The missing key.
        missing: &'static str,
    },
    /// A value is not a scalar.
    #[error("{key}: expected a string, a number or a boolean, found {found}")]
    Value {
        /// The key.
        key: &'static str,
        /// The value's type.
        found: &'static str,
    },
    /// A parameter table is invalid.
    #[error("axis.table: {}{error}", path.display())]
    Table {
        /// The table's file.
        path: PathBuf,
        /// The underlying error.
        error: TableError,
    },
    /// A file cannot be read.
    #[error("{key}: {}: {}", path.display(), advice::file(error))]
    File {
        /// The key.
        key: &'static str,
        /// The file.
        path: PathBuf,
        /// The underlying error.
        error: io::Error,
    },
    /// A path is not a regular file.
    #[error("{key}: {} is not a file", path.display())]
    NotFile {
        /// The key.
        key: &'static str,
        /// The path.
        path: PathBuf,
    },
    /// A file name is not UTF-8.
    #[error("{key}: {} has a name that is not UTF-8; rename it", path.display())]
    FileName {
        /// The key.
        key: &'static str,
        /// The file.
        path: PathBuf,
    },
    /// A glob pattern is malformed.
    #[error("{key}: invalid pattern `{pattern}`: {error}")]
    Pattern {
        /// The key.
        key: &'static str,
        /// The pattern.
        pattern: String,
        /// The parser's message.
        error: &'static str,
    },
    /// A glob pattern matches no file.
    #[error("{key}: no file matches `{pattern}` in {}", base.display())]
    NoMatch {
        /// The key.
        key: &'static str,
        /// The pattern.
        pattern: String,
        /// The folder of the job file.
        base: PathBuf,
    },
    /// Too many files match.
    #[error("{key}: {count} files match; the limit is {max}")]
    TooManyFiles {
        /// The key.
        key: &'static str,
        /// The number of matches.
        count: usize,
        /// The limit.
        max: usize,
    },
    /// The sandbox rejects the module.
    #[error("module: {}: {refusal}", path.display())]
    Module {
        /// The module's file.
        path: PathBuf,
        /// The reason.
        refusal: Box<Refusal>,
    },
    /// The module cannot be made resumable.
    #[error("checkpoint: this program cannot be made resumable: {0}")]
    NotResumable(Box<Refusal>),
    /// The `kind` key does not match the module.
    #[error("kind: set to `{written}`, but the module is a {found} program")]
    Kind {
        /// The kind in the job file.
        written: manyhands_prepare::Kind,
        /// The module's kind.
        found: manyhands_prepare::Kind,
    },
    /// The module starts with more memory than it may use.
    #[error(
        "memory: the module needs {} to start, but the limit is {}",
        exact_size(*needed_bytes), exact_size(*allowed_bytes)
    )]
    Memory {
        /// The module's initial memory.
        needed_bytes: u64,
        /// The job's memory limit.
        allowed_bytes: u64,
    },
    /// The stages, or the inputs from other units, are inconsistent.
    #[error(transparent)]
    Workflow(#[from] WorkflowError),
    /// The manifest fails validation.
    #[error("{}", wording::manifest(.0))]
    Manifest(#[from] ManifestError),
    /// The manifest cannot be encoded.
    #[error("{}", wording::encoding(.0))]
    Encoding(#[from] WireError),
}

impl JobFileError {
    /// Creates an error without a line number.
    pub(super) fn file_error(file: &Path, problem: Problem) -> Self {
        let place = Location { file: file.to_owned(), line: None };
        Self { place, problem: Box::new(problem) }
    }
}
