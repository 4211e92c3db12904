//! Runs the engine on its own thread, behind a bounded mailbox, with group commit.
//!
//! The thread takes all waiting commands and decides them in one transaction. A second thread
//! flushes it to disk, and only then sends the replies and releases the effects. Under load, many
//! commands share one flush. If a batch cannot be written, none of it takes effect and every caller
//! gets an error. If a flush fails, the engine stops: only reopening the database shows its state.

mod committer;
mod flush;
mod news;
mod reader;
mod writer;

use std::io;
use std::sync::Arc;
use std::thread::{self, JoinHandle};

use manyhands_core::api::command::Command;
use manyhands_core::api::effect::Effect;
use manyhands_core::api::reply::Reply;
use manyhands_core::engine::Engine;
use manyhands_core::store::StoreError;
use manyhands_os::advice;
use manyhands_store::postgres::Outage;
use tokio::sync::{mpsc, oneshot};

use crate::metrics::SharedMetrics;
use crate::store::sqlite::{SqlStore, TransactionError};
use committer::BatchCommitter;
pub(crate) use flush::{Answer, tell};
use flush::{Flusher, OnDisk};
pub(crate) use reader::Reader;
use writer::WriteStore;

/// Commands that may wait; whoever brings one more waits with it.
const MAILBOX_MAX: usize = 1_024;

/// A command and where its answer goes.
pub(crate) struct Ask {
    pub(crate) command: Command,
    pub(crate) answer: oneshot::Sender<Result<Reply, EngineError>>,
}

/// Receives the effects of each commit, once it is durable.
pub(crate) trait Publish: Send + Sync + 'static {
    fn publish(&self, effects: Vec<Effect>);
}

/// The pause that a command sets or lifts.
pub(crate) fn pause_of(command: &Command) -> Option<bool> {
    match command {
        Command::Pause(is_paused) => Some(*is_paused),
        Command::Administer(order) => pause_of(&order.command),
        _ => None,
    }
}

/// Why a command has no reply.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum EngineError {
    /// The disk is full.
    #[error("the coordinator's disk is full: nothing was changed, try again later")]
    Full,
    /// The store failed; its log says how.
    #[error("the coordinator's database failed: nothing was changed, try again later")]
    Failed,
    /// The coordinator is stopping.
    #[error("the coordinator is stopping: try again when it is back")]
    Closed,
    /// The link to the leader broke, and the command may have been committed.
    #[error("the grid's leader changed meanwhile: whether this happened is not known, ask again")]
    InDoubt,
    /// No leader was reached in time. The command may have been committed.
    #[error("the grid's coordinators cannot reach their database or their leader: try again later")]
    NoLeader,
    /// PostgreSQL is unavailable. A command may have been committed.
    #[error("the grid waits for its database, which {0}")]
    Database(Outage),
}

impl EngineError {
    /// For a statement that has failed. It is logged, unless it is an outage: the election logs
    /// those.
    pub(crate) fn of_statement(error: &StoreError) -> Self {
        Outage::of(error).map(Self::Database).unwrap_or_else(|| {
            tracing::error!(%error, "a database statement failed");
            Self::Failed
        })
    }
}

/// Sends commands to the engine's thread. Clones share the mailbox.
#[derive(Debug, Clone)]
pub(crate) struct EngineHandle {
    mailbox: mpsc::Sender<Ask>,
    on_disk: OnDisk,
}

/// The engine's thread. It ends when the last [`EngineHandle`] is gone and the mailbox is empty.
#[derive(Debug)]
pub(crate) struct EngineThread(JoinHandle<Result<(), TransactionError>>);

/// An answer on its way.
#[derive(Debug)]
pub(crate) struct Pending(oneshot::Receiver<Result<Reply, EngineError>>);

impl std::fmt::Debug for Ask {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("Ask").field(&self.command).finish()
    }
}

impl EngineHandle {
    /// Starts the engine's thread. The effects that an earlier stop may have swallowed are let
    /// out before this returns.
    ///
    /// # Errors
    /// When the store fails or the system gives no thread.
    pub(crate) fn open(
        engine: Engine,
        store: impl WriteStore,
        effects: &Arc<impl Publish>,
        metrics: SharedMetrics,
    ) -> Result<(Self, EngineThread), OpenEngineError> {
        crate::clock::engine::resume(&store)?;
        let (mailbox, asks) = mpsc::channel(MAILBOX_MAX);
        let (flusher, on_disk) = Flusher::start(store.log()?, Arc::clone(effects), metrics)?;
        let mut committer = BatchCommitter::new(engine, store, asks, flusher);
        effects.publish(committer.recover()?);
        let thread = thread::Builder::new().name("engine".to_owned()).spawn(|| committer.run())?;
        Ok((Self { mailbox, on_disk }, EngineThread(thread)))
    }

    /// A handle whose commands the caller forwards to an engine elsewhere.
    pub(crate) fn forwarding() -> (Self, mpsc::Receiver<Ask>) {
        let (mailbox, asks) = mpsc::channel(MAILBOX_MAX);
        (Self { mailbox, on_disk: OnDisk::always() }, asks)
    }

    /// Starts a thread for questions about what was decided, over a connection that only reads.
    ///
    /// # Errors
    /// When the system gives no thread.
    pub(crate) fn reader(&self, store: SqlStore) -> io::Result<Reader> {
        Reader::open(vec![store], self.on_disk.clone())
    }

    /// Waits until no command is decided any more, which happens before a stop only if something
    /// failed.
    pub(crate) async fn closed(&self) {
        self.mailbox.closed().await;
    }

    /// Hands a command in, waiting for a place in the mailbox. Commands of one caller are decided
    /// in the order in which they were handed in.
    ///
    /// # Errors
    /// When the engine has stopped.
    pub(crate) async fn send(&self, command: Command) -> Result<Pending, EngineError> {
        let (answer, pending) = oneshot::channel();
        let sent = self.mailbox.send(Ask { command, answer }).await;
        sent.map(|()| Pending(pending)).map_err(|_unsent| EngineError::Closed)
    }

    /// Hands a command in and waits until its outcome is durable.
    ///
    /// # Errors
    /// When it was not decided.
    pub(crate) async fn ask(&self, command: Command) -> Result<Reply, EngineError> {
        self.send(command).await?.answer().await
    }
}

impl Pending {
    /// Waits until the outcome is durable.
    ///
    /// # Errors
    /// When the command was not decided.
    pub(crate) async fn answer(self) -> Result<Reply, EngineError> {
        self.0.await.unwrap_or(Err(EngineError::Closed))
    }
}

impl EngineThread {
    /// Waits for the thread to end and the database to be closed. Blocks.
    ///
    /// # Errors
    /// When the database could not be closed in order; everything acknowledged is safe.
    pub(crate) fn join(self) -> Result<(), TransactionError> {
        // A panic of the engine was reported on its own thread; there is nothing left to close.
        self.0.join().unwrap_or(Ok(()))
    }
}

/// Why the engine's thread cannot start.
#[derive(Debug, thiserror::Error)]
pub enum OpenEngineError {
    /// The store cannot be read.
    #[error("cannot take up the work where it was left: {0}")]
    Recover(#[from] StoreError),
    /// The database's log cannot be used.
    #[error(transparent)]
    Log(#[from] TransactionError),
    /// The system gives no thread.
    #[error("cannot start a thread: {}", advice::own_words(.0))]
    Thread(#[from] io::Error),
}

#[cfg(test)]
mod tests;
