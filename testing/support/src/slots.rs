//! Default commands for slot processes, and default runs for them.

use std::fs;
use std::path::Path;

use bytes::Bytes;
use manyhands_prepare::prepare;
use manyhands_worker::isolation::AllowedPaths;
use manyhands_worker::sandbox::{AppError, HostError, Limits, Outcome, Output, RunReport};
use manyhands_worker::slots::{Priority, RunSpec, Slot, SlotCommand, TierMode};
use tempfile::TempDir;

/// The command for a lowest-priority slot that may read and write `folder`.
pub fn command(folder: &Path) -> SlotCommand {
    SlotCommand {
        program: crate::program("manyhands-slot"),
        args: Vec::new(),
        compiled_folder: folder.join("compiled"),
        room: AllowedPaths { readable: vec![folder.to_owned()], writable: vec![folder.to_owned()] },
        priority: Priority::Lowest,
        group: None,
    }
}

/// A started slot that may access only its compiled modules, and its folder.
pub async fn warm_slot(priority: Priority, group: Option<&Path>) -> (Slot, TempDir) {
    let folder = tempfile::tempdir().unwrap();
    let paths = AllowedPaths::default();
    let group = group.map(Path::to_owned);
    let mut slot =
        Slot::new(SlotCommand { room: paths, priority, group, ..command(folder.path()) });
    slot.warm_up().await.unwrap();
    (slot, folder)
}

/// Prepares `wasm` into `folder`, and returns a run of it that writes its outputs there.
pub fn run_spec(folder: &Path, wasm: &[u8]) -> RunSpec {
    let prepared = prepare(wasm).unwrap();
    let module_path = folder.join("module.wasm");
    fs::write(&module_path, prepared.bytes).unwrap();
    RunSpec {
        inline_inputs: Vec::new(),
        furniture: None,
        module_path,
        module_digest: prepared.digest,
        args: vec!["program".to_owned()],
        stdin: Bytes::new(),
        inputs: Vec::new(),
        seed: [1; 32],
        limits: Limits::default(),
        resume: None,
        checkpoint_folder: None,
        checkpoint_interval: RunSpec::CHECKPOINT_INTERVAL,
        output_folder: folder.to_owned(),
        wants_state_hash: false,
        halt: None,
        compile: None,
        image: None,
        tier: TierMode::Off,
    }
}

#[track_caller]
pub fn outputs(report: &RunReport) -> &[Output] {
    match &report.outcome {
        Outcome::Success(outputs) => outputs,
        other => panic!("expected success, got {other:?}; log: {}", report.log),
    }
}

#[track_caller]
pub fn app_error(report: &RunReport) -> &AppError {
    match &report.outcome {
        Outcome::AppError(error) => error,
        other => panic!("expected app error, got {other:?}"),
    }
}

#[track_caller]
pub fn host_error(report: &RunReport) -> &HostError {
    match &report.outcome {
        Outcome::HostError(error) => error,
        other => panic!("expected host error, got {other:?}"),
    }
}
