//! The engine's store in SQL: one SQLite file by default, or [`postgres`].
//!
//! [`SqlStore`] has the queries for both. With SQLite, one connection writes, on the thread of
//! whoever owns the [`SqliteStore`]; others may read beside it, since the journal is a write-ahead
//! log. The owner begins and ends transactions, so that many commands share one flush to disk.
//! `synchronous = full`: what was committed survives power loss, unless the owner
//! [flushes the log itself](SqliteStore::log).

mod body;
mod checkpoint;
mod codec;
mod columns;
mod copy;
mod disputes;
mod forgetting;
mod ledger;
mod open;
pub mod postgres;
mod read;
mod recent;
mod recount;
mod shown;
pub mod sql;
pub mod transfer;
mod workflows;
mod write;

#[cfg(test)]
mod tests;

use std::fs::File;
use std::io;
use std::path::Path;

use checkpoint::Checkpointer;
use manyhands_core::store::StoreError;
use manyhands_os::advice;
use recent::Recent;
use rusqlite::Connection;

pub use copy::{
    CopyError, check_database, copy_closed_database, copy_database, copy_database_with_progress,
};
pub use open::OpenError;
pub use shown::Payment;

/// The engine's store on one database connection.
#[derive(Debug)]
pub struct SqlStore<C = sql::Connection> {
    connection: C,
    recent: Recent,
    /// After the connection, which must be closed first.
    checkpointer: Option<Checkpointer>,
}

/// A database file as the engine's store.
pub type SqliteStore = SqlStore<Connection>;

impl<C: sql::Sql + 'static> SqlStore<C> {
    /// The store in the database of this connection, which has its tables.
    #[must_use]
    pub fn new(connection: C) -> Self {
        Self { connection, recent: Recent::default(), checkpointer: None }
    }

    /// The same store, whichever database it is in.
    #[must_use]
    pub fn erased(self) -> SqlStore {
        let Self { connection, recent, checkpointer } = self;
        SqlStore { connection: Box::new(connection), recent, checkpointer }
    }

    /// The connection, for statements of one's own.
    pub fn connection(&self) -> &C {
        &self.connection
    }

    /// The connection alone.
    pub fn into_connection(self) -> C {
        self.connection
    }
}

/// How a group of commands failed to become durable.
#[derive(Debug, thiserror::Error)]
pub enum TransactionError {
    /// The disk is full; the same may work later.
    #[error("no space is left for the database: free some, then try again")]
    Full,
    /// The database failed otherwise.
    #[error("the database failed: {0}")]
    Failed(rusqlite::Error),
    /// The disk did not keep what it was given.
    #[error("the disk of the database failed: {}", advice::own_words(.0))]
    Flush(io::Error),
    /// PostgreSQL failed, or another coordinator has become the leader.
    #[error(transparent)]
    Postgres(#[from] StoreError),
}

impl From<rusqlite::Error> for TransactionError {
    fn from(error: rusqlite::Error) -> Self {
        if codec::is_full(&error) { Self::Full } else { Self::Failed(error) }
    }
}

impl SqliteStore {
    /// Opens the database, or makes it, and brings its tables up to date.
    ///
    /// # Errors
    /// When the file is no database of ours or is from a newer version; it is then left as it was.
    pub fn open(path: &Path) -> Result<Self, OpenError> {
        open::writer(path).map(Self::new)
    }

    /// Opens another connection that only reads, beside the one that writes.
    ///
    /// # Errors
    /// When the file cannot be opened.
    pub fn open_reader(path: &Path) -> Result<Self, OpenError> {
        open::reader(path).map(Self::new)
    }

    /// The database file.
    #[must_use]
    pub fn path(&self) -> &str {
        self.connection.path().unwrap_or_default()
    }

    /// Begins a transaction.
    ///
    /// # Errors
    /// When the database fails.
    pub fn begin(&mut self) -> Result<(), TransactionError> {
        Ok(self.connection.prepare_cached("begin immediate")?.execute([]).map(drop)?)
    }

    /// Makes everything since [`SqliteStore::begin`] durable.
    ///
    /// # Errors
    /// When it is not; the transaction is then still open and to be rolled back.
    pub fn commit(&mut self) -> Result<(), TransactionError> {
        self.connection.prepare_cached("commit")?.execute([])?;
        self.checkpointer.iter().for_each(|it| it.committed(&self.connection));
        Ok(())
    }

    /// From now on, another thread copies the write-ahead log into the database file.
    ///
    /// # Errors
    /// When the file cannot be opened again, or the system gives no thread.
    pub fn checkpoint_in_background(&mut self) -> Result<(), TransactionError> {
        let started = Checkpointer::start(&self.connection, Path::new(self.path()));
        self.checkpointer =
            Some(started.map_err(|it| TransactionError::Flush(io::Error::other(it)))?);
        Ok(())
    }

    /// From now on, what is committed survives a loss of power only once this log was flushed to disk. Another thread can do
    /// that while this one goes on.
    ///
    /// # Errors
    /// When the log cannot be opened.
    pub fn log(&self) -> Result<File, TransactionError> {
        let open = || {
            let log = File::options().write(true).open(format!("{}-wal", self.path()))?;
            // It may be new, and then its name is not on disk either.
            if let Some(folder) = Path::new(self.path()).parent() {
                manyhands_os::disk::sync_folder(folder)?;
            }
            Ok(log)
        };
        let log = open().map_err(TransactionError::Flush)?;
        self.connection.pragma_update(None, "synchronous", "normal")?;
        Ok(log)
    }

    /// Forgets everything since [`SqliteStore::begin`].
    ///
    /// # Errors
    /// When the database fails.
    pub fn rollback(&mut self) -> Result<(), TransactionError> {
        self.recent.clear();
        // Some failures, a full disk among them, have ended the transaction already.
        if self.connection.is_autocommit() {
            return Ok(());
        }
        Ok(self.connection.prepare_cached("rollback")?.execute([]).map(drop)?)
    }

    /// Makes the disk look full from so many pages on, for tests.
    #[doc(hidden)]
    pub fn limit_pages(&self, pages: u32) {
        self.connection.pragma_update(None, "max_page_count", pages).expect("a small number");
    }

    /// Folds the log into the database file and closes it.
    ///
    /// # Errors
    /// When the database fails; what was committed is safe even then.
    pub fn close(mut self) -> Result<(), TransactionError> {
        // SQLite does this by itself only for the last connection, and a reader may still be open.
        if let Err(error) = self.fold_in() {
            tracing::warn!(%error, "the write-ahead log stays beside the database");
        }
        self.connection.close().map_err(|(_connection, error)| error.into())
    }
}

/// Whether a failure of the store is for want of space.
#[must_use]
pub fn is_full(error: &StoreError) -> bool {
    match error {
        StoreError::Backend(source) => {
            source.downcast_ref::<rusqlite::Error>().is_some_and(codec::is_full)
        }
        StoreError::Corrupt { .. } | StoreError::Missing { .. } => false,
    }
}
