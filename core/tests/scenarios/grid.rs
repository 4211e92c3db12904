//! The test fixture: an engine with an in-memory store, a manual clock and a queue of effects.
//!
//! A test fails if it ends with an unhandled `Assimilate` or `Abort` effect.

use std::collections::{BTreeMap, BTreeSet};

use manyhands_core::account::invite::{Invite, Role};
use manyhands_core::api::command::{
    Admit, Cancel, Command, Enrol, Outcome, Renew, Renewal, ReplicaReport, Report, Request, Retry,
    Submit,
};
use manyhands_core::api::effect::Effect;
use manyhands_core::api::reply::{LeaseGrant, Leased, Renewed, Reply, Reported};
use manyhands_core::api::settings::{LeaseSizing, Settings};
use manyhands_core::base::address_block::AddressBlock;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId, ReplicaId, UnitId};
use manyhands_core::base::key::{Key, Signature};
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::engine::Engine;
use manyhands_core::host::Host;
use manyhands_core::host::availability::AvailabilityForecast;
use manyhands_core::host::browser::ANONYMOUS;
use manyhands_core::job::Job;
use manyhands_core::job::manifest::{AppVersion, Axis, Draft, Manifest, Values};
use manyhands_core::job::policy::Policy;
use manyhands_core::job::raised_limits::RaisedLimits;
use manyhands_core::job::requirement::{BROWSER_OS, Capabilities, Kind};
use manyhands_core::query::{self, Answer, Query, Subject};
use manyhands_core::store::memory::MemoryStore;
use manyhands_core::store::{Store, Write, invariant};
use manyhands_core::trust::Confidence;
use manyhands_core::unit::WorkUnit;
use manyhands_core::unit::replica::{CheckpointRef, Output, Usage};

pub(crate) const SCIENTIST: Key = Key([7; 32]);

/// Requires 4 audits per host, 10 matching results to end probation, a lead of 2 votes, and 8
/// trusted hosts (founders) to bootstrap the grid.
pub(crate) const CONFIDENCE: Confidence =
    Confidence { error_ppb: 10_000_000, hostile_ppm: 100_000, colluding_ppm: 50_000 };

/// Limits `Expire` commands at one instant, to detect livelock. Each handles one batch.
const EXPIRE_AT_ONCE_MAX: usize = 200;

pub(crate) struct Grid {
    pub(crate) store: MemoryStore,
    pub(crate) now: Timestamp,
    engine: Engine,
    settings: Settings,
    effects: Vec<Effect>,
    timers: BTreeSet<Timestamp>,
    keys: u64,
    /// The public address block of each host. Hosts without an entry are on the operator's network.
    pub(crate) blocks: BTreeMap<HostId, AddressBlock>,
}

impl Grid {
    /// Creates a grid with one scientist and no hosts.
    pub(crate) fn new() -> Self {
        Self::with(unmetered_settings())
    }

    pub(crate) fn with(settings: Settings) -> Self {
        let mut grid = Self {
            store: MemoryStore::new(),
            now: Timestamp(1_700_000_000_000),
            engine: Engine::new(settings, [1; 32]),
            settings,
            effects: Vec::new(),
            timers: BTreeSet::new(),
            keys: 0,
            blocks: BTreeMap::new(),
        };
        let token = grid.invite(Role::Scientist, 1);
        let admit = Admit { key: SCIENTIST, name: "Ada".to_owned(), token };
        assert_eq!(grid.send(Command::Admit(admit)), Reply::Admitted);
        grid
    }

    /// Sends a command to the engine, and checks the store's invariants.
    pub(crate) fn send(&mut self, command: Command) -> Reply {
        let before = self.store.clone();
        let description = format!("{command:?}");
        let (reply, effects) = self.engine.handle(&mut self.store, command, self.now).unwrap();
        let checked = invariant::check(&self.store);
        let checked = checked.and_then(|()| invariant::check_step(&before, &self.store));
        if let Err(violation) = checked {
            panic!("after {description}: {violation}");
        }
        if matches!(reply, Reply::Refused(_)) {
            assert!(self.store == before, "a refused command changed the store: {description}");
        }
        self.queue_effects(effects);
        reply
    }

    /// Queues effects for the test, and timers for [`wait`](Self::wait).
    fn queue_effects(&mut self, effects: Vec<Effect>) {
        for effect in effects {
            if let Effect::ExpireAt(at) = effect {
                self.timers.insert(at);
            } else {
                self.effects.push(effect);
            }
        }
    }

    pub(crate) fn take_effects(&mut self) -> Vec<Effect> {
        std::mem::take(&mut self.effects)
    }

    pub(crate) fn take_aborts(&mut self) -> Vec<(HostId, Vec<ReplicaId>)> {
        let (aborts, others) =
            self.take_effects().into_iter().partition(|e| matches!(e, Effect::Abort { .. }));
        self.effects = others;
        let pair = |effect| match effect {
            Effect::Abort { host, replicas } => Some((host, replicas)),
            _ => None,
        };
        Vec::into_iter(aborts).filter_map(pair).collect()
    }

    /// Advances the clock, running each `Expire` timer when it is due.
    pub(crate) fn wait(&mut self, span: Span) {
        let until = self.now.plus(span);
        let mut before = self.now;
        let mut times = 0;
        while let Some(at) = self.timers.first().copied().filter(|at| *at <= until) {
            self.timers.pop_first();
            times = if at.max(self.now) == before { times + 1 } else { 0 };
            before = self.now.max(at);
            assert!(times < EXPIRE_AT_ONCE_MAX, "the engine keeps rescheduling `Expire`");
            self.now = self.now.max(at);
            assert!(matches!(self.send(Command::Expire), Reply::Expired { .. }));
        }
        self.now = until;
    }

    /// Simulates a crash: replaces the engine and keeps the store.
    pub(crate) fn restart(&mut self) {
        self.engine = Engine::new(self.settings, [2; 32]);
        self.effects.clear();
        self.timers.clear();
        let effects = self.engine.recover(&self.store, self.now).unwrap();
        self.queue_effects(effects);
    }

    pub(crate) fn invite(&mut self, role: Role, uses_left: u32) -> Digest {
        self.keys += 1;
        let token = Digest::of(format!("secret {}", self.keys).as_bytes());
        let expires_at = self.now.plus(Span::hours(1));
        let invite = Invite { group: None, token, role, uses_left, expires_at };
        assert_eq!(self.send(Command::Invite(invite)), Reply::Invited);
        token
    }

    /// A new host of a new volunteer.
    pub(crate) fn host(&mut self) -> HostId {
        let enrol = self.enrolment(None);
        self.enrol(enrol)
    }

    /// A new host that already has `compared` matching results.
    pub(crate) fn trusted_host(&mut self, compared: u32) -> HostId {
        let id = self.host();
        let mut host = self.host_row(id);
        host.trust_mut().compared = compared;
        self.store.apply(vec![Write::PutHost(Box::new(host))]).unwrap();
        id
    }

    /// A new host of a new volunteer, in this public block.
    pub(crate) fn host_in(&mut self, block: AddressBlock) -> HostId {
        let enrol = Enrol { block: Some(block), ..self.enrolment(None) };
        let host = self.enrol(enrol);
        self.blocks.insert(host, block);
        host
    }

    /// A new anonymous browser tab.
    pub(crate) fn tab(&mut self) -> HostId {
        let mut enrol = Enrol { block: Some(ANONYMOUS), ..self.enrolment(None) };
        enrol.capabilities.os = BROWSER_OS.to_owned();
        let host = self.enrol(enrol);
        self.blocks.insert(host, ANONYMOUS);
        host
    }

    /// A new host of a new volunteer, with `slots` slots.
    pub(crate) fn host_with_slots(&mut self, slots: u16) -> HostId {
        let enrol = self.enrolment(None);
        self.enrol(Enrol { capabilities: Capabilities { slots, ..capabilities() }, ..enrol })
    }

    /// A new host of the volunteer with this name.
    pub(crate) fn volunteer_host(&mut self, volunteer: &str) -> HostId {
        let role = Role::Host { volunteer: Some(volunteer.to_owned()) };
        let token = self.invite(role, 1);
        let enrol = self.enrolment(Some(token));
        self.enrol(enrol)
    }

    pub(crate) fn enrolment(&mut self, token: Option<Digest>) -> Enrol {
        self.keys += 1;
        Enrol {
            key: Key(*Digest::of(format!("key {}", self.keys).as_bytes()).as_bytes()),
            nickname: format!("host-{}", self.keys),
            block: None,
            capabilities: capabilities(),
            token,
            copied_from: None,
        }
    }

    pub(crate) fn enrol(&mut self, enrol: Enrol) -> HostId {
        match self.send(Command::Enrol(enrol)) {
            Reply::Enrolled { host, .. } => host,
            other => panic!("{other:?}"),
        }
    }

    /// A new job of `units` units of a step program.
    pub(crate) fn job(&mut self, units: i64, policy: Policy) -> JobId {
        self.try_job(units, policy).expect("the job is accepted")
    }

    /// Like [`job`](Self::job), but returns `None` if the job is refused.
    pub(crate) fn try_job(&mut self, units: i64, policy: Policy) -> Option<JobId> {
        self.keys += 1;
        let name = format!("job {}", self.keys);
        match self.send(submission(draft(&name, units, policy))) {
            Reply::Submitted { job, is_new: true } => Some(job),
            Reply::Refused(_) => None,
            other => panic!("{other:?}"),
        }
    }

    /// Builds a request for `count` leases from the host's address block.
    pub(crate) fn request_command(&self, host: HostId, count: u16) -> Command {
        let block = self.blocks.get(&host).copied();
        Command::Request(Request { host, count, block, outlook: AvailabilityForecast::ALWAYS })
    }

    pub(crate) fn request(&mut self, host: HostId, count: u16) -> Leased {
        self.request_with(host, count, AvailabilityForecast::ALWAYS)
    }

    /// Requests leases for a host with the given availability.
    pub(crate) fn request_with(
        &mut self,
        host: HostId,
        count: u16,
        availability: AvailabilityForecast,
    ) -> Leased {
        let block = self.blocks.get(&host).copied();
        match self.send(Command::Request(Request { host, count, block, outlook: availability })) {
            Reply::Leased(leased) => leased,
            other => panic!("{other:?}"),
        }
    }

    pub(crate) fn lease(&mut self, host: HostId, count: u16) -> Vec<ReplicaId> {
        self.request(host, count).leases.iter().map(|lease| lease.replica).collect()
    }

    pub(crate) fn lease_one(&mut self, host: HostId) -> LeaseGrant {
        let leases = self.request(host, 1).leases;
        assert_eq!(leases.len(), 1, "host {host} got no work");
        leases[0]
    }

    pub(crate) fn report(
        &mut self,
        host: HostId,
        replica: ReplicaId,
        outcome: Outcome,
    ) -> Reported {
        self.send_report(host, ReplicaReport::unsigned(replica, outcome))
    }

    pub(crate) fn send_report(&mut self, host: HostId, report: ReplicaReport) -> Reported {
        match self.send(Command::Report(Report { host, reports: vec![report] })) {
            Reply::Reported(mut reported) => reported.remove(0),
            other => panic!("{other:?}"),
        }
    }

    /// Reports many successes in one command, which saves an invariant check for each.
    pub(crate) fn succeed_all(&mut self, host: HostId, replicas: Vec<ReplicaId>, text: &str) {
        let count = replicas.len();
        let reports = replicas.into_iter().map(|it| ReplicaReport::unsigned(it, success(text)));
        let report = Report { host, reports: reports.collect() };
        let accepted = Reply::Reported(vec![Reported::Accepted; count]);
        assert_eq!(self.send(Command::Report(report)), accepted);
    }

    /// Reports a success with `text` as the only output, and asserts that it is accepted.
    pub(crate) fn succeed(&mut self, host: HostId, replica: ReplicaId, text: &str) {
        assert_eq!(self.report(host, replica, success(text)), Reported::Accepted);
    }

    /// Leases one replica and reports `text` as its output.
    pub(crate) fn compute(&mut self, host: HostId, text: &str) -> ReplicaId {
        let replica = self.lease_one(host).replica;
        self.succeed(host, replica, text);
        replica
    }

    /// Leases up to `count` replicas and reports `text` as the output of each.
    pub(crate) fn compute_up_to(&mut self, host: HostId, count: u16, text: &str) {
        for replica in self.lease(host, count) {
            self.succeed(host, replica, text);
        }
    }

    pub(crate) fn renew(
        &mut self,
        host: HostId,
        replica: ReplicaId,
        checkpoint: Option<CheckpointRef>,
    ) -> Renewed {
        let renewals = vec![Renewal { replica, progress_ppm: 500_000, checkpoint }];
        match self.send(Command::Renew(Renew { host, renewals })) {
            Reply::Renewed(mut renewed) => renewed.remove(0),
            other => panic!("{other:?}"),
        }
    }

    pub(crate) fn cancel(&mut self, job: JobId) -> Reply {
        self.send(Command::Cancel(Cancel { job, by: SCIENTIST }))
    }

    pub(crate) fn retry(&mut self, job: JobId) -> u32 {
        match self.send(retry_command(job, SCIENTIST)) {
            Reply::Retrying { units } => units,
            other => panic!("{other:?}"),
        }
    }

    /// Handles all pending `Assimilate` effects, and returns their units.
    pub(crate) fn assimilate(&mut self) -> Vec<UnitId> {
        let mut done = Vec::new();
        for effect in self.take_effects() {
            if let Effect::Assimilate { units } = effect {
                done.extend(units.iter().copied());
                self.send(Command::Assimilate(units));
            } else {
                self.effects.push(effect);
            }
        }
        done
    }

    pub(crate) fn job_row(&self, job: JobId) -> Job {
        self.store.job(job).unwrap().unwrap()
    }

    pub(crate) fn unit_row(&self, unit: UnitId) -> WorkUnit {
        self.store.unit(unit).unwrap().unwrap()
    }

    pub(crate) fn host_row(&self, host: HostId) -> Host {
        self.store.host(host).unwrap().unwrap()
    }

    /// The host that was chosen to audit a unit.
    pub(crate) fn auditor(&self, unit: UnitId) -> Option<HostId> {
        self.unit_row(unit).audit().and_then(|audit| audit.host)
    }

    /// Why the job's results were withdrawn.
    pub(crate) fn warnings(&self, job: JobId) -> String {
        self.job_row(job).withdrawal_warnings().collect()
    }

    pub(crate) fn last_logged(&self) -> String {
        self.store.audit_log(None, 1).unwrap().remove(0).what
    }

    pub(crate) fn why(&self, subject: Subject) -> String {
        match self.query(&Query::Why(subject)) {
            Answer::Why(why) => why,
            other => panic!("{other:?}"),
        }
    }

    pub(crate) fn query(&self, query: &Query) -> Answer {
        query::ask(&self.store, query, self.now).unwrap()
    }
}

impl Drop for Grid {
    fn drop(&mut self) {
        if std::thread::panicking() {
            return;
        }
        let is_due = |e: &&Effect| matches!(e, Effect::Assimilate { .. } | Effect::Abort { .. });
        let left: Vec<_> = self.effects.iter().filter(is_due).collect();
        assert!(left.is_empty(), "unhandled effects: {left:?}");
    }
}

/// Settings that grant as many leases as requested, for tests that are not about lease sizing.
pub(crate) fn unmetered_settings() -> Settings {
    Settings { open_enrolment: true, handing: LeaseSizing::AsAsked, ..Settings::default() }
}

pub(crate) fn capabilities() -> Capabilities {
    Capabilities {
        supports_confidential: true,
        native: None,
        slots: 4,
        memory_bytes: 1 << 30,
        profiles: BTreeSet::from([1]),
        isa: "x86_64".to_owned(),
        os: "linux".to_owned(),
        version: "0.1.0".to_owned(),
        applies_raised_limits: true,
    }
}

pub(crate) fn quorum_of(quorum: u8) -> Policy {
    Policy { quorum, ..Policy::default() }
}

pub(crate) fn confidence_policy() -> Policy {
    Policy { confidence: Some(CONFIDENCE), ..Policy::default() }
}

pub(crate) fn draft(name: &str, units: i64, policy: Policy) -> Draft {
    let values = Values::Range { start: 1, end: units, step: 1 };
    Draft {
        name: name.to_owned(),
        description: String::new(),
        app: AppVersion {
            module: Digest::of(b"module"),
            module_bytes: 1_000,
            kind: Kind::Step,
            memory_bytes_max: 1 << 20,
            profile: 1,
        },
        args: vec!["{n}".to_owned()],
        env: BTreeMap::new(),
        inputs: Vec::new(),
        stdin: None,
        outputs: vec!["answer".to_owned()],
        axes: vec![Axis { name: "n".to_owned(), values }],
        policy,
        secret: None,
    }
}

pub(crate) fn submission(draft: Draft) -> Command {
    let digest = Digest::of(format!("{draft:?}").as_bytes());
    let manifest = Manifest::new(draft).unwrap();
    let submitter = SCIENTIST;
    let signature = Signature([0; 64]);
    let stored_bytes = 1_000;
    Command::Submit(Box::new(Submit {
        manifest,
        digest,
        submitter,
        signature,
        stored_bytes,
        options: Default::default(),
    }))
}

pub(crate) fn retry_command(job: JobId, by: Key) -> Command {
    Command::Retry(Retry { job, by, raised: RaisedLimits::default() })
}

pub(crate) fn success(text: &str) -> Outcome {
    success_with(text, Usage { cpu_ms: 1_000, work: 1_000_000_000, ..Usage::default() })
}

pub(crate) fn success_with(text: &str, usage: Usage) -> Outcome {
    let outputs = vec![Output::inline("answer", text.as_bytes().to_vec())];
    Outcome::Success { outputs, usage }
}

pub(crate) fn app_error(message: &str) -> Outcome {
    let error = Digest::of(message.as_bytes());
    Outcome::AppError { error, message: message.to_owned(), usage: Usage::default() }
}

pub(crate) fn host_error(message: &str) -> Outcome {
    Outcome::HostError { message: message.to_owned() }
}

pub(crate) fn checkpoint(step: u64) -> CheckpointRef {
    let digest = Digest::of(&step.to_le_bytes());
    CheckpointRef { digest, step, bytes: 100, state_hash: digest }
}
