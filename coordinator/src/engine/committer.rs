//! The engine's thread: executes each batch of commands in one transaction, and passes it to the
//! flusher.

use std::collections::{BTreeMap, VecDeque};
use std::mem;
use std::time::Instant;

use manyhands_core::api::command::Command;
use manyhands_core::api::effect::Effect;
use manyhands_core::api::reply::Reply;
use manyhands_core::base::id::HostId;
use manyhands_core::engine::Engine;
use manyhands_core::internal::{ConnectCommand, DisconnectCommand};
use manyhands_core::schedule::host_tracker::Presence;
use manyhands_core::store::StoreError;
use manyhands_store::postgres::Commit;
use manyhands_store::{TransactionError, is_full};
use tokio::sync::mpsc;

use super::flush::{Executed, Flusher, FlusherStopped};
use super::mailbox::{EngineError, Envelope, Responder, pause_state};
use super::writer::WriteStore;
use crate::clock;

/// The maximum size of a batch, in reports, renewals and requested leases. It limits how long a
/// reply waits for the rest of its batch, to about 20 ms.
const BATCH_ITEMS_MAX: usize = 2_000;

type TransactionOutput = (Vec<Reply>, Vec<Effect>, Option<Commit>);

/// Owns the engine and the writing database connection, and commits commands in batches.
pub(super) struct BatchCommitter<S> {
    engine: Engine,
    store: S,
    inbox: mpsc::Receiver<Envelope>,
    flusher: Flusher,
    /// Commands that the engine's own effects have requested.
    internal: VecDeque<Command>,
    /// Whether a batch failed, and may have lost an internal command or effect.
    needs_recovery: bool,
    /// Connected hosts. The engine loses this list when it recovers, but their streams stay open.
    connected: BTreeMap<HostId, Presence>,
}

impl From<Envelope> for (Command, Responder) {
    fn from(envelope: Envelope) -> Self {
        (envelope.command, Some(envelope.responder))
    }
}

impl<S: WriteStore> BatchCommitter<S> {
    pub(super) fn new(
        engine: Engine,
        store: S,
        inbox: mpsc::Receiver<Envelope>,
        flusher: Flusher,
    ) -> Self {
        let (internal, connected) = Default::default();
        Self { engine, store, inbox, flusher, internal, needs_recovery: false, connected }
    }

    /// Regenerates the effects that may have been lost.
    pub(super) fn recover(&mut self) -> Result<Vec<Effect>, StoreError> {
        let mut effects = self.engine.recover(&self.store, clock::engine::now())?;
        for presence in self.connected.values().copied().collect::<Vec<_>>() {
            self.run_command(ConnectCommand(presence), &mut Vec::new(), &mut effects)?;
        }
        self.internal = take_internal(&mut effects).into();
        Ok(effects)
    }

    /// Serves until the mailbox is closed and empty, then closes the database.
    pub(super) fn run(mut self) -> Result<(), TransactionError> {
        while let Some(batch) = self.next_batch() {
            if self.execute_batch(batch).is_err() {
                break;
            }
        }
        self.flusher.finish().map_err(TransactionError::Flush)?;
        self.store.close()
    }

    /// Waits for a command, then adds all queued ones up to the size limit. Returns `None` at
    /// shutdown.
    fn next_batch(&mut self) -> Option<Vec<(Command, Responder)>> {
        let first = match self.internal.pop_front() {
            Some(command) => (command, None),
            None => self.inbox.blocking_recv()?.into(),
        };
        let mut items = weight(&first.0);
        let mut batch = vec![first];
        while items < BATCH_ITEMS_MAX
            && let Some(next) = self.try_next()
        {
            items += weight(&next.0);
            batch.push(next);
        }
        Some(batch)
    }

    fn try_next(&mut self) -> Option<(Command, Responder)> {
        let internal = self.internal.pop_front().map(|command| (command, None));
        internal.or_else(|| self.inbox.try_recv().ok().map(Envelope::into))
    }

    /// Executes a batch atomically, and hands the outcome to the flusher.
    fn execute_batch(&mut self, batch: Vec<(Command, Responder)>) -> Result<(), FlusherStopped> {
        let (commands, responders): (Vec<_>, Vec<_>) = batch.into_iter().unzip();
        for command in &commands {
            match command {
                ConnectCommand(presence) => drop(self.connected.insert(presence.host, *presence)),
                DisconnectCommand(host) => drop(self.connected.remove(host)),
                _ => {}
            }
        }
        let started_at = Instant::now();
        let mut commit = None;
        let outcome = match self.transact(commands) {
            Ok((replies, mut effects, pending)) => {
                commit = pending;
                if replies.iter().any(is_erasure) {
                    self.purge_log();
                }
                effects.extend(self.catch_up());
                Ok((replies, effects))
            }
            Err(failure) => {
                let database = self.store.name();
                let commands = responders.len();
                tracing::error!(%failure, database, commands, "cannot commit to the database");
                self.roll_back()?;
                self.needs_recovery = true;
                Err(failure.to_engine_error())
            }
        };
        self.flusher.submit(Executed { responders, outcome, commit, started_at })
    }

    /// Purges the write-ahead log before a host is told that it was erased. This happens once per
    /// host.
    fn purge_log(&mut self) {
        if let Err(failure) = self.store.purge_log() {
            tracing::warn!(%failure, "an erased host's data is still in the write-ahead log");
        }
    }

    /// Regenerates lost effects with the first successful batch after a failure.
    fn catch_up(&mut self) -> Vec<Effect> {
        if !mem::take(&mut self.needs_recovery) {
            return Vec::new();
        }
        self.recover().unwrap_or_else(|failure| {
            tracing::error!(%failure, "cannot recover from a failed commit; will retry");
            self.needs_recovery = true;
            Vec::new()
        })
    }

    /// If PostgreSQL cannot roll back, the connection and its leadership fence are lost: stop.
    fn roll_back(&mut self) -> Result<(), FlusherStopped> {
        let Err(failure) = self.store.rollback() else { return Ok(()) };
        tracing::error!(%failure, "a transaction could not be rolled back");
        if matches!(failure, TransactionError::Postgres(_)) { Err(FlusherStopped) } else { Ok(()) }
    }

    fn transact(&mut self, commands: Vec<Command>) -> Result<TransactionOutput, Failure> {
        let mut replies = Vec::with_capacity(commands.len());
        let mut effects = Vec::new();
        self.store.begin()?;
        for command in commands {
            pause_state(&command).map(|is_paused| self.store.set_paused(is_paused)).transpose()?;
            self.run_command(command, &mut replies, &mut effects)?;
        }
        // Internal commands join the same transaction, so a validated unit is stored as done at
        // once.
        for command in take_internal(&mut effects) {
            self.run_command(command, &mut replies, &mut effects)?;
        }
        self.flusher.begin();
        Ok((replies, effects, self.store.commit()?))
    }

    fn run_command(
        &mut self,
        command: Command,
        replies: &mut Vec<Reply>,
        effects: &mut Vec<Effect>,
    ) -> Result<(), StoreError> {
        let (reply, new_effects) =
            self.engine.handle(&mut self.store, command, clock::engine::now())?;
        replies.push(reply);
        effects.extend(new_effects);
        Ok(())
    }
}

/// Removes the effects that are addressed to the engine, and returns them as commands. A unit's
/// outputs were stored with its report, so assimilation needs no further I/O.
fn take_internal(effects: &mut Vec<Effect>) -> Vec<Command> {
    let internal = effects.extract_if(.., |effect| matches!(effect, Effect::Assimilate { .. }));
    let commands = internal.filter_map(|effect| match effect {
        Effect::Assimilate { units } => Some(Command::Assimilate(units)),
        _ => None,
    });
    commands.collect()
}

/// Whether the reply confirms that a host was newly erased.
fn is_erasure(reply: &Reply) -> bool {
    matches!(reply, Reply::Forgotten { is_new: true, .. })
}

/// Estimates a command's cost, in the unit of [`BATCH_ITEMS_MAX`].
fn weight(command: &Command) -> usize {
    match command {
        Command::Request(request) => usize::from(request.count),
        Command::Claim(claim) => claim.units.len(),
        Command::Renew(renew) => renew.renewals.len(),
        Command::Report(report) => report.reports.len(),
        Command::Assimilate(units) => units.len(),
        Command::Expire | Command::Cancel(_) => BATCH_ITEMS_MAX / 4,
        Command::Administer(admin) => weight(&admin.command),
        _ => 1,
    }
}

/// Why a batch was not committed.
#[derive(Debug, thiserror::Error)]
enum Failure {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Transaction(#[from] TransactionError),
}

impl Failure {
    /// The error that callers receive.
    fn to_engine_error(&self) -> EngineError {
        match self {
            Self::Store(error) if is_full(error) => EngineError::Full,
            Self::Transaction(TransactionError::Full) => EngineError::Full,
            Self::Store(_) | Self::Transaction(_) => EngineError::Failed,
        }
    }
}

#[cfg(test)]
mod tests;
