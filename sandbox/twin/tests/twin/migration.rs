//! Moving a step program between code generators does not change its state at any step.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock, Mutex};
use std::time::Duration;

use manyhands_prepare::{Kind, prepare};
use manyhands_sandbox::{
    CheckpointPlan, Control, Outcome, Program, Requests, RunEvent, RunReport, Sandbox, Unit, run,
};
use manyhands_twin::{Case, CaseResult, Machine, corpus};
use proptest::prelude::{any, proptest};
use proptest::test_runner::Config;
use proptest::{collection, prop_assert_eq};

static NATIVE: LazyLock<Sandbox> = LazyLock::new(|| Machine::Native.sandbox().unwrap());
static PULLEY: LazyLock<Sandbox> = LazyLock::new(|| Machine::Pulley.sandbox().unwrap());

/// A guest, compiled for both machines.
struct Guest {
    unit: Unit,
    native: Program,
    pulley: Program,
}

impl Guest {
    fn new(case: Case) -> Self {
        let prepared = prepare(&case.wasm).unwrap();
        let load = |sandbox: &Sandbox| {
            sandbox.load(&prepared.digest, || Ok(prepared.bytes.clone())).unwrap()
        };
        Self { unit: case.unit, native: load(&NATIVE), pulley: load(&PULLEY) }
    }
}

type States = BTreeMap<u64, [u8; 32]>;

/// Runs one segment, records the state hash after every step, and drains after `steps_max` steps.
fn run_segment(
    program: &Program,
    unit: &Unit,
    folder: &Path,
    resume: Option<PathBuf>,
    steps_max: usize,
) -> (RunReport, States) {
    let requests = Arc::new(Requests::default());
    let states = Arc::new(Mutex::new(States::new()));
    let (drain_handle, recorder) = (Arc::clone(&requests), Arc::clone(&states));
    let control = Control {
        requests,
        checkpoints: Some(CheckpointPlan { folder: folder.to_owned(), interval: Duration::ZERO }),
        resume,
        wants_state_hash: true,
        on_event: Some(Box::new(move |event| {
            if let RunEvent::Checkpointed { checkpointed: state, .. } = event {
                let mut states = recorder.lock().unwrap();
                states.insert(state.step, state.state_hash);
                if states.len() == steps_max {
                    drain_handle.drain();
                }
            }
        })),
        ..Control::default()
    };
    let report = run(program, unit.clone(), control);
    let mut states = states.lock().unwrap().clone();
    if let Outcome::Drained(last) = &report.outcome {
        states.insert(last.step, last.state_hash);
    }
    (report, states)
}

/// Runs the `(use Pulley, steps)` segments in turn, and then the remainder natively.
fn run_migrating(guest: &Guest, segments: &[(bool, usize)]) -> (RunReport, States) {
    let folder = tempfile::tempdir().unwrap();
    let mut states = States::new();
    let mut resume = None;
    for &(on_pulley, length) in segments {
        let program = if on_pulley { &guest.pulley } else { &guest.native };
        let (report, hashes) =
            run_segment(program, &guest.unit, folder.path(), resume.take(), length);
        states.extend(hashes);
        let Outcome::Drained(checkpointed) = report.outcome else { return (report, states) };
        // Simulate a move to another machine, which has a different folder.
        let path = folder.path().join(format!("moved-{}", checkpointed.step));
        fs::rename(checkpointed.path, &path).unwrap();
        resume = Some(path);
    }
    let (report, hashes) =
        run_segment(&guest.native, &guest.unit, folder.path(), resume, usize::MAX);
    states.extend(hashes);
    (report, states)
}

/// The step programs of the corpus, each with the result and states of an uninterrupted run.
static GUESTS: LazyLock<Vec<(Guest, CaseResult, States)>> = LazyLock::new(|| {
    let names = ["programs/walk", "programs/mersenne-1277", "programs/collatz-200000"];
    let programs = corpus::programs().into_iter().filter(|c| names.contains(&c.name.as_str()));
    // Generated guests run few steps, but hold floats in globals and in memory.
    let generated = (0..240).step_by(2).map(corpus::smith);
    let is_step_program =
        |case: &Case| prepare(&case.wasm).is_ok_and(|p| p.report.kind == Kind::Step);
    programs
        .chain(generated)
        .filter(is_step_program)
        .map(|case| {
            let guest = Guest::new(case);
            let folder = tempfile::tempdir().unwrap();
            let (report, states) =
                run_segment(&guest.native, &guest.unit, folder.path(), None, usize::MAX);
            (guest, CaseResult::from_report(&report), states)
        })
        .filter(|(_, _, states)| !states.is_empty())
        .collect()
});

proptest! {
    #![proptest_config(Config { cases: 48, failure_persistence: None, ..Config::default() })]

    #[test]
    fn migration_preserves_the_state_at_every_step(
        index in any::<proptest::sample::Index>(),
        segments in collection::vec((any::<bool>(), 1usize..40), 1..5),
    ) {
        let (guest, expected, expected_states) = index.get(&GUESTS);
        let (report, states) = run_migrating(guest, &segments);
        prop_assert_eq!(&states, expected_states);
        prop_assert_eq!(&CaseResult::from_report(&report), expected);
    }
}

/// Also checks that there are enough guests with intermediate states for the test above.
#[test]
fn checkpointing_does_not_change_the_result() {
    assert!(GUESTS.len() > 20, "{} guests", GUESTS.len());
    for (guest, expected, states) in GUESTS.iter() {
        let control = Control { wants_state_hash: true, ..Control::default() };
        let report = run(&guest.pulley, guest.unit.clone(), control);
        assert_eq!(&CaseResult::from_report(&report), expected);
        assert!(!states.is_empty());
    }
}
