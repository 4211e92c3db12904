//! Runs commands on the engine and performs their effects.

use std::collections::{BTreeMap, BTreeSet};

use manyhands_core::account::invite::{Invite, Role};
use manyhands_core::api::command::{Admit, Command, Submit};
use manyhands_core::api::effect::Effect;
use manyhands_core::api::offers::OfferQueue;
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::Reply;
use manyhands_core::api::settings::Settings;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{JobId, UnitId};
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::engine::Engine;
use manyhands_core::internal::{
    CloseStreamEffect, ForecastCommand, ForecastReply, InboundRecall, PromptEffect, RecallEffect,
};
use manyhands_core::store::memory::MemoryStore;
use manyhands_core::worker::protocol::Inbound;
use rand_core::Rng as _;

use super::{Coordinator, Fault, Outgoing, Session, Status, unexpected_reply};
use crate::message::Downlink;
use crate::random::SimRng;
use crate::workload::SCIENTIST;

impl Coordinator {
    /// Starts a coordinator with an empty store, for a simulation with `hosts` hosts.
    ///
    /// # Errors
    /// If the engine does not admit the scientist who submits the jobs.
    pub fn new(settings: Settings, hosts: u32, rng: SimRng) -> Result<Self, Fault> {
        let mut coordinator = Self {
            store: MemoryStore::new(),
            settings,
            engine: Engine::new(settings, [0; 32]),
            rng,
            sessions: vec![Session::default(); hosts as usize],
            forecasts: BTreeMap::new(),
            host_indices: Vec::new(),
            described_jobs: BTreeMap::new(),
            waiting: OfferQueue::default(),
            polls: BTreeMap::new(),
            alarm_at: None,
            boot: 0,
            status: Status::Down,
            expects_stale_reports: false,
            was_restored: false,
            returned_leases: BTreeSet::new(),
            effects: Vec::new(),
            outgoing: Vec::new(),
            commands: 0,
        };
        coordinator.start(Timestamp(0))?;
        coordinator.admit_scientist()?;
        Ok(coordinator)
    }

    /// Starts the engine and recovers its state from the store.
    ///
    /// # Errors
    /// If recovery fails.
    pub fn start(&mut self, now: Timestamp) -> Result<(), Fault> {
        let mut seed = [0; 32];
        self.rng.fill_bytes(&mut seed);
        self.engine = Engine::new(self.settings, seed);
        self.status = Status::Up;
        self.effects = self.engine.recover(&self.store, now)?;
        self.perform_effects(now)
    }

    /// Submits a job. Returns whether the scientist received a confirmation.
    ///
    /// # Errors
    /// If the engine misbehaves.
    pub fn submit(&mut self, submit: Submit, now: Timestamp) -> Result<bool, Fault> {
        match self.execute(Command::Submit(Box::new(submit)), now)? {
            None => Ok(false),
            Some(Reply::Submitted { .. }) => Ok(true),
            // The scientist retries later.
            Some(Reply::Refused(Refusal::TooFewVolunteers { .. })) => Ok(false),
            Some(other) => Err(unexpected_reply(other)),
        }
    }

    /// Runs `Expire` if the alarm is due. The timer may be stale if an earlier alarm replaced it.
    ///
    /// # Errors
    /// If the engine misbehaves.
    pub fn on_alarm(&mut self, now: Timestamp) -> Result<(), Fault> {
        if self.status == Status::Down || self.alarm_at.is_none_or(|at| at > now) {
            return Ok(());
        }
        self.alarm_at = None;
        match self.execute(Command::Expire, now)? {
            None | Some(Reply::Expired { .. }) => Ok(()),
            Some(other) => Err(unexpected_reply(other)),
        }
    }

    /// Notifies the engine that the outputs of these units have been moved to their job.
    ///
    /// # Errors
    /// If the engine misbehaves.
    pub fn assimilated(&mut self, units: Vec<UnitId>, now: Timestamp) -> Result<(), Fault> {
        match self.execute(Command::Assimilate(units), now)? {
            None | Some(Reply::Assimilated(_)) => Ok(()),
            Some(other) => Err(unexpected_reply(other)),
        }
    }

    /// The estimated time until a job ends, if there is one.
    pub(crate) fn time_left(&mut self, job: JobId, now: Timestamp) -> Result<Option<Span>, Fault> {
        match self.run_command(ForecastCommand(job), now)? {
            None => Ok(None),
            Some(ForecastReply(forecast)) => Ok(forecast.left),
            Some(other) => Err(unexpected_reply(other)),
        }
    }

    /// Retries a host's lease request, unless the retry has been cancelled.
    ///
    /// # Errors
    /// If the engine misbehaves.
    pub fn poll(&mut self, index: u32, now: Timestamp) -> Result<(), Fault> {
        if self.polls.get(&index) == Some(&now) {
            self.dequeue(index);
            self.serve(index, now)?;
        }
        self.perform_effects(now)
    }

    /// Runs a command and its effects. Returns `None` if the coordinator is down or crashes.
    pub(super) fn execute(
        &mut self,
        command: Command,
        now: Timestamp,
    ) -> Result<Option<Reply>, Fault> {
        let Some(reply) = self.run_command(command, now)? else { return Ok(None) };
        self.perform_effects(now)?;
        Ok(Some(reply))
    }

    /// Performs effects until none is left. This terminates because an offer of work causes new
    /// effects only if it leases a replica.
    pub(super) fn perform_effects(&mut self, now: Timestamp) -> Result<(), Fault> {
        while let Some(effect) = self.effects.pop() {
            match effect {
                Effect::WorkReady { job: _, count } => self.offer(count, now)?,
                Effect::Assimilate { units } => self.outgoing.push(Outgoing::Assimilate(units)),
                Effect::Abort { host, replicas } => self.send(host, Inbound::Abort(replicas)),
                // The engine recalls leases that the host has not started.
                RecallEffect { host, replicas } => self.send(host, InboundRecall(replicas)),
                Effect::Refill { host } => self.refill(host, now)?, // may get more leases now
                // The host has an audit or a dispute question to answer.
                PromptEffect { host } => self.assign_check(host, now)?,
                Effect::JobEnded { job, .. } => {
                    for index in self.described_jobs.remove(&job).unwrap_or_default() {
                        self.send_to(index, Downlink::Message(Inbound::JobEnded(job)));
                    }
                }
                // These need no action here. In particular, no simulated host asks to be erased.
                Effect::JobChanged { .. }
                | Effect::Suspended { .. }
                | Effect::AccessChanged { .. }
                | CloseStreamEffect { .. } => {}
                Effect::ExpireAt(at) => self.set_alarm(at),
            }
        }
        Ok(())
    }

    fn set_alarm(&mut self, at: Timestamp) {
        if self.alarm_at.is_none_or(|earlier| at < earlier) {
            self.alarm_at = Some(at);
            self.outgoing.push(Outgoing::Alarm(at));
        }
    }

    fn admit_scientist(&mut self) -> Result<(), Fault> {
        let token = Digest([9; 32]);
        let expires_at = Timestamp(0).plus(Span::hours(1));
        let invite = Invite { group: None, token, role: Role::Scientist, uses_left: 1, expires_at };
        let admit = Admit { key: SCIENTIST, name: "Ada".to_owned(), token };
        for command in [Command::Invite(invite), Command::Admit(admit)] {
            match self.execute(command, Timestamp(0))? {
                Some(Reply::Invited | Reply::Admitted) => {}
                Some(other) => return Err(unexpected_reply(other)),
                None => {}
            }
        }
        Ok(())
    }
}
