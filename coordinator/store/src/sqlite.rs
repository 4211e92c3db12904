//! Opens and closes an SQLite store, and controls its transactions and write-ahead log.

use std::fs::File;
use std::io;
use std::path::Path;

use manyhands_core::store::StoreError;
use manyhands_os::advice;

use crate::checkpoint::Checkpointer;
use crate::{OpenError, SqliteStore, codec, open};

/// An error from a transaction.
#[derive(Debug, thiserror::Error)]
pub enum TransactionError {
    /// The disk is full; a retry may succeed.
    #[error("the database's disk is full; free some space and try again")]
    Full,
    /// SQLite returned another error.
    #[error("the database failed: {0}")]
    Failed(rusqlite::Error),
    /// Flushing to disk failed.
    #[error("cannot write the database to disk: {}", advice::describe(.0))]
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
    /// Opens or creates the database, and migrates it.
    ///
    /// # Errors
    ///
    /// If the file is not a coordinator's database or has a newer format. It is left unchanged.
    pub fn open(path: &Path) -> Result<Self, OpenError> {
        open::writer(path).map(Self::new)
    }

    /// Opens an additional, read-only connection.
    ///
    /// # Errors
    ///
    /// If the file cannot be opened.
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
    /// If the database fails.
    pub fn begin(&mut self) -> Result<(), TransactionError> {
        Ok(self.connection.prepare_cached("begin immediate")?.execute([]).map(drop)?)
    }

    /// Makes all writes since [`SqliteStore::begin`] durable.
    ///
    /// # Errors
    ///
    /// If the commit fails. The caller must then roll back.
    pub fn commit(&mut self) -> Result<(), TransactionError> {
        self.connection.prepare_cached("commit")?.execute([])?;
        self.checkpointer.iter().for_each(|it| it.after_commit(&self.connection));
        Ok(())
    }

    /// Moves checkpoints of the write-ahead log to a background thread.
    ///
    /// # Errors
    ///
    /// If the file cannot be reopened, or the thread cannot be spawned.
    pub fn checkpoint_in_background(&mut self) -> Result<(), TransactionError> {
        let started = Checkpointer::start(&self.connection, Path::new(self.path()));
        self.checkpointer =
            Some(started.map_err(|it| TransactionError::Flush(io::Error::other(it)))?);
        Ok(())
    }

    /// Returns the write-ahead log and stops syncing on commit. From then on, a commit is durable
    /// only after the caller has synced this file, which it can do on another thread.
    ///
    /// # Errors
    ///
    /// If the log cannot be opened.
    pub fn log(&self) -> Result<File, TransactionError> {
        let open = || {
            let log = File::options().write(true).open(format!("{}-wal", self.path()))?;
            // If the log is new, its directory entry must be synced too.
            if let Some(folder) = Path::new(self.path()).parent() {
                manyhands_os::disk::sync_folder(folder)?;
            }
            Ok(log)
        };
        let log = open().map_err(TransactionError::Flush)?;
        self.connection.pragma_update(None, "synchronous", "normal")?;
        Ok(log)
    }

    /// Discards all writes since [`SqliteStore::begin`].
    ///
    /// # Errors
    ///
    /// If the database fails.
    pub fn rollback(&mut self) -> Result<(), TransactionError> {
        self.recent.clear();
        // Some errors, such as a full disk, roll back automatically.
        if self.connection.is_autocommit() {
            return Ok(());
        }
        Ok(self.connection.prepare_cached("rollback")?.execute([]).map(drop)?)
    }

    /// Simulates a full disk by limiting the database to `pages` pages. For tests.
    #[doc(hidden)]
    pub fn limit_pages(&self, pages: u32) {
        self.connection.pragma_update(None, "max_page_count", pages).expect("a small number");
    }

    /// Checkpoints and truncates the write-ahead log, so that no overwritten data remains on disk.
    /// If a reader is active, the log remains until the next regular checkpoint.
    ///
    /// # Errors
    ///
    /// If the database fails. Committed data is still safe.
    pub fn truncate_log(&mut self) -> Result<(), TransactionError> {
        let _guard = self.checkpointer.as_ref().map(Checkpointer::exclude);
        let sql = "pragma wal_checkpoint(truncate)";
        Ok(self.connection.query_row(sql, [], |_row| Ok(()))?)
    }

    /// The former name of [`Self::truncate_log`].
    #[doc(hidden)]
    pub fn fold_in(&mut self) -> Result<(), TransactionError> {
        self.truncate_log()
    }

    /// Checkpoints the write-ahead log and closes the database.
    ///
    /// # Errors
    ///
    /// If the database fails. Committed data is still safe.
    pub fn close(mut self) -> Result<(), TransactionError> {
        // SQLite checkpoints only when the last connection closes, and a reader may be open.
        if let Err(error) = self.truncate_log() {
            tracing::warn!(%error, "cannot merge the database's write-ahead log; no data is lost");
        }
        self.connection.close().map_err(|(_connection, error)| error.into())
    }
}

/// Whether the error was caused by a full disk.
#[must_use]
pub fn is_full(error: &StoreError) -> bool {
    match error {
        StoreError::Backend(source) => {
            source.downcast_ref::<rusqlite::Error>().is_some_and(codec::is_full)
        }
        StoreError::Corrupt { .. } | StoreError::Missing { .. } => false,
    }
}
