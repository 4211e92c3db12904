//! Tests of WebAssembly exceptions: results, uncaught exceptions, and the exception heap.

use manyhands_sandbox::{AppErrorKind, HostErrorKind, Program, Trap, Unit};

use crate::fixtures::{
    app_error, command, host_error, load, output_text, outputs, run_default, unit,
};

/// `guests/throws.cpp`, compiled with the standard and with the legacy exception encoding.
const THROWS: [&[u8]; 2] = [
    include_bytes!("../../../guests/throws.wasm"),
    include_bytes!("../../../guests/throws-older.wasm"),
];

/// The expected checksums come from V8, which runs the legacy encoding natively.
#[test]
fn clang_exceptions_match_v8() {
    for wasm in THROWS {
        let program = load(wasm);
        for (count, checksum) in [("20", "1005839499\n"), ("50", "1190326413\n")] {
            let args = ["throws", count].map(str::to_owned).to_vec();
            let report = run_default(&program, Unit { args, ..unit() });
            assert_eq!(output_text(&report, "stdout"), checksum);
        }
    }
}

#[test]
fn uncaught_exception_is_an_app_error() {
    for wasm in THROWS {
        let args = ["throws", "7", "end"].map(str::to_owned).to_vec();
        let report = run_default(&load(wasm), Unit { args, ..unit() });
        let error = app_error(&report);
        assert_eq!(error.kind, AppErrorKind::Trap(Trap::Uncaught));
        assert_eq!(error.to_string(), "the program threw an exception that nothing caught");
        assert!(report.usage.work > 10_000, "work is still counted: {}", report.usage.work);
    }
}

#[test]
fn throwing_null_traps() {
    let report = run_default(&command("", "(throw_ref (ref.null exn))"), unit());
    assert_eq!(app_error(&report).kind, AppErrorKind::Trap(Trap::NullException));
}

/// A command that throws `count` exceptions, and holds the last `live` of them in a table.
fn thrower(count: u32, live: u32) -> Program {
    let declarations = format!("(tag $t (param i64 i64)) (table $live {live} exnref)");
    let body = format!(
        "(local $i i32) (local $caught exnref)
        (loop $next
            (block $to (result i64 i64 exnref)
                (try_table (catch_ref $t $to) (throw $t (i64.const 1) (i64.const 2)))
                unreachable)
            (local.set $caught) drop drop
            (table.set $live (i32.rem_u (local.get $i) (i32.const {live})) (local.get $caught))
            (local.set $i (i32.add (local.get $i) (i32.const 1)))
            (br_if $next (i32.lt_u (local.get $i) (i32.const {count}))))"
    );
    command(&declarations, &body)
}

/// Throws far more exceptions than fit into the heap together.
#[test]
fn dead_exceptions_are_collected() {
    assert!(outputs(&run_default(&thrower(2_000_000, 1_000), unit())).is_empty());
}

/// The capacity of the exception heap depends on the engine, so exhausting it is not a result.
#[test]
fn full_exception_heap_is_a_host_error() {
    let report = run_default(&thrower(1_000_000, 1_000_000), unit());
    assert_eq!(host_error(&report).kind, HostErrorKind::Memory, "{:?}", report.outcome);
}
