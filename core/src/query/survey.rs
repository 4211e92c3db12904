//! Statistics that require reading every unit of a job. They are collected incrementally, and
//! memory use grows with the number of hosts, not of units.

use std::collections::{BTreeMap, BTreeSet};

use super::Disputes;
use crate::base::id::{HostId, JobId, VolunteerId};
use crate::host::Host;
use crate::internal::AchievedBound;
use crate::job::{Counts, Tally};
use crate::trust::Confidence;
use crate::trust::job_stats::HostJobStats;
use crate::unit::replica::{Replica, Verdict};
use crate::unit::results::{Results, UnitInputs, is_kept};
use crate::unit::{UnitState, WorkUnit};

/// Statistics of the units that were added so far. Each unit is read once, so the numbers are
/// consistent with each other even if the job changes meanwhile.
#[derive(Clone, Debug, Default)]
pub struct Survey {
    /// The number of units in each state. Units that were never leased count as `waiting`.
    pub counts: Counts,
    /// The number of replicas by outcome.
    pub tally: Tally,
    /// A histogram of units by their number of replicas.
    pub copies: BTreeMap<u16, u32>,
    /// A histogram of units with outputs by the number of different volunteers that agree on them.
    pub agreeing: BTreeMap<u16, u32>,
    /// The verdicts of each host that has any.
    pub voices: BTreeMap<HostId, HostVerdicts>,
    /// For each host, the number of accepted results that it reported first, and their audits.
    pub parts: BTreeMap<HostId, HostJobStats>,
    /// The canonical outputs.
    pub results: Results,
    /// The inputs from which dependent units computed their outputs.
    pub inputs: UnitInputs,
    /// A summary of the job's disputes. These are separate rows, so the caller must fill this in.
    pub disputes: Disputes,
    /// Reused results, by the job that computed them. The other fields include them.
    pub reused: BTreeMap<JobId, Reused>,
}

/// The results that a job reuses from one other job.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Reused {
    /// The number of reused units.
    pub units: u32,
    /// The number of their valid replicas.
    pub valid: u32,
}

/// The verdicts on one host's replicas in a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HostVerdicts {
    /// The host's owner.
    pub volunteer: VolunteerId,
    /// The number of replicas that agree with the canonical result.
    pub valid: u32,
    /// The number of replicas that differ from it.
    pub invalid: u32,
}

impl Survey {
    /// Starts an empty survey of a job with `units_total` units.
    #[must_use]
    pub fn new(units_total: u32) -> Self {
        Self { counts: Counts { waiting: units_total, ..Counts::default() }, ..Self::default() }
    }

    /// Adds a stored unit. Units must be added in index order.
    pub fn add(&mut self, unit: &WorkUnit) {
        self.count(unit, &BTreeMap::new());
    }

    pub(crate) fn count(&mut self, unit: &WorkUnit, hosts: &BTreeMap<HostId, Host>) {
        self.counts.waiting = self.counts.waiting.saturating_sub(1);
        *match &unit.state {
            UnitState::Blocked | UnitState::Released => &mut self.counts.waiting,
            UnitState::Open => &mut self.counts.open,
            UnitState::Validated { .. } => &mut self.counts.validated,
            UnitState::Done { .. } => &mut self.counts.done,
            UnitState::Failed { .. } => &mut self.counts.failed,
            UnitState::Cancelled => &mut self.counts.cancelled,
            UnitState::Skipped { .. } => &mut self.counts.skipped,
        } += 1;
        if unit.is_waiting() || unit.is_skipped() {
            return;
        }
        *self.copies.entry(saturating_u16(unit.attempts().count())).or_default() += 1;
        self.tally.reopened = self.tally.reopened.saturating_add(unit.reopened.into());
        unit.attempts().for_each(|replica| self.add_replica(replica));
        if let Some(host) = unit.attributed_host() {
            let stats = self
                .host_stats_mut()
                .entry(host)
                .or_insert_with(|| HostJobStats::new(unit.id.job, host));
            *stats = stats.with(unit.check());
        }
        if let Some(canonical) = unit.canonical() {
            let is_valid = |replica: &&Replica| replica.verdict() == Some(Verdict::Valid);
            // A volunteer's withdrawn result and its replacement count once.
            let owner = |replica: &Replica| match hosts.get(&replica.host) {
                Some(host) if host.epoch() != replica.epoch() => None,
                Some(host) if host.has_merged_owner() => Some(host.owner()),
                Some(_) | None => Some(replica.volunteer),
            };
            let volunteers = unit.attempts().filter(is_valid).filter_map(owner);
            let agreeing = volunteers.collect::<BTreeSet<_>>().len();
            *self.agreeing.entry(saturating_u16(agreeing)).or_default() += 1;
            if let Some(origin) = unit.reused_from {
                let reused = self.reused.entry(origin.job).or_default();
                reused.units += 1;
                reused.valid += u32::from(saturating_u16(agreeing));
            }
            if let Some(inputs) = unit.inputs() {
                self.inputs.add(unit.id.index, &inputs);
            }
            for output in canonical.outputs().iter().filter(|output| is_kept(output)) {
                self.results.add(unit.id.index, &output.name, &output.digest, output.bytes);
            }
        }
    }

    fn add_replica(&mut self, replica: &Replica) {
        self.tally.leased = self.tally.leased.saturating_add(1);
        let (counter, is_valid) = match replica.verdict() {
            Some(Verdict::Valid) => (&mut self.tally.valid, true),
            Some(Verdict::Invalid) => (&mut self.tally.invalid, false),
            Some(Verdict::Inconclusive) | None => return,
        };
        *counter = counter.saturating_add(1);
        let empty = HostVerdicts { volunteer: replica.volunteer, valid: 0, invalid: 0 };
        let verdicts = self.verdicts_mut().entry(replica.host).or_insert(empty);
        let counter = if is_valid { &mut verdicts.valid } else { &mut verdicts.invalid };
        *counter = counter.saturating_add(1);
    }

    /// The error bound that the audits achieved for the requested confidence.
    #[must_use]
    pub fn reached(&self, confidence: Confidence) -> AchievedBound {
        let bound =
            self.host_stats().values().fold(AchievedBound::nothing(confidence), AchievedBound::and);
        bound.with_reused(!self.reused.is_empty())
    }
}

fn saturating_u16(count: usize) -> u16 {
    u16::try_from(count).unwrap_or(u16::MAX)
}
