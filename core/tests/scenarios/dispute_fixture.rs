//! A fixture for disputes: a trusted host reports the correct result, and its auditor lies.

use manyhands_core::api::command::Outcome;
use manyhands_core::api::reply::{LeaseGrant, Reported};
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId, UnitId};
use manyhands_core::base::limits::QUESTIONS_FROM;
use manyhands_core::base::time::Span;
use manyhands_core::host::lease::Replay;
use manyhands_core::internal::{CheckKind, PromptEffect};
use manyhands_core::job::policy::Policy;
use manyhands_core::store::Store;
use manyhands_core::unit::dispute::{Dispute, Ended};
use manyhands_core::unit::replica::{CheckpointRef, Usage};

use crate::scenarios::grid::{Grid, confidence_policy, success_with};

pub(crate) const STEPS: u64 = 1_000;

/// The first step at which the liar's state differs.
pub(crate) const WRONG_FROM: u64 = 637;

/// A grid in which two hosts disagree about a job's only unit.
pub(crate) struct DisputeFixture {
    pub(crate) grid: Grid,
    pub(crate) job: JobId,
    pub(crate) honest: HostId,
    pub(crate) liar: HostId,
}

pub(crate) fn step_success(text: &str) -> Outcome {
    let work = 1_000_000_000;
    success_with(text, Usage { work, steps: STEPS, wall_ms: 1_000, ..Usage::default() })
}

/// The outcome of a replay on a host whose states are wrong from step `wrong_from`.
pub(crate) fn replayed(replay: Replay, wrong_from: u64, end: &str) -> Outcome {
    let Replay { until_step: step, keep_state } = replay;
    if step >= STEPS {
        return step_success(end);
    }
    let label = if step >= wrong_from { format!("false {step}") } else { format!("{step}") };
    let state_hash = Digest::of(label.as_bytes());
    let digest = Digest::of(format!("blob of {label}").as_bytes());
    let state = keep_state.then_some(CheckpointRef { digest, step, bytes: 100, state_hash });
    Outcome::Replayed { state_hash, state }
}

impl DisputeFixture {
    pub(crate) fn start() -> Self {
        Self::start_with(confidence_policy())
    }

    pub(crate) fn start_with(policy: Policy) -> Self {
        let mut grid = Grid::new();
        let hosts: Vec<HostId> = (0..12).map(|_| grid.trusted_host(50)).collect();
        let job = grid.job(1, policy);
        let honest = hosts[0];
        let first = grid.lease_one(honest).replica;
        assert_eq!(grid.report(honest, first, step_success("truth")), Reported::Accepted);
        assert_eq!(grid.unit_row(job.unit(0)).check(), CheckKind::Sample);
        grid.wait(Span(1));
        let liar = grid.auditor(job.unit(0)).unwrap();
        let second = grid.lease_one(liar).replica;
        grid.take_effects();
        assert_eq!(grid.report(liar, second, step_success("lie")), Reported::Accepted);
        Self { grid, job, honest, liar }
    }

    pub(crate) fn unit(&self) -> UnitId {
        self.job.unit(0)
    }

    pub(crate) fn dispute(&self) -> Dispute {
        self.grid.store.dispute(self.unit()).unwrap().unwrap()
    }

    pub(crate) fn ended(&self) -> Ended {
        self.dispute().ended.pop().expect("the dispute has ended")
    }

    /// The hosts that were notified since the last call.
    pub(crate) fn notified_hosts(&mut self) -> Vec<HostId> {
        let host = |effect| if let PromptEffect { host } = effect { Some(host) } else { None };
        self.grid.take_effects().into_iter().filter_map(host).collect()
    }

    pub(crate) fn question(&mut self, host: HostId) -> (LeaseGrant, Replay) {
        let grant = self.grid.lease_one(host);
        assert!(grant.replica.number >= QUESTIONS_FROM, "{grant:?}");
        (grant, grant.replay.expect("the lease is a replay"))
    }

    pub(crate) fn report(&mut self, host: HostId, grant: LeaseGrant, outcome: Outcome) {
        assert_eq!(self.grid.report(host, grant.replica, outcome), Reported::Accepted);
    }

    pub(crate) fn replay_honestly(&mut self, host: HostId) -> LeaseGrant {
        let (grant, replay) = self.question(host);
        self.report(host, grant, replayed(replay, u64::MAX, "truth"));
        grant
    }

    pub(crate) fn lie(&mut self) -> LeaseGrant {
        let (grant, replay) = self.question(self.liar);
        self.report(self.liar, grant, replayed(replay, WRONG_FROM, "lie"));
        grant
    }

    /// Both parties respond until the bisection ends.
    pub(crate) fn bisect(&mut self) {
        while self.dispute().under_way.is_some_and(|it| it.draw_at.is_none()) {
            self.replay_honestly(self.honest);
            self.lie();
        }
    }

    pub(crate) fn judges(&mut self) -> Vec<HostId> {
        self.notified_hosts();
        self.grid.wait(Span(1));
        self.notified_hosts()
    }

    /// Completes the pending audit with the correct result, and returns the auditor.
    pub(crate) fn audit(&mut self) -> HostId {
        self.grid.wait(Span::seconds(1));
        self.grid.take_aborts();
        let auditor = self.grid.auditor(self.unit()).unwrap();
        let replica = self.grid.lease_one(auditor).replica;
        assert!(replica.number < QUESTIONS_FROM);
        assert_eq!(self.grid.report(auditor, replica, step_success("truth")), Reported::Accepted);
        self.grid.assimilate();
        auditor
    }
}
