//! The worker's state in a few words.

use std::fmt;

use serde::{Deserialize, Serialize};

/// What the worker is doing, or why it is not computing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Headline {
    /// `computing`, `paused`, `no-work`, `preparing`, `offline` or `finishing`.
    pub code: String,
    /// The state, such as "Paused".
    pub title: String,
    /// Its cause, such as "on battery"; may be empty.
    pub detail: String,
    /// If there is no work for lack of memory: what a job needs, and what a slot has.
    pub memory_bytes: Option<(u64, u64)>,
}

impl fmt::Display for Headline {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.title)?;
        if self.detail.is_empty() { Ok(()) } else { write!(f, ": {}", self.detail) }
    }
}
