//! Compares the engine's estimates of a job's remaining time with the truth.

use std::fmt::Write as _;

use manyhands_core::base::id::JobId;
use manyhands_core::base::time::{Span, Timestamp};

use super::{Rule, START_OFFSET, TailError, WORKLOADS, delay_start};
use crate::scenario::Scenario;
use crate::world::{Failure, World};

/// The number of estimates that are requested in a run, at regular intervals.
const SAMPLES: u64 = 100;

/// For each workload, prints the share of estimates that are within a factor of two.
///
/// # Errors
/// If a run fails.
pub fn figures(seeds: u32) -> Result<String, TailError> {
    let mut text = String::new();
    for (workload, source) in WORKLOADS {
        let scenario = Scenario::parse(source)
            .map_err(|error| TailError::Scenario { workload, error: Box::new(error) })?;
        let mut ratios = Vec::new();
        for seed in 1..=u64::from(seeds) {
            let mut scenario = scenario.clone();
            delay_start(&mut scenario, Span(START_OFFSET.0 * (seed - 1)));
            ratios.extend(ratios_to_truth(&scenario, seed).map_err(|failure| TailError::Run {
                workload,
                rule: Rule::Ours,
                seed,
                failure: Box::new(failure),
            })?);
        }
        let (name, percent) = (workload.replace('-', "_"), 100.0 * share_within_two(&ratios));
        _ = writeln!(text, "figure estimates_within_2x_{name} {percent:.0} %");
    }
    Ok(text)
}

/// The estimates for the last job divided by the true remaining time, from when a fifth of its
/// units is done. While the job is blocked, users see the reason, and there is no estimate.
fn ratios_to_truth(scenario: &Scenario, seed: u64) -> Result<Vec<f64>, Failure> {
    let id = JobId(scenario.jobs.len() as u64);
    let mut world = World::new(scenario, seed)?;
    world.run_to_end()?;
    let Ok(Some(job)) = world.job(id) else { return Ok(Vec::new()) };
    let [start, end] = [job.submitted_at, job.ended_at.unwrap_or(job.submitted_at)]
        .map(|at| at.since(Timestamp(0)));
    let (mut world, mut ratios) = (World::new(scenario, seed)?, Vec::new());
    for sample in 0..SAMPLES {
        let at = start.plus(Span(end.minus(start).0 * (2 * sample + 1) / (2 * SAMPLES)));
        let left = world.time_left_at(id, at)?;
        let done = world.job(id).ok().flatten().map_or(0, |job| job.counts.done);
        let left = left.filter(|_| done >= job.units_total / 5);
        ratios.extend(left.map(|left| left.0 as f64 / end.minus(at).0.max(1) as f64));
    }
    Ok(ratios)
}

fn share_within_two(ratios: &[f64]) -> f64 {
    let close = ratios.iter().filter(|ratio| (0.5..=2.0).contains(*ratio));
    close.count() as f64 / ratios.len().max(1) as f64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn estimates_follow_units_that_become_more_expensive() {
        let text = "
            title = 'a sweep'
            jobs = [{ units = 600, cost = '10s', spread = 0.3, sweep = { decades = 2.0 } }]
            hosts = [{ name = 'slow', count = 4, speed = 0.5 }, { name = 'fast', count = 4 }]
        ";
        let ratios = ratios_to_truth(&Scenario::parse(text).unwrap(), 1).unwrap();
        assert!(ratios.len() > 30 && share_within_two(&ratios) >= 0.9, "{ratios:.1?}");
    }
}
