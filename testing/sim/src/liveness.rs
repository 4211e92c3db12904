//! The liveness check, modelled on TigerBeetle's simulator. After a phase of random faults, all
//! faults stop. Every job must then end within a time limit, with no honest host penalised.
//!
//! `core/src/engine/QUORUM.md` states the property.

mod generate;

use std::fmt;
use std::ops::Range;

use manyhands_core::store::StoreError;

pub use self::generate::scenario;
use crate::pipeline::{self, PipelineError};
use crate::scenario::{Scenario, ScenarioError};
use crate::world::{Failure, World};

/// The maximum number of failed seeds that a summary lists.
const VIOLATIONS_LISTED_MAX: usize = 10;

/// A violation of the liveness property.
#[derive(Debug, thiserror::Error)]
pub enum Violation {
    /// The generated scenario is invalid.
    #[error(transparent)]
    Scenario(#[from] ScenarioError),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// A job did not end in time, or an invariant was violated.
    #[error(transparent)]
    Run(#[from] Failure),
    /// Units failed although the program succeeds on them.
    #[error("units that failed because of their hosts: {0}")]
    FailedUnits(u64),
    /// Hosts that never reported a wrong result have an invalid verdict or were suspended.
    #[error("honest hosts that were penalised: {0}")]
    Penalised(usize),
    /// The seed's pipeline did not end with the right results.
    #[error("pipeline: {0}")]
    Pipeline(#[from] PipelineError),
}

/// Generates the scenario and the pipeline for a seed, and checks them.
///
/// # Errors
/// If the run violates the property.
pub fn check(seed: u64) -> Result<(), Violation> {
    pipeline::check_liveness(seed)?;
    pipeline::check_clock_jumps(seed)?;
    let scenario = Scenario::parse(&scenario(seed))?;
    let mut world = World::new(&scenario, seed)?;
    world.run_to_end()?;
    match (world.honest_hosts_penalised()?, world.report()?.units.unresolved()) {
        (0, 0) => Ok(()),
        (0, units) => Err(Violation::FailedUnits(units)),
        (hosts, _) => Err(Violation::Penalised(hosts)),
    }
}

/// The result of checking many seeds.
#[derive(Debug)]
pub struct Summary {
    /// The seeds that were checked.
    pub seeds: Range<u64>,
    /// The seeds that failed, each with its violation.
    pub violations: Vec<(u64, Violation)>,
}

/// Checks a range of seeds.
#[must_use]
pub fn check_all(seeds: Range<u64>) -> Summary {
    let violations = seeds.clone().filter_map(|seed| Some((seed, check(seed).err()?))).collect();
    Summary { seeds, violations }
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (seed, violation) in self.violations.iter().take(VIOLATIONS_LISTED_MAX) {
            writeln!(f, "seed {seed}: {violation}")?;
        }
        writeln!(f, "figure liveness_seeds {} seeds", self.seeds.end - self.seeds.start)?;
        writeln!(f, "figure liveness_violations {} seeds", self.violations.len())
    }
}
