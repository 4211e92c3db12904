//! Checks workflows whose units depend on their inputs' contents: reuse after edits, and fan-outs
//! and stops under faults and lies.
//!
//! Unlike in the rest of the simulator, hosts compute each result from the inputs that the engine
//! lists. The reference is a fresh run of the same study on an undisturbed grid.

mod clocks;
mod driver;
mod error;
mod grid;
mod program;
mod study;

use manyhands_core::base::id::JobId;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::job::retention::Retention;

pub use self::error::PipelineError;
use self::grid::{Faults, Grid};
use self::study::Study;
use crate::random::SimRng;

/// The simulated minutes within which an undisturbed grid must end a workflow. This includes the
/// backoff of hosts that had errors.
const MINUTES_MAX: u64 = 48 * 60;

/// What a run has exercised, so that tests can show that they cover it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Coverage {
    /// The units that took an earlier result.
    pub reused: u32,
    /// The stages that were expanded again, because a lie had decided their units.
    pub fan_outs_revised: u32,
    /// The hits and convergences that were withdrawn.
    pub stops_revised: u32,
}

/// Runs a random study with lost and late reports, restarts, and colluders who are caught at last.
///
/// # Errors
/// If it does not end with the results of a fresh run once the faults have stopped.
pub fn check_liveness(seed: u64) -> Result<Coverage, PipelineError> {
    let mut rng = SimRng::new(seed);
    let study = Study::random(&mut rng);
    let mut grid = Grid::new(rng.stream(1))?;
    let workflow = grid.submit(&study)?;
    let faults = Faults::random(&mut rng);
    for _ in 0..rng.below(240) {
        grid.tick(faults)?;
    }
    let stopped_before = grid.stopping_units(workflow)?;
    grid.catch_liars()?;
    run_to_end(&mut grid, workflow)?;
    compare_with_fresh_run(&grid, workflow, &study)?;
    grid.check_honest_hosts()?;
    let stopped = grid.stopping_units(workflow)?;
    let stops_revised =
        stopped_before.iter().filter(|stop| !stopped.contains(stop)).map(|_| 1).sum();
    let (reused, fan_outs_revised) = grid.reuse_and_revisions(workflow)?;
    Ok(Coverage { reused, fan_outs_revised, stops_revised })
}

/// Edits and resubmits a random study several times, often while it still runs.
///
/// # Errors
/// If a version's results differ from those of a fresh run, or a verified unit is computed again.
pub fn check_edits(seed: u64) -> Result<Coverage, PipelineError> {
    let mut rng = SimRng::new(seed);
    let (mut history, mut reused) = (vec![Study::random(&mut rng)], 0);
    let mut grid = Grid::new(rng.stream(1))?;
    for edits_left in (0..6).rev() {
        let mut study = history[history.len() - 1].clone();
        let workflow = grid.submit(&study)?;
        if edits_left > 0 && rng.happens(0.4) {
            (0..rng.below(12)).try_for_each(|_| grid.tick(Faults::default()))?;
        } else {
            run_to_end(&mut grid, workflow)?;
            compare_with_fresh_run(&grid, workflow, &study)?;
        }
        reused += grid.reuse_and_revisions(workflow)?.0;
        match rng.happens(0.2) {
            true => study = history[rng.index(history.len())].clone(),
            false => study.edit(&mut rng),
        }
        history.push(study);
    }
    Ok(Coverage { reused, ..Coverage::default() })
}

/// Runs a random study until retention deletes it, while the coordinator's clock jumps both ways.
/// A wrong clock may delay the deletion, but never bring it forward.
pub(crate) fn check_clock_jumps(seed: u64) -> Result<(), PipelineError> {
    let (span, grace) = (Span::hours(4), Span::hours(1));
    let mut rng = SimRng::new(seed);
    let (study, faults) = (Study::random(&mut rng), Faults::of_clock(&mut rng));
    let mut grid = Grid::starting_at(Timestamp(1 << 40), rng.stream(1))?;
    let workflow = grid.submit(&study)?;
    let (mut kept, mut overdue, corrected_at) = (Span::ZERO, Span::ZERO, rng.below(12 * 60));
    for minute in 0..MINUTES_MAX {
        let has_ended = grid.summary(workflow)?.is_ended();
        if minute == corrected_at {
            grid.driver.clocks.correct();
        }
        grid.tick(if minute < corrected_at { faults } else { Faults::default() })?;
        kept = if has_ended { kept.plus(Span::minutes(1)) } else { Span::ZERO };
        if kept > span && minute > corrected_at {
            overdue = overdue.plus(Span::minutes(1));
        }
        if grid.driver.sweep(Retention { span: Some(span), bytes_max: None }, grace)? {
            if kept < span || overdue > span.plus(grace) {
                return Err(PipelineError::Kept(kept));
            }
            return compare_with_fresh_run(&grid, workflow, &study);
        }
    }
    Err(PipelineError::Stalled(grid.describe(workflow)?))
}

fn run_to_end(grid: &mut Grid, workflow: JobId) -> Result<(), PipelineError> {
    for _ in 0..MINUTES_MAX {
        grid.tick(Faults::default())?;
        if grid.is_quiet() && grid.summary(workflow)?.is_ended() {
            return Ok(());
        }
    }
    Err(PipelineError::Stalled(grid.describe(workflow)?))
}

fn compare_with_fresh_run(
    grid: &Grid,
    workflow: JobId,
    study: &Study,
) -> Result<(), PipelineError> {
    let mut fresh = Grid::new(SimRng::new(0))?;
    let reference = fresh.submit(study)?;
    run_to_end(&mut fresh, reference)?;
    let (actual, expected) = (grid.results(workflow)?, fresh.results(reference)?);
    match actual.symmetric_difference(&expected).next() {
        Some(line) => {
            Err(PipelineError::Differs { line: line.clone(), is_extra: actual.contains(line) })
        }
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use manyhands_test_support::campaign_size;

    use super::*;

    fn run(check: fn(u64) -> Result<Coverage, PipelineError>, seeds: u64) -> Vec<Coverage> {
        (0..seeds)
            .map(|seed| check(seed).unwrap_or_else(|it| panic!("seed {seed}: {it}")))
            .collect()
    }

    #[test]
    fn edits_give_the_results_of_a_fresh_run_and_repeat_no_unit() {
        let runs = run(check_edits, campaign_size(30, 600));
        assert!(runs.iter().filter(|it| it.reused > 0).count() > runs.len() / 2);
    }

    #[test]
    fn fan_outs_and_stops_that_a_lie_decided_are_revised() {
        let runs = run(check_liveness, campaign_size(60, 2_000));
        assert!(runs.iter().any(|it| it.fan_outs_revised > 0));
        assert!(runs.iter().any(|it| it.stops_revised > 0));
    }

    /// With these seeds, the colluders outvote an honest host on units that then start again.
    #[test]
    fn outvoted_host_is_cleared_after_a_retraction() {
        for seed in [113, 861] {
            check_liveness(seed).unwrap_or_else(|it| panic!("seed {seed}: {it}"));
        }
    }

    #[test]
    fn clock_jumps_neither_stall_a_workflow_nor_shorten_its_retention() {
        for seed in 0..campaign_size(40, 1_000) {
            check_clock_jumps(seed).unwrap_or_else(|it| panic!("seed {seed}: {it}"));
        }
    }
}
