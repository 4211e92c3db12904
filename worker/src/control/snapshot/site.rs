//! The part of a snapshot that covers a project's website.

use serde::{Deserialize, Serialize};

/// A project's website.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SiteSummary {
    /// The project's display name.
    pub project: String,
    /// The project's index in the settings.
    pub number: usize,
    /// News items, newest first.
    pub notices: Vec<Notice>,
}

/// A project's news item, or a paper that used this machine's work.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Notice {
    /// The date, such as `2026-12-23`.
    pub day: String,
    /// One line of text.
    pub text: String,
}
