//! The flusher thread: syncs committed batches to disk, then sends replies and releases effects.
//!
//! Meanwhile the engine executes the next batch. One flush covers all batches written before it
//! started.

use std::fs::File;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread::JoinHandle;
use std::time::Instant;
use std::{io, thread};

use manyhands_core::api::effect::Effect;
use manyhands_core::api::reply::Reply;
use manyhands_store::postgres::Commit;
use tokio::sync::watch;

use super::event_log;
use super::mailbox::{EngineError, Publish, Responder, respond};
use crate::metrics::SharedMetrics;

/// Batches that may wait for a flush. The engine blocks on the next one, which limits reply
/// latency.
const BATCHES_MAX: usize = 1;

/// An executed batch whose replies have not been sent yet.
#[derive(Debug)]
pub(super) struct Executed {
    pub(super) responders: Vec<Responder>,
    pub(super) outcome: Result<(Vec<Reply>, Vec<Effect>), EngineError>,
    /// With PostgreSQL: the transaction, which may still fail.
    pub(super) commit: Option<Commit>,
    pub(super) started_at: Instant,
}

/// The engine's handle to the flusher thread.
#[derive(Debug)]
pub(super) struct Flusher {
    batches: SyncSender<(u64, Executed)>,
    /// The number of the last batch that readers may have seen.
    written: Arc<AtomicU64>,
    thread: JoinHandle<io::Result<()>>,
}

/// Lets readers wait until what they have read is durable.
#[derive(Debug, Clone)]
pub(crate) struct Durability {
    /// The number of the last batch that readers may have seen.
    written: Arc<AtomicU64>,
    /// The number of the last durable batch.
    flushed: watch::Receiver<u64>,
}

/// The flusher has stopped, because the disk failed or the engine was closed.
#[derive(Debug)]
pub(super) struct FlusherStopped;

impl Flusher {
    /// Starts the thread, which flushes this log if there is one.
    pub(super) fn start(
        log: Option<File>,
        publisher: Arc<impl Publish>,
        metrics: SharedMetrics,
    ) -> io::Result<(Self, Durability)> {
        let (batches, queue) = sync_channel(BATCHES_MAX);
        let (progress, flushed) = watch::channel(0);
        let serve = move || run(log.as_ref(), &queue, &progress, &*publisher, &metrics);
        let thread = thread::Builder::new().name("flush".to_owned()).spawn(serve)?;
        let written = Arc::new(AtomicU64::new(0));
        let durability = Durability { written: Arc::clone(&written), flushed };
        Ok((Self { batches, written, thread }, durability))
    }

    /// Must be called before a batch is committed, since readers may see it from then on.
    pub(super) fn begin(&self) {
        self.written.fetch_add(1, Ordering::SeqCst);
    }

    /// Queues a batch, whether it was committed or failed.
    pub(super) fn submit(&self, executed: Executed) -> Result<(), FlusherStopped> {
        let batch = self.written.load(Ordering::SeqCst);
        self.batches.send((batch, executed)).map_err(|_unsent| FlusherStopped)
    }

    /// Waits until all batches are flushed and their replies sent.
    pub(super) fn finish(self) -> io::Result<()> {
        drop(self.batches);
        // A panic was already reported on the flusher's thread.
        self.thread.join().unwrap_or(Ok(()))
    }
}

fn run(
    log: Option<&File>,
    queue: &Receiver<(u64, Executed)>,
    flushed: &watch::Sender<u64>,
    publisher: &dyn Publish,
    metrics: &SharedMetrics,
) -> io::Result<()> {
    while let Ok(first) = queue.recv() {
        let mut batches = vec![first];
        batches.extend(queue.try_iter());
        // A failed sync is never retried: a second attempt may succeed without writing anything.
        log.map(File::sync_data).transpose()?;
        for (batch, executed) in batches {
            if let Some(Err(error)) = executed.commit.as_ref().map(Commit::wait) {
                tracing::error!(%error, "the database did not confirm a commit; stopping");
                metrics.record_failed_commit();
                return Err(io::Error::other(error));
            }
            flushed.send_replace(batch);
            executed.deliver(publisher, metrics);
        }
    }
    Ok(())
}

impl Executed {
    fn deliver(self, publisher: &dyn Publish, metrics: &SharedMetrics) {
        match self.outcome {
            Ok((replies, effects)) => {
                metrics.record_commit(&replies, &effects, self.started_at.elapsed());
                event_log::log(&replies, &effects);
                for (responder, reply) in self.responders.into_iter().zip(replies) {
                    respond(responder, Ok(reply));
                }
                publisher.publish(effects);
            }
            Err(error) => {
                metrics.record_failed_commit();
                self.responders.into_iter().for_each(|responder| respond(responder, Err(error)));
            }
        }
    }
}

impl Durability {
    /// For a database whose readers see only durable state.
    pub(super) fn always() -> Self {
        Self { written: Arc::default(), flushed: watch::channel(0).1 }
    }

    /// Waits until everything that a reader may have seen until now is on disk.
    pub(super) async fn wait(&self) -> Result<(), EngineError> {
        let seen = self.written.load(Ordering::SeqCst);
        let mut flushed = self.flushed.clone();
        let result = flushed.wait_for(|batch| *batch >= seen).await;
        result.map(drop).map_err(|_stopped| EngineError::Closed)
    }
}
