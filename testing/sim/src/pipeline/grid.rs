//! Hosts that compute a pipeline's units, and what the checks observe of them.

use std::collections::{BTreeMap, BTreeSet};

use manyhands_core::api::command::{
    Command, Enrol, Outcome, ReplicaReport, Report, Request, Submit,
};
use manyhands_core::api::reply::{LeaseGrant, Reply};
use manyhands_core::base::id::{HostId, JobId, UnitId};
use manyhands_core::base::key::{Key, Signature};
use manyhands_core::base::limits::PAGE_MAX;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::host::availability::AvailabilityForecast;
use manyhands_core::job::Job;
use manyhands_core::job::manifest::dependency::{InputsHasher, PathsHasher};
use manyhands_core::job::manifest::paths::SENT_PREFIX;
use manyhands_core::job::manifest::{Manifest, profile};
use manyhands_core::job::policy::Policy;
use manyhands_core::job::requirement::Capabilities;
use manyhands_core::query;
use manyhands_core::store::Store as _;
use manyhands_core::unit::{UnitState, WorkUnit};

use super::driver::Driver;
use super::error::{PipelineError, missing};
use super::program::Invocation;
use super::study::{self, Study};
use crate::random::{SimRng, hashed_fraction};
use crate::workload::SCIENTIST;

const HONEST_HOSTS: usize = 4;
const LIARS: usize = 2;

/// The probabilities of faults, per lease or per minute.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Faults {
    lost: f64,
    late: f64,
    host_error: f64,
    restart: f64,
    /// The share of units on which the colluders lie. They are absent if it is 0.
    lies: f64,
    /// The chance that an honest host is offline.
    offline: f64,
    /// The chance that the coordinator's system time is set.
    clock_jump: f64,
}

impl Faults {
    /// Enables each kind at random, so that one cannot mask another.
    pub(super) fn random(rng: &mut SimRng) -> Self {
        let mut maybe = |chance, rate| if rng.happens(chance) { rate } else { 0.0 };
        let lost = maybe(0.4, 0.1);
        let late = maybe(0.5, 0.5);
        let host_error = maybe(0.3, 0.1);
        Self {
            lost,
            late,
            host_error,
            restart: maybe(0.5, 0.1),
            lies: maybe(0.8, 0.4),
            offline: maybe(0.8, 0.95),
            clock_jump: 0.0,
        }
    }

    /// Jumps of the clock, and restarts.
    pub(super) fn of_clock(rng: &mut SimRng) -> Self {
        let (clock_jump, restart) = (rng.fraction() / 4.0, rng.fraction() / 20.0);
        Self { clock_jump, restart, late: 0.5, ..Self::default() }
    }
}

pub(super) struct Grid {
    pub(super) driver: Driver,
    rng: SimRng,
    /// The colluders, then the honest hosts.
    hosts: Vec<HostId>,
    reports: Vec<(HostId, ReplicaReport)>,
    /// What each unit was last computed from.
    computed: BTreeMap<UnitId, Invocation>,
    /// The units that were verified before the last submission, with their number of votes.
    verified: BTreeMap<Invocation, (u8, UnitId)>,
}

impl Grid {
    pub(super) fn new(rng: SimRng) -> Result<Self, PipelineError> {
        Self::starting_at(Timestamp(1), rng)
    }

    pub(super) fn starting_at(now: Timestamp, rng: SimRng) -> Result<Self, PipelineError> {
        let mut driver = Driver::new(now)?;
        let mut hosts = Vec::new();
        for number in (1..).take(LIARS + HONEST_HOSTS) {
            let [isa, os, version] = ["x86_64", "linux", "1"].map(str::to_owned);
            let profiles = [profile::PIPELINE].into();
            let applies_raised_limits = true;
            let capabilities = Capabilities {
                supports_confidential: false,
                native: None,
                slots: 4,
                memory_bytes: 1 << 30,
                profiles,
                isa,
                os,
                version,
                applies_raised_limits,
            };
            let key = Key([100 + number; 32]);
            let nickname = format!("host {number}");
            let enrol =
                Enrol { key, nickname, block: None, capabilities, token: None, copied_from: None };
            if let Reply::Enrolled { host, .. } = driver.send(Command::Enrol(enrol))? {
                hosts.push(host);
            }
        }
        let (reports, computed, verified) = Default::default();
        Ok(Self { driver, rng, hosts, reports, computed, verified })
    }

    /// Submits a version in place of the running one.
    pub(super) fn submit(&mut self, study: &Study) -> Result<JobId, PipelineError> {
        let submissions = study.submissions()?;
        self.driver.replace(&submissions)?;
        for (id, invocation) in &self.computed {
            if self.driver.store.unit(*id)?.is_some_and(|unit| unit.canonical().is_some()) {
                let votes = (self.driver.job(id.job)?.policy.quorum, *id);
                let best = self.verified.entry(invocation.clone()).or_insert(votes);
                *best = votes.max(*best);
            }
        }
        self.driver.submit(submissions)
    }

    /// Simulates a minute.
    pub(super) fn tick(&mut self, faults: Faults) -> Result<(), PipelineError> {
        if faults.clock_jump > 0.0 && self.rng.happens(faults.clock_jump) {
            self.driver.clocks.jump(&mut self.rng);
        }
        self.driver.now = self.driver.clocks.advance(Span::minutes(1));
        if self.rng.happens(faults.restart) {
            self.driver.restart()?;
        }
        for (host, report) in std::mem::take(&mut self.reports) {
            match self.rng.happens(faults.late) {
                true => self.reports.push((host, report)),
                false => drop(
                    self.driver
                        .try_send(Command::Report(Report { host, reports: vec![report] }))?,
                ),
            }
        }
        self.driver.step()?;
        for number in 0..self.hosts.len() {
            let is_absent =
                if number < LIARS { faults.lies == 0.0 } else { self.rng.happens(faults.offline) };
            if !is_absent {
                self.work(number, faults)?;
            }
        }
        Ok(())
    }

    fn work(&mut self, number: usize, faults: Faults) -> Result<(), PipelineError> {
        let host = self.hosts[number];
        let request =
            Request { host, count: 2, block: None, outlook: AvailabilityForecast::ALWAYS };
        let Reply::Leased(leased) = self.driver.try_send(Command::Request(request))? else {
            return Ok(());
        };
        for lease in leased.leases {
            let unit = lease.replica.unit;
            let is_lie =
                number < LIARS && hashed_fraction(&[unit.job.0, unit.index.into()]) < faults.lies;
            let outcome = match self.invocation(&lease)? {
                _ if self.rng.happens(faults.lost) => continue,
                _ if self.rng.happens(faults.host_error) => {
                    Outcome::HostError { message: "no space".to_owned() }
                }
                Some(invocation) => invocation.run(is_lie),
                None => Outcome::Aborted,
            };
            self.reports.push((host, ReplicaReport::unsigned(lease.replica, outcome)));
        }
        Ok(())
    }

    /// What a worker would run for a lease, or `None` if its inputs are outdated.
    fn invocation(&mut self, lease: &LeaseGrant) -> Result<Option<Invocation>, PipelineError> {
        let id = lease.replica.unit;
        let store = &self.driver.store;
        let job = self.driver.job(id.job)?;
        let page = query::inputs(store, id, 0, usize::MAX)?.unwrap_or_default();
        let mut contents = InputsHasher::default();
        let mut paths = PathsHasher::default();
        let mut inputs = Vec::new();
        for input in &page.inputs {
            let path = input.name.trim_start_matches(SENT_PREFIX);
            contents.add(&input.digest, input.bytes);
            paths.add(Some(path));
            inputs.push((path.to_owned(), input.digest));
        }
        if lease.inputs.is_some_and(|digest| digest != paths.digest(&contents.digest())) {
            return Ok(None);
        }
        let manifest = self.manifest(&job);
        let paths = Vec::from_iter(inputs.iter().map(|(path, _)| path.as_str()));
        let args = manifest.unit_reading(id.index, &paths).ok_or_else(|| missing(id))?.args;
        let invocation = Invocation::new(args, inputs, manifest.unit_seed(&job.manifest, id.index));
        if let Some((votes, earlier)) = self.verified.get(&invocation).copied() {
            // A unit that started earlier goes on, and temporary outputs may have to be restored.
            let is_new = store.unit(id)?.is_some_and(|unit| unit.replicas.len() == 1);
            let was_discarded = self.driver.job(earlier.job)?.workflow.temporary_until > 0
                || job.workflow.temporary_until > 0;
            if is_new && !was_discarded && votes >= job.policy.quorum && earlier.job != id.job {
                return Err(PipelineError::Repeated(id, earlier));
            }
        }
        self.computed.insert(id, invocation.clone());
        Ok(Some(invocation))
    }

    /// Lets honest hosts outvote the colluders in other jobs.
    pub(super) fn catch_liars(&mut self) -> Result<(), PipelineError> {
        let lying = Faults { lies: 1.0, ..Faults::default() };
        for (number, round) in
            (0..LIARS).flat_map(|number| (0..200).map(move |round| (number, round)))
        {
            let host = self.driver.store.host(self.hosts[number])?;
            if host.is_some_and(|host| host.epoch() > 0) {
                continue;
            }
            let mut draft = study::draft(Policy { priority: u8::MAX, ..Policy::default() });
            draft.args.push(format!("{number}.{round}"));
            let manifest = Manifest::new(draft)?;
            let digest = study::digest_of(&manifest);
            let signature = Signature([0; 64]);
            let options = Default::default();
            self.driver.submit_job(Submit {
                manifest,
                digest,
                submitter: SCIENTIST,
                signature,
                stored_bytes: 0,
                options,
            })?;
            self.work(number, lying)?;
            (0..5).try_for_each(|_| self.tick(Faults::default()))?;
        }
        Ok(())
    }

    pub(super) fn check_honest_hosts(&self) -> Result<(), PipelineError> {
        for id in self.hosts[LIARS..].iter().copied() {
            if self
                .driver
                .store
                .host(id)?
                .is_none_or(|host| host.is_suspended() || host.counters.invalid > 0)
            {
                return Err(PipelineError::Penalised(id));
            }
        }
        Ok(())
    }

    pub(super) fn is_quiet(&self) -> bool {
        self.reports.is_empty() && self.driver.is_quiet()
    }

    fn manifest(&self, job: &Job) -> &Manifest {
        &self.driver.manifests.0[&job.manifest]
    }

    fn stages(&self, workflow: JobId) -> Result<Vec<Job>, PipelineError> {
        Ok(query::stages(&self.driver.store, &self.driver.job(workflow)?)?)
    }

    pub(super) fn summary(&self, workflow: JobId) -> Result<Job, PipelineError> {
        Ok(query::summary(&self.driver.store, self.driver.job(workflow)?)?)
    }

    pub(super) fn describe(&self, workflow: JobId) -> Result<String, PipelineError> {
        let open = self.stages(workflow)?.into_iter().filter(|stage| !stage.is_ended());
        Ok(open
            .map(|it| format!("\n{} {}: {:?}, {:?}", it.id, it.name, it.state, it.counts))
            .collect())
    }

    /// The units that have stopped a stage or a trajectory.
    pub(super) fn stopping_units(&self, workflow: JobId) -> Result<Vec<UnitId>, PipelineError> {
        let mut found = Vec::new();
        for stage in self.stages(workflow)? {
            let Some(output) = self.manifest(&stage).stop().output.as_ref() else { continue };
            let units = self.driver.store.units(stage.id, 0, PAGE_MAX)?;
            found.extend(units.iter().filter(|unit| unit.wrote(output)).map(|unit| unit.id));
        }
        Ok(found)
    }

    /// The number of reused units, and of stages that were expanded more than once.
    pub(super) fn reuse_and_revisions(&self, workflow: JobId) -> Result<(u32, u32), PipelineError> {
        let mut revised = 0;
        for id in self.driver.job(workflow)?.workflow.stages {
            revised += u32::from(self.driver.job(id)?.workflow.members().len() > 1);
        }
        Ok((self.summary(workflow)?.reused, revised))
    }

    /// A line for each unit that failed or wrote a file. Which misses of a search ran depends on
    /// timing, so they are left out.
    pub(super) fn results(&self, workflow: JobId) -> Result<BTreeSet<String>, PipelineError> {
        let outcome = |unit: &WorkUnit| match unit.canonical().map(|it| it.outputs()) {
            Some(outputs) => (outputs.len() > 1)
                .then(|| outputs.iter().map(|it| format!(" {} {}", it.name, it.digest)).collect()),
            None => matches!(unit.state, UnitState::Failed { .. }).then(|| "failed".to_owned()),
        };
        let mut lines = BTreeSet::new();
        for stage in self.stages(workflow)? {
            for unit in self.driver.store.units(stage.id, 0, PAGE_MAX)? {
                let values = self.manifest(&stage).unit(unit.id.index).map(|it| it.values);
                let lost =
                    unit.discarded().iter().any(|name| !stage.is_temporary(unit.id.index, name));
                lines
                    .extend(outcome(&unit).map(|it: String| {
                        format!("{} {values:?}: {it}, lost: {lost}", stage.name)
                    }));
            }
        }
        Ok(lines)
    }
}
