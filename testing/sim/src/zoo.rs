//! The adversary zoo: a table of the error rate and cost of each verification rule under each
//! attack.
//!
//! *Engine* rows are runs of the real engine. *Model* rows use the abstract
//! [`model`](crate::model), for rules that the engine lacks and as a cross-check. A *goal* is a
//! target error and cost against one kind of attacker, named by a letter.

mod attackers;
mod baselines;
mod experiment;
mod goals;
mod metrics;
mod outcome;
mod row;
mod runs;
mod scenarios;
mod summary;

pub use self::summary::{Table, table};
#[doc(hidden)]
pub use crate::compat::Part;
use crate::world::Failure;

/// How much computation to spend on the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Size {
    /// The number of runs per row, with seeds starting at 1.
    pub seeds: u32,
    /// The factor by which the number of units is reduced.
    pub smaller: u32,
    /// The number of parallel runs. It does not affect the results.
    pub threads: usize,
}

/// The rows to run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Selection {
    /// Every row.
    All,
    /// The rows of one goal or, for `-`, the rows without a goal.
    Goal(char),
    /// The model rows of the goals, which are fast.
    ModelOfGoals,
}

/// A progress update while the table is computed.
#[derive(Clone, Copy, Debug)]
pub enum Progress<'a> {
    /// A run has started.
    Begun {
        /// The number of runs started so far.
        begun: usize,
        /// The total number of runs.
        total: usize,
        /// The rule of the run that has started.
        rule: &'a str,
        /// The attack of the run that has started.
        attack: &'a str,
    },
    /// All runs of a row have finished.
    Ended {
        /// The formatted row.
        row: &'a str,
    },
}

/// An error while computing the table.
#[derive(Debug, thiserror::Error)]
pub enum ZooError {
    /// A run of the real engine failed.
    #[error("{attack}, {rule}, seed {seed}: {failure}")]
    Run {
        /// The attack strategy.
        attack: &'static str,
        /// The verification rule.
        rule: &'static str,
        /// The run's seed.
        seed: u64,
        /// The cause of the failure.
        failure: Box<Failure>,
    },
    /// No goal has this letter.
    #[error("unknown goal {0}; use A to G, or - for the rows without a goal")]
    NoGoal(char),
    /// No selected row has an attack that contains this text.
    #[error("no attack contains {0:?}; run without --attack to see all attacks")]
    NoAttack(String),
    /// A scenario is invalid.
    #[error("{scenario}: {error}")]
    Scenario {
        /// The scenario's name.
        scenario: &'static str,
        /// The parse or validation error.
        error: Box<crate::scenario::ScenarioError>,
    },
}

impl Default for Size {
    fn default() -> Self {
        let threads = std::thread::available_parallelism().map_or(1, usize::from);
        Self { seeds: 10, smaller: 1, threads }
    }
}
