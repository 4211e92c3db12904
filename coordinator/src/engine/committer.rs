//! The engine's thread: decides a batch of commands in one transaction and passes it to the flusher.

use std::collections::{BTreeMap, VecDeque};
use std::mem;
use std::time::Instant;

use manyhands_core::api::command::Command;
use manyhands_core::api::effect::Effect;
use manyhands_core::api::reply::Reply;
use manyhands_core::base::id::HostId;
use manyhands_core::engine::Engine;
use manyhands_core::schedule::host_tracker::Presence;
use manyhands_core::store::StoreError;
use manyhands_store::postgres::Commit;
use tokio::sync::mpsc;

use super::flush::{Answer, Ended, Flusher, Settled};
use super::writer::WriteStore;
use super::{Ask, EngineError, pause_of};
use crate::clock;
use crate::store::sqlite::{TransactionError, is_full};

/// Work of one group at most, in items (a report, a renewal, a lease asked for). It bounds how
/// long an answer waits for its neighbours: about 20 ms here.
const GROUP_ITEMS_MAX: usize = 2_000;

type Decided = (Vec<Reply>, Vec<Effect>, Option<Commit>);

/// Owns the engine and the writing database connection, and commits commands in batches.
pub(super) struct BatchCommitter<S> {
    engine: Engine,
    store: S,
    asks: mpsc::Receiver<Ask>,
    flusher: Flusher,
    /// What effects of earlier groups ask of the engine itself.
    own: VecDeque<Command>,
    /// Whether a group failed, and with it perhaps a command of our own.
    is_behind: bool,
    /// Connected hosts. The engine forgets them when it recovers, but their streams stay open.
    connected: BTreeMap<HostId, Presence>,
}

impl From<Ask> for (Command, Answer) {
    fn from(ask: Ask) -> Self {
        (ask.command, Some(ask.answer))
    }
}

impl<S: WriteStore> BatchCommitter<S> {
    pub(super) fn new(
        engine: Engine,
        store: S,
        asks: mpsc::Receiver<Ask>,
        flusher: Flusher,
    ) -> Self {
        Self {
            engine,
            store,
            asks,
            flusher,
            own: VecDeque::new(),
            is_behind: false,
            connected: BTreeMap::new(),
        }
    }

    /// Derives again the effects that may have been lost.
    pub(super) fn recover(&mut self) -> Result<Vec<Effect>, StoreError> {
        let mut effects = self.engine.recover(&self.store, clock::engine::now())?;
        for presence in self.connected.values().copied().collect::<Vec<_>>() {
            self.decide(Command::Come(presence), &mut Vec::new(), &mut effects)?;
        }
        self.own = own(&mut effects).into();
        Ok(effects)
    }

    /// Serves until the mailbox is closed and empty, then closes the database.
    pub(super) fn run(mut self) -> Result<(), TransactionError> {
        while let Some(group) = self.next_group() {
            if self.settle(group).is_err() {
                break;
            }
        }
        self.flusher.finish().map_err(TransactionError::Flush)?;
        self.store.close()
    }

    /// Waits for work, then takes all that is there, within bounds. `None` at the end.
    fn next_group(&mut self) -> Option<Vec<(Command, Answer)>> {
        let first = match self.own.pop_front() {
            Some(command) => (command, None),
            None => self.asks.blocking_recv()?.into(),
        };
        let mut items = weight(&first.0);
        let mut group = vec![first];
        while items < GROUP_ITEMS_MAX
            && let Some(next) = self.waiting()
        {
            items += weight(&next.0);
            group.push(next);
        }
        Some(group)
    }

    /// What can be decided at once.
    fn waiting(&mut self) -> Option<(Command, Answer)> {
        let own = self.own.pop_front().map(|command| (command, None));
        own.or_else(|| self.asks.try_recv().ok().map(Ask::into))
    }

    /// Decides a group; either all of it will be durable and answered, or none of it happened.
    fn settle(&mut self, group: Vec<(Command, Answer)>) -> Result<(), Ended> {
        let (commands, answers): (Vec<_>, Vec<_>) = group.into_iter().unzip();
        for command in &commands {
            match command {
                Command::Come(presence) => {
                    self.connected.insert(presence.host, *presence);
                }
                Command::Go(host) => {
                    self.connected.remove(host);
                }
                _ => {}
            }
        }
        let (began_at, mut commit) = (Instant::now(), None);
        let outcome = match self.transact(commands) {
            Ok((replies, mut effects, pending)) => {
                commit = pending;
                self.wipe(replies.iter().any(is_forgotten));
                effects.extend(self.catch_up());
                Ok((replies, effects))
            }
            Err(failure) => {
                let (database, commands) = (self.store.name(), answers.len());
                tracing::error!(%failure, database, commands, "a group was not committed");
                self.roll_back()?;
                self.is_behind = true;
                Err(failure.told())
            }
        };
        self.flusher.pass(Settled { answers, outcome, commit, began_at })
    }

    /// Who is told that they are forgotten is not to be found in the database's log either. It happens once to each host.
    fn wipe(&mut self, is_wanted: bool) {
        if is_wanted && let Err(failure) = self.store.purge_log() {
            tracing::warn!(%failure, "what was forgotten stays in the database's log for a while");
        }
    }

    /// After a failure and a first success, whatever was swallowed meanwhile is derived again.
    fn catch_up(&mut self) -> Vec<Effect> {
        if !mem::take(&mut self.is_behind) {
            return Vec::new();
        }
        self.recover().unwrap_or_else(|failure| {
            tracing::error!(%failure, "cannot derive effects again");
            self.is_behind = true;
            Vec::new()
        })
    }

    /// A connection to PostgreSQL that cannot roll back is lost, and its fence with it.
    fn roll_back(&mut self) -> Result<(), Ended> {
        let Err(failure) = self.store.rollback() else { return Ok(()) };
        tracing::error!(%failure, "a transaction could not be rolled back");
        if matches!(failure, TransactionError::Postgres(_)) { Err(Ended) } else { Ok(()) }
    }

    fn transact(&mut self, commands: Vec<Command>) -> Result<Decided, Failure> {
        let (mut replies, mut effects) = (Vec::with_capacity(commands.len()), Vec::new());
        self.store.begin()?;
        for command in commands {
            pause_of(&command).map(|is_paused| self.store.set_paused(is_paused)).transpose()?;
            self.decide(command, &mut replies, &mut effects)?;
        }
        // What this group asks of the engine itself belongs to it: a unit that became valid is written as done at once.
        for command in own(&mut effects) {
            self.decide(command, &mut replies, &mut effects)?;
        }
        self.flusher.begin();
        Ok((replies, effects, self.store.commit()?))
    }

    fn decide(
        &mut self,
        command: Command,
        replies: &mut Vec<Reply>,
        effects: &mut Vec<Effect>,
    ) -> Result<(), StoreError> {
        let (reply, wanted) = self.engine.handle(&mut self.store, command, clock::engine::now())?;
        replies.push(reply);
        effects.extend(wanted);
        Ok(())
    }
}

/// Takes out what effects ask of the engine itself. The outputs of a unit are where its job finds them since the report
/// was stored, so handing them over is saying so.
fn own(effects: &mut Vec<Effect>) -> Vec<Command> {
    let asked = effects.extract_if(.., |effect| matches!(effect, Effect::Assimilate { .. }));
    let commands = asked.filter_map(|effect| match effect {
        Effect::Assimilate { units } => Some(Command::Assimilate(units)),
        _ => None,
    });
    commands.collect()
}

/// Whether a host was forgotten just now.
fn is_forgotten(reply: &Reply) -> bool {
    matches!(reply, Reply::Forgotten { is_new: true, .. })
}

/// About how much work a command is.
fn weight(command: &Command) -> usize {
    match command {
        Command::Request(request) => usize::from(request.count),
        Command::Claim(claim) => claim.units.len(),
        Command::Renew(renew) => renew.renewals.len(),
        Command::Report(report) => report.reports.len(),
        Command::Assimilate(units) => units.len(),
        Command::Expire | Command::Cancel(_) => GROUP_ITEMS_MAX / 4,
        Command::Administer(order) => weight(&order.command),
        _ => 1,
    }
}

/// Why a group is not durable.
#[derive(Debug, thiserror::Error)]
enum Failure {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Transaction(#[from] TransactionError),
}

impl Failure {
    /// What those who asked are told.
    fn told(&self) -> EngineError {
        match self {
            Self::Store(error) if is_full(error) => EngineError::Full,
            Self::Transaction(TransactionError::Full) => EngineError::Full,
            Self::Store(_) | Self::Transaction(_) => EngineError::Failed,
        }
    }
}

#[cfg(test)]
mod tests;
