//! The flusher thread: syncs committed batches to disk, then sends replies and releases effects.
//!
//! Meanwhile the engine decides the next group. One flush serves all groups that were written before it began.

use std::fs::File;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread::{self, JoinHandle};
use std::time::Instant;

use manyhands_core::api::effect::Effect;
use manyhands_core::api::reply::Reply;
use manyhands_store::postgres::Commit;
use tokio::sync::{oneshot, watch};

use super::{EngineError, Publish, news};
use crate::metrics::SharedMetrics;

/// Groups that may wait for a flush. The engine waits with one more, so that nobody's answer is long behind its decision.
const GROUPS_MAX: usize = 1;

/// Where a decided command's answer goes; nowhere for the engine's own.
pub(crate) type Answer = Option<oneshot::Sender<Result<Reply, EngineError>>>;

/// What became of a group of commands, on its way to those who asked.
#[derive(Debug)]
pub(super) struct Settled {
    pub(super) answers: Vec<Answer>,
    pub(super) outcome: Result<(Vec<Reply>, Vec<Effect>), EngineError>,
    /// With PostgreSQL: the transaction, which may still fail.
    pub(super) commit: Option<Commit>,
    pub(super) began_at: Instant,
}

/// The engine's end: where settled groups are handed in.
#[derive(Debug)]
pub(super) struct Flusher {
    groups: SyncSender<(u64, Settled)>,
    /// The last group that readers may have seen.
    written: Arc<AtomicU64>,
    thread: JoinHandle<io::Result<()>>,
}

/// How far the database is on disk, for those who read what was written a moment ago.
#[derive(Debug, Clone)]
pub(crate) struct OnDisk {
    /// The last group that readers may have seen.
    written: Arc<AtomicU64>,
    /// The last group that no loss of power can take back.
    flushed: watch::Receiver<u64>,
}

/// The flusher has ended, because the disk failed or the engine is closed.
#[derive(Debug)]
pub(super) struct Ended;

impl Flusher {
    /// Starts the thread, which flushes this log if there is one.
    pub(super) fn start(
        log: Option<File>,
        hub: Arc<impl Publish>,
        metrics: SharedMetrics,
    ) -> io::Result<(Self, OnDisk)> {
        let (groups, written) = sync_channel(GROUPS_MAX);
        let (told, flushed) = watch::channel(0);
        let serve = move || run(log.as_ref(), &written, &told, &*hub, &metrics);
        let thread = thread::Builder::new().name("flush".to_owned()).spawn(serve)?;
        let written = Arc::new(AtomicU64::new(0));
        let on_disk = OnDisk { written: Arc::clone(&written), flushed };
        Ok((Self { groups, written, thread }, on_disk))
    }

    /// Says that a group is about to be committed: from now on, readers may see it.
    pub(super) fn begin(&self) {
        self.written.fetch_add(1, Ordering::SeqCst);
    }

    /// Hands in what became of a group, whether it was committed or not.
    pub(super) fn pass(&self, settled: Settled) -> Result<(), Ended> {
        let group = self.written.load(Ordering::SeqCst);
        self.groups.send((group, settled)).map_err(|_unsent| Ended)
    }

    /// Waits until everything is on disk and answered.
    pub(super) fn finish(self) -> io::Result<()> {
        drop(self.groups);
        // A panic was reported on its own thread.
        self.thread.join().unwrap_or(Ok(()))
    }
}

fn run(
    log: Option<&File>,
    written: &Receiver<(u64, Settled)>,
    flushed: &watch::Sender<u64>,
    hub: &dyn Publish,
    metrics: &SharedMetrics,
) -> io::Result<()> {
    while let Ok(first) = written.recv() {
        let mut groups = vec![first];
        groups.extend(written.try_iter());
        // After a failure nobody knows what is on disk, and a second try may succeed without having written anything.
        log.map(File::sync_data).transpose()?;
        for (group, settled) in groups {
            if let Some(Err(error)) = settled.commit.as_ref().map(Commit::wait) {
                tracing::error!(%error, "a commit may have failed");
                metrics.failed();
                return Err(io::Error::other(error));
            }
            flushed.send_replace(group);
            settled.let_out(hub, metrics);
        }
    }
    Ok(())
}

impl Settled {
    fn let_out(self, hub: &dyn Publish, metrics: &SharedMetrics) {
        match self.outcome {
            Ok((replies, effects)) => {
                metrics.committed(&replies, &effects, self.began_at.elapsed());
                news::tell(&replies, &effects);
                for (answer, reply) in self.answers.into_iter().zip(replies) {
                    tell(answer, Ok(reply));
                }
                hub.publish(effects);
            }
            Err(error) => {
                metrics.failed();
                self.answers.into_iter().for_each(|answer| tell(answer, Err(error)));
            }
        }
    }
}

/// Whoever asked may have gone away; what was decided stays decided.
pub(crate) fn tell(answer: Answer, outcome: Result<Reply, EngineError>) {
    if let Some(answer) = answer {
        drop(answer.send(outcome));
    }
}

impl OnDisk {
    /// For a database whose readers see only durable state.
    pub(super) fn always() -> Self {
        Self { written: Arc::default(), flushed: watch::channel(0).1 }
    }

    /// Waits until everything that a reader may have seen until now is on disk.
    ///
    /// # Errors
    /// When it never will be.
    pub(super) async fn reached(&self) -> Result<(), EngineError> {
        let seen = self.written.load(Ordering::SeqCst);
        let mut flushed = self.flushed.clone();
        let reached = flushed.wait_for(|group| *group >= seen).await;
        reached.map(drop).map_err(|_ended| EngineError::Closed)
    }
}
