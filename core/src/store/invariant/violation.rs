//! What is said when something that must hold does not.

use std::fmt;

use crate::store::StoreError;

/// Something that must hold does not.
#[derive(Debug, thiserror::Error)]
pub enum Violation {
    /// What is wrong, and where.
    #[error("{0}")]
    Broken(String),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
}

pub(super) fn ensure(holds: bool, what: fmt::Arguments<'_>) -> Result<(), Violation> {
    if holds { Ok(()) } else { Err(broken(what)) }
}

pub(super) fn broken(what: fmt::Arguments<'_>) -> Violation {
    Violation::Broken(what.to_string())
}
