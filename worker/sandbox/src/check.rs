//! Runs one unit on this machine and tells what its author wants to know.

use std::path::Path;
use std::time::Duration;

use crate::checkpoint::Checkpointed;
use crate::control::{Control, Halt};
use crate::diagnostics::Diagnostics;
use crate::outcome::{Halted, Outcome, RunReport};
use crate::program::Program;
use crate::run::{run, run_with_diagnostics};
use crate::unit::Unit;

/// What `manyhands check` shows.
#[derive(Debug, Clone)]
pub struct CheckReport {
    /// The first run.
    pub first: RunReport,
    /// Work that each run counted.
    pub work: [u64; 2],
    /// Whether a second run gave the same outcome, work and final state.
    pub is_reproducible: bool,
    /// Mean length of a step of the first run; `None` for a command.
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
    let once = || run_with_diagnostics(program, unit.clone());
    let ((first, diagnostics), (second, _)) = (once(), once());
    (compared(first, &second), diagnostics)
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
    let once = |halt, resume| {
        let control = Control { halt, resume, wants_state_hash: true, ..Control::default() };
        run(program, unit.clone(), control)
    };
    let halt = Halt { step: first.usage.steps / 2, folder: Some(folder.to_owned()) };
    let mut second = once(Some(halt).filter(|it| it.step > 0), None);
    let mut saved = None;
    if let Outcome::Halted(Halted { checkpoint, .. }) = second.outcome {
        second = once(None, checkpoint.as_ref().map(|it| it.path.clone()));
        saved = checkpoint;
    }
    // This machine's failure, such as a full disk, says nothing about the program.
    let first =
        if matches!(second.outcome, Outcome::HostError(_)) { second.clone() } else { first };
    (compared(first, &second), diagnostics, saved)
}

fn compared(first: RunReport, second: &RunReport) -> CheckReport {
    let work = [first.usage.work, second.usage.work];
    let is_reproducible = same(&first.outcome, &second.outcome)
        && work[0] == work[1]
        && first.state_hash == second.state_hash;
    let step_mean = match first.usage.steps {
        0 => None,
        steps => Some(Duration::from_millis(first.usage.cpu_ms).div_f64(steps_as_f64(steps))),
    };
    CheckReport { first, work, is_reproducible, step_mean }
}

/// Whether two outcomes would agree in a quorum.
fn same(a: &Outcome, b: &Outcome) -> bool {
    match (a, b) {
        (Outcome::Success(a), Outcome::Success(b)) => a == b,
        (Outcome::AppError(a), Outcome::AppError(b)) => a == b,
        _ => false,
    }
}

#[expect(clippy::cast_precision_loss, reason = "a mean to show, and 2^53 steps are enough")]
fn steps_as_f64(steps: u64) -> f64 {
    steps as f64
}
