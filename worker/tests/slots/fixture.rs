//! Test programs, a temporary folder for slots, and helpers that wait for slot events.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use manyhands_test_support::slots::{command, run_spec};
use manyhands_worker::isolation::AllowedPaths;
use manyhands_worker::sandbox::checkpoint::Checkpointed;
use manyhands_worker::sandbox::{Limits, RunReport};
use manyhands_worker::slots::{Priority, Run, RunSpec, Slot, SlotCommand, SlotEvent};
use tempfile::TempDir;

pub(crate) const TOUR_C: &[u8] = include_bytes!("../../../sandbox/guests/tour-c.wasm");
pub(crate) const WALK: &[u8] = include_bytes!("../../../sandbox/guests/walk.wasm");

/// A step program that runs short steps forever.
pub(crate) const ENDLESS_STEPS: &str = r#"(module (memory (export "memory") 1)
    (func (export "manyhands_step") (result i32) (local $i i32)
        (i32.store (i32.const 0) (i32.add (i32.load (i32.const 0)) (i32.const 1)))
        (loop (br_if 0 (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 1)))
            (i32.const 100000))))
        (i32.const 0)))"#;

/// A command that never ends.
pub(crate) const LOOP: &str =
    r#"(module (memory (export "memory") 1) (func (export "_start") (loop (br 0))))"#;

/// A step program that runs 400 steps of about a millisecond each, then prints a checksum.
pub(crate) const COUNT: &str = r#"(module
    (import "wasi_snapshot_preview1" "fd_write"
        (func $write (param i32 i32 i32 i32) (result i32)))
    (memory (export "memory") 1) (global $steps (mut i32) (i32.const 0))
    (data (i32.const 0) "\10\00\00\00\08\00\00\00")
    (func (export "manyhands_step") (result i32) (local $i i32) (local $sum i64)
        (local.set $sum (i64.load (i32.const 16)))
        (loop
            (local.set $sum (i64.add (i64.mul (local.get $sum) (i64.const 6364136223846793005))
                (i64.const 1442695040888963407)))
            (br_if 0 (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 1)))
                (i32.const 1000000))))
        (i64.store (i32.const 16) (local.get $sum))
        (global.set $steps (i32.add (global.get $steps) (i32.const 1)))
        (if (i32.lt_u (global.get $steps) (i32.const 400)) (then (return (i32.const 0))))
        (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 32)))
        (i32.const 1)))"#;

/// A temporary folder with everything that a slot needs.
pub(crate) struct Fixture {
    folder: TempDir,
}

impl Fixture {
    pub(crate) fn new() -> Self {
        let fixture = Self { folder: tempfile::tempdir().unwrap() };
        for folder in ["out", "checkpoints"] {
            fs::create_dir(fixture.path(folder)).unwrap();
        }
        fixture
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub(crate) fn slot(&self) -> Slot {
        Slot::new(self.command())
    }

    /// Starts a slot, and returns it with its process id.
    pub(crate) async fn warm_slot(&self) -> (Slot, u32) {
        let mut slot = self.slot();
        slot.warm_up().await.unwrap();
        let pid = slot.process_id().unwrap();
        (slot, pid)
    }

    pub(crate) fn command(&self) -> SlotCommand {
        let (paths, priority) = (self.allowed_paths(), Priority::Inherited);
        SlotCommand { room: paths, priority, ..command(self.folder.path()) }
    }

    /// A slot may read the entire folder, and write outputs and checkpoints.
    pub(crate) fn allowed_paths(&self) -> AllowedPaths {
        AllowedPaths {
            readable: vec![self.folder.path().into()],
            writable: vec![self.path("out"), self.path("checkpoints")],
        }
    }

    pub(crate) fn wat_spec(&self, wat: &str) -> RunSpec {
        self.spec(&wat::parse_str(wat).unwrap())
    }

    pub(crate) fn spec(&self, wasm: &[u8]) -> RunSpec {
        RunSpec {
            seed: [3; 32],
            limits: Limits { memory_bytes: 64 << 20, ..Limits::default() },
            checkpoint_folder: Some(self.path("checkpoints")),
            output_folder: self.path("out"),
            wants_state_hash: true,
            ..run_spec(self.folder.path(), wasm)
        }
    }
}

/// Waits for the run's report.
pub(crate) async fn finish(run: &mut Run<'_>) -> RunReport {
    loop {
        match run.next().await.expect("a run ends with an event") {
            SlotEvent::Ended(report) => return report,
            SlotEvent::Killed => panic!("the run was killed unexpectedly"),
            SlotEvent::Started { .. }
            | SlotEvent::Preview(_)
            | SlotEvent::Profile(_)
            | SlotEvent::Progress { .. }
            | SlotEvent::Checkpointed(_) => {}
        }
    }
}

pub(crate) async fn run(slot: &mut Slot, spec: &RunSpec) -> RunReport {
    finish(&mut slot.start(spec).await.unwrap()).await
}

/// Starts a run and waits until its guest is called.
pub(crate) async fn start<'a>(slot: &'a mut Slot, spec: &RunSpec) -> Run<'a> {
    let mut run = slot.start(spec).await.unwrap();
    wait_for_start(&mut run).await;
    run
}

/// Waits until the guest is called, and returns the step that it starts from.
pub(crate) async fn wait_for_start(run: &mut Run<'_>) -> u64 {
    match run.next().await {
        Some(SlotEvent::Started { step }) => step,
        other => panic!("expected Started, got {other:?}"),
    }
}

/// Waits for the next checkpoint, skipping progress events.
pub(crate) async fn next_checkpoint(run: &mut Run<'_>) -> Checkpointed {
    loop {
        match run.next().await {
            Some(SlotEvent::Checkpointed(checkpoint)) => return checkpoint,
            Some(SlotEvent::Progress { .. }) => {}
            other => panic!("expected a checkpoint, got {other:?}"),
        }
    }
}

pub(crate) const SHORT_INTERVAL: Duration = Duration::from_millis(1);

/// Returns a process's state letter from `/proc`, such as `T` for stopped.
pub(crate) fn process_state(pid: u32) -> char {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).unwrap();
    stat.rsplit_once(") ").unwrap().1.chars().next().unwrap()
}
