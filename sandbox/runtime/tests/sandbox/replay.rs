//! Tests runs that halt at a given step, which bisection uses to resolve disputes.

use std::path::{Path, PathBuf};
use std::time::Duration;

use manyhands_core::base::digest::Digest;
use manyhands_core::trust::bisect::{Bisection, Claim, Finding, Moment, Next};
use manyhands_core::trust::statement::Class;
use manyhands_core::unit::replica::{Output as ReportedOutput, answer};
use manyhands_sandbox::{
    CheckpointPlan, Control, Halt, Halted, HostErrorKind, Outcome, Program, RunReport, run,
};

use crate::fixtures::{WALK, host_error, inline_bytes, load, load_wat, outputs, unit};

/// Runs up to `step`, and writes a checkpoint there if `folder` is set.
fn halt_at(program: &Program, step: u64, folder: Option<&Path>, resume: Option<PathBuf>) -> Halted {
    let report = replay(program, step, folder, resume);
    let Outcome::Halted(halted) = report.outcome else { panic!("did not halt: {report:?}") };
    halted
}

fn replay(
    program: &Program,
    step: u64,
    folder: Option<&Path>,
    resume: Option<PathBuf>,
) -> RunReport {
    let halt = Some(Halt { step, folder: folder.map(Path::to_owned) });
    run(program, unit(), Control { halt, resume, ..Control::default() })
}

#[test]
fn resumed_and_direct_runs_halt_in_the_same_state() {
    let program = load(WALK);
    let folder = tempfile::tempdir().unwrap();
    for (from, to) in [(0, 1), (1, 2), (7, 100), (100, 199), (42, 42)] {
        let start = halt_at(&program, from, Some(folder.path()), None);
        let checkpoint = start.checkpoint.unwrap();
        assert_eq!((start.step, start.state_hash), (from, checkpoint.state_hash));
        let resumed = halt_at(&program, to, None, Some(checkpoint.path));
        let direct = halt_at(&program, to, None, None);
        assert_eq!(resumed, direct, "from {from} to {to}");
        assert_eq!((direct.step, direct.checkpoint), (to, None));
    }
}

#[test]
fn halted_run_resumes_to_the_same_result() {
    let program = load(WALK);
    let folder = tempfile::tempdir().unwrap();
    // A periodic checkpoint may still be writing to the same folder.
    let control = Control {
        checkpoints: Some(CheckpointPlan {
            folder: folder.path().to_owned(),
            interval: Duration::ZERO,
        }),
        halt: Some(Halt { step: 77, folder: Some(folder.path().to_owned()) }),
        ..Control::default()
    };
    let Outcome::Halted(halted) = run(&program, unit(), control).outcome else {
        panic!("did not halt")
    };
    let resume = halted.checkpoint.map(|checkpoint| checkpoint.path);
    let resumed = run(&program, unit(), Control { resume, ..Control::default() });
    let expected = run(&program, unit(), Control::default());
    assert_eq!((resumed.usage.steps, resumed.usage.work), (200, expected.usage.work));
    assert_eq!(outputs(&resumed), outputs(&expected));
}

#[test]
fn halt_step_at_or_after_the_end_is_ignored() {
    let program = load(WALK);
    let expected = run(&program, unit(), Control::default());
    for step in [200, 201, u64::MAX] {
        let report = replay(&program, step, None, None);
        assert_eq!(outputs(&report), outputs(&expected));
        assert_eq!(report.usage.steps, 200);
    }
}

#[test]
fn checkpoint_after_the_halt_step_is_rejected() {
    let program = load(WALK);
    let folder = tempfile::tempdir().unwrap();
    let later = halt_at(&program, 50, Some(folder.path()), None).checkpoint.unwrap();
    let report = replay(&program, 49, None, Some(later.path));
    assert_eq!(host_error(&report).kind, HostErrorKind::Checkpoint);
}

/// A program that iterates a random generator for 1,000 steps. To simulate a faulty machine, it
/// adds `error` to its state in step `error_step`, and appends `last_byte` to its output.
fn generator(error: i64, error_step: u32, last_byte: u8) -> Program {
    let wat = format!(
        r#"(module
        (import "wasi_snapshot_preview1" "fd_write"
            (func $write (param i32 i32 i32 i32) (result i32)))
        (memory (export "memory") 1) (global $steps (mut i32) (i32.const 0))
        (data (i32.const 0) "\10\00\00\00\09\00\00\00")
        (func (export "manyhands_step") (result i32)
            (i64.store (i32.const 16) (i64.add (i64.const 1442695040888963407)
                (i64.mul (i64.load (i32.const 16)) (i64.const 6364136223846793005))))
            (global.set $steps (i32.add (global.get $steps) (i32.const 1)))
            (if (i32.eq (global.get $steps) (i32.const {error_step})) (then
                (i64.store (i32.const 16)
                    (i64.add (i64.load (i32.const 16)) (i64.const {error})))))
            (if (i32.lt_u (global.get $steps) (i32.const 1000)) (then (return (i32.const 0))))
            (i32.store8 (i32.const 24) (i32.const {last_byte}))
            (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 32)))
            (i32.const 1)))"#
    );
    load_wat(wat)
}

/// The state of a replay, as a worker reports it.
fn replay_state(report: &RunReport) -> Moment {
    match &report.outcome {
        Outcome::Halted(halted) => Moment::Running(Digest(halted.state_hash)),
        _ => Moment::Ended(result_class(report)),
    }
}

/// The value that a quorum compares: the digest of the outputs, and the work count.
fn result_class(report: &RunReport) -> Class {
    let outputs =
        outputs(report).iter().map(|out| ReportedOutput::inline(&out.name, inline_bytes(out)));
    Class::Outputs { answer: answer(&outputs.collect::<Vec<_>>()), work: report.usage.work }
}

/// A party's claim: its result and final step count, with no earlier checkpoint.
fn claim(program: &Program) -> Claim {
    let report = run(program, unit(), Control::default());
    Claim { class: result_class(&report), ended_by: report.usage.steps, told: None }
}

/// Two machines diverge at one step. Bisection finds it, and an arbiter that replays only that step
/// identifies the faulty machine.
#[test]
fn bisection_finds_the_faulty_machine_by_replaying_one_step() {
    // Both programs have the same instructions, because the work count is part of the state.
    for (error, error_step, last_byte) in [
        (1, 637, 0),
        (1, 1, 0),
        (1, 1000, 0),
        // All intermediate states agree, and only the output differs.
        (0, 1000, 1),
    ] {
        let honest = generator(0, error_step, 0);
        let faulty = generator(error, error_step, last_byte);
        let parties = [&faulty, &honest];
        let mut bisection = Bisection::open(parties.map(claim)).unwrap();
        let mut rounds = 0;
        let (last_agreed_hash, disputed_step) = loop {
            match bisection.next() {
                Next::Ask { calls: step } => {
                    let states =
                        parties.map(|party| Some(replay_state(&replay(party, step, None, None))));
                    assert_eq!(bisection.record_responses(states), None);
                    rounds += 1;
                }
                Next::Judge { from: hash, calls: step } => break (hash, step),
            }
        };
        assert_eq!(disputed_step, u64::from(error_step));
        assert!(rounds <= 10, "{rounds} rounds for 1,000 steps");

        let folder = tempfile::tempdir().unwrap();
        let resume = last_agreed_hash.map(|agreed_hash| {
            let checkpoint =
                halt_at(&honest, disputed_step - 1, Some(folder.path()), None).checkpoint.unwrap();
            assert_eq!(Digest(checkpoint.state_hash), agreed_hash);
            checkpoint.path
        });
        let arbiter_state = replay_state(&replay(&honest, disputed_step, None, resume));
        // Four arbiters agree, which is the required lead. Only the faulty party is refuted.
        let findings = bisection.judged([arbiter_state; 4], 4);
        assert_eq!(findings, Some([Finding::Refuted, Finding::NOT_REFUTED]));
    }
}
