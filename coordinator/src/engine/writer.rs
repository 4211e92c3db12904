//! The transaction interface of the engine's store, for SQLite and PostgreSQL.

use std::fs::File;

use manyhands_core::store::Store;
use manyhands_store::postgres::{Commit, Writer};
use manyhands_store::{SqliteStore, TransactionError};

type Result<T> = std::result::Result<T, TransactionError>;

/// The one connection that writes the engine's rows.
pub(crate) trait WriteStore: Store + Send + 'static {
    /// The database's name in log messages.
    fn name(&self) -> &str;

    /// A file that must be flushed before a commit is durable.
    fn log(&self) -> Result<Option<File>>;

    fn begin(&mut self) -> Result<()>;

    /// Ends the transaction. If it returns a [`Commit`], the outcome is not known yet.
    fn commit(&mut self) -> Result<Option<Commit>>;

    fn rollback(&mut self) -> Result<()>;

    /// Stores the pause state, if it must outlast this engine.
    fn set_paused(&mut self, is_paused: bool) -> Result<()>;

    /// Removes overwritten rows from the write-ahead log, if the database can.
    fn purge_log(&mut self) -> Result<()>;

    fn close(self) -> Result<()>;
}

impl WriteStore for SqliteStore {
    fn name(&self) -> &str {
        self.path()
    }

    fn log(&self) -> Result<Option<File>> {
        Self::log(self).map(Some)
    }

    fn begin(&mut self) -> Result<()> {
        Self::begin(self)
    }

    fn commit(&mut self) -> Result<Option<Commit>> {
        Self::commit(self).map(|()| None)
    }

    fn rollback(&mut self) -> Result<()> {
        Self::rollback(self)
    }

    /// Not stored: operators pause a single coordinator in order to restart it.
    fn set_paused(&mut self, _is_paused: bool) -> Result<()> {
        Ok(())
    }

    fn purge_log(&mut self) -> Result<()> {
        self.truncate_log()
    }

    fn close(self) -> Result<()> {
        Self::close(self)
    }
}

impl WriteStore for Writer {
    fn name(&self) -> &'static str {
        "PostgreSQL"
    }

    fn log(&self) -> Result<Option<File>> {
        Ok(None)
    }

    fn begin(&mut self) -> Result<()> {
        Ok(self.check_connection()?)
    }

    fn commit(&mut self) -> Result<Option<Commit>> {
        Ok(Some(Self::commit(self)?))
    }

    fn rollback(&mut self) -> Result<()> {
        Ok(Self::rollback(self)?)
    }

    fn set_paused(&mut self, is_paused: bool) -> Result<()> {
        Ok(Self::set_paused(self, is_paused)?)
    }

    fn purge_log(&mut self) -> Result<()> {
        Ok(())
    }

    fn close(self) -> Result<()> {
        Ok(())
    }
}
