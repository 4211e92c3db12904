//! Copies SQLite's write-ahead log into the database file on a thread of its own.
//!
//! SQLite would do that within a commit, and every command would wait for it. But the log can only
//! start over once all of it is copied, so the writer copies the few pages that came last.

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

/// Pages in the log from which on it starts over: 32 MiB.
pub(crate) const LOG_PAGES: i64 = 8_192;

/// Pages that are copied at a time. The log's flushes wait behind them on the disk.
const STEP_PAGES: i64 = 2_048;

/// The writer checkpoints a longer log by itself, as when this thread cannot keep up.
const LOG_PAGES_MAX: i64 = 4 * LOG_PAGES;

/// Pages that may be left to the writer, and passes to get there.
const REST_PAGES: i64 = 256;
const PASSES_MAX: u32 = 4;

/// The pause between two looks at the log.
const LOOK_EVERY: Duration = Duration::from_millis(10);

/// See the module. Dropping it waits for the thread.
#[derive(Debug)]
pub(crate) struct Checkpointer {
    shared: Arc<Shared>,
    running: Option<(SyncSender<()>, JoinHandle<()>)>,
}

#[derive(Debug)]
struct Shared {
    /// Locked during a checkpoint.
    connection: Mutex<Connection>,
    /// SQLite syncs it only after a complete checkpoint. Closing it drops this process's POSIX locks
    /// on the database, so it stays open until the writer has closed.
    file: File,
    is_nearly_done: AtomicBool,
}

type AnyError = Box<dyn Error + Send + Sync>;

impl Checkpointer {
    /// Takes the checkpoints over from `writer`, the connection to the database at `path`.
    pub(crate) fn start(writer: &Connection, path: &Path) -> Result<Self, AnyError> {
        let connection = Connection::open(long_path(path))?;
        connection.pragma_update(None, "fullfsync", true)?;
        let file = File::options().write(true).open(long_path(path))?;
        let shared =
            Arc::new(Shared { file, connection: connection.into(), is_nearly_done: false.into() });
        let ((commits, committed), own) = (sync_channel(1), Arc::clone(&shared));
        let thread = thread::Builder::new()
            .name("checkpoint".to_owned())
            .spawn(move || own.run(&committed))?;
        writer.pragma_update(None, "wal_autocheckpoint", LOG_PAGES_MAX)?;
        Ok(Self { shared, running: Some((commits, thread)) })
    }

    /// To be called after each commit.
    pub(crate) fn committed(&self, writer: &Connection) {
        if self.shared.is_nearly_done.load(Ordering::SeqCst) {
            if let Err(error) = checkpoint(writer, "passive") {
                tracing::warn!(%error, "the write-ahead log was not copied into the database");
            }
            self.shared.is_nearly_done.store(false, Ordering::SeqCst);
        } else if let Some((commits, _)) = &self.running {
            // If the queue is full, the thread will look anyway.
            commits.try_send(()).unwrap_or_default();
        }
    }

    /// Keeps the thread from checkpointing while this is held.
    pub(crate) fn exclude(&self) -> MutexGuard<'_, Connection> {
        self.shared.connection()
    }
}

impl Drop for Checkpointer {
    fn drop(&mut self) {
        if let Some((commits, thread)) = self.running.take() {
            drop(commits);
            // A panic was reported on its own thread.
            drop(thread.join());
        }
    }
}

impl Shared {
    fn run(&self, committed: &Receiver<()>) {
        while committed.recv().is_ok() {
            if let Err(error) = self.copy_if_due() {
                tracing::warn!(%error, "the write-ahead log was not copied into the database");
                thread::sleep(100 * LOOK_EVERY);
            }
            thread::sleep(LOOK_EVERY);
        }
    }

    fn copy_if_due(&self) -> Result<(), AnyError> {
        let connection = self.connection();
        let (pages, mut left) = checkpoint(&connection, "noop")?;
        let is_long = pages >= LOG_PAGES && left > 0;
        if (left < STEP_PAGES && !is_long) || self.is_nearly_done.load(Ordering::SeqCst) {
            return Ok(());
        }
        for _ in 0..if is_long { PASSES_MAX } else { 1 } {
            checkpoint(&connection, "passive")?;
            self.file.sync_data()?;
            (_, left) = checkpoint(&connection, "noop")?;
            if left <= REST_PAGES {
                break;
            }
        }
        // With more left, a reader holds the log, or the writer is faster than the disk.
        self.is_nearly_done.store(is_long && left < STEP_PAGES, Ordering::SeqCst);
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
    fn the_log_starts_over_although_the_writer_never_rests() {
        let dir = tempfile::tempdir().unwrap();
        let mut store = SqliteStore::open(&dir.path().join("c.db")).unwrap();
        store.checkpoint_in_background().unwrap();
        // Without the fallback, only the thread and its handover can do it.
        store.connection.pragma_update(None, "wal_autocheckpoint", 0).unwrap();
        let mut longest = 0;
        let has_started_over = (0..2_000).any(|job| {
            store.begin().unwrap();
            store
                .connection
                .execute("insert into links values (?1, zeroblob(400000))", [job])
                .unwrap();
            store.commit().unwrap();
            let sql = "pragma wal_checkpoint(noop)";
            let pages: i64 = store.connection.query_row(sql, [], |row| row.get(1)).unwrap();
            longest = longest.max(pages);
            (0..longest).contains(&pages)
        });
        assert!(has_started_over && longest >= LOG_PAGES, "{longest}");
        store.close().unwrap();
        crate::check_database(&dir.path().join("c.db"), || false).unwrap();
    }
}
