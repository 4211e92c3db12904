//! Measures the benefit of availability forecasts, by simulating a grid of intermittently available
//! hosts with and without them.

use std::fmt;

use crate::report::Report;
use crate::scenario::{Scenario, ScenarioError};
use crate::world::{Failure, World};

/// An error while running the comparison.
#[derive(Debug, thiserror::Error)]
pub enum IntermittentError {
    /// The generated scenario is invalid.
    #[error(transparent)]
    Scenario(#[from] ScenarioError),
    /// A run failed.
    #[error(transparent)]
    Run(#[from] Failure),
}

/// A smaller grid lacks the two always-on hosts that confirm each other's long units.
const HOSTS_MIN: u32 = 20;

/// The reports of two runs with the same seed.
#[derive(Clone, Debug)]
pub struct Table {
    hosts: u32,
    /// The run without forecasts, in which hosts are given any unit.
    pub silent: Report,
    /// The run with forecasts, in which hosts are given units that they are likely to finish.
    pub told: Report,
}

/// Runs both variants. Most hosts are online for two hours at a time, and a few always. The jobs
/// have long non-resumable units, long resumable units and short units.
///
/// # Errors
/// If a run fails.
pub fn table(hosts: u32, seed: u64) -> Result<Table, IntermittentError> {
    let run = |sends_forecast| -> Result<Report, IntermittentError> {
        let scenario = Scenario::parse(&scenario_text(hosts.max(HOSTS_MIN), sends_forecast))?;
        Ok(World::new(&scenario, seed)?.run()?)
    };
    Ok(Table { hosts, silent: run(false)?, told: run(true)? })
}

fn scenario_text(hosts: u32, sends_forecast: bool) -> String {
    let (always_on, units) = (hosts / 10, hosts * 4);
    format!(
        r#"
title = "intermittently available hosts"
ends_by = "300d"

[[jobs]]
units = {units}
cost = "5h"
spread = 0.4
lease = "30m"
deadline = "3d"
replicas_max = 30

[[jobs]]
units = {units}
cost = "20h"
spread = 0.2
resumable = true
lease = "30m"
deadline = "3d"
replicas_max = 30

[[jobs]]
units = {short}
cost = "10m"
spread = 0.5
lease = "30m"
deadline = "3d"
replicas_max = 30

[[hosts]]
name = "evenings"
count = {hosts}
join_over = "1d"
online = "2h"
offline = "10h"
tells_outlook = {sends_forecast}

[[hosts]]
name = "laboratory"
count = {always_on}
slots = 4
tells_outlook = {sends_forecast}

[faults]
end_at = "290d"
"#,
        short = units * 10,
    )
}

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { hosts, silent: baseline, told: forecast } = self;
        writeln!(f, "hosts online for 2 h in 12: {hosts}; always online: {}", hosts / 10)?;
        writeln!(f, "availability forecasts          expired   per unit    wasted  duration")?;
        for (name, run) in [("disabled", baseline), ("enabled", forecast)] {
            writeln!(
                f,
                "{name:<28} {:>10} {:>10.3} {:>7.1} % {:>9}",
                run.replicas.expired,
                expired_per_unit(run),
                100.0 * run.wasted(),
                run.took.to_string()
            )?;
        }
        let [disabled, enabled] = [baseline, forecast].map(expired_per_unit);
        let ratio = disabled / enabled.max(f64::MIN_POSITIVE);
        writeln!(f, "figure seldom_expired_per_unit_silent {disabled:.4} leases")?;
        writeln!(f, "figure seldom_expired_per_unit {enabled:.4} leases")?;
        writeln!(f, "figure seldom_fewer_expired {ratio:.2} times")
    }
}

fn expired_per_unit(run: &Report) -> f64 {
    crate::report::ratio(run.replicas.expired, run.units.total)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn forecasts_halve_expired_leases_and_all_units_still_finish() {
        let Table { silent: baseline, told: forecast, .. } = table(HOSTS_MIN, 1).unwrap();
        for run in [&baseline, &forecast] {
            assert_eq!(run.units.done, run.units.total, "{run}");
        }
        assert!(2 * forecast.replicas.expired < baseline.replicas.expired, "{baseline}{forecast}");
    }
}
