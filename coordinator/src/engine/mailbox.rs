//! The types for sending commands to the engine, and for receiving its replies and effects.

use manyhands_core::api::command::Command;
use manyhands_core::api::effect::Effect;
use manyhands_core::api::reply::Reply;
use manyhands_core::store::StoreError;
use manyhands_store::postgres::Outage;
use tokio::sync::oneshot;
use tonic::Status;

/// The reply channel of a command. It is `None` for the engine's internal commands.
pub(crate) type Responder = Option<oneshot::Sender<Result<Reply, EngineError>>>;

/// Sends an outcome. If the caller is gone, the command still took effect.
pub(crate) fn respond(responder: Responder, outcome: Result<Reply, EngineError>) {
    if let Some(responder) = responder {
        drop(responder.send(outcome));
    }
}

/// A command with its reply channel.
#[derive(Debug)]
pub(crate) struct Envelope {
    pub(crate) command: Command,
    pub(crate) responder: oneshot::Sender<Result<Reply, EngineError>>,
}

/// Receives the effects of each commit, once it is durable.
pub(crate) trait Publish: Send + Sync + 'static {
    fn publish(&self, effects: Vec<Effect>);
}

/// The pause state that a command sets, if any.
pub(crate) fn pause_state(command: &Command) -> Option<bool> {
    match command {
        Command::Pause(is_paused) => Some(*is_paused),
        Command::Administer(admin) => pause_state(&admin.command),
        _ => None,
    }
}

/// Why a command has no reply.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum EngineError {
    /// The disk is full.
    #[error("the coordinator's disk is full: nothing was changed, try again later")]
    Full,
    /// The store failed. The log has the details.
    #[error("the coordinator's database failed: nothing was changed, try again later")]
    Failed,
    /// The coordinator is stopping.
    #[error("the coordinator is stopping: try again after it restarts")]
    Closed,
    /// The link to the leader broke, and the command may have been committed.
    #[error(
        "another coordinator took over, so the request may or may not have taken effect: try \
        again"
    )]
    InDoubt,
    /// No leader was reached in time. The command may have been committed.
    #[error("the grid's coordinators cannot reach their database or their leader: try again later")]
    NoLeader,
    /// PostgreSQL is unavailable. A command may have been committed.
    #[error("the grid is waiting for its database, which {0}")]
    Database(Outage),
}

impl EngineError {
    /// Converts and logs a statement's error. Outages are left for the election to log.
    pub(crate) fn from_statement(error: &StoreError) -> Self {
        Outage::of(error).map(Self::Database).unwrap_or_else(|| {
            tracing::error!(%error, "a database statement failed");
            Self::Failed
        })
    }
}

impl From<EngineError> for Status {
    fn from(error: EngineError) -> Self {
        Self::unavailable(error.to_string())
    }
}
