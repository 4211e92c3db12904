//! Runs a unit twice on this machine, to check that its result is reproducible.

use std::path::Path;
use std::time::Duration;

use super::control::{Control, Halt};
use super::program::Program;
use super::run::{run, run_with_diagnostics};
use crate::checkpoint::Checkpointed;
use crate::diagnostics::Diagnostics;
use crate::failure::{AppError, AppErrorKind, Limit};
use crate::outcome::{Halted, Outcome, RunReport};
use crate::unit::Unit;

/// The findings that `manyhands check` prints.
#[derive(Debug, Clone)]
pub struct CheckReport {
    /// The report of the first run.
    pub first: RunReport,
    /// The work count of each run. There is no second run if the first exceeds its CPU limit.
    pub work: [u64; 2],
    /// Whether both runs had the same outcome, work count and final state.
    pub is_reproducible: bool,
    /// The mean CPU time per step in the first run; `None` for a command.
    pub step_mean: Option<Duration>,
}

/// Runs `unit` twice, and compares outcomes, work and, for a step program, final states.
#[must_use]
pub fn check(program: &Program, unit: &Unit) -> CheckReport {
    check_with_diagnostics(program, unit).0
}

/// Like [`check`], and also returns the diagnostics of the first run.
#[must_use]
pub fn check_with_diagnostics(program: &Program, unit: &Unit) -> (CheckReport, Diagnostics) {
    let run_once = || run_with_diagnostics(program, unit.clone());
    let ((first, diagnostics), (second, _)) = (run_once(), run_once());
    (compare_runs(first, &second), diagnostics)
}

/// Like [`check_with_diagnostics`], but stops the second run of a step program halfway, and resumes
/// it in a new instance from a checkpoint in `folder`. Also returns that checkpoint.
#[must_use]
pub fn check_with_interruption(
    program: &Program,
    unit: &Unit,
    folder: &Path,
) -> (CheckReport, Diagnostics, Option<Checkpointed>) {
    let (first, diagnostics) = run_with_diagnostics(program, unit.clone());
    if let Outcome::AppError(error) = &first.outcome
        && error.kind == AppErrorKind::Limit(Limit::CpuTime)
    {
        // A second run might never end.
        let (work, step_mean) = ([first.usage.work, 0], step_mean(&first));
        return (CheckReport { first, work, is_reproducible: false, step_mean }, diagnostics, None);
    }
    let run_once = |halt, resume| {
        let control = Control { halt, resume, wants_state_hash: true, ..Control::default() };
        run(program, unit.clone(), control)
    };
    let halt = Halt { step: first.usage.steps / 2, folder: Some(folder.to_owned()) };
    let mut second = run_once(Some(halt).filter(|halt| halt.step > 0), None);
    let mut halfway_checkpoint = None;
    if let Outcome::Halted(Halted { checkpoint, .. }) = second.outcome {
        second = run_once(None, checkpoint.as_ref().map(|file| file.path.clone()));
        halfway_checkpoint = checkpoint;
    }
    // Report a host error, such as a full disk, instead of calling the program irreproducible.
    let first =
        if matches!(second.outcome, Outcome::HostError(_)) { second.clone() } else { first };
    (compare_runs(first, &second), diagnostics, halfway_checkpoint)
}

fn compare_runs(first: RunReport, second: &RunReport) -> CheckReport {
    let work = [first.usage.work, second.usage.work];
    let is_reproducible = outcomes_agree(&first.outcome, &second.outcome)
        && work[0] == work[1]
        && first.state_hash == second.state_hash;
    CheckReport { step_mean: step_mean(&first), first, work, is_reproducible }
}

fn step_mean(run: &RunReport) -> Option<Duration> {
    #[expect(clippy::cast_precision_loss, reason = "only for display, and 2^53 steps are enough")]
    match run.usage.steps {
        0 => None,
        steps => Some(Duration::from_millis(run.usage.cpu_ms).div_f64(steps as f64)),
    }
}

/// Whether two outcomes would agree in a quorum.
fn outcomes_agree(a: &Outcome, b: &Outcome) -> bool {
    match (a, b) {
        (Outcome::Success(a), Outcome::Success(b)) => a == b,
        (Outcome::AppError(a), Outcome::AppError(b)) => {
            // The stack may depend on where a run was resumed.
            *a == AppError { stack: a.stack.clone(), ..b.clone() }
        }
        _ => false,
    }
}
