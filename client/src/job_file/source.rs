//! The text of a job file, and the mapping from byte spans to line numbers.

use std::ops::Range;
use std::path::{Path, PathBuf};

use manyhands_core::job::manifest::StageError;

use super::error::{JobFileError, Location, Problem};

/// A job file's text with its path.
#[derive(Debug)]
pub(super) struct SourceText {
    path: PathBuf,
    text: String,
}

impl SourceText {
    pub(super) fn new(path: &Path, text: String) -> Self {
        Self { path: path.to_owned(), text }
    }

    pub(super) fn text(&self) -> &str {
        &self.text
    }

    pub(super) fn slice(&self, span: Range<usize>) -> &str {
        self.text.get(span).unwrap_or_default()
    }

    /// The folder against which relative paths are resolved.
    pub(super) fn folder(&self) -> &Path {
        match self.path.parent() {
            Some(parent) if !parent.as_os_str().is_empty() => parent,
            Some(_) | None => Path::new("."),
        }
    }

    /// Creates an error at the line where `span` starts.
    pub(super) fn error(&self, span: Range<usize>, problem: Problem) -> JobFileError {
        let before = self.text.get(..span.start).unwrap_or(&self.text);
        let line = before.matches('\n').count() + 1;
        let place = Location { file: self.path.clone(), line: Some(line) };
        JobFileError { place, problem: Box::new(problem) }
    }

    /// Like [`error`](Self::error), for a stage that cannot work.
    pub(super) fn stage_error(&self, span: Range<usize>, error: StageError) -> JobFileError {
        self.error(span, Problem::Manifest(error.into()))
    }

    /// Creates an error without a line number.
    pub(super) fn file_error(&self, problem: Problem) -> JobFileError {
        JobFileError::file_error(&self.path, problem)
    }
}
