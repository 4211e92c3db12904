//! What checkpoints cost a job, and whether it should have them.

use manyhands::rehearsal::CompiledJob;
use manyhands_core::base::size::Size;
use manyhands_worker::sandbox::checkpoint::Checkpointed;
use manyhands_worker::sandbox::{Outcome, RunReport, Unit};
use serde::Serialize;

use super::format::{fact, grouped};
use super::report::CheckRow;
use crate::failure::Failure;
use crate::terminal::Terminal;

/// Shorter runs are too noisy to compare.
const TIMED_MS_MIN: u64 = 200;

/// A command that runs longer than this should have checkpoints.
const COMMAND_MS_LONG: u64 = 60_000;

/// A step longer than this loses more work to a crash than people expect.
const STEP_MS_LONG: u64 = 10_000;

/// The default of a worker's `checkpoint_upload_max`.
const UPLOAD_BYTES_MAX: u64 = 16 << 20;

/// The checkpoint from which the second run was resumed.
#[derive(Debug, Serialize)]
pub(super) struct CheckpointRow {
    step: u64,
    size_bytes: u64,
    /// The CPU time of the module as it was built, if it was made resumable.
    original_cpu_ms: Option<u64>,
}

impl CheckpointRow {
    /// Runs `original` on `unit`, if there is one and `first` took long enough to compare.
    pub(super) fn new(
        saved: &Checkpointed,
        first: &RunReport,
        original: Option<&[u8]>,
        unit: Unit,
    ) -> Self {
        let original = original.filter(|_| first.usage.cpu_ms >= TIMED_MS_MIN);
        let run = original.and_then(|it| Some(CompiledJob::of_module(it).ok()?.run_once(unit).0));
        let run = run.filter(|it| matches!(it.outcome, Outcome::Success(_)));
        let original_cpu_ms = run.map(|it| it.usage.cpu_ms.max(1));
        Self { step: saved.step, size_bytes: saved.size_bytes, original_cpu_ms }
    }
}

pub(super) fn show(terminal: Terminal, row: &CheckRow) -> Result<(), Failure> {
    if let Some(CheckpointRow { step, size_bytes, original_cpu_ms }) = row.checkpoint {
        let (step, size) = (grouped(step), Size(size_bytes));
        fact(
            terminal,
            "resumed",
            &format!("the second run, at step {step}, from a checkpoint of {size}"),
        )?;
        if let Some(original) = original_cpu_ms {
            let percent = row.cpu_ms.saturating_sub(original) * 100 / original;
            fact(
                terminal,
                "overhead",
                &format!("{percent} % more CPU time than with `checkpoint = false`"),
            )?;
        }
    }
    advice(row).inspect(|advice| terminal.note(advice));
    Ok(())
}

fn advice(row: &CheckRow) -> Option<String> {
    if row.checkpoint.as_ref().is_some_and(|it| it.size_bytes > UPLOAD_BYTES_MAX) {
        return Some(format!(
            "hint: a checkpoint above {} resumes only on the same host, unless that raises \
             `checkpoint_upload_max`",
            Size(UPLOAD_BYTES_MAX)
        ));
    }
    let loss = match row.step_us_mean {
        _ if row.made_resumable => return None,
        Some(step) if step > STEP_MS_LONG * 1_000 => "steps this long lose much work to a crash",
        None if row.cpu_ms > COMMAND_MS_LONG => {
            "this unit restarts whenever its host is switched off"
        }
        Some(_) | None => return None,
    };
    Some(format!("hint: {loss}; add `checkpoint = true` to the job file"))
}
