//! Parses a scenario and validates its values.

use super::{JobPlan, Population, Scenario, Sweep};
use crate::random::scaled;

const HOSTS_MAX: u64 = 1_000_000;

/// An invalid scenario.
#[derive(Debug, thiserror::Error)]
pub enum ScenarioError {
    /// The text is not valid TOML, or has an unknown or missing key.
    #[error(transparent)]
    Toml(#[from] toml::de::Error),
    /// A value is out of range or conflicts with another one.
    #[error("{field}: {reason}")]
    Value {
        /// The key of the value.
        field: String,
        /// The requirement that the value violates.
        reason: String,
    },
}

impl Scenario {
    /// Parses and validates a scenario.
    ///
    /// # Errors
    /// If the TOML or one of its values is invalid.
    pub fn parse(text: &str) -> Result<Self, ScenarioError> {
        let scenario: Self = toml::from_str(text)?;
        check(&scenario)?;
        Ok(scenario)
    }
}

fn check(scenario: &Scenario) -> Result<(), ScenarioError> {
    if scenario.jobs.is_empty() {
        return Err(invalid("jobs", "the scenario needs at least one [[jobs]] table"));
    }
    for job in &scenario.jobs {
        check_job(job)?;
    }
    let previous_units = [0].into_iter().chain(scenario.jobs.iter().map(|job| job.units));
    for (job, previous) in scenario.jobs.iter().zip(previous_units) {
        if job.generations > 0 && (job.units % job.generations > 0 || job.sweep.is_some()) {
            let reason = "must divide `units`, and cannot be combined with `sweep`";
            return Err(invalid("jobs.generations", reason));
        }
        if job.fan_in() > 0
            && (job.axes().len() > 1 || job.units.checked_mul(job.fan_in()) != Some(previous))
        {
            let reason = "`gathers` times `units` must equal the previous job's `units`, \
                          and the job must have only one axis";
            return Err(invalid("jobs.gathers", reason));
        }
    }
    let hosts: u64 = scenario.hosts.iter().map(|population| u64::from(population.count)).sum();
    if !(1..=HOSTS_MAX).contains(&hosts) {
        let reason = format!("the total count must be between 1 and {HOSTS_MAX}, but is {hosts}");
        return Err(invalid("hosts", &reason));
    }
    scenario.hosts.iter().try_for_each(check_population)?;
    let faults = &scenario.faults;
    if faults.crash_every.is_some() && faults.end_at.is_none() {
        return Err(invalid("faults.end_at", "is required when `crash_every` is set"));
    }
    Ok(())
}

fn check_job(job: &JobPlan) -> Result<(), ScenarioError> {
    job.policy().check().map_err(|error| invalid("jobs", &error.to_string()))?;
    if job.units == 0 || job.cost.span().0 == 0 {
        return Err(invalid("jobs", "`units` and `cost` must be greater than zero"));
    }
    if let Some(sweep) = job.sweep {
        check_sweep(job, sweep)?;
    }
    let longest = job.sweep.map_or(1.0, |sweep| 10_f64.powf(sweep.decades));
    if scaled(job.cost.span(), longest).0 > u64::from(u32::MAX) / 8 {
        return Err(invalid("jobs.cost", "must be at most 6 days"));
    }
    Ok(())
}

fn check_sweep(job: &JobPlan, sweep: Sweep) -> Result<(), ScenarioError> {
    if !(0.0..=9.0).contains(&sweep.decades) {
        return Err(invalid("jobs.sweep.decades", "must be between 0 and 9"));
    }
    if !job.units.is_multiple_of(sweep.values(job.units)) {
        return Err(invalid("jobs.sweep.values", "must divide the number of units"));
    }
    Ok(())
}

fn check_population(population: &Population) -> Result<(), ScenarioError> {
    let field = |name: &str| format!("hosts {:?} {name}", population.name);
    if population.slots == 0 {
        return Err(invalid(&field("slots"), "must be at least 1"));
    }
    if !(0.001..=1_000.0).contains(&population.speed) {
        return Err(invalid(&field("speed"), "must be between 0.001 and 1000"));
    }
    if population.online.is_some() != population.offline.is_some() {
        return Err(invalid(&field("online"), "`online` and `offline` must be set together"));
    }
    if population.hours.is_some() && (population.online.is_some() || population.lifetime.is_some())
    {
        return Err(invalid(&field("hours"), "cannot be combined with `online` or `lifetime`"));
    }
    if !(0.0..=1_000_000.0).contains(&population.attack.inflates) {
        return Err(invalid(&field("attack.inflates"), "must be between 0 and 1000000"));
    }
    Ok(())
}

fn invalid(field: &str, reason: &str) -> ScenarioError {
    ScenarioError::Value { field: field.to_owned(), reason: reason.to_owned() }
}
