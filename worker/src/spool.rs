//! The spool: durable storage for leases, unacknowledged reports and each replica's newest
//! checkpoint.
//!
//! One thread owns the database and commits all pending changes in one transaction, so a thousand
//! reports cost one fsync. Each appended [`Change`] gets a sequence number, and survives a power
//! cut once [`Spool::durable`] has reached that number. No per-change replies are needed.

mod database;
mod writer;

use std::io;
use std::path::Path;
use std::thread::JoinHandle;

use manyhands_os::advice;
use tokio::sync::{mpsc, watch};

pub use self::database::DatabaseError;
#[cfg(test)]
pub(crate) use self::database::Enrolment;
pub(crate) use self::database::{Change, Restored, StoredLease};
pub(crate) use self::writer::Progress;

/// Capacity of the writer's queue. `append` waits while it is full.
const CHANGES_MAX: usize = 1024;

/// Why the spool failed.
#[derive(Debug, thiserror::Error)]
pub enum SpoolError {
    /// A database error.
    #[error(transparent)]
    Database(#[from] DatabaseError),
    /// The writer thread could not be started.
    #[error("cannot start the thread that saves work to disk: {}", advice::describe(.0))]
    Thread(#[from] io::Error),
    /// The writer thread panicked.
    #[error("the thread that saves work to disk crashed: restart the worker; saved work is safe")]
    Panicked,
}

/// The handle to the spool. Dropping it stops the writer after a final commit.
#[derive(Debug)]
pub(crate) struct Spool {
    changes: mpsc::Sender<Change>,
    appended: u64,
    durable: watch::Receiver<Progress>,
    writer: JoinHandle<Result<(), DatabaseError>>,
}

impl Spool {
    /// Opens the database and returns its contents. A database that is locked, corrupt or from a
    /// newer version is left untouched.
    pub(crate) fn open(path: &Path) -> Result<(Self, Restored), SpoolError> {
        let mut database = database::Database::open(path)?;
        let restored = database.restore()?;
        let (changes, queue) = mpsc::channel(CHANGES_MAX);
        let (committed, durable) = watch::channel(Progress::default());
        let writer = std::thread::Builder::new()
            .name("spool".to_owned())
            .spawn(move || writer::run(&mut database, queue, &committed))?;
        Ok((Self { changes, appended: 0, durable, writer }, restored))
    }

    /// Reads the database at `path` if it exists, without changing it. A worker may be running.
    pub(crate) fn peek(path: &Path) -> Result<Option<Restored>, SpoolError> {
        if !path.exists() {
            return Ok(None);
        }
        Ok(Some(database::Database::copy_in_memory(path)?.restore()?))
    }

    /// Queues `change` and returns its sequence number. Waits while the queue is full.
    pub(crate) async fn append(&mut self, change: Change) -> Result<u64, SpoolStopped> {
        self.changes.send(change).await.map_err(|mpsc::error::SendError(_)| SpoolStopped)?;
        self.appended += 1;
        Ok(self.appended)
    }

    /// A watch that is updated after every commit attempt.
    pub(crate) fn durable(&self) -> watch::Receiver<Progress> {
        self.durable.clone()
    }

    /// Commits pending changes and closes the database. Returns the error that stopped the writer,
    /// if any.
    pub(crate) fn close(self) -> Result<(), SpoolError> {
        drop(self.changes);
        match self.writer.join() {
            Ok(result) => Ok(result?),
            Err(_panic) => Err(SpoolError::Panicked),
        }
    }
}

/// The writer thread has exited. Closing the spool returns the cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("cannot save work to disk: the database thread has exited; restart the worker")]
pub struct SpoolStopped;

#[cfg(test)]
mod tests;
