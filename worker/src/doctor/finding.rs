//! The result type of `manyhands worker doctor`.

/// The result of one check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finding {
    /// The subject of the check, such as `data folder`.
    pub name: String,
    /// Whether the check passed. A missing optional feature is not a failure.
    pub is_well: bool,
    /// What the check observed and, if it failed, the consequence or the remedy.
    pub detail: String,
}

impl Finding {
    pub(super) fn pass(name: &str, detail: impl Into<String>) -> Self {
        Self { name: name.to_owned(), is_well: true, detail: detail.into() }
    }

    pub(super) fn fail(name: &str, detail: impl Into<String>) -> Self {
        Self { is_well: false, ..Self::pass(name, detail) }
    }
}
