//! Runs the attack experiments in parallel. A run's outcome depends only on its experiment and
//! seed, so the order of completion does not matter.

use std::panic::resume_unwind;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};
use std::thread;

use super::experiment::Experiment;
use super::outcome::Outcome;
use super::row::Row;
use super::{Progress, Size, ZooError};

/// Runs each experiment with the seeds from 1 to `size.seeds`.
pub(super) fn run_all(
    experiments: Vec<Experiment>,
    size: Size,
    progress: &(dyn Fn(Progress<'_>) + Sync),
) -> Result<Vec<Row>, ZooError> {
    let seeds = size.seeds.max(1) as usize;
    let total = experiments.len().saturating_mul(seeds);
    let next = AtomicUsize::new(0);
    let finished = Mutex::new(vec![SeedOutcomes::new(); experiments.len()]);
    let work = || {
        loop {
            let started = next.fetch_add(1, Ordering::Relaxed);
            let (index, seed) = (started / seeds, (started % seeds) as u64 + 1);
            let Some(experiment) = experiments.get(index) else { return Ok(()) };
            let (rule, attack) = (experiment.rule, experiment.strategy);
            progress(Progress::Begun { begun: started + 1, total, rule, attack });
            let outcome =
                experiment.run(seed).inspect_err(|_| next.store(total, Ordering::Relaxed))?;
            let complete = {
                let mut finished = finished.lock().unwrap_or_else(PoisonError::into_inner);
                finished[index].push((seed, outcome));
                (finished[index].len() == seeds).then(|| sorted_by_seed(finished[index].clone()))
            };
            if let Some(outcomes) = complete {
                let row = Row { experiment: experiment.clone(), outcomes };
                progress(Progress::Ended { row: &row.line() });
            }
        }
    };
    run_in_parallel(size.threads, work)?;
    let finished = finished.into_inner().unwrap_or_else(PoisonError::into_inner);
    let row = |(experiment, outcomes)| Row { experiment, outcomes: sorted_by_seed(outcomes) };
    Ok(experiments.into_iter().zip(finished).map(row).collect())
}

/// The seeds and outcomes of one experiment's runs, in order of completion.
type SeedOutcomes = Vec<(u64, Outcome)>;

fn sorted_by_seed(mut outcomes: SeedOutcomes) -> Vec<Outcome> {
    outcomes.sort_by_key(|(seed, _)| *seed);
    outcomes.into_iter().map(|(_, outcome)| outcome).collect()
}

fn run_in_parallel(
    threads: usize,
    work: impl Fn() -> Result<(), ZooError> + Sync,
) -> Result<(), ZooError> {
    thread::scope(|scope| {
        let workers: Vec<_> = (0..threads.max(1)).map(|_| scope.spawn(&work)).collect();
        workers
            .into_iter()
            .try_for_each(|worker| worker.join().unwrap_or_else(|panic| resume_unwind(panic)))
    })
}
