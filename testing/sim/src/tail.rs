//! Compares scheduling policies by a job's completion time, relative to the lower bound.
//!
//! Each workload runs under each [`Rule`] with the same seeds. All use a quorum of one, so work is
//! repeated only to speed up the end of a job or because a machine went offline.

mod bound;
mod display;
pub mod estimates;
pub mod generations;
mod outcome;
mod policy;

use manyhands_core::base::time::Span;

pub use self::outcome::{Outcome, run};
use self::policy::RULES;
pub use self::policy::Rule;
use crate::scenario::{Scenario, ScenarioError, Time};
use crate::world::Failure;

/// Each seed starts this much later in the week, so that the results cover different times of day.
const START_OFFSET: Span = Span::hours(31);

macro_rules! workloads {
    ($($name:literal)*) => {
        &[$(($name, include_str!(concat!("../scenarios/tail/", $name, ".toml")))),*]
    };
}

/// The name and TOML source of each workload.
const WORKLOADS: &[(&str, &str)] = workloads!(
    "short-long" "sweep" "grid" "night" "volunteers-sweep" "volunteers-grid" "volunteers-night"
);

/// An error while running the comparison.
#[derive(Debug, thiserror::Error)]
pub enum TailError {
    /// A workload's scenario is invalid.
    #[error("{workload}: {error}")]
    Scenario {
        /// The workload's name.
        workload: &'static str,
        /// The parse or validation error.
        error: Box<ScenarioError>,
    },
    /// A run failed.
    #[error("{workload}, {rule}, seed {seed}: {failure}", rule = rule.name())]
    Run {
        /// The workload's name.
        workload: &'static str,
        /// The scheduling policy.
        rule: Rule,
        /// The run's seed.
        seed: u64,
        /// The cause of the failure.
        failure: Box<Failure>,
    },
    /// No workload has this name.
    #[error("unknown workload {0:?}; valid workloads: {names}", names = names())]
    NoWorkload(String),
}

/// The runs of one workload under one policy.
#[derive(Clone, Debug)]
struct Row {
    title: String,
    rule: Rule,
    /// Whether the hosts are desktops that are only available part of the time.
    has_volunteers: bool,
    outcomes: Vec<Outcome>,
}

/// The results of all workloads and policies.
#[derive(Clone, Debug)]
pub struct Table {
    seeds: u32,
    rows: Vec<Row>,
}

/// Runs all workloads, or just the one named `only`, under each policy with `seeds` seeds.
///
/// # Errors
/// If a run fails, or no workload has that name.
pub fn table(seeds: u32, only: Option<&str>) -> Result<Table, TailError> {
    let is_selected = |name: &str| only.is_none_or(|only| only == name);
    let selected: Vec<_> = WORKLOADS.iter().filter(|(name, _)| is_selected(name)).collect();
    if let (Some(only), true) = (only, selected.is_empty()) {
        return Err(TailError::NoWorkload(only.to_owned()));
    }
    let mut rows = Vec::new();
    for (workload, text) in selected {
        let scenario = Scenario::parse(text)
            .map_err(|error| TailError::Scenario { workload, error: Box::new(error) })?;
        for rule in RULES {
            rows.push(row(workload, &scenario, rule, seeds)?);
        }
    }
    Ok(Table { seeds, rows })
}

fn row(
    workload: &'static str,
    scenario: &Scenario,
    rule: Rule,
    seeds: u32,
) -> Result<Row, TailError> {
    let outcome = |seed: u64| {
        let mut scenario = scenario.clone();
        rule.apply(&mut scenario);
        delay_start(&mut scenario, Span(START_OFFSET.0 * (seed - 1)));
        let failed = |failure| TailError::Run { workload, rule, seed, failure: Box::new(failure) };
        run(&scenario, seed).map_err(failed)
    };
    Ok(Row {
        title: scenario.title.clone(),
        rule,
        has_volunteers: scenario.hosts.iter().any(|population| population.hours.is_some()),
        outcomes: (1..=u64::from(seeds.max(1))).map(outcome).collect::<Result<_, _>>()?,
    })
}

/// Delays all submissions and joins.
fn delay_start(scenario: &mut Scenario, by: Span) {
    let later = |time: Time| Time::ms(time.span().plus(by).0);
    scenario.jobs.iter_mut().for_each(|job| job.submit_at = later(job.submit_at));
    scenario.hosts.iter_mut().for_each(|hosts| hosts.join_at = later(hosts.join_at));
}

fn names() -> String {
    WORKLOADS.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests;
