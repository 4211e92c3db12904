//! A guest can call any import with any arguments without making the sandbox panic.

use manyhands_prepare::abi::{self, Value};
use manyhands_sandbox::{AppErrorKind, Input, Limit, Outcome, Program, Unit};
use proptest::prelude::{Just, Strategy, any, prop_oneof, proptest};
use proptest::test_runner::Config;
use proptest::{collection, prop_assert};

use crate::fixtures::{app_error, load_wat, output_text, outputs, run_default, unit};

/// Declares all allowed imports, as `$f0`, `$f1` and so on.
fn imports() -> String {
    let import = |(index, signature): (usize, &abi::Signature)| {
        let params: String = signature.params.iter().map(|p| wat_type(*p)).collect();
        let results: String = signature.results.iter().map(|r| wat_type(*r)).collect();
        format!(
            r#"(import "{}" "{}" (func $f{index} (param {params}) (result {results})))"#,
            signature.module, signature.name
        )
    };
    abi::IMPORTS.iter().enumerate().map(import).collect()
}

fn wat_type(value: Value) -> &'static str {
    match value {
        Value::I32 => "i32 ",
        Value::I64 => "i64 ",
    }
}

/// A call of import `index`, with `arguments` truncated to its parameter types.
fn call(index: usize, arguments: &[u64]) -> String {
    let signature = &abi::IMPORTS[index];
    let constants: String = signature
        .params
        .iter()
        .zip(arguments)
        .map(|(ty, value)| match ty {
            Value::I32 => format!("(i32.const {}) ", value & 0xffff_ffff),
            Value::I64 => format!("(i64.const {value}) "),
        })
        .collect();
    match signature.results {
        [] => format!("(call $f{index} {constants})"),
        _ => format!("(drop (call $f{index} {constants}))"),
    }
}

fn program(calls: &str) -> Program {
    let wat = format!(
        r#"(module {} (memory (export "memory") 1)
            (data (i32.const 0) "out/x\00in/y\00../z\00/abs\00tmp/a/b/c\00\ff\fe")
            (data (i32.const 64) "\00\00\00\00\05\00\00\00\40\00\00\00\ff\ff\ff\ff")
            (func (export "_start") {calls}))"#,
        imports()
    );
    load_wat(wat)
}

/// Calls every import, with the type that preparation allows, and with all arguments zero.
#[test]
fn every_allowed_import_is_linked() {
    let calls: String = abi::IMPORTS
        .iter()
        .enumerate()
        .filter(|(_, signature)| signature.name != "proc_exit")
        .map(|(index, _)| call(index, &[0; 9]))
        .collect();
    outputs(&run_default(&program(&calls), unit()));
}

/// Edge values for pointers, lengths, descriptors, flags and sizes.
fn argument() -> impl Strategy<Value = u64> {
    prop_oneof![
        4 => 0u64..12,
        2 => Just(64u64),
        1 => 0u64..70_000,
        1 => (0u64..16).prop_map(|n| 65_536 - n),
        1 => (0u64..16).prop_map(|n| 0xffff_ffff - n),
        1 => Just(u64::MAX),
        1 => any::<u64>(),
    ]
}

proptest! {
    #![proptest_config(Config { cases: 40, failure_persistence: None, ..Config::default() })]

    #[test]
    fn random_calls_give_a_reproducible_result(
        calls in collection::vec((0..abi::IMPORTS.len(), collection::vec(argument(), 9)), 40),
    ) {
        let calls: String = calls
            .iter()
            .filter(|(index, _)| abi::IMPORTS[*index].name != "proc_exit")
            .map(|(index, arguments)| call(*index, arguments))
            .collect();
        let mut unit = unit();
        unit.inputs = vec![Input::new("y", "input")];
        unit.limits.output_bytes = 100_000;
        unit.limits.scratch_bytes = 100_000;
        let program = program(&calls);
        let (first, second) = (run_default(&program, unit.clone()), run_default(&program, unit));
        match (&first.outcome, &second.outcome) {
            (Outcome::Success(a), Outcome::Success(b)) => prop_assert!(a == b),
            (Outcome::AppError(a), Outcome::AppError(b)) => prop_assert!(a == b),
            other => prop_assert!(false, "{other:?}"),
        }
    }
}

const OPEN_IMPORTS: &str = r#"
    (import "wasi_snapshot_preview1" "path_open"
        (func $open (param i32 i32 i32 i32 i32 i64 i64 i32 i32) (result i32)))
    (import "wasi_snapshot_preview1" "fd_write"
        (func $write (param i32 i32 i32 i32) (result i32)))"#;

/// Opens `path` relative to descriptor `fd`, and returns the errno.
fn open(fd: u32, path: &str, oflags: u32, rights: u64) -> u8 {
    let wat = format!(
        r#"(module {OPEN_IMPORTS} (memory (export "memory") 1)
            (data (i32.const 256) "{path}")
            (data (i32.const 0) "\10\00\00\00\01\00\00\00")
            (func (export "_start")
                (i32.store (i32.const 16) (call $open (i32.const {fd}) (i32.const 0)
                    (i32.const 256) (i32.const {length}) (i32.const {oflags}) (i64.const {rights})
                    (i64.const 0) (i32.const 0) (i32.const 32)))
                (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 64)))))"#,
        length = path.len()
    );
    let unit = Unit { inputs: vec![Input::new("a/y", "input")], ..unit() };
    let report = run_default(&load_wat(wat), unit);
    output_text(&report, "stdout").as_bytes()[0]
}

#[test]
fn paths_stay_below_their_directory() {
    let (ok, exist, noent, notdir, rofs, notcapable) = (0, 20, 44, 54, 69, 76);
    let (read, write, create) = (2, 64, 1);
    for (fd, path, oflags, rights, expected) in [
        (3, "a/y", 0, read, ok),
        (6, "in/a/y", 0, read, ok),
        (6, "in/a/../a/./y", 0, read, ok),
        (3, "..", 0, read, notcapable),
        (3, "../out", 0, read, notcapable),
        (3, "a/../../out/x", create, write, notcapable),
        (6, "../etc/passwd", 0, read, notcapable),
        (3, "/in/a/y", 0, read, notcapable),
        (3, "", 0, read, noent),
        (3, "a/y/", 0, read, notdir),
        (3, "a/y/z", 0, read, notdir),
        (3, "missing/../a/y", 0, read, noent),
        (3, "a/y", 0, write, rofs),
        (3, "a/new", create, write, rofs),
        (6, "new", create, write, rofs),
        (6, "out/new", create, write, ok),
        (4, "new", create, write, ok),
        (3, "a/y", create | 4, read, exist),
        (3, "a/y", 2, read, notdir),
    ] {
        assert_eq!(open(fd, path, oflags, rights), expected, "{fd} {path:?}");
    }
}

/// A panic in the sandbox would be reported as a host error instead.
#[test]
fn stack_overflow_does_not_crash_the_process() {
    let wat = r#"(module (memory (export "memory") 1)
        (func $f (param i64 i64 i64 i64) (result i64)
            (i64.add (call $f (local.get 0) (local.get 1) (local.get 2) (local.get 3))
                (local.get 3)))
        (func (export "_start")
            (drop (call $f (i64.const 1) (i64.const 2) (i64.const 3) (i64.const 4)))))"#;
    let program = load_wat(wat);
    for _ in 0..3 {
        let report = run_default(&program, unit());
        assert_eq!(app_error(&report).kind, AppErrorKind::Limit(Limit::Calls));
    }
}
