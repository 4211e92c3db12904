//! The `edition` of a job file, which selects defaults that would change an older file's results.

/// How a warning about a default of the first edition ends.
pub(super) const UPGRADE: &str = "put `edition = 2` at the top of the job file";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Edition {
    /// A file without the key.
    #[default]
    First,
    /// Stages have independent random numbers, numbered files are in their natural order, and
    /// tables have comments.
    Second,
}
