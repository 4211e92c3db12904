//! Tests `clock::add_random_offset`, which gives a module's clock a per-unit offset.

use manyhands_passes::clock::add_random_offset;
use manyhands_sandbox::{Program, Unit};

use crate::fixtures::{TOUR_RUST, inline_bytes, load, output_text, outputs, run_default, unit};
use crate::programs::rust_unit;

const SECOND_NS: u64 = 1_000_000_000;

/// Reads the clock, sleeps until a deadline, and reads it again. Prints both times, and the
/// deadline as it is in memory afterwards.
const SLEEPER: &str = r#"(module
  (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "clock_time_get" (func $now (param i32 i64 i32) (result i32)))
  (import "wasi_snapshot_preview1" "poll_oneoff" (func $poll (param i32 i32 i32 i32) (result i32)))
  (memory (export "memory") 1)
  (func $check (param i32) (if (local.get 0) (then unreachable)))
  (func (export "_start")
    (call $check (call $now (i32.const 0) (i64.const 1) (i32.const 0)))
    ;; The subscription at address 100 has an absolute deadline, five seconds from now.
    (i64.store (i32.const 124) (i64.add (i64.load (i32.const 0)) (i64.const 5000000000)))
    (i32.store16 (i32.const 140) (i32.const 1))
    (call $check (call $poll (i32.const 100) (i32.const 200) (i32.const 1) (i32.const 300)))
    (call $check (call $now (i32.const 1) (i64.const 1) (i32.const 8)))
    (i64.store (i32.const 16) (i64.load (i32.const 124)))
    (i32.store (i32.const 404) (i32.const 24))
    (call $check (call $write (i32.const 1) (i32.const 400) (i32.const 1) (i32.const 408)))))"#;

fn load_with_clock_offset(wasm: &[u8]) -> Program {
    load(&add_random_offset(wasm).unwrap().expect("the module reads a clock"))
}

fn times(program: &Program, seed: u8) -> [u64; 3] {
    let report = run_default(program, Unit { seed: [seed; 32], ..unit() });
    let stdout = inline_bytes(&outputs(&report)[0]);
    std::array::from_fn(|i| u64::from_le_bytes(stdout[i * 8..i * 8 + 8].try_into().unwrap()))
}

#[test]
fn each_unit_has_a_distinct_clock_that_also_applies_to_sleeps() {
    let program = load_with_clock_offset(&wat::parse_str(SLEEPER).unwrap());
    let mut start_times = Vec::new();
    for seed in 0..20 {
        let [start, end, deadline] = times(&program, seed);
        assert_eq!(times(&program, seed), [start, end, deadline], "replicas agree");
        assert_eq!(deadline, start + 5 * SECOND_NS, "the subscription in memory is unchanged");
        assert!((deadline..deadline + SECOND_NS).contains(&end), "from {start} to {end}");
        // From 2020 to 2037.
        assert!((1_577_836_800..2_114_380_800).contains(&(start / SECOND_NS)), "{start}");
        start_times.push(start / SECOND_NS);
    }
    start_times.sort_unstable();
    start_times.dedup();
    assert_eq!(start_times.len(), 20, "{start_times:?}");
}

/// Uses a real compiler's output, whose functions reference each other in every possible way.
#[test]
fn rewritten_module_computes_the_same_outputs() {
    let original = run_default(&load(TOUR_RUST), rust_unit("plain"));
    let report = run_default(&load_with_clock_offset(TOUR_RUST), rust_unit("plain"));
    let names = |report| outputs(report).iter().map(|out| out.name.clone()).collect::<Vec<_>>();
    assert_eq!(names(&report), names(&original));
    for name in ["out/blob", "out/deep/er/counts"] {
        assert_eq!(output_text(&report, name), output_text(&original, name), "{name}");
    }
    let stdout = output_text(&report, "stdout");
    assert!(stdout.contains("elapsed: 5.00"), "{stdout}");
}

#[test]
fn module_without_clock_calls_is_left_unchanged() {
    let wasm = wat::parse_str(r#"(module (memory (export "memory") 1) (func (export "_start")))"#);
    assert_eq!(add_random_offset(&wasm.unwrap()).unwrap(), None);
    assert!(add_random_offset(b"no module").is_err());
}
