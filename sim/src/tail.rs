//! The tail of a job: how long its last result takes, against the least time that the machines that were there allow.
//!
//! Each workload is a scenario, and runs by each [`Rule`] under the same seeds. All trust a single answer, so that whatever is
//! computed twice is computed for the job's end or because a machine went away.

mod bound;
pub mod generations;
mod outcome;
mod rule;
mod show;

use manyhands_core::base::time::Span;

pub use self::outcome::{Outcome, run};
use self::rule::RULES;
pub use self::rule::Rule;
use crate::scenario::{Scenario, ScenarioError, Time};
use crate::world::Failure;

/// With each seed everything begins so much later in the week, so that no hour is a chosen one.
const LATER: Span = Span::hours(31);

macro_rules! workloads {
    ($($name:literal)*) => {
        &[$(($name, include_str!(concat!("../scenarios/tail/", $name, ".toml")))),*]
    };
}

/// The name and the text of each workload.
const WORKLOADS: &[(&str, &str)] = workloads!(
    "short-long" "sweep" "grid" "night" "volunteers-sweep" "volunteers-grid" "volunteers-night"
);

/// Why there is no table.
#[derive(Debug, thiserror::Error)]
pub enum TailError {
    /// A scenario makes no sense.
    #[error("{workload}: {error}")]
    Scenario {
        /// Which one.
        workload: &'static str,
        /// What is wrong with it.
        error: Box<ScenarioError>,
    },
    /// A run did not end as it should.
    #[error("{workload}, {rule}, seed {seed}: {failure}", rule = rule.name())]
    Run {
        /// What was computed.
        workload: &'static str,
        /// By which rule.
        rule: Rule,
        /// Under which seed.
        seed: u64,
        /// What went wrong.
        failure: Box<Failure>,
    },
    /// There is no such workload.
    #[error("there is no workload {0:?}; they are {names}", names = names())]
    NoWorkload(String),
}

/// One workload by one rule.
#[derive(Clone, Debug)]
struct Row {
    title: String,
    rule: Rule,
    /// Whether machines come and go.
    is_of_volunteers: bool,
    outcomes: Vec<Outcome>,
}

/// All rows, to be shown.
#[derive(Clone, Debug)]
pub struct Table {
    seeds: u32,
    rows: Vec<Row>,
}

/// Runs all workloads by all rules under so many seeds, or only the workload of the name `only`.
///
/// # Errors
/// [`TailError`]: a run failed, or there is no such workload.
pub fn table(seeds: u32, only: Option<&str>) -> Result<Table, TailError> {
    let is_wanted = |name: &str| only.is_none_or(|only| only == name);
    let wanted: Vec<_> = WORKLOADS.iter().filter(|(name, _)| is_wanted(name)).collect();
    if let (Some(only), true) = (only, wanted.is_empty()) {
        return Err(TailError::NoWorkload(only.to_owned()));
    }
    let mut rows = Vec::new();
    for (workload, text) in wanted {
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
        rule.rule(&mut scenario);
        put_off(&mut scenario, Span(LATER.0 * (seed - 1)));
        let failed = |failure| TailError::Run { workload, rule, seed, failure: Box::new(failure) };
        run(&scenario, seed).map_err(failed)
    };
    Ok(Row {
        title: scenario.title.clone(),
        rule,
        is_of_volunteers: scenario.hosts.iter().any(|population| population.hours.is_some()),
        outcomes: (1..=u64::from(seeds.max(1))).map(outcome).collect::<Result<_, _>>()?,
    })
}

/// Lets everything begin later.
fn put_off(scenario: &mut Scenario, by: Span) {
    let later = |time: Time| Time::ms(time.span().plus(by).0);
    scenario.jobs.iter_mut().for_each(|job| job.submit_at = later(job.submit_at));
    scenario.hosts.iter_mut().for_each(|hosts| hosts.join_at = later(hosts.join_at));
}

fn names() -> String {
    WORKLOADS.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests;
