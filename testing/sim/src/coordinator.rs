//! The simulated coordinator, which drives the real engine in simulated time.
//!
//! This module holds its state. `commands` runs commands and their effects, `offer` hands out
//! leases, and `receive` handles messages from hosts. A host's *index* is its fixed position in the
//! simulation, whereas its `HostId` is assigned by the engine and changes with its identity.

mod commands;
mod linking;
mod offer;
mod receive;

use std::collections::{BTreeMap, BTreeSet};

use manyhands_core::api::command::Command;
use manyhands_core::api::effect::Effect;
use manyhands_core::api::offers::{OfferQueue, Waiter};
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::Reply;
use manyhands_core::api::settings::Settings;
use manyhands_core::base::address_block::AddressBlock;
use manyhands_core::base::id::{HostId, JobId, ReplicaId, UnitId};
use manyhands_core::base::time::Timestamp;
use manyhands_core::engine::Engine;
use manyhands_core::host::availability::AvailabilityForecast;
use manyhands_core::store::StoreError;
use manyhands_core::store::memory::MemoryStore;
use manyhands_core::worker::protocol::Inbound;

#[expect(deprecated, reason = "released paths")]
#[doc(hidden)]
pub use crate::compat::{Life, Line, Looks};
use crate::message::{CloseReason, Downlink};
use crate::random::SimRng;

/// The engine, its store, and the coordinator's in-memory state.
#[derive(Debug)]
pub struct Coordinator {
    /// The persistent state, which survives a crash.
    pub store: MemoryStore,
    settings: Settings,
    engine: Engine,
    rng: SimRng,
    sessions: Vec<Session>,
    /// The availability forecasts of hosts that are not always online, by host index.
    forecasts: BTreeMap<u32, AvailabilityForecast>,
    /// Host indices, in order of `HostId`.
    host_indices: Vec<u32>,
    /// For each job, the indices of the hosts that received its description on their connection.
    described_jobs: BTreeMap<JobId, BTreeSet<u32>>,
    waiting: OfferQueue<u32>,
    /// When each waiting host's request is retried without an offer, by host index.
    polls: BTreeMap<u32, Timestamp>,
    /// When the engine next needs an `Expire` command.
    alarm_at: Option<Timestamp>,
    boot: u32,
    status: Status,
    /// See [`FaultPlan::stale_reports`](crate::scenario::FaultPlan::stale_reports).
    pub expects_stale_reports: bool,
    /// Whether the store was ever replaced by a backup, so that job numbers may be reused.
    pub was_restored: bool,
    /// Leases that hosts have returned, with the host's index. A worker does not spool returns, so
    /// after a crash it may compute and report these replicas again.
    returned_leases: BTreeSet<(u32, ReplicaId)>,
    effects: Vec<Effect>,
    outgoing: Vec<Outgoing>,
    /// The number of commands that the engine has handled.
    pub commands: u64,
}

/// Whether the coordinator's process is running.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    /// Running.
    Up,
    /// Running, but will crash at the worst moment: after its next commit and before any reply.
    Doomed,
    /// Crashed and not yet restarted.
    Down,
}

/// A host's connection.
#[derive(Clone, Copy, Debug, Default)]
struct Session {
    /// The host's connection number, or 0 if it is not connected.
    connection: u32,
    /// The number of leases that the host still wants.
    demand: u16,
    /// The slot count that the engine was last given.
    slots: u16,
    waiter: Waiter,
    host: Option<HostId>,
    /// The public address block that the host connects from.
    block: Option<AddressBlock>,
}

/// A message or timer that the coordinator passes to the simulation.
#[derive(Debug)]
pub enum Outgoing {
    /// Sends a message to a host.
    Message {
        /// The host's index.
        place: u32,
        /// The host's connection number.
        connection: u32,
        /// The message to send.
        message: Downlink,
    },
    /// Sets the alarm, which triggers an `Expire` command.
    Alarm(Timestamp),
    /// Schedules a retry of a host's lease request.
    Look {
        /// The host's index.
        place: u32,
        /// The time of the retry.
        at: Timestamp,
    },
    /// Starts moving the outputs of these units to their job.
    Assimilate(Vec<UnitId>),
}

/// Engine behaviour that indicates a bug.
#[derive(Debug, thiserror::Error)]
pub enum Fault {
    /// The store failed, or is inconsistent with the engine.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The engine refused a command that it should have accepted.
    #[error("the engine refused honest host {place}: {refusal}")]
    Refused {
        /// The host's index.
        place: u32,
        /// The engine's reason.
        refusal: Refusal,
    },
    /// The reply does not match the command.
    #[error("the engine's reply does not match the command: {0:?}")]
    Confused(Box<Reply>),
}

impl Coordinator {
    /// The boot number, which increases with each crash.
    #[must_use]
    pub fn boot(&self) -> u32 {
        self.boot
    }

    /// Whether the coordinator is running.
    #[must_use]
    pub fn status(&self) -> Status {
        self.status
    }

    /// When the engine next needs an `Expire` command.
    #[must_use]
    pub fn alarm_at(&self) -> Option<Timestamp> {
        self.alarm_at
    }

    /// The index of the host with this ID.
    #[must_use]
    pub fn host_index(&self, host: HostId) -> Option<u32> {
        self.host_indices.get(id_offset(host)).copied()
    }

    /// Removes and returns the pending messages and timers.
    pub fn take_outgoing(&mut self) -> Vec<Outgoing> {
        std::mem::take(&mut self.outgoing)
    }

    /// Makes the coordinator crash between its next commit and the reply.
    pub fn crash_after_next_commit(&mut self) {
        self.status = Status::Doomed;
    }

    /// Discards all in-memory state and closes all connections.
    pub fn crash(&mut self) {
        self.status = Status::Down;
        self.boot += 1;
        self.effects.clear();
        self.outgoing.clear();
        self.alarm_at = None;
        self.waiting = OfferQueue::default();
        self.polls.clear();
        self.forecasts.clear();
        self.described_jobs.clear();
        for (index, session) in (0..).zip(&mut self.sessions) {
            let Session { connection, .. } = std::mem::take(session);
            if connection > 0 {
                let message = Downlink::Closed { why: CloseReason::Lost };
                self.outgoing.push(Outgoing::Message { place: index, connection, message });
            }
        }
    }

    fn run_command(&mut self, command: Command, now: Timestamp) -> Result<Option<Reply>, Fault> {
        if self.status == Status::Down {
            return Ok(None);
        }
        let (reply, effects) = self.engine.handle(&mut self.store, command, now)?;
        self.commands += 1;
        if self.status == Status::Doomed {
            self.crash();
            return Ok(None);
        }
        self.effects.extend(effects);
        Ok(Some(reply))
    }

    /// Sends a message to a host if it is connected.
    fn send(&mut self, host: HostId, message: Inbound) {
        if let Some(index) = self.connected_index(host) {
            self.send_to(index, Downlink::Message(message));
        }
    }

    /// The index of a host, if it is connected.
    fn connected_index(&self, host: HostId) -> Option<u32> {
        self.host_index(host).filter(|index| self.sessions[*index as usize].host == Some(host))
    }

    fn send_to(&mut self, index: u32, message: Downlink) {
        let connection = self.session(index).connection;
        self.outgoing.push(Outgoing::Message { place: index, connection, message });
    }

    fn close(&mut self, index: u32, reason: CloseReason) {
        self.send_to(index, Downlink::Closed { why: reason });
        self.end_session(index);
    }

    /// Ends a host's session and cancels its lease request.
    fn end_session(&mut self, index: u32) -> Session {
        self.dequeue(index);
        self.polls.remove(&index);
        self.described_jobs.values_mut().for_each(|hosts| _ = hosts.remove(&index));
        std::mem::take(self.session(index))
    }

    fn dequeue(&mut self, index: u32) {
        self.waiting.leave(&mut self.sessions[index as usize].waiter);
    }

    fn session(&mut self, index: u32) -> &mut Session {
        &mut self.sessions[index as usize]
    }
}

fn unexpected_reply(reply: Reply) -> Fault {
    Fault::Confused(Box::new(reply))
}

/// The position of a host in `host_indices`. IDs start at 1.
fn id_offset(host: HostId) -> usize {
    usize::try_from(host.0).unwrap_or(usize::MAX).wrapping_sub(1)
}
