//! Builds the report of a finished run by comparing the store with the true results.

use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::base::limits::PAGE_MAX;
use manyhands_core::base::time::Timestamp;
use manyhands_core::host::Host as CoreHost;
use manyhands_core::store::{Store as _, StoreError};
use manyhands_core::unit::replica::{Replica, Verdict};
use manyhands_core::unit::{FailReason, UnitState, WorkUnit};

use super::guesses::FirstResults;
use super::identities::LiesByIdentity;
use super::{Disputes, PopulationReport, Report, RunEffort};
use crate::coordinator::Coordinator;
use crate::host::Host;
use crate::network::Network;
use crate::scenario::{JobPlan, Scenario};
use crate::tally::PopulationTally;
use crate::workload::{Variant, Workload, result_variant};

/// The final state of a run.
#[derive(Debug)]
pub struct Run<'a> {
    /// The jobs, in order of submission.
    pub jobs: &'a [JobPlan],
    /// The simulated hosts, by index.
    pub hosts: &'a [Host],
    /// The coordinator and its store.
    pub coordinator: &'a Coordinator,
    /// The network, with its message counters.
    pub network: &'a Network,
    /// The true cost and result of each unit.
    pub workload: &'a Workload,
    /// The counters of each population.
    pub tallies: &'a [PopulationTally],
    /// The number of invariant checks of the store.
    pub checks: u64,
    /// The number of coordinator crashes.
    pub crashes: u64,
    /// The number of events handled.
    pub events: u64,
}

impl Run<'_> {
    /// Collects the run's statistics.
    ///
    /// # Errors
    /// If the store cannot be read.
    pub fn report(&self, scenario: &Scenario) -> Result<Report, StoreError> {
        let mut report = Report { title: scenario.title.clone(), ..Report::default() };
        self.count_populations(scenario, &mut report);
        self.count_jobs(&mut report)?;
        self.count_hosts(&mut report)?;
        report.disputes = Disputes::read(&self.coordinator.store)?;
        report.disputes.replayed_ms = self.tallies.iter().map(|tally| tally.replayed_ms).sum();
        report.effort = RunEffort {
            events: self.events,
            commands: self.coordinator.commands,
            messages: self.network.sent,
            messages_lost: self.network.lost,
            crashes: self.crashes,
            checks: self.checks,
        };
        Ok(report)
    }

    /// Adds the population counters that were collected during the run.
    fn count_populations(&self, scenario: &Scenario, report: &mut Report) {
        for (population, tally) in scenario.hosts.iter().zip(self.tallies) {
            report.populations.push(PopulationReport {
                name: population.name.clone(),
                is_hostile: population.is_hostile(),
                hosts: population.count,
                identities: tally.identities,
                suspended: tally.suspended,
                chosen: tally.self_assigned(),
                taken: tally.claims_refused(),
                spent_ms: tally.spent_ms + tally.dropped_ms,
                wasted_ms: tally.dropped_ms,
                ..PopulationReport::default()
            });
        }
    }

    /// Counts the units and replicas of all jobs.
    fn count_jobs(&self, report: &mut Report) -> Result<(), StoreError> {
        let store = &self.coordinator.store;
        let mut started_at = Timestamp(u64::MAX);
        let mut ended_at = Timestamp(0);
        let mut first_results = FirstResults::default();
        let mut lies = LiesByIdentity::default();
        for number in (1..).take(self.jobs.len()) {
            let Some(job) = store.job(JobId(number))? else { continue };
            started_at = started_at.min(job.submitted_at);
            ended_at = ended_at.max(job.ended_at.unwrap_or(Timestamp(0)));
            report.units.total += u64::from(job.units_total);
            report.replicas.leased += u64::from(job.tally.leased);
            let mut next = Some(0);
            while let Some(index) = next {
                let page = store.units(job.id, index, PAGE_MAX)?;
                next = page.last().and_then(|unit| unit.id.index.checked_add(1));
                page.iter().try_for_each(|unit| self.count_unit(unit, report))?;
                page.iter().for_each(|unit| lies.record(unit, self.workload.is_wrong(unit)));
                if job.policy.confidence.is_some() {
                    let is_hostile = |host| self.is_hostile(host, report);
                    page.iter().for_each(|unit| first_results.record(unit, is_hostile));
                }
            }
        }
        lies.add_to(&mut report.populations, |host| self.population(host));
        report.guesses = first_results.score_guesses();
        report.took = ended_at.since(started_at);
        Ok(())
    }

    /// Counts the hosts' credit and expired leases.
    fn count_hosts(&self, report: &mut Report) -> Result<(), StoreError> {
        let mut after = None;
        loop {
            let page = self.coordinator.store.hosts(after, PAGE_MAX)?;
            let Some(last) = page.last() else { return Ok(()) };
            after = Some(last.id);
            for host in &page {
                report.replicas.expired += u64::from(host.counters.expired);
                if let Some(population) = self.population(host.id) {
                    report.populations[population].credit += host.credit.0;
                }
            }
        }
    }

    fn count_unit(&self, unit: &WorkUnit, report: &mut Report) -> Result<(), StoreError> {
        match &unit.state {
            UnitState::Validated { .. } | UnitState::Done { .. } => {
                report.units.done += 1;
                if self.workload.is_wrong(unit) {
                    report.units.wrong += 1;
                    report.units.left += u64::from(self.has_caught_liar(unit)?);
                }
            }
            UnitState::Failed { .. } if self.workload.fails(unit.id) => report.units.failed += 1,
            // If a host made the input fail, only that unit counts as unresolved.
            UnitState::Failed { reason: FailReason::Input { .. } } => report.units.failed += 1,
            UnitState::Failed { .. } => *report.units.unresolved_mut() += 1,
            UnitState::Blocked
            | UnitState::Released
            | UnitState::Open
            | UnitState::Cancelled
            | UnitState::Skipped { .. } => {}
        }
        for replica in &unit.replicas {
            if let Some(population) = self.population(replica.host) {
                count_replica(replica, report, population);
            }
        }
        Ok(())
    }

    /// Whether a host that lied on the unit is now suspended, or in a later epoch.
    fn has_caught_liar(&self, unit: &WorkUnit) -> Result<bool, StoreError> {
        let wrong =
            unit.replicas.iter().filter(|replica| result_variant(replica) != Some(Variant::TRUTH));
        for replica in wrong.filter(|replica| replica.class().is_some()) {
            let host = self.coordinator.store.host(replica.host)?;
            let is_uncaught =
                |host: &CoreHost| !host.is_suspended() && host.epoch() == replica.epoch();
            if !host.as_ref().is_some_and(is_uncaught) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn is_hostile(&self, host: HostId, report: &Report) -> bool {
        self.population(host).is_some_and(|population| report.populations[population].is_hostile)
    }

    fn population(&self, host: HostId) -> Option<usize> {
        self.hosts.get(self.coordinator.host_index(host)? as usize).map(Host::population)
    }
}

fn count_replica(replica: &Replica, report: &mut Report, population: usize) {
    let (Some(verdict), Some(variant)) = (replica.verdict(), result_variant(replica)) else {
        return;
    };
    report.replicas.answered += 1;
    let population = &mut report.populations[population];
    population.answered += 1;
    let is_lie = variant != Variant::TRUTH;
    population.lies += u64::from(is_lie);
    if verdict == Verdict::Valid {
        population.valid += 1;
        population.valid_lies += u64::from(is_lie);
    } else {
        population.wasted_ms += replica.usage().map_or(0, |usage| usage.cpu_ms);
    }
}
