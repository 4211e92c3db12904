//! Shows the overhead of checkpoints, and suggests enabling them where useful.

use manyhands_console::failure::Failure;
use manyhands_console::terminal::Terminal;
use manyhands_core::base::size::Size;

use super::checkpoint::CheckpointRow;
use super::format::{field, thousands};
use super::report::CheckRow;

/// A command that runs longer than this should have checkpoints.
const COMMAND_MS_LONG: u64 = 60_000;

/// Steps longer than this lose more work in a crash than users expect.
const STEP_MS_LONG: u64 = 10_000;

/// The default of a worker's `checkpoint_upload_max`.
const UPLOAD_BYTES_MAX: u64 = 16 << 20;

pub(super) fn show(terminal: Terminal, row: &CheckRow) -> Result<(), Failure> {
    if let Some(CheckpointRow { step, size_bytes, original_cpu_ms }) = row.checkpoint {
        let (step, size) = (thousands(step), Size(size_bytes));
        let resumed = format!("the second run continued from a {size} checkpoint at step {step}");
        field(terminal, "resumed", &resumed)?;
        if let Some(original) = original_cpu_ms {
            let percent = row.cpu_ms.saturating_sub(original) * 100 / original;
            let overhead = format!("{percent} % more CPU time than with `checkpoint = false`");
            field(terminal, "overhead", &overhead)?;
        }
    }
    advice(row).inspect(|advice| terminal.note(advice));
    Ok(())
}

fn advice(row: &CheckRow) -> Option<String> {
    if row.checkpoint.as_ref().is_some_and(|it| it.size_bytes > UPLOAD_BYTES_MAX) {
        return Some(format!(
            "hint: a checkpoint larger than {} is not uploaded unless a host raises its \
             `checkpoint_upload_max`, so other hosts cannot resume from it",
            Size(UPLOAD_BYTES_MAX)
        ));
    }
    let loss = match row.step_us_mean {
        _ if row.made_resumable => return None,
        Some(step) if step > STEP_MS_LONG * 1_000 => {
            "progress is saved only between the program's steps, which are long, so a crash loses \
             a lot of work"
        }
        None if row.cpu_ms > COMMAND_MS_LONG => {
            "this unit restarts whenever its host is switched off"
        }
        Some(_) | None => return None,
    };
    Some(format!("hint: {loss}; add `checkpoint = true` to the job file"))
}
