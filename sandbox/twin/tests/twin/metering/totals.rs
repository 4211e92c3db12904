//! Tests the final work count after a return, exit or trap, and that a guest cannot forge it.

use manyhands_prepare::{PROFILE, Refusal, abi, prepare};
use wasmparser::{Parser, Payload};

use super::comparison::{assert_equal_counts, compare_wat};

const PRELUDE: &str = r#"(memory (export "memory") 1) (global (mut i32) (i32.const 0))"#;
const INCREMENT: &str = "(local.set $i (i32.add (local.get $i) (i32.const 1)))";

#[test]
fn recursive_calls_are_counted() {
    let runs = assert_equal_counts(&format!(
        r#"(module {PRELUDE}
        (func $fib (param i32) (result i32)
            (if (result i32) (i32.lt_u (local.get 0) (i32.const 2))
                (then (local.get 0))
                (else (i32.add (call $fib (i32.sub (local.get 0) (i32.const 1)))
                    (call $fib (i32.sub (local.get 0) (i32.const 2)))))))
        (func (export "_start") (i32.store (i32.const 0) (call $fib (i32.const 11)))))"#
    ));
    // Of 287 calls, 144 are base cases: entry, comparison and `if`. The others add two
    // subtractions, two calls and a sum. `_start` costs an entry, a call and a store.
    assert_eq!(runs.metered.work, 144 * 3 + 143 * 8 + 3);
}

#[test]
fn straight_line_code_with_multiple_results_is_counted() {
    let runs = assert_equal_counts(&format!(
        r#"(module {PRELUDE}
        (func $two (result i32 i32) (br_if 0 (i32.const 1) (i32.const 2) (i32.const 0)))
        (func (export "_start") (call $two) drop drop
            (drop (f64.div (f64.const 2) (f64.const 3)))))"#
    ));
    assert_eq!(runs.metered.work, (1 + 1) + (1 + 1 + 4));
}

/// The program calls `proc_exit` from a nested call inside a loop.
#[test]
fn exit_flushes_all_work() {
    let runs = compare_wat(&format!(
        r#"(module
        (import "wasi_snapshot_preview1" "proc_exit" (func $exit (param i32)))
        {PRELUDE}
        (func $quit (param i32) (call $exit (local.get 0)) unreachable)
        (func $work (local $i i32)
            (loop {INCREMENT}
                (if (i32.eq (local.get $i) (i32.const 33))
                    (then (call $quit (i32.const 3)) unreachable))
                (br_if 0 (i32.ne (local.get $i) (i32.const 50)))))
        (func (export "_start") (if (i32.eqz (global.get 0)) (then (call $work) unreachable))))"#
    ));
    assert_eq!(runs.metered.trap.as_deref(), Some("exit 3"));
    assert_eq!(runs.metered, runs.naive);
    assert_eq!(runs.settled, 2);
}

/// At a trap, work that the active calls have not flushed is lost, but nothing is counted twice.
#[test]
fn trap_loses_only_unflushed_work() {
    let runs = compare_wat(&format!(
        r#"(module {PRELUDE}
        (func $done (local $i i32)
            (loop {INCREMENT} (br_if 0 (i32.ne (local.get $i) (i32.const 50)))))
        (func (export "_start") (local $i i32) (call $done)
            (loop {INCREMENT}
                (drop (i32.div_u (i32.const 1) (i32.sub (local.get $i) (i32.const 20))))
                (br_if 0 (i32.ne (local.get $i) (i32.const 50))))))"#
    ));
    assert!(runs.metered.trap.is_some());
    assert_eq!(runs.metered.trap, runs.naive.trap);
    // Only `$done` is counted: its entry, and 50 times an addition, a comparison and a branch.
    assert_eq!(runs.metered.work, 1 + 50 * 3);
    assert!(runs.naive.work > runs.metered.work);
}

const STEP: &str = r#"(module (memory (export "memory") 1)
    (func (export "manyhands_step") (result i32) (local $i i32)
        (loop (local.set $i (i32.add (local.get $i) (i32.const 1)))
            (br_if 0 (i32.ne (local.get $i) (i32.const 9))))
        (i32.const 1)))"#;

/// A guest must not be able to set its own work count.
#[test]
fn module_that_exports_the_counter_name_is_refused() {
    let assert_refused = |wat: &str| {
        let error = prepare(&wat::parse_str(wat).unwrap()).unwrap_err();
        let is_reserved = matches!(&error, Refusal::ReservedName { name, .. } if name == abi::WORK);
        assert!(is_reserved, "{error}: {wat}");
    };
    let forged = r#"(global $w (export "manyhands:work") (mut i64) (i64.const 0))"#;
    let module_with = |code: &str| STEP.replace("(func (export", &format!("{code} (func (export"));
    assert_refused(&module_with(forged));
    assert_refused(&module_with(r#"(func (export "manyhands:work"))"#));
    assert_refused(&module_with(&format!("{forged} (func (global.set $w (i64.const 99)))")));
}

/// Flips each bit of the metering code in turn.
#[test]
fn tampered_metering_is_refused() {
    let prepared = prepare(&wat::parse_str(STEP).unwrap()).unwrap().bytes;
    let metering = metering_offsets(&prepared);
    assert!(metering.len() > 20, "{metering:?}");
    for offset in metering {
        for bit in 0..8 {
            let mut bytes = prepared.clone();
            bytes[offset] ^= 1 << bit;
            assert!(
                prepare(&bytes).is_err(),
                "accepted with bit {bit} of byte {offset:#x} changed"
            );
        }
    }
}

/// The offsets of bytes that must be metering code, since the original has no `i64` and no global.
fn metering_offsets(wasm: &[u8]) -> Vec<usize> {
    let mut offsets = Vec::new();
    for payload in Parser::new(0).parse_all(wasm) {
        match payload.unwrap() {
            Payload::GlobalSection(globals) => {
                offsets.extend(globals.original_position()..globals.range().end);
            }
            Payload::CodeSectionEntry(body) => {
                let mut operators = body.get_operators_reader().unwrap();
                while !operators.eof() {
                    let (operator, start) = operators.read_with_offset().unwrap();
                    let name = format!("{operator:?}");
                    if name.starts_with("I64") || name.starts_with("Global") {
                        offsets.extend(start..operators.original_position());
                    }
                }
            }
            _ => {}
        }
    }
    offsets
}

/// Changing what is counted requires a new sandbox profile, and an update of this test.
#[test]
fn work_count_is_pinned_to_the_profile() {
    let runs = assert_equal_counts(&format!(
        r#"(module {PRELUDE} (func (export "_start") (local $i i32)
            (loop {INCREMENT} (br_if 0 (i32.ne (local.get $i) (i32.const 9))))
            (global.set 0 (i32.div_u (global.get 0) (i32.const 3)))))"#
    ));
    assert_eq!((PROFILE, runs.metered.work), (2, 1 + 9 * 3 + 6));
}
