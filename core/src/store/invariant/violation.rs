//! The error that invariant checks return.

use std::fmt;

use crate::store::StoreError;

/// An invariant is violated, or could not be checked.
#[derive(Debug, thiserror::Error)]
pub enum Violation {
    /// Describes the violation and the affected row.
    #[error("{0}")]
    Broken(String),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// Evaluates to `Ok(())` if the condition holds, or else to a [`Violation`] with this message.
macro_rules! ensure {
    ($holds:expr, $($message:tt)+) => {
        if $holds { Ok(()) } else { Err(Violation::Broken(format!($($message)+))) }
    };
}
pub(super) use ensure;

pub(super) fn broken(message: fmt::Arguments<'_>) -> Violation {
    Violation::Broken(message.to_string())
}
