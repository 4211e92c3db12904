//! Errors in the settings.

use std::io;
use std::path::PathBuf;

use manyhands_os::advice;

/// Why settings cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// The file is missing or unreadable.
    #[error("cannot read the settings in {}: {}", path.display(), advice::file(source))]
    Read {
        /// The settings file.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// The file has a syntax error or an invalid value.
    #[error("{}:{line}: {key}{reason}", path.display())]
    Invalid {
        /// The settings file.
        path: PathBuf,
        /// The line number, from 1.
        line: usize,
        /// The key followed by `: `, or empty if the line has no key.
        key: String,
        /// What is wrong and how to fix it.
        reason: String,
    },
    /// A rule cannot be parsed.
    #[error("{}:{line}:{column}: the rule `{rule}`: {reason}", path.display())]
    Rule {
        /// The settings file.
        path: PathBuf,
        /// The line number, from 1.
        line: usize,
        /// The column number, from 1.
        column: usize,
        /// The rule's name.
        rule: String,
        /// The parse error.
        reason: String,
    },
    /// A required key is not set.
    #[error("`{key}` is not set: {hint}")]
    Missing {
        /// The key.
        key: &'static str,
        /// How to set it.
        hint: &'static str,
    },
    /// A value is out of range.
    #[error("{key}: {reason}")]
    OutOfBounds {
        /// The key.
        key: &'static str,
        /// The requirement that the value violates.
        reason: String,
    },
}
