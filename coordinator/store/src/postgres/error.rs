//! PostgreSQL errors, and their classification as temporary outages.

use std::error::Error;

use manyhands_core::store::StoreError;
use tokio_postgres::error::SqlState;

/// A temporary outage. Its `Display` text completes the sentence "the database …".
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Outage {
    /// No connection can be made, or one was lost.
    #[error("cannot be reached")]
    Unreachable,
    /// A statement timed out.
    #[error("does not answer")]
    Silent,
    /// The server refuses writes.
    #[error("is read-only")]
    ReadOnly,
    /// Commits do not return, because no synchronous standby confirms them.
    #[error("has no synchronous standby to confirm commits")]
    NoStandby,
}

#[derive(Debug, thiserror::Error)]
#[error("{text}")]
struct Unavailable {
    outage: Outage,
    text: String,
}

impl Outage {
    /// The outage that caused an error, if one did.
    #[must_use]
    pub fn of(error: &StoreError) -> Option<Self> {
        let StoreError::Backend(source) = error else { return None };
        source.downcast_ref::<Unavailable>().map(|it| it.outage)
    }

    pub(super) fn error(self, text: impl Into<String>) -> StoreError {
        StoreError::Backend(Box::new(Unavailable { outage: self, text: text.into() }))
    }
}

#[expect(clippy::needless_pass_by_value, reason = "passed to map_err")]
pub(super) fn failed(error: tokio_postgres::Error) -> StoreError {
    let text = format!("PostgreSQL: {}", describe(&error));
    let is_fatal = error.as_db_error().is_some_and(|it| it.severity() == "FATAL");
    let is_io = error.source().is_some_and(|it| it.is::<std::io::Error>());
    match error.code() {
        Some(&SqlState::READ_ONLY_SQL_TRANSACTION) => Outage::ReadOnly.error(text),
        _ if error.is_closed() || is_fatal || is_io => Outage::Unreachable.error(text),
        _ => message(text),
    }
}

pub(super) fn message(text: impl Into<String>) -> StoreError {
    StoreError::Backend(text.into().into())
}

/// Describes an error for users. The server's `DETAIL` field is omitted, because it quotes rows.
pub(super) fn describe(error: &tokio_postgres::Error) -> String {
    match (error.as_db_error(), error.source()) {
        (Some(error), _) => error.message().to_owned(),
        (None, Some(cause)) if cause.to_string() == "password missing" => {
            "the server requires a password: set PGPASSWORD, or put it in the URL".to_owned()
        }
        (None, Some(cause)) => format!("{error}: {cause}"),
        (None, None) => error.to_string(),
    }
}
