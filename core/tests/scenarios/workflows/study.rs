//! A workflow fixture with three stages: `start`, `run` (in generations), and `sum` of all of
//! `run`. Hosts compute each result from the inputs that the coordinator lists.

use std::collections::BTreeSet;

use manyhands_core::api::command::{Command, Enrol, Outcome, ReplicaReport, Submit};
use manyhands_core::api::reply::{LeaseGrant, Reply};
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId, UnitId};
use manyhands_core::base::key::Signature;
use manyhands_core::base::time::Span;
use manyhands_core::job::manifest::dependency::{AxisMatch, InputsHasher, Origin, Selection};
use manyhands_core::job::manifest::{Axis, Dependency, Manifest, Values, profile};
use manyhands_core::job::policy::Policy;
use manyhands_core::job::requirement::Capabilities;
use manyhands_core::query;
use manyhands_core::store::Store as _;

use crate::scenarios::grid::{Grid, SCIENTIST, capabilities, draft, quorum_of, success};

pub(super) const START: JobId = JobId(1);
pub(super) const RUN: JobId = JobId(2);
pub(super) const SUM: JobId = JobId(3);

pub(super) struct Study {
    pub(super) grid: Grid,
    pub(super) width: u32,
    pub(super) generations: u32,
    /// The units that honest hosts have computed, one entry per replica.
    pub(super) computed: Vec<UnitId>,
}

pub(super) fn axis(name: &str, count: u32) -> Axis {
    Axis { name: name.to_owned(), values: Values::Range { start: 1, end: count.into(), step: 1 } }
}

pub(super) fn dependency_on(job: &str, grid: Vec<AxisMatch>, is_first_only: bool) -> Dependency {
    let origin = Origin::Stage {
        manifest: Digest::of(job.as_bytes()),
        selection: Selection::Grid(grid),
        is_first_only,
    };
    Dependency {
        origin,
        output: "answer".to_owned(),
        path: Some("in".to_owned()),
        if_missing: Default::default(),
        is_control: false,
    }
}

/// Builds a submission whose manifest digest is the hash of `name`.
pub(super) fn submit(
    name: &str,
    axes: Vec<Axis>,
    reads: Vec<Dependency>,
    policy: Policy,
) -> Command {
    let mut draft = draft(name, 1, policy);
    (draft.axes, draft.args) = (axes, Vec::new());
    if !reads.is_empty() {
        draft.app.profile = profile::DEPENDENT;
    }
    let manifest = Manifest::new(draft).unwrap().with_dependencies(reads).unwrap();
    let (digest, signature) = (Digest::of(name.as_bytes()), Signature([0; 64]));
    Command::Submit(Box::new(Submit {
        manifest,
        digest,
        submitter: SCIENTIST,
        signature,
        stored_bytes: 0,
        options: Default::default(),
    }))
}

fn function(unit: UnitId, inputs: &[String]) -> String {
    Digest::of(format!("{unit} {inputs:?}").as_bytes()).to_string()
}

impl Study {
    pub(super) fn new(width: u32, generations: u32) -> Self {
        let mut grid = Grid::new();
        let (trajectories, steps) = (axis("trajectory", width), axis("generation", generations));
        let first = dependency_on("start", vec![AxisMatch::Same(1)], true);
        let previous = Dependency {
            origin: Origin::Previous { first: None, gathered: Vec::new() },
            ..first.clone()
        };
        let all = dependency_on(
            "run",
            vec![AxisMatch::All(steps.clone()), AxisMatch::All(trajectories.clone())],
            false,
        );
        for command in [
            submit("start", vec![trajectories.clone()], Vec::new(), quorum_of(2)),
            submit("run", vec![steps, trajectories], vec![first, previous], quorum_of(2)),
            submit("sum", Vec::new(), vec![all], quorum_of(2)),
        ] {
            assert!(matches!(grid.send(command), Reply::Submitted { is_new: true, .. }));
        }
        Self { grid, width, generations, computed: Vec::new() }
    }

    pub(super) fn hosts<const N: usize>(&mut self) -> [HostId; N] {
        [(); N].map(|()| {
            let capabilities = Capabilities {
                profiles: BTreeSet::from([1, profile::DEPENDENT]),
                ..capabilities()
            };
            let enrol = Enrol { capabilities, ..self.grid.enrolment(None) };
            self.grid.enrol(enrol)
        })
    }

    /// The result of `sum` if all hosts are honest.
    pub(super) fn expected(&self) -> String {
        let mut all: Vec<String> = Vec::new();
        for index in 0..self.width * self.generations {
            let before = index.checked_sub(self.width).map(|it| all[it as usize].clone());
            all.push(function(
                RUN.unit(index),
                &[before.unwrap_or_else(|| function(START.unit(index), &[]))],
            ));
        }
        function(SUM.unit(0), &all)
    }

    pub(super) fn result(&self, unit: UnitId) -> Option<String> {
        let unit = self.grid.store.unit(unit).unwrap()?;
        String::from_utf8(unit.canonical()?.outputs()[0].inline.clone()?).ok()
    }

    /// The outcome that an honest worker reports.
    pub(super) fn honest(&mut self, lease: &LeaseGrant) -> Outcome {
        let unit = lease.replica.unit;
        let page =
            query::inputs(&self.grid.store, unit, 0, usize::MAX).unwrap().unwrap_or_default();
        let mut hasher = InputsHasher::default();
        page.inputs.iter().for_each(|input| hasher.add(&input.digest, input.bytes));
        if lease.inputs.is_some_and(|digest| digest != hasher.digest()) {
            return Outcome::Aborted;
        }
        self.computed.push(unit);
        let inputs =
            page.inputs.into_iter().map(|it| String::from_utf8(it.inline.unwrap()).unwrap());
        success(&function(unit, &inputs.collect::<Vec<_>>()))
    }

    /// Each host computes one batch, reporting the outcome from `tamper` if there is one. Returns
    /// the number of reports.
    pub(super) fn round(
        &mut self,
        hosts: &[HostId],
        tamper: impl Fn(UnitId) -> Option<Outcome>,
    ) -> usize {
        let mut count = 0;
        for host in hosts {
            let Reply::Leased(leased) = self.grid.send(self.grid.request_command(*host, 8)) else {
                continue;
            };
            for lease in leased.leases {
                let outcome = tamper(lease.replica.unit).unwrap_or_else(|| self.honest(&lease));
                self.grid.send_report(*host, ReplicaReport::unsigned(lease.replica, outcome));
                count += 1;
            }
        }
        self.settle();
        count
    }

    pub(super) fn settle(&mut self) {
        self.grid.assimilate();
        self.grid.wait(Span::seconds(3));
        self.grid.assimilate();
        self.grid.take_effects();
    }

    /// Runs rounds until no host gets work.
    pub(super) fn run(&mut self, hosts: &[HostId], tamper: impl Fn(UnitId) -> Option<Outcome>) {
        let is_over =
            (0..500).any(|_| self.round(hosts, &tamper) == 0 && self.round(hosts, &tamper) == 0);
        assert!(is_over, "the hosts get work for ever");
    }

    /// Gets a host suspended by outvoting it in another job.
    pub(super) fn catch(&mut self, liar: HostId, honest: [HostId; 2]) {
        let job = self.grid.job(3, Policy { priority: 9, ..quorum_of(2) });
        for (host, text) in [(liar, "lie"), (honest[0], "truth"), (honest[1], "truth")] {
            let leases = self.grid.lease(host, 3);
            assert!(leases.iter().all(|lease| lease.unit.job == job));
            self.grid.succeed_all(host, leases, text);
        }
        assert!(self.grid.host_row(liar).is_suspended());
    }
}
