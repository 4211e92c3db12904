//! The security goals of `core::trust`: a target error rate and cost against each kind of attacker.
//!
//! A goal is met if all its attacks stay within both targets, measured over all seeds. *Bad* hosts
//! are hostile or faulty, and a *ring* is a group of colluding hosts.

mod strategies;

use std::fmt;
use std::num::NonZeroU32;

use manyhands_core::trust::Plan;

use self::strategies::Strategy;
use super::experiment::{Experiment, Trial};
use super::scenarios::{Grid, scenario_error};
use super::{Size, ZooError};
use crate::model::trust;
use crate::scenario::{Accomplices, ConfidencePlan};

/// A target against one kind of attacker, and the grid that it is tested on.
#[derive(Clone, Copy, Debug)]
pub(super) struct Goal {
    /// The goal's letter.
    pub(super) name: char,
    description: &'static str,
    /// The target share of wrong results.
    error_max: f64,
    /// The target number of replicas per unit.
    replicas_max: f64,
    /// The label for the table's rule column.
    rule: &'static str,
    /// The confidence that the job requests.
    confidence: ConfidencePlan,
    hosts: u32,
    bad_hosts: u32,
    units_per_host: u32,
    /// The number of grids that a run represents. Only one of them has bad hosts.
    grids: u32,
    strategies: fn() -> Vec<Strategy>,
}

/// The confidence to request against 20 % colluding hosts.
pub(super) const RING: ConfidencePlan = confidence(1_000_000, 200_000, 200_000);

/// The label for [`RING`] in the table's rule column.
pub(super) const RING_RULE: &str = "1e-3, 20 % ring";

const fn confidence(error_ppb: u32, hostile_ppm: u32, colluding_ppm: u32) -> ConfidencePlan {
    ConfidencePlan { error_ppb, hostile_ppm, colluding_ppm }
}

/// The main goal, which also supplies the defaults for the others.
const GOAL_C: Goal = Goal {
    name: 'C',
    description: "20 % of hosts collude, communicate, and lie only when it is profitable",
    error_max: 1e-3,
    replicas_max: 1.4,
    rule: RING_RULE,
    confidence: RING,
    hosts: 100,
    bad_hosts: 20,
    units_per_host: 1_000,
    grids: 1,
    strategies: strategies::colluding,
};

pub(super) const GOALS: &[Goal] = &[
    Goal {
        name: 'A',
        description: "1 host in 1,000 is faulty: one grid of 20 hosts has a faulty host, and \
                      an honest grid is counted 49 times",
        error_max: 1e-6,
        replicas_max: 1.1,
        rule: "6e-7, 0.1 % faulty",
        // A million units involve only one or two faulty hosts. The confidence is stricter than the
        // target, so that the result does not depend on their luck.
        confidence: confidence(600, 1_000, 0),
        hosts: 20,
        bad_hosts: 1,
        units_per_host: 10_000,
        grids: 50,
        strategies: strategies::faulty,
    },
    Goal {
        name: 'B',
        description: "20 % of hosts lie independently",
        error_max: 1e-4,
        replicas_max: 1.3,
        rule: "7e-5, 20 % liars",
        // An undetected liar leaves 10 to 20 lies, so this is also stricter than the target.
        confidence: confidence(70_000, 200_000, 0),
        hosts: 20,
        bad_hosts: 4,
        units_per_host: 20_000,
        strategies: strategies::independent,
        ..GOAL_C
    },
    GOAL_C,
    Goal {
        name: 'D',
        description: "35 % of hosts collude and communicate",
        replicas_max: 2.5,
        rule: "1e-3, 35 % ring",
        confidence: confidence(1_000_000, 350_000, 350_000),
        bad_hosts: 35,
        strategies: strategies::large_ring,
        ..GOAL_C
    },
    Goal {
        name: 'E',
        description: "20 % of hosts keep rejoining with new keys; <= 0.1 accepted lies per ban",
        hosts: 50,
        bad_hosts: 10,
        strategies: strategies::new_identities,
        ..GOAL_C
    },
    Goal {
        name: 'F',
        description: "20 % of hosts earn trust, then lie; no lie remains after they are caught",
        hosts: 50,
        bad_hosts: 10,
        strategies: strategies::traitors,
        ..GOAL_C
    },
    Goal {
        name: 'G',
        description: "20 % of hosts guess which results are audited; <= 5 points above chance",
        hosts: 50,
        bad_hosts: 10,
        strategies: strategies::guessers,
        ..GOAL_C
    },
    Goal {
        name: NO_GOAL,
        description: "20 % of hosts rejoin when caught, so each identity has fewer units than in C",
        strategies: strategies::whitewashers,
        ..GOAL_C
    },
    Goal {
        name: NO_GOAL,
        description: "the ring of goal C, with its hosts in one public address block or in four",
        hosts: 50,
        bad_hosts: 10,
        strategies: strategies::racks,
        ..GOAL_C
    },
];

/// The letter for rows that belong to no goal.
pub(super) const NO_GOAL: char = '-';

/// The experiments for each goal: first on the real engine, then in the model.
pub(super) fn experiments(size: Size) -> Result<Vec<Experiment>, ZooError> {
    let mut experiments = Vec::new();
    for goal in GOALS {
        let strategies = (goal.strategies)();
        for strategy in &strategies {
            experiments.extend(goal.on_engine(strategy, size)?);
        }
        experiments.extend(strategies.iter().filter_map(|strategy| goal.in_model(strategy, size)));
    }
    Ok(experiments)
}

/// Writes the description and targets of each goal.
pub(super) fn write(f: &mut fmt::Formatter<'_>) -> fmt::Result {
    for goal in GOALS {
        let Goal { name, error_max, replicas_max, hosts, bad_hosts, units_per_host, .. } = goal;
        let Plan { probation, audits, lead, .. } = Plan::new(&goal.confidence.confidence());
        writeln!(f, "goal {name}: error <= {error_max:.0e}, replicas <= {replicas_max}")?;
        writeln!(f, "        {}", goal.description)?;
        write!(f, "        {hosts} hosts ({bad_hosts} bad), {units_per_host} units per host; ")?;
        writeln!(f, "probation {probation}, audits {audits}, lead {lead}")?;
    }
    Ok(())
}

impl Goal {
    fn units(&self, size: Size) -> u32 {
        (self.hosts * self.units_per_host / size.smaller.max(1)).max(1)
    }

    fn on_engine(&self, strategy: &Strategy, size: Size) -> Result<Option<Experiment>, ZooError> {
        let Some(behaviour) = strategy.engine else { return Ok(None) };
        let Self { confidence, hosts, bad_hosts, .. } = *self;
        let grid = Grid { confidence, hosts, bad_hosts, units: self.units(size) };
        let scenario = grid.scenario(&behaviour).map_err(scenario_error(strategy.name))?;
        let collusion = match (behaviour.attack.accomplices, behaviour.blocks.map(NonZeroU32::get))
        {
            (Accomplices::None, _) => "none",
            (Accomplices::Pairs, _) => "pairs",
            (Accomplices::All, None) => "all, communicating",
            (Accomplices::All, Some(1)) => "all, one block",
            (Accomplices::All, Some(_)) => "all, few blocks",
        };
        Ok(Some(self.experiment(strategy, collusion, Trial::Engine(Box::new(scenario)))))
    }

    fn in_model(&self, strategy: &Strategy, size: Size) -> Option<Experiment> {
        let attack = strategy.model?;

        let trial = trust::Trial {
            confidence: self.confidence.confidence(),
            hosts: self.hosts,
            hostile: self.bad_hosts,
            units: self.units(size),
            attack,
        };
        Some(self.experiment(strategy, attack.collusion(), Trial::Trust(trial)))
    }

    fn experiment(&self, strategy: &Strategy, collusion: &'static str, trial: Trial) -> Experiment {
        Experiment {
            goal: self.name,
            rule: self.rule,
            attacker: strategy.attacker,
            strategy: strategy.name,
            collusion,
            bad_share: f64::from(self.bad_hosts) / f64::from(self.hosts * self.grids),
            grids: self.grids,
            trial,
        }
    }
}
