//! Errors of building an image.

use std::io;
use std::path::{Path, PathBuf};

use manyhands_os::advice;

/// Why an image cannot be built.
#[derive(Debug, thiserror::Error)]
pub enum ImageError {
    /// A file cannot be read or written.
    #[error("{}: {}", path.display(), advice::file(error))]
    File {
        /// The file.
        path: PathBuf,
        /// The cause.
        error: io::Error,
    },
    /// The source is of no kind that makes an image.
    #[error("{}: {problem}", path.display())]
    Source {
        /// The source.
        path: PathBuf,
        /// What is wrong with it, and what to do.
        problem: String,
    },
    /// The system cannot install conda packages for an image.
    #[error("{0}")]
    Unsupported(&'static str),
    /// The conda client, or a script of the environment, failed.
    #[error("{program} failed to set up the environment:\n{output}")]
    Install {
        /// The program's name.
        program: String,
        /// The end of its output.
        output: String,
    },
}

/// Attaches a path to an I/O error.
pub(crate) fn at(path: &Path) -> impl FnOnce(io::Error) -> ImageError + use<'_> {
    |error| ImageError::File { path: path.to_owned(), error }
}

pub(crate) fn bad_source(path: &Path, problem: impl Into<String>) -> ImageError {
    ImageError::Source { path: path.to_owned(), problem: problem.into() }
}
