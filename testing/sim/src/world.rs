//! The state of a simulated grid, and queries on it.
//!
//! `event_loop` handles one event at a time on one thread, so a run is a function of its scenario
//! and seed. `delivery` carries messages, and `faults` crashes and restarts the coordinator.

mod delivery;
mod event_loop;
mod faults;

use manyhands_core::base::id::JobId;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::job::Job;
use manyhands_core::store::memory::MemoryStore;
use manyhands_core::store::{Store as _, StoreError};

use crate::calendar::Calendars;
use crate::checker::{CheckError, Checker};
use crate::coordinator::{Coordinator, Fault};
use crate::event::EventQueue;
use crate::host::{ALLOCATION_BYTES, CompletedUnits, Forecasts, Host};
use crate::message::Uplink;
use crate::network::Network;
use crate::random::{SimRng, scaled};
use crate::report::Report;
use crate::ring::Rings;
use crate::scenario::{JobPlan, Population, Scenario, ScenarioError};
use crate::tally::PopulationTally;
use crate::uptime::UptimeLog;
use crate::workload::Workload;

/// A failed run, which its scenario and seed reproduce.
#[derive(Debug, thiserror::Error)]
pub enum Failure {
    /// An invariant check failed.
    #[error("a check failed after command {commands}: {broken}")]
    Broken {
        /// The number of commands handled before the failure.
        commands: u64,
        /// The failed check.
        broken: CheckError,
    },
    /// The engine misbehaved.
    #[error("the engine failed after command {commands}: {fault}")]
    Fault {
        /// The number of commands handled before the failure.
        commands: u64,
        /// The engine's error.
        fault: Fault,
    },
    /// Some jobs did not finish.
    #[error("unfinished jobs after {after}: {open} of {jobs}; {why}")]
    NoEnd {
        /// The number of unfinished jobs.
        open: usize,
        /// The total number of jobs.
        jobs: usize,
        /// The simulated time at which the run was stopped.
        after: Span,
        /// The reason for stopping the run.
        why: &'static str,
    },
    /// The scenario is invalid.
    #[error(transparent)]
    Scenario(Box<ScenarioError>),
    /// A job's plan does not yield a valid manifest.
    #[error("a job of the scenario has an invalid manifest: {0}")]
    Manifest(#[from] manyhands_core::job::manifest::ManifestError),
}

/// A simulated grid: the coordinator, hosts, network and pending events.
#[derive(Debug)]
pub struct World<'a> {
    scenario: &'a Scenario,
    jobs: Vec<JobPlan>,
    now: Timestamp,
    queue: EventQueue,
    coordinator: Coordinator,
    network: Network,
    hosts: Vec<Host>,
    streams: Vec<Stream>,
    rings: Rings,
    forecasts: Forecasts,
    calendars: Calendars,
    uptime: UptimeLog,
    completed_units: CompletedUnits,
    tallies: Vec<PopulationTally>,
    workload: Workload,
    rng: SimRng,
    checker: Checker,
    faults_stopped: bool,
    jobs_submitted: usize,
    crashes: u64,
    is_restart_scheduled: bool,
    /// A copy of the store from an earlier restart.
    backup: Option<MemoryStore>,
    /// The outbox for the host that is being run. It is reused to avoid allocations.
    host_messages: Vec<Uplink>,
    events: u64,
}

/// The state of a host's latest connection.
#[derive(Clone, Copy, Debug, Default)]
struct Stream {
    connection: u32,
    is_broken: bool,
    /// The arrival time of the last message to the coordinator, and of the last one to the host.
    arrives_at: [Option<Timestamp>; 2],
}

/// Slot time, scaled to a host of speed 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Computed {
    /// The total.
    pub all: Span,
    /// The part that was lost because machines were switched off.
    pub cut_off: Span,
}

impl<'a> World<'a> {
    /// Starts recording when each host can compute.
    pub fn record_uptime(&mut self) {
        self.uptime.enable();
    }

    /// The hosts' uptime since [`record_uptime`](Self::record_uptime) was called.
    #[must_use]
    pub fn uptime(&self) -> &UptimeLog {
        &self.uptime
    }

    /// The speed and the number of slots of the host at `index`.
    #[must_use]
    pub fn speed(&self, index: u32) -> (f64, u16) {
        let population = self.population(index);
        (population.speed, population.slots)
    }

    /// The number of always-correct hosts that have an invalid verdict or were ever suspended.
    ///
    /// # Errors
    /// If the store cannot be read.
    pub fn honest_hosts_penalised(&self) -> Result<usize, StoreError> {
        let hosts = self.coordinator.store.hosts(None, usize::MAX)?;
        let penalised = hosts.iter().filter(|host| host.counters.invalid > 0 || host.epoch() > 0);
        let indices = penalised.filter_map(|host| self.coordinator.host_index(host.id));
        let populations = indices.map(|index| self.population(index));
        let honest = populations.filter(|hosts| !hosts.is_hostile());
        Ok(honest.filter(|hosts| hosts.faults.wrong.get() <= 0.0).count())
    }

    /// The true cost and result of each unit.
    #[must_use]
    pub fn workload(&self) -> &Workload {
        &self.workload
    }

    /// Reads a job from the store.
    ///
    /// # Errors
    /// If the store cannot be read.
    pub fn job(&self, id: JobId) -> Result<Option<Job>, StoreError> {
        self.coordinator.store.job(id)
    }

    /// The work done so far, up to each host's most recent event.
    #[must_use]
    pub fn computed(&self) -> Computed {
        let mut sum = Computed::default();
        for (population, tally) in self.scenario.hosts.iter().zip(&self.tallies) {
            let spent = Span(tally.spent_ms).plus(Span(tally.dropped_ms));
            sum.all = sum.all.plus(scaled(spent, population.speed));
            let cut_off = scaled(Span(tally.cut_off_ms), population.speed);
            sum.cut_off = sum.cut_off.plus(cut_off);
        }
        for host in &self.hosts {
            let speed = self.scenario.hosts[host.population()].speed;
            sum.all = sum.all.plus(scaled(host.unfinished_run_time(), speed));
        }
        sum
    }

    /// The number of commands that the engine has handled.
    #[must_use]
    pub fn commands(&self) -> u64 {
        self.coordinator.commands
    }

    /// The number of units that have been leased at least once.
    #[must_use]
    pub fn units_started(&self) -> u64 {
        let jobs = self.coordinator.store.jobs(None, None, usize::MAX).unwrap_or_default();
        jobs.iter().map(|job| u64::from(job.units_total - job.counts.waiting)).sum()
    }

    /// The memory used for leases, in the workers and in the store.
    #[must_use]
    pub fn bytes_of_leases(&self) -> u64 {
        let in_hosts: usize = self.hosts.iter().map(Host::bytes_of_leases).sum();
        let hosts = self.coordinator.store.hosts(None, usize::MAX).unwrap_or_default();
        let in_store =
            hosts.iter().map(|host| size_of_val(host.leases.as_slice()) + ALLOCATION_BYTES);
        (in_hosts + in_store.sum::<usize>()) as u64
    }

    /// The number of events handled.
    #[must_use]
    pub fn events(&self) -> u64 {
        self.events
    }

    fn population(&self, index: u32) -> &'a Population {
        &self.scenario.hosts[self.hosts[index as usize].population()]
    }

    pub(crate) fn report(self) -> Result<Report, Failure> {
        let commands = self.coordinator.commands;
        let store_failure = |error| Failure::Broken { commands, broken: CheckError::Store(error) };
        let run = crate::report::Run {
            jobs: &self.jobs,
            hosts: &self.hosts,
            coordinator: &self.coordinator,
            network: &self.network,
            workload: &self.workload,
            tallies: &self.tallies,
            checks: self.checker.checks,
            crashes: self.crashes,
            events: self.events,
        };
        run.report(self.scenario).map_err(store_failure)
    }
}
