//! Estimates the CPU time of a job, and how much of it a `confidence` would save.

pub(crate) mod timings;

use manyhands_core::job::policy::Policy;
use manyhands_core::trust::{Confidence, Plan};
use serde::Serialize;

use self::timings::UnitTime;
use crate::plural::counted;

/// The sandbox's CPU time over a native build's: the mean in `docs/measurements.md`.
const TYPICAL_SLOWDOWN: f64 = 1.65;

/// The confidence that a quorum is compared with.
const SUGGESTED: Confidence =
    Confidence { error_ppb: 1_000_000, hostile_ppm: 200_000, colluding_ppm: 200_000 };

const HOUR_MS: f64 = 3_600_000.0;

/// The expected cost of a job on honest hosts that are as fast as this machine.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Cost {
    /// The number of units from which the times are extrapolated.
    timed_units: usize,
    /// The time for one native run of every unit. `None` if no unit was timed.
    native_core_hours: Option<f64>,
    /// Whether a native build was timed. Otherwise the slowdown is assumed to be typical.
    native_is_measured: bool,
    /// The time for all replicas in the sandbox.
    grid_core_hours: Option<f64>,
    replicas_per_unit: f64,
    /// The share of that time that the suggested confidence would save. `None` unless the job has a
    /// quorum above one.
    confidence_saving: Option<f64>,
}

/// The replicas per unit with the fewest hosts that a confidence needs.
fn replicas(confidence: &Confidence, units: u32) -> f64 {
    let plan = Plan::new(confidence);
    plan.copies_per_hundred_units(units, plan.trusted_parties_min()) as f64 / 100.0
}

impl Cost {
    pub(crate) fn new(policy: &Policy, units: u32, time: Option<UnitTime>) -> Self {
        let quorum = f64::from(policy.quorum);
        let replicas_per_unit = policy.confidence.map_or(quorum, |it| replicas(&it, units));
        let timed_units = time.map_or(0, |it| it.units);
        let extrapolate = |ms: u64| ms as f64 / timed_units as f64 * f64::from(units) / HOUR_MS;
        let hours = time.map(|it| extrapolate(it.sandbox_ms));
        let native_hours = time.and_then(|it| it.native_ms).map(extrapolate);
        let has_quorum = policy.confidence.is_none() && policy.quorum > 1;
        Self {
            timed_units,
            native_core_hours: native_hours.or_else(|| Some(hours? / TYPICAL_SLOWDOWN)),
            native_is_measured: native_hours.is_some(),
            grid_core_hours: hours.map(|it| it * replicas_per_unit),
            replicas_per_unit,
            confidence_saving: has_quorum
                .then(|| (1.0 - replicas(&SUGGESTED, units) / quorum).max(0.0)),
        }
    }

    /// Describes the CPU time, if it is known.
    pub(crate) fn summary(&self) -> Option<String> {
        let [native, grid] = [self.native_core_hours?, self.grid_core_hours?].map(core_time);
        let basis = if self.native_is_measured { "" } else { " and a typical slowdown" };
        let replicas = self.replicas_per_unit;
        let timed = counted(self.timed_units, "checked unit");
        let plural = if replicas > 1.0 { "s" } else { "" };
        Some(format!(
            "about {native} natively; {grid} on the grid, with {replicas} replica{plural} per unit \
             (from {timed}{basis})"
        ))
    }

    /// Describes the saving of a confidence, if there is any.
    pub(crate) fn saving(&self) -> Option<String> {
        let percent = 100.0 * self.confidence_saving.filter(|share| *share >= 0.01)?;
        let hosts = Plan::new(&SUGGESTED).trusted_parties_min();
        Some(format!(
            "`confidence = \"{SUGGESTED}\"` would save about {percent:.0} % of the CPU time if \
             {hosts} volunteers share the job; each further one needs some audits"
        ))
    }
}

/// Formats core-hours, in a smaller unit if they are less than one.
fn core_time(hours: f64) -> String {
    let units = [(hours, "hours"), (hours * 60.0, "minutes")];
    let (value, unit) =
        units.into_iter().find(|it| it.0 >= 1.0).unwrap_or((hours * 3600.0, "seconds"));
    let decimals = [10.0, 1.0, 0.1].iter().filter(|bound| value < **bound).count();
    format!("{value:.decimals$} core-{unit}")
}

#[cfg(test)]
mod tests {
    use super::*;

    const TIME: UnitTime = UnitTime { units: 2, sandbox_ms: 180_000, native_ms: Some(120_000) };

    fn quorum(quorum: u8) -> Policy {
        Policy { quorum, ..Policy::default() }
    }

    #[test]
    fn grid_time_includes_the_slowdown_and_all_replicas() {
        let summary = |units| Cost::new(&quorum(3), units, Some(TIME)).summary().unwrap();
        let expected = "about 100 core-hours natively; 450 core-hours on the grid, with 3 replicas";
        assert!(summary(6_000).starts_with(expected), "{}", summary(6_000));
        assert!(summary(2).starts_with("about 2.0 core-minutes natively; 9.0 core-minutes"));
    }

    #[test]
    fn saving_is_the_difference_to_a_job_with_that_confidence() {
        let audited = Policy { confidence: Some(SUGGESTED), ..quorum(2) };
        let [before, after] = [quorum(2), audited].map(|it| Cost::new(&it, 16_000, Some(TIME)));
        let share = 1.0 - after.grid_core_hours.unwrap() / before.grid_core_hours.unwrap();
        assert!(
            share > 0.3 && before.saving().unwrap().contains(&format!("{:.0} %", 100.0 * share))
        );
        assert_eq!(after.saving(), None);
    }

    #[test]
    fn small_or_unverified_jobs_save_nothing() {
        assert_eq!(Cost::new(&quorum(2), 100, None).saving(), None);
        assert_eq!(Cost::new(&quorum(1), 1_000_000, None).saving(), None);
    }
}
