//! Runs the engine on its own thread, behind a bounded mailbox, with group commit.
//!
//! The thread takes all waiting commands and executes them in one transaction. A second thread
//! flushes it to disk, and only then sends the replies and publishes the effects. Under load, many
//! commands share one flush. If a batch cannot be written, none of it takes effect and every caller
//! gets an error. If a flush fails, the engine stops: only reopening the database reveals its
//! state.

mod committer;
mod event_log;
mod flush;
mod hub;
mod mailbox;
mod reader;
pub(crate) mod timer;
mod writer;

use std::sync::Arc;
use std::thread::JoinHandle;
use std::{io, thread};

use manyhands_core::api::command::Command;
use manyhands_core::api::reply::Reply;
use manyhands_core::base::id::JobId;
use manyhands_core::engine::Engine;
use manyhands_core::internal::ForecastCommand;
use manyhands_core::store::StoreError;
use manyhands_os::advice;
use manyhands_store::{SqlStore, TransactionError};
use tokio::sync::{mpsc, oneshot};

use self::committer::BatchCommitter;
use self::flush::{Durability, Flusher};
pub(crate) use self::hub::{HostConnection, Hub, KeySubscription};
pub(crate) use self::mailbox::{EngineError, Envelope, Publish, Responder, pause_state, respond};
pub(crate) use self::reader::Reader;
use self::writer::WriteStore;
use crate::clock;
use crate::metrics::SharedMetrics;

/// The mailbox's capacity. Further senders wait.
const MAILBOX_MAX: usize = 1_024;

/// Sends commands to the engine's thread. Clones share the mailbox.
#[derive(Debug, Clone)]
pub(crate) struct EngineHandle {
    mailbox: mpsc::Sender<Envelope>,
    durability: Durability,
}

/// The engine's thread. It ends when the last [`EngineHandle`] is gone and the mailbox is empty.
#[derive(Debug)]
pub(crate) struct EngineThread(JoinHandle<Result<(), TransactionError>>);

/// The future reply to a command.
#[derive(Debug)]
pub(crate) struct Pending(oneshot::Receiver<Result<Reply, EngineError>>);

impl EngineHandle {
    /// Starts the engine's thread. Before it returns, it republishes the effects that an earlier
    /// crash may have lost.
    pub(crate) fn open(
        engine: Engine,
        store: impl WriteStore,
        effects: &Arc<impl Publish>,
        metrics: SharedMetrics,
    ) -> Result<(Self, EngineThread), OpenEngineError> {
        clock::engine::resume(&store)?;
        let (mailbox, inbox) = mpsc::channel(MAILBOX_MAX);
        let (flusher, durability) = Flusher::start(store.log()?, Arc::clone(effects), metrics)?;
        let mut committer = BatchCommitter::new(engine, store, inbox, flusher);
        effects.publish(committer.recover()?);
        let thread = thread::Builder::new().name("engine".to_owned()).spawn(|| committer.run())?;
        Ok((Self { mailbox, durability }, EngineThread(thread)))
    }

    /// A handle whose commands the caller forwards to an engine elsewhere.
    pub(crate) fn forwarding() -> (Self, mpsc::Receiver<Envelope>) {
        let (mailbox, inbox) = mpsc::channel(MAILBOX_MAX);
        (Self { mailbox, durability: Durability::always() }, inbox)
    }

    /// Starts a thread for queries on a read-only connection.
    pub(crate) fn reader(&self, store: SqlStore) -> io::Result<Reader> {
        Reader::open(vec![store], self.durability.clone())
    }

    /// Waits until the engine stops taking commands. Before shutdown, that means a failure.
    pub(crate) async fn closed(&self) {
        self.mailbox.closed().await;
    }

    /// Queues a command, waiting while the mailbox is full. One caller's commands run in the order
    /// in which they were sent.
    pub(crate) async fn send(&self, command: Command) -> Result<Pending, EngineError> {
        let (responder, pending) = oneshot::channel();
        let sent = self.mailbox.send(Envelope { command, responder }).await;
        sent.map(|()| Pending(pending)).map_err(|_unsent| EngineError::Closed)
    }

    /// Sends a command and waits until its outcome is durable.
    pub(crate) async fn call(&self, command: Command) -> Result<Reply, EngineError> {
        self.send(command).await?.wait().await
    }

    /// Waits until all earlier commands are durable, by sending a no-op: a forecast for no job.
    pub(crate) async fn ping(&self) -> Result<(), EngineError> {
        self.call(ForecastCommand(JobId(0))).await.map(drop)
    }
}

impl Pending {
    /// Waits until the outcome is durable.
    pub(crate) async fn wait(self) -> Result<Reply, EngineError> {
        self.0.await.unwrap_or(Err(EngineError::Closed))
    }
}

impl EngineThread {
    /// Waits for the thread to end and close the database. Blocks. Acknowledged commands are safe
    /// even if this fails.
    pub(crate) fn join(self) -> Result<(), TransactionError> {
        // A panic was already reported on the engine's thread, and leaves nothing to close.
        self.0.join().unwrap_or(Ok(()))
    }
}

/// Why the engine's thread cannot start.
#[derive(Debug, thiserror::Error)]
pub enum OpenEngineError {
    /// The store cannot be read.
    #[error("cannot load the grid's state from the database: {0}")]
    Recover(#[from] StoreError),
    /// The database's write-ahead log cannot be used.
    #[error(transparent)]
    Log(#[from] TransactionError),
    /// A thread cannot be spawned.
    #[error("cannot start a thread: {}", advice::describe(.0))]
    Thread(#[from] io::Error),
}

#[cfg(test)]
mod tests;
