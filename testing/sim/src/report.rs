//! The statistics of a finished run, collected from the store and the simulator's counters.

mod collect;
mod display;
mod disputes;
mod guesses;
mod identities;

use manyhands_core::base::time::Span;

pub use self::collect::Run;
pub use self::disputes::Disputes;
use crate::clusters::Clusters;
use crate::guesser::Guesses;

/// The statistics of a finished run.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Report {
    /// The scenario's title.
    pub title: String,
    /// Unit counts by final state.
    pub units: Units,
    /// Replica counts.
    pub replicas: Replicas,
    /// The time from the first submission to the end of the last job.
    pub took: Span,
    /// Statistics for each population of hosts, in the scenario's order.
    pub populations: Vec<PopulationReport>,
    /// How well hostile hosts could have predicted which of their results were audited.
    pub guesses: Guesses,
    /// The outcomes of disputes.
    pub disputes: Disputes,
    /// Counters of the simulation itself.
    pub effort: RunEffort,
}

/// Unit counts by final state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Units {
    /// All units of all jobs.
    pub total: u64,
    /// Units with an accepted result.
    pub done: u64,
    /// Units whose accepted result is wrong.
    pub wrong: u64,
    /// Wrong units on which a host lied that has since been caught, for this or any other lie.
    pub left: u64,
    /// Units that failed because the program fails on them or on a unit that they depend on.
    pub failed: u64,
    /// Unresolved units: the program succeeds on them, but they ran out of replicas or reached no
    /// agreement.
    pub spoilt: u64,
}

/// Replica counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Replicas {
    /// Replicas that were leased.
    pub leased: u64,
    /// Replicas that produced a result.
    pub answered: u64,
    /// Replicas whose lease expired.
    pub expired: u64,
}

/// The statistics of one population of hosts.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct PopulationReport {
    /// The population's name in the scenario.
    pub name: String,
    /// Whether the population attacks.
    pub is_hostile: bool,
    /// The number of hosts.
    pub hosts: u32,
    /// The number of identities that the hosts used.
    pub identities: u64,
    /// The number of suspensions.
    pub suspended: u64,
    /// Self-assigned units that the hosts claimed.
    pub chosen: u64,
    /// Claimed units that were refused, usually because other hosts had them.
    pub taken: u64,
    /// Results reported.
    pub answered: u64,
    /// Results that were validated.
    pub valid: u64,
    /// Wrong results that were validated.
    pub valid_lies: u64,
    /// Wrong results reported.
    pub lies: u64,
    /// The lies of each identity, summed for the design effect.
    pub clusters: Clusters,
    /// Total slot time, in milliseconds.
    pub spent_ms: u64,
    /// Slot time spent on replicas that were not validated, in milliseconds.
    pub wasted_ms: u64,
    /// Credit granted, in micro-credits.
    pub credit: u64,
}

/// Counters of the simulation itself.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RunEffort {
    /// Events handled.
    pub events: u64,
    /// Commands that the engine handled.
    pub commands: u64,
    /// Messages sent.
    pub messages: u64,
    /// Messages lost.
    pub messages_lost: u64,
    /// Coordinator crashes.
    pub crashes: u64,
    /// Invariant checks of the store.
    pub checks: u64,
}

impl Report {
    /// The share of accepted results that are wrong.
    #[must_use]
    pub fn error(&self) -> f64 {
        ratio(self.units.wrong, self.units.done)
    }

    /// The number of results computed per done or failed unit.
    #[must_use]
    pub fn replicas_per_unit(&self) -> f64 {
        ratio(self.replicas.answered, self.units.done + self.units.failed)
    }

    /// The share of honest hosts' time spent on replicas that were not validated.
    #[must_use]
    pub fn wasted(&self) -> f64 {
        let honest = || self.populations.iter().filter(|population| !population.is_hostile);
        let spent: u64 = honest().map(|population| population.spent_ms).sum();
        ratio(honest().map(|population| population.wasted_ms).sum(), spent)
    }
}

/// `part / total`, or 0 if `total` is 0.
pub(crate) fn ratio(part: u64, total: u64) -> f64 {
    if total == 0 { 0.0 } else { part as f64 / total as f64 }
}
