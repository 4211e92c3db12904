//! Measures the overhead of checkpoints.

use manyhands::local_run::CompiledJob;
use manyhands_worker::sandbox::checkpoint::Checkpointed;
use manyhands_worker::sandbox::{Outcome, RunReport, Unit};
use serde::Serialize;

/// Shorter runs are too noisy to compare.
const TIMED_MS_MIN: u64 = 200;

/// The checkpoint from which the second run was resumed.
#[derive(Debug, Serialize)]
pub(super) struct CheckpointRow {
    pub(super) step: u64,
    pub(super) size_bytes: u64,
    /// The CPU time of the original module, if it was made resumable.
    pub(super) original_cpu_ms: Option<u64>,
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
