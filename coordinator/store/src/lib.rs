//! The engine's store in SQL: one SQLite file by default, or [`postgres`].
//!
//! [`SqlStore`] has the queries for both. With SQLite, one connection writes, and the write-ahead
//! log lets others read concurrently. The caller begins and ends transactions, so that many
//! commands share one flush. Commits survive power loss (`synchronous = full`), unless the caller
//! [takes over flushing](SqliteStore::log).

mod backfill;
mod body;
mod checkpoint;
mod codec;
mod columns;
mod confidential;
mod copy;
mod decode;
mod disputes;
pub mod internal;
mod ledger;
mod open;
pub mod postgres;
mod read;
mod recent;
mod recount;
mod reports;
pub mod sql;
mod sqlite;
mod store;
pub mod transfer;
mod workflows;
mod write;

#[cfg(test)]
mod tests;

pub use copy::{
    CopyError, check_database, copy_closed_database, copy_database, copy_database_with_progress,
};
pub use open::OpenError;
pub use reports::Payment;
pub use sqlite::{TransactionError, is_full};
pub use store::{SqlStore, SqliteStore};
