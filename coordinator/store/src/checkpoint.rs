//! Checkpoints SQLite's write-ahead log on a background thread.
//!
//! By default SQLite checkpoints during a commit, which delays every command. The log can only
//! restart once it is fully copied, so the writer still copies the last few pages.

use std::error::Error;
use std::fs::File;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use manyhands_os::disk::long_path;
use rusqlite::Connection;

/// The log restarts once it has this many pages (32 MiB).
pub(crate) const LOG_PAGES: i64 = 8_192;

/// Pages per checkpoint. Larger steps would delay the log's flushes on the same disk.
const STEP_PAGES: i64 = 2_048;

/// Above this size the writer checkpoints inline, in case the thread cannot keep up.
const LOG_PAGES_MAX: i64 = 4 * LOG_PAGES;

/// The thread makes up to `PASSES_MAX` passes to leave at most this many pages to the writer.
const HANDOVER_PAGES: i64 = 256;
const PASSES_MAX: u32 = 4;

const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// A handle to the checkpoint thread. Dropping it joins the thread.
#[derive(Debug)]
pub(crate) struct Checkpointer {
    shared: Arc<Shared>,
    running: Option<(SyncSender<()>, JoinHandle<()>)>,
}

#[derive(Debug)]
struct Shared {
    /// Locked during a checkpoint.
    connection: Mutex<Connection>,
    /// The database file, which SQLite syncs only after a complete checkpoint. Closing it drops
    /// this process's POSIX locks on the database, so it stays open until the writer has closed.
    file: File,
    is_nearly_done: AtomicBool,
}

type AnyError = Box<dyn Error + Send + Sync>;

impl Checkpointer {
    /// Starts the thread for the database at `path`, and defers `writer`'s automatic checkpoints.
    pub(crate) fn start(writer: &Connection, path: &Path) -> Result<Self, AnyError> {
        let connection = Connection::open(long_path(path))?;
        connection.pragma_update(None, "fullfsync", true)?;
        let file = File::options().write(true).open(long_path(path))?;
        let shared =
            Arc::new(Shared { file, connection: connection.into(), is_nearly_done: false.into() });
        let ((commits, committed), thread_state) = (sync_channel(1), Arc::clone(&shared));
        let thread = thread::Builder::new()
            .name("checkpoint".to_owned())
            .spawn(move || thread_state.run(&committed))?;
        writer.pragma_update(None, "wal_autocheckpoint", LOG_PAGES_MAX)?;
        Ok(Self { shared, running: Some((commits, thread)) })
    }

    /// Must be called after each commit.
    pub(crate) fn after_commit(&self, writer: &Connection) {
        if self.shared.is_nearly_done.load(Ordering::SeqCst) {
            if let Err(error) = checkpoint(writer, "passive") {
                tracing::warn!(%error, "cannot merge the database's write-ahead log; will retry");
            }
            self.shared.is_nearly_done.store(false, Ordering::SeqCst);
        } else if let Some((commits, _)) = &self.running {
            // A full queue means that a wake-up is already pending.
            commits.try_send(()).unwrap_or_default();
        }
    }

    /// Blocks background checkpoints until the guard is dropped.
    pub(crate) fn exclude(&self) -> MutexGuard<'_, Connection> {
        self.shared.connection()
    }
}

impl Drop for Checkpointer {
    fn drop(&mut self) {
        if let Some((commits, thread)) = self.running.take() {
            drop(commits);
            // The panic hook has already reported any panic.
            drop(thread.join());
        }
    }
}

impl Shared {
    fn run(&self, committed: &Receiver<()>) {
        while committed.recv().is_ok() {
            if let Err(error) = self.copy_if_due() {
                tracing::warn!(%error, "cannot merge the database's write-ahead log; will retry");
                thread::sleep(100 * POLL_INTERVAL);
            }
            thread::sleep(POLL_INTERVAL);
        }
    }

    fn copy_if_due(&self) -> Result<(), AnyError> {
        let connection = self.connection();
        let (pages, mut remaining) = checkpoint(&connection, "noop")?;
        let is_long = pages >= LOG_PAGES && remaining > 0;
        if (remaining < STEP_PAGES && !is_long) || self.is_nearly_done.load(Ordering::SeqCst) {
            return Ok(());
        }
        for _ in 0..if is_long { PASSES_MAX } else { 1 } {
            checkpoint(&connection, "passive")?;
            self.file.sync_data()?;
            (_, remaining) = checkpoint(&connection, "noop")?;
            if remaining <= HANDOVER_PAGES {
                break;
            }
        }
        // If more pages remain, a reader is pinning the log, or the writer outpaces the disk.
        self.is_nearly_done.store(is_long && remaining < STEP_PAGES, Ordering::SeqCst);
        Ok(())
    }

    fn connection(&self) -> MutexGuard<'_, Connection> {
        self.connection.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns how many pages the log has, and how many of them are not copied yet.
fn checkpoint(connection: &Connection, mode: &str) -> rusqlite::Result<(i64, i64)> {
    let (pages, copied): (i64, i64) =
        connection.query_row(&format!("pragma wal_checkpoint({mode})"), [], |row| {
            Ok((row.get(1)?, row.get(2)?))
        })?;
    Ok((pages, pages - copied))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::SqliteStore;

    #[test]
    fn log_restarts_under_continuous_writes() {
        let dir = tempfile::tempdir().unwrap();
        let mut store = SqliteStore::open(&dir.path().join("c.db")).unwrap();
        store.checkpoint_in_background().unwrap();
        // Disable SQLite's fallback, so that only the checkpointer can restart the log.
        store.connection.pragma_update(None, "wal_autocheckpoint", 0).unwrap();
        let mut longest = 0;
        let has_restarted = (0..2_000).any(|job| {
            store.begin().unwrap();
            let sql = "insert into links values (?1, zeroblob(400000))";
            store.connection.execute(sql, [job]).unwrap();
            store.commit().unwrap();
            let sql = "pragma wal_checkpoint(noop)";
            let pages: i64 = store.connection.query_row(sql, [], |row| row.get(1)).unwrap();
            longest = longest.max(pages);
            (0..longest).contains(&pages)
        });
        assert!(has_restarted && longest >= LOG_PAGES, "{longest}");
        store.close().unwrap();
        crate::check_database(&dir.path().join("c.db"), || false).unwrap();
    }
}
