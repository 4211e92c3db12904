//! A step program that is stopped and resumed from a checkpoint ends like an uninterrupted one.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, mpsc};
use std::time::Duration;

use manyhands_sandbox::checkpoint::Checkpointed;
use manyhands_sandbox::{
    CheckpointPlan, Control, HostErrorKind, Input, Outcome, Program, Requests, RunEvent, RunReport,
    Unit, run,
};
use proptest::prelude::{any, proptest};
use proptest::test_runner::Config;
use proptest::{collection, prop_assert_eq};

use crate::fixtures::{
    WALK, app_error, host_error, load, load_wat, output_text, outputs, run_default, unit,
};

fn plan(folder: &Path, interval: Duration) -> Option<CheckpointPlan> {
    Some(CheckpointPlan { folder: folder.to_owned(), interval })
}

#[track_caller]
fn drained(report: RunReport) -> Checkpointed {
    let Outcome::Drained(checkpoint) = report.outcome else { panic!("not drained: {report:?}") };
    checkpoint
}

fn uninterrupted(program: &Program, unit: Unit) -> RunReport {
    run(program, unit, Control { wants_state_hash: true, ..Control::default() })
}

/// Runs with a checkpoint after every step, and requests a drain after `checkpoints` of them.
fn run_until(
    program: &Program,
    unit: Unit,
    folder: &Path,
    resume: Option<PathBuf>,
    checkpoints: u32,
) -> RunReport {
    let requests = Arc::new(Requests::default());
    let drain_handle = Arc::clone(&requests);
    let mut event_count = 0;
    let control = Control {
        requests,
        checkpoints: plan(folder, Duration::ZERO),
        resume,
        wants_state_hash: true,
        on_event: Some(Box::new(move |event| {
            // Progress events depend on wall-clock time, so they are not counted.
            event_count += u32::from(!matches!(event, RunEvent::Progress { .. }));
            if event_count > checkpoints {
                drain_handle.drain();
            }
        })),
        ..Control::default()
    };
    run(program, unit, control)
}

proptest! {
    #![proptest_config(Config { cases: 8, failure_persistence: None, ..Config::default() })]

    #[test]
    fn resuming_at_any_step_gives_the_same_result(
        interruptions in collection::vec(0u32..90, 1..4),
        seed in any::<[u8; 32]>(),
    ) {
        let program = load(WALK);
        let unit = Unit { seed, ..unit() };
        let expected = uninterrupted(&program, unit.clone());
        let folder = tempfile::tempdir().unwrap();
        let mut resume = None;
        for count in interruptions {
            let report = run_until(&program, unit.clone(), folder.path(), resume.take(), count);
            let Outcome::Drained(checkpoint) = report.outcome else { break };
            // Simulate a move to another machine, which has a different folder.
            let moved = folder.path().join(format!("moved-{}", checkpoint.step));
            fs::rename(checkpoint.path, &moved).unwrap();
            resume = Some(moved);
        }
        let control = Control { resume, wants_state_hash: true, ..Control::default() };
        let resumed = run(&program, unit, control);
        prop_assert_eq!(resumed.state_hash, expected.state_hash);
        prop_assert_eq!(resumed.usage.steps, 200);
        prop_assert_eq!(outputs(&resumed), outputs(&expected));
        prop_assert_eq!(resumed.log, expected.log);
    }
}

#[test]
fn state_hash_is_unaffected_by_an_earlier_resume() {
    let program = load(WALK);
    let (direct_dir, resumed_dir) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let direct = drained(run_until(&program, unit(), direct_dir.path(), None, 60));
    let first = drained(run_until(&program, unit(), resumed_dir.path(), None, 20));
    let second = drained(run_until(&program, unit(), resumed_dir.path(), Some(first.path), 39));
    assert_eq!((direct.step, direct.state_hash), (second.step, second.state_hash));
}

/// The guest keeps running during a background write, and may finish before it.
#[test]
fn checkpoint_is_completed_if_the_run_ends_first() {
    let program = load(WALK);
    let folder = tempfile::tempdir().unwrap();
    let requests = Arc::new(Requests::default());
    requests.checkpoint();
    let (sender, receiver) = mpsc::channel();
    let control = Control {
        requests,
        checkpoints: plan(folder.path(), Duration::from_secs(3600)),
        on_event: Some(Box::new(move |event| {
            if let RunEvent::Checkpointed { checkpointed, .. } = event {
                sender.send(checkpointed).unwrap();
            }
        })),
        ..Control::default()
    };
    let expected = run(&program, unit(), control);
    let checkpoints: Vec<_> = receiver.iter().collect();
    let [checkpoint] = checkpoints.as_slice() else { panic!("{checkpoints:?}") };
    assert_eq!(checkpoint.step, 1);
    let resumed = resume(&program, unit(), &checkpoint.path);
    assert_eq!(outputs(&resumed), outputs(&expected));
}

fn walk_checkpoint(folder: &Path) -> (Program, PathBuf) {
    let program = load(WALK);
    let checkpoint = drained(run_until(&program, unit(), folder, None, 30));
    (program, checkpoint.path)
}

fn resume(program: &Program, unit: Unit, path: &Path) -> RunReport {
    let resume = Some(path.to_owned());
    run(program, unit, Control { resume, wants_state_hash: true, ..Control::default() })
}

#[test]
fn checkpoint_of_another_unit_or_module_is_rejected() {
    let folder = tempfile::tempdir().unwrap();
    let (program, path) = walk_checkpoint(folder.path());
    assert!(output_text(&resume(&program, unit(), &path), "stdout").contains("sum "));

    let report = resume(&program, Unit { seed: [1; 32], ..unit() }, &path);
    assert_eq!(host_error(&report).kind, HostErrorKind::Checkpoint);
    assert!(host_error(&report).message.contains("another work unit"));

    let other = load_wat(
        r#"(module (memory (export "memory") 1)
                (func (export "manyhands_step") (result i32) (i32.const 1)))"#,
    );
    let report = resume(&other, unit(), &path);
    assert!(host_error(&report).message.contains("another module"));
    let report = resume(&program, unit(), &folder.path().join("missing"));
    assert_eq!(host_error(&report).kind, HostErrorKind::Checkpoint);
}

#[test]
fn unsupported_version_is_named_in_the_error() {
    let folder = tempfile::tempdir().unwrap();
    let (program, path) = walk_checkpoint(folder.path());
    let original = fs::read(&path).unwrap();
    for (offset, expected) in [(8, "format version 9"), (12, "profile version 9")] {
        let mut bytes = original.clone();
        bytes[offset] = 9;
        fs::write(&path, &bytes).unwrap();
        let report = resume(&program, unit(), &path);
        assert!(host_error(&report).message.contains(expected), "{:?}", report.outcome);
    }
}

#[test]
fn corrupt_or_truncated_checkpoint_is_rejected() {
    let folder = tempfile::tempdir().unwrap();
    let (program, path) = walk_checkpoint(folder.path());
    let original = fs::read(&path).unwrap();
    let corrupt_path = folder.path().join("damaged");
    let assert_rejected = |bytes: &[u8], label: String| {
        fs::write(&corrupt_path, bytes).unwrap();
        let report = resume(&program, unit(), &corrupt_path);
        assert_eq!(host_error(&report).kind, HostErrorKind::Checkpoint, "{label}");
    };
    for offset in (0..original.len()).step_by(original.len() / 60 + 1).chain(0..128) {
        let mut bytes = original.clone();
        bytes[offset] ^= 0x10;
        assert_rejected(&bytes, format!("bit flipped at {offset}"));
    }
    for length in (0..original.len()).step_by(original.len() / 40 + 1) {
        assert_rejected(&original[..length], format!("truncated to {length}"));
    }
}

#[test]
fn globals_of_every_type_are_restored() {
    let program = load_wat(
        r#"(module (memory (export "memory") 1)
                (global $a (mut i32) (i32.const 0)) (global $b (mut i64) (i64.const 0))
                (global $c (mut f32) (f32.const 0)) (global $d (mut f64) (f64.const 0))
                (global $e (mut v128) (v128.const i64x2 0 0))
                (func (export "manyhands_step") (result i32)
                    (global.set $a (i32.sub (global.get $a) (i32.const 1)))
                    (global.set $b (i64.sub (global.get $b) (i64.const 1)))
                    (global.set $c (f32.add (global.get $c) (f32.const 0.5)))
                    (global.set $d (f64.div (global.get $d) (f64.const 0)))
                    (global.set $e (i32x4.sub (global.get $e) (i32x4.splat (i32.const 1))))
                    (i32.eq (global.get $a) (i32.const -50))))"#,
    );
    let folder = tempfile::tempdir().unwrap();
    let expected = uninterrupted(&program, unit());
    let halfway = drained(run_until(&program, unit(), folder.path(), None, 20));
    assert_eq!(resume(&program, unit(), &halfway.path).state_hash, expected.state_hash);
}

/// A new instance applies the data segments again, so restoring must zero that memory.
#[test]
fn cleared_data_segment_stays_cleared() {
    let program = load_wat(
        r#"(module (memory (export "memory") 3 4) (data (i32.const 70000) "given")
                (func (export "manyhands_step") (result i32)
                    (if (i32.load8_u (i32.const 0)) (then
                        (if (i32.load (i32.const 70000)) (then unreachable))
                        (if (i32.ne (i32.load8_u (i32.const 250000)) (i32.const 5))
                            (then unreachable))
                        (return (i32.const 1))))
                    (drop (memory.grow (i32.const 1)))
                    (i32.store8 (i32.const 0) (i32.const 1))
                    (i32.store8 (i32.const 250000) (i32.const 5))
                    (memory.fill (i32.const 70000) (i32.const 0) (i32.const 5))
                    (i32.const 0)))"#,
    );
    let folder = tempfile::tempdir().unwrap();
    let halfway = drained(run_until(&program, unit(), folder.path(), None, 0));
    let resumed = resume(&program, unit(), &halfway.path);
    assert!(outputs(&resumed).is_empty());
}

/// The listing has more entries than the limit on files, which must not affect restoring it.
#[test]
fn partly_read_directory_listing_is_restored() {
    let program = load_wat(
        r#"(module
                (import "wasi_snapshot_preview1" "fd_readdir"
                    (func $list (param i32 i32 i32 i64 i32) (result i32)))
                (import "wasi_snapshot_preview1" "fd_write"
                    (func $write (param i32 i32 i32 i32) (result i32)))
                (memory (export "memory") 1) (global $cookie (mut i64) (i64.const 0))
                (data (i32.const 0) "\10\00\00\00\60\00\00\00")
                (func (export "manyhands_step") (result i32)
                    (if (call $list (i32.const 3) (i32.const 16) (i32.const 96)
                            (global.get $cookie) (i32.const 8)) (then unreachable))
                    (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 8)))
                    (global.set $cookie (i64.add (global.get $cookie) (i64.const 2)))
                    (i64.ge_u (global.get $cookie) (i64.const 40))))"#,
    );
    let mut unit = unit();
    unit.inputs = (0..50).map(|n| Input::new(format!("input-{n}"), "")).collect();
    unit.limits.files = 2;
    let folder = tempfile::tempdir().unwrap();
    let expected = uninterrupted(&program, unit.clone());
    let halfway = drained(run_until(&program, unit.clone(), folder.path(), None, 7));
    let resumed = resume(&program, unit, &halfway.path);
    assert_eq!(outputs(&resumed), outputs(&expected));
    assert_eq!(resumed.state_hash, expected.state_hash);
}

#[test]
fn invalid_step_result_is_an_app_error() {
    let wat = r#"(module (memory (export "memory") 1)
        (func (export "manyhands_step") (result i32) (i32.const 7)))"#;
    let report = run_default(&load_wat(wat), unit());
    let error = app_error(&report);
    assert_eq!(error.to_string(), "manyhands_step returned 7; 0 means more, 1 means done");
}
