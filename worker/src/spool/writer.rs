//! The spool's writer thread, which commits queued changes in batches and publishes its progress.

use std::thread::sleep;
use std::time::{Duration, Instant};

use tokio::sync::{mpsc, watch};

use super::database::{Change, Database, DatabaseError};

/// Limits a transaction, so that the first of many changes does not wait for all of them.
const COMMIT_CHANGES_MAX: usize = 512;

/// The minimum interval between commits. Without it, a fast disk would be flushed for each short
/// unit, and each report would be signed and sent separately.
const COMMIT_INTERVAL_MIN: Duration = Duration::from_millis(2);

/// Pause between attempts while the disk is full or failing.
const RETRY_AFTER: Duration = Duration::from_millis(500);
/// The limit on changes buffered during retries, which keeps the agent from blocking.
const BACKLOG_MAX: usize = 1 << 16;

/// The writer thread's progress.
#[derive(Clone, Debug, Default)]
pub(crate) struct Progress {
    /// All changes up to this sequence number are durable.
    pub(crate) last_durable: u64,
    /// Why later changes cannot be written. The thread keeps trying.
    pub(crate) error: Option<String>,
}

/// Runs until the queue is closed and empty, or the database is damaged.
pub(super) fn run(
    database: &mut Database,
    mut queue: mpsc::Receiver<Change>,
    committed: &watch::Sender<Progress>,
) -> Result<(), DatabaseError> {
    let mut batch = Vec::with_capacity(COMMIT_CHANGES_MAX);
    let mut last_durable = 0;
    while queue.blocking_recv_many(&mut batch, COMMIT_CHANGES_MAX) > 0 {
        let started_at = Instant::now();
        while let Err(error) = database.commit(&batch) {
            if queue.is_closed() || matches!(error, DatabaseError::Damaged(_)) {
                return Err(error);
            }
            committed.send_replace(Progress { last_durable, error: Some(error.to_string()) });
            sleep(RETRY_AFTER);
            let capacity = BACKLOG_MAX.saturating_sub(batch.len());
            batch.extend(std::iter::from_fn(|| queue.try_recv().ok()).take(capacity));
        }
        last_durable += batch.len() as u64;
        batch.clear();
        committed.send_replace(Progress { last_durable, error: None });
        sleep(COMMIT_INTERVAL_MIN.saturating_sub(started_at.elapsed()));
    }
    Ok(())
}
