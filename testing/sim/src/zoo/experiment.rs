//! An attack experiment: one verification rule against one attack.
//!
//! *Bad* hosts are hosts that are hostile or faulty.

use super::ZooError;
use super::outcome::Outcome;
use crate::model::{Model, trust};
use crate::scenario::{Attack, HostFaults, Population, Scenario};
use crate::world::World;

/// An experiment's labels for the table, and the trial that it runs.
#[derive(Clone, Debug)]
pub(super) struct Experiment {
    /// The letter of the goal that the experiment tests.
    pub(super) goal: char,
    pub(super) rule: &'static str,
    pub(super) attacker: &'static str,
    pub(super) strategy: &'static str,
    /// Which hosts agree on their lies.
    pub(super) collusion: &'static str,
    /// The share of bad hosts, over all grids.
    pub(super) bad_share: f64,
    /// The number of grids that one run represents. Only one of them has bad hosts; a single honest
    /// grid is simulated and counted for all the others.
    pub(super) grids: u32,
    pub(super) trial: Trial,
}

/// The simulation behind an experiment.
#[derive(Clone, Debug)]
pub(super) enum Trial {
    /// The real engine.
    Engine(Box<Scenario>),
    /// The model of the engine's audit rule.
    Trust(trust::Trial),
    /// The model of a baseline rule.
    Rule(Model),
}

impl Experiment {
    /// The label for the attack column.
    pub(super) fn attack(&self) -> String {
        let Self { attacker, strategy, .. } = self;
        if attacker == strategy {
            (*attacker).to_owned()
        } else {
            format!("{attacker}: {strategy}")
        }
    }

    pub(super) fn is_engine(&self) -> bool {
        matches!(self.trial, Trial::Engine(_))
    }

    /// Runs the experiment with one seed.
    pub(super) fn run(&self, seed: u64) -> Result<Outcome, ZooError> {
        let outcome = self.run_one(&self.trial, seed)?;
        let others = self.grids.saturating_sub(1);
        if others == 0 {
            return Ok(outcome);
        }
        Ok(outcome.plus_honest_grids(&self.run_one(&self.trial.without_bad_hosts(), seed)?, others))
    }

    fn run_one(&self, trial: &Trial, seed: u64) -> Result<Outcome, ZooError> {
        match trial {
            Trial::Trust(trial) => Ok(Outcome::from_trust(trial.run(seed))),
            Trial::Rule(model) => Ok(Outcome::from_model(&model.run(seed), model)),
            Trial::Engine(scenario) => {
                let report = World::new(scenario, seed).and_then(World::run);
                let report = report.map_err(|failure| ZooError::Run {
                    attack: self.strategy,
                    rule: self.rule,
                    seed,
                    failure: Box::new(failure),
                })?;
                let is_bad: Vec<bool> = scenario.hosts.iter().map(is_bad).collect();
                Ok(Outcome::from_engine(&report, &is_bad))
            }
        }
    }
}

impl Trial {
    /// The same trial, with the bad hosts replaced by honest ones.
    fn without_bad_hosts(&self) -> Self {
        match self {
            Self::Engine(scenario) => {
                let mut scenario = scenario.clone();
                for population in &mut scenario.hosts {
                    population.attack = Attack::default();
                    population.faults = HostFaults::default();
                }
                Self::Engine(scenario)
            }
            Self::Trust(trial) => {
                Self::Trust(trust::Trial { hostile: 0, attack: trust::Attack::None, ..*trial })
            }
            Self::Rule(model) => Self::Rule(Model { liars: 0, ..*model }),
        }
    }
}

/// Whether a population's hosts attack or report wrong results.
pub(super) fn is_bad(population: &Population) -> bool {
    let faults = population.faults;
    population.is_hostile() || faults.wrong.get() > 0.0 || faults.engine.get() > 0.0
}
