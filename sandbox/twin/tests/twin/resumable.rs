//! The resumable form of a program has the same result as the original, wherever it is suspended.

use std::sync::LazyLock;
use std::thread;

use manyhands_passes::optimise::optimise;
use manyhands_passes::resumable;
use manyhands_prepare::{Refusal, prepare};
use manyhands_sandbox::{
    AppErrorKind, Control, Outcome, Program, RunReport, Sandbox, Trap, check_with_interruption, run,
};
use manyhands_test_support::campaign_size;
use manyhands_twin::{Case, CaseResult, corpus};

static SANDBOX: LazyLock<Sandbox> = LazyLock::new(|| Sandbox::new(None).unwrap());

fn load(wasm: &[u8]) -> Program {
    let prepared = prepare(wasm).unwrap();
    SANDBOX.load(&prepared.digest, || Ok(prepared.bytes)).unwrap()
}

/// Runs the resumable form without and with an interruption, and returns the first report.
fn run_resumable(case: &Case, step_work: u32) -> Result<RunReport, Refusal> {
    let program = load(&resumable::transform(&case.wasm, step_work)?);
    let folder = tempfile::tempdir().unwrap();
    let (report, ..) = check_with_interruption(&program, &case.unit, folder.path());
    assert!(report.is_reproducible, "{}: {:?}", case.name, report.first.outcome);
    Ok(report.first)
}

/// Asserts that both forms have the same result, and returns the number of steps.
fn compare(case: &Case, step_work: u32) -> Result<u64, Refusal> {
    let actual = run_resumable(case, step_work)?;
    let expected = run(&load(&case.wasm), case.unit.clone(), Control::default());
    let is_same = match (&actual.outcome, &expected.outcome) {
        (Outcome::Success(actual), Outcome::Success(expected)) => actual == expected,
        (Outcome::AppError(actual), Outcome::AppError(expected)) => actual.kind == expected.kind,
        _ => false,
    };
    let results = [&actual, &expected].map(CaseResult::from_report);
    assert!(is_same && actual.log == expected.log, "{}, {step_work}: {results:?}", case.name);
    Ok(actual.usage.steps)
}

/// Compares the guests, each with a different step length, and counts those that were suspended
/// more than once.
fn count_suspended(seeds: u64, guest: fn(u64) -> Case) -> usize {
    let count_half = |first: u64| {
        let steps = (first..seeds).step_by(2).map(|seed| {
            let step_work = u32::try_from(seed * 7_919 % 300).unwrap();
            compare(&guest(seed), step_work)
        });
        steps.filter(|steps| steps.as_ref().is_ok_and(|count| *count > 2)).count()
    };
    thread::scope(|scope| {
        let other = scope.spawn(|| count_half(1));
        count_half(0) + other.join().unwrap()
    })
}

#[test]
fn generated_control_flow_keeps_its_result() {
    let seeds = campaign_size(100, 300);
    assert_eq!(count_suspended(seeds, |seed| corpus::control_flow(10_000 + seed)) as u64, seeds);
}

fn with_sparse_polls(mut case: Case, short_functions: &[&str]) -> Case {
    resumable::mark_for_sparse_polls(&mut case.wasm, short_functions);
    case
}

#[test]
fn generated_control_flow_keeps_its_result_with_sparse_polls() {
    let seeds = campaign_size(100, 2_000);
    let guest = |seed| with_sparse_polls(corpus::control_flow(seed), &["f3"]);
    assert!(count_suspended(seeds, guest) as u64 > seeds * 3 / 4);
}

#[test]
fn generated_scans_keep_their_result() {
    let seeds = campaign_size(100, 2_000);
    assert!(count_suspended(seeds, corpus::idioms) as u64 > seeds * 9 / 10);
}

/// These bytes enter job digests. Once they are released, a change needs a new version.
#[test]
fn sparse_polls_keep_their_bytes() {
    let mut hasher = blake3::Hasher::new();
    for guest in ["graphs", "throws", "tour-rust"] {
        let path = format!("{}/../guests/{guest}.wasm", env!("CARGO_MANIFEST_DIR"));
        let case =
            with_sparse_polls(Case::new(guest.into(), std::fs::read(path).unwrap()), &["malloc"]);
        hasher.update(&resumable::transform(&case.wasm, resumable::STEP_WORK).unwrap());
    }
    assert_eq!(&hasher.finalize().to_hex()[..16], "5a2b82243fa00629");
}

#[test]
fn optimised_idioms_keep_their_result() {
    for case in (0..campaign_size(100, 2_000)).map(corpus::idioms) {
        let result = |wasm: &[u8]| {
            CaseResult::from_report(&run(&load(wasm), case.unit.clone(), Control::default()))
        };
        assert_eq!(result(&optimise(&case.wasm).unwrap()), result(&case.wasm), "{}", case.name);
    }
}

#[test]
#[ignore = "takes several minutes"]
fn ten_thousand_generated_modules() {
    // About one guest in a thousand is suspended fewer than two times.
    assert!(count_suspended(10_100, corpus::control_flow) >= 10_000);
}

/// Odd seeds give commands that stay within their memory. Many are refused for changing a table.
#[test]
fn wasm_smith_commands_keep_their_result() {
    let seeds = campaign_size(150, 400);
    let plain = count_suspended(seeds, |seed| corpus::smith(2 * seed + 1));
    let throwing = count_suspended(seeds, |seed| corpus::throwing(2 * seed + 1));
    let (plain_min, throwing_min) = campaign_size((7, 1), (20, 5));
    assert!(plain > plain_min && throwing > throwing_min, "{plain} and {throwing}");
}

#[test]
fn real_programs_keep_their_result() {
    let steps = corpus::programs().into_iter().map(|case| compare(&case, 20_000).unwrap());
    assert!(steps.filter(|steps| *steps > 2).count() > 3);
}

#[test]
fn real_programs_keep_their_result_with_sparse_polls() {
    let cases = corpus::programs().into_iter().step_by(campaign_size(3, 1));
    let cases = cases.map(|case| with_sparse_polls(case, &["malloc"]));
    assert!(cases.filter(|case| compare(case, 20_000).unwrap() > 2).count() > 2);
}

fn command(declarations: &str) -> Case {
    let text = format!(r#"(module (memory (export "memory") 1) {declarations})"#);
    Case::new("command".to_owned(), wat::parse_str(text).unwrap())
}

const RECURSION: &str = r#"
    (func $descend (param i64) (result i64)
        (if (result i64) (i64.eqz (local.get 0)) (then (i64.const 0))
            (else (i64.add (call $descend (i64.sub (local.get 0) (i64.const 1))) (local.get 0)))))
    (func (export "_start")
        (if (i64.ne (call $descend (i64.const 200000)) (i64.const 20000100000)) (then unreachable))
        (if (i32.ne (memory.grow (i32.const 2)) (i32.const 1)) (then unreachable))
        (if (i64.ne (i64.load (i32.const 65536)) (i64.const 0)) (then unreachable)))"#;

#[test]
fn deep_stack_grows_hidden_memory_and_is_saved_less_often() {
    let report = run_resumable(&command(RECURSION), 100_000).unwrap();
    assert!(matches!(report.outcome, Outcome::Success(_)), "{:?}", report.outcome);
    assert!((2..14).contains(&report.usage.steps), "{}", report.usage.steps);
}

#[test]
fn stack_beyond_the_memory_limit_fails_and_names_the_limit() {
    let mut case = command(RECURSION);
    case.unit.limits.memory_bytes = 5 << 16;
    let Outcome::AppError(error) = run_resumable(&case, 1_000_000).unwrap().outcome else {
        panic!("the saved frames should exceed the memory limit");
    };
    assert_eq!(error.kind, AppErrorKind::Trap(Trap::Unreachable));
    assert_eq!(error.memory_limit_bytes, Some(5 << 16));
}

#[test]
fn bulk_memory_counts_by_its_length() {
    let case = command(
        r#"(func (export "_start") (local i32) (loop
            (memory.fill (i32.const 0) (local.get 0) (i32.const 65536))
            (br_if 0
                (i32.ne (local.tee 0 (i32.add (local.get 0) (i32.const 1))) (i32.const 50)))))"#,
    );
    assert_eq!(compare(&case, 5_000), Ok(50));
}

/// Repeats a call of `$work` 50 times, and returns the number of steps with sparse polls.
fn sparse_steps(declarations: &str, step_work: u32) -> u64 {
    let case = command(&format!(
        r#"{declarations} (func (export "_start") (local i32) (loop (call $work (i32.const 8000))
            (br_if 0
                (i32.ne (local.tee 0 (i32.add (local.get 0) (i32.const 1))) (i32.const 50)))))"#
    ));
    compare(&with_sparse_polls(case, &["short*"]), step_work).unwrap()
}

const COUNT_DOWN: &str = "(local.tee 0 (i32.sub (local.get 0) (i32.const 8)))";

#[test]
fn scan_is_charged_at_every_exit_and_never_suspended() {
    for exit in [
        format!("(br_if 0 {COUNT_DOWN})"),
        format!("(br_if 1 (i32.eqz {COUNT_DOWN})) (br 0)"),
        format!("(br_if 0 {COUNT_DOWN}) (return)"),
    ] {
        let work = format!(
            "(func $work (param i32) (block (loop (drop (i64.load (local.get 0))) {exit})))"
        );
        assert_eq!(sparse_steps(&work, 1_000), 50, "{exit}");
        assert!((2..6).contains(&sparse_steps(&work, 50_000)), "{exit}");
    }
}

#[test]
fn other_loops_and_recursion_have_sparse_polls() {
    for code in [
        format!("(loop (br_if 0 {COUNT_DOWN}))"),
        format!("(if {COUNT_DOWN} (then (call $work (local.get 0))))"),
        format!("(if {COUNT_DOWN} (then (call_indirect (param i32) (local.get 0) (i32.const 0))))"),
    ] {
        let work = format!("(table funcref (elem $work)) (func $work (param i32) {code})");
        assert!(sparse_steps(&work, 1_000) > 200, "{code}");
    }
}

#[test]
fn step_ends_only_after_a_short_function() {
    let work = format!(
        "(func $work (param i32) (call $shortest (local.get 0)))
        (func $shortest (param i32) (call $long (local.get 0)))
        (func $long (param i32) (loop (br_if 0 {COUNT_DOWN})))"
    );
    assert_eq!(sparse_steps(&work, 1_000), 50);
}

#[test]
fn start_function_runs_once() {
    let case = command(
        r#"(global (mut i32) (i32.const 0)) (start $once)
        (func $once (global.set 0 (i32.add (global.get 0) (i32.const 1))))
        (func (export "_start") (local i32)
            (loop (br_if 0
                (i32.ne (local.tee 0 (i32.add (local.get 0) (i32.const 1))) (i32.const 99))))
            (if (i32.ne (global.get 0) (i32.const 1)) (then unreachable)))"#,
    );
    assert!(compare(&case, 100).unwrap() > 2);
}

#[test]
fn program_that_changes_a_table_is_refused() {
    let case = command(
        r#"(table 1 funcref) (func (export "_start") (table.set (i32.const 0) (ref.null func)))"#,
    );
    assert!(matches!(compare(&case, 100), Err(Refusal::NotCheckpointable { .. })));
}
