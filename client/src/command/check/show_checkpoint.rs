//! Shows what checkpoints cost a job, and whether it should have them.

use super::checkpoint::CheckpointRow;
use super::format::{fact, grouped};
use super::report::CheckRow;
use crate::failure::Failure;
use crate::terminal::Terminal;
use manyhands_core::base::size::Size;

/// A command that runs longer than this should have checkpoints.
const COMMAND_MS_LONG: u64 = 60_000;

/// A step longer than this loses more work to a crash than people expect.
const STEP_MS_LONG: u64 = 10_000;

/// The default of a worker's `checkpoint_upload_max`.
const UPLOAD_BYTES_MAX: u64 = 16 << 20;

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
