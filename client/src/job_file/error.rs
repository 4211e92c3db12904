//! What is wrong with a job file: where, which key, and what is allowed.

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

/// The first thing that is wrong with a job file.
#[derive(Debug, Error)]
#[error("{place}: {problem}")]
pub struct JobFileError {
    /// Where.
    pub place: Location,
    /// What.
    pub problem: Box<Problem>,
}

/// A line of a job file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Location {
    /// The job file.
    pub file: PathBuf,
    /// The line, from 1; `None` when it is about the whole file.
    pub line: Option<usize>,
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.file.display())?;
        self.line.map_or(Ok(()), |line| write!(f, ":{line}"))
    }
}

/// What is wrong.
#[derive(Debug, Error)]
pub enum Problem {
    /// The job file itself cannot be read.
    #[error("{}", advice::file(.0))]
    Read(io::Error),
    /// An uploaded job file names something outside its folder.
    #[error(
        "`{0}` was not sent: put it into the job file's folder, and name it from there, without a leading dot"
    )]
    Outside(String),
    /// The job file is too long.
    #[error("the job file has more than {}: list the values in an `axis.table`", exact_size(*max))]
    TooLarge {
        /// Bytes allowed.
        max: u64,
    },
    /// It is the program, and not the file that says what to do with it.
    #[error(
        "this is a WebAssembly program; a job file names it, as in `module = \"{name}\"` \
         (examples/mersenne/job.toml is a short one)"
    )]
    Program {
        /// The program's file name.
        name: String,
    },
    /// Bytes that are no text.
    #[error(transparent)]
    NotText(#[from] NotText),
    /// Not TOML, an unknown key, or a value of the wrong type.
    #[error("{}", wording::toml(.0))]
    Toml(String),
    /// A size or span of time.
    #[error("{key}: {error}")]
    Quantity {
        /// The key.
        key: &'static str,
        /// What is wrong with its value.
        error: QuantityError,
    },
    /// A wished confidence.
    #[error("confidence: {0}")]
    Confidence(ConfidenceTextError),
    /// Two keys of which each says how sure to be.
    #[error("{key}: leave it out, or `{other}`: only one of them can decide")]
    Both {
        /// The key.
        key: &'static str,
        /// The other one.
        other: &'static str,
    },
    /// None or several of the keys that exclude each other.
    #[error("{key}: give exactly one of {choices}")]
    OneOf {
        /// The table.
        key: &'static str,
        /// The keys.
        choices: &'static str,
    },
    /// A key that is needed beside another one.
    #[error("{key}: `{missing}` is missing")]
    Missing {
        /// The table.
        key: &'static str,
        /// What it lacks.
        missing: &'static str,
    },
    /// A value that is neither text nor number.
    #[error("{key}: {found} is not a value: write texts, numbers, true or false")]
    Value {
        /// The key.
        key: &'static str,
        /// What was found.
        found: &'static str,
    },
    /// A table cannot be used.
    #[error("axis.table: {}{error}", path.display())]
    Table {
        /// The table.
        path: PathBuf,
        /// Why.
        error: TableError,
    },
    /// A file cannot be read.
    #[error("{key}: {}: {}", path.display(), advice::file(error))]
    File {
        /// The key.
        key: &'static str,
        /// The file.
        path: PathBuf,
        /// Why.
        error: io::Error,
    },
    /// Something that is there, but no file.
    #[error("{key}: {} is not a file", path.display())]
    NotFile {
        /// The key.
        key: &'static str,
        /// What it is.
        path: PathBuf,
    },
    /// A file's name cannot be the name of an input.
    #[error("{key}: {} has a name that is not UTF-8, as old systems wrote them: rename it", path.display())]
    FileName {
        /// The key.
        key: &'static str,
        /// The file.
        path: PathBuf,
    },
    /// A glob that cannot be read.
    #[error("{key}: `{pattern}` is not a pattern: {error}")]
    Pattern {
        /// The key.
        key: &'static str,
        /// The pattern.
        pattern: String,
        /// What is wrong with it.
        error: &'static str,
    },
    /// A glob that matches nothing.
    #[error("{key}: no file matches `{pattern}` (looked from {})", base.display())]
    NoMatch {
        /// The key.
        key: &'static str,
        /// The pattern.
        pattern: String,
        /// The folder of the job file.
        base: PathBuf,
    },
    /// More files than an axis or the inputs may have.
    #[error("{key}: {count} files match, the most is {max}")]
    TooManyFiles {
        /// The key.
        key: &'static str,
        /// How many match.
        count: usize,
        /// How many may.
        max: usize,
    },
    /// The module cannot run here.
    #[error("module: {}: {refusal}", path.display())]
    Module {
        /// The module.
        path: PathBuf,
        /// Why.
        refusal: Box<Refusal>,
    },
    /// The module cannot be made resumable.
    #[error("checkpoint: this program cannot be made resumable: {0}")]
    NotResumable(Box<Refusal>),
    /// The module is of the other kind.
    #[error("kind: the job file says `{written}`, but the module is a {found} program")]
    Kind {
        /// What the file says.
        written: manyhands_prepare::Kind,
        /// What the module is.
        found: manyhands_prepare::Kind,
    },
    /// The module starts with more memory than it may use.
    #[error(
        "memory: the module starts with {} of memory, and {} are allowed",
        exact_size(*needed_bytes), exact_size(*allowed_bytes)
    )]
    Memory {
        /// What the module declares.
        needed_bytes: u64,
        /// What the job file allows.
        allowed_bytes: u64,
    },
    /// Stages, or inputs from other units, do not fit together.
    #[error(transparent)]
    Workflow(#[from] WorkflowError),
    /// A rule of all jobs.
    #[error("{}", wording::manifest(.0))]
    Manifest(#[from] ManifestError),
    /// The manifest cannot be encoded.
    #[error("{}", wording::encoding(.0))]
    Encoding(#[from] WireError),
}

impl JobFileError {
    /// A problem with the whole of `file`.
    pub(super) fn whole(file: &Path, problem: Problem) -> Self {
        let place = Location { file: file.to_owned(), line: None };
        Self { place, problem: Box::new(problem) }
    }
}
