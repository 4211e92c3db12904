//! The governor's reasons as they appear in a snapshot.

use manyhands_core::worker::governor::reason::Reason;
use serde::{Deserialize, Serialize};

/// A reason for limiting or pausing work, as defined in `core::worker::governor::reason`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReasonSummary {
    /// A stable identifier.
    pub code: String,
    /// A phrase that completes "waiting for …", or a rule's name.
    pub words: String,
}

impl ReasonSummary {
    /// Whether one of the owner's rules is the reason.
    #[must_use]
    pub fn is_rule(&self) -> bool {
        matches!(self.code.parse(), Ok(Reason::Rule(_)))
    }

    /// For example ``paused by rule `battery` `` or `waiting for downloads`.
    #[must_use]
    pub fn describe(&self) -> String {
        match self.is_rule() {
            true => format!("paused by rule `{}`", self.words),
            false => format!("waiting for {}", self.words),
        }
    }
}

impl From<&Reason> for ReasonSummary {
    fn from(reason: &Reason) -> Self {
        Self { code: reason.to_string(), words: reason.words().to_owned() }
    }
}
