//! Tests of resource limits, traps and exit codes.

use manyhands_sandbox::{AppErrorKind, HostErrorKind, Input, Limit, Limits, Trap, Unit};

use crate::fixtures::{app_error, command, host_error, output_text, outputs, run_default, unit};

/// Imports, helpers and data for guests that write files. `$create` creates a file called `name` in
/// descriptor 4 (`/out`) or 5 (`/tmp`).
const FILES: &str = r#"
    (import "wasi_snapshot_preview1" "path_open"
        (func $open (param i32 i32 i32 i32 i32 i64 i64 i32 i32) (result i32)))
    (import "wasi_snapshot_preview1" "path_create_directory"
        (func $mkdir (param i32 i32 i32) (result i32)))
    (import "wasi_snapshot_preview1" "fd_close" (func $close (param i32) (result i32)))
    (import "wasi_snapshot_preview1" "fd_filestat_set_size"
        (func $set_size (param i32 i64) (result i32)))
    (import "wasi_snapshot_preview1" "fd_pwrite"
        (func $pwrite (param i32 i32 i32 i64 i32) (result i32)))
    (import "wasi_snapshot_preview1" "fd_write"
        (func $write (param i32 i32 i32 i32) (result i32)))
    (func $check (param i32) (if (local.get 0) (then unreachable)))
    (func $create (param $dir i32) (result i32)
        (call $check (call $open (local.get $dir) (i32.const 0) (i32.const 0) (i32.const 4)
            (i32.const 1) (i64.const 66) (i64.const 0) (i32.const 0) (i32.const 64)))
        (i32.load (i32.const 64)))
    (data (i32.const 0) "name")
    (data (i32.const 16) "\00\01\00\00\00\10\00\00")
"#;

#[track_caller]
fn assert_fails(declarations: &str, body: &str, expected: AppErrorKind) {
    let program = command(declarations, body);
    let (first, second) =
        (run_default(&program, small_unit()), run_default(&program, small_unit()));
    assert_eq!(app_error(&first).kind, expected);
    assert_eq!(app_error(&first).digest(), app_error(&second).digest());
}

fn small_unit() -> Unit {
    let limits = Limits {
        memory_bytes: 2 << 16,
        output_bytes: 10_000,
        scratch_bytes: 20_000,
        files: 10,
        log_bytes: 100,
        cpu_ms: 1_000,
    };
    Unit { limits, ..unit() }
}

#[test]
fn each_trap_is_a_reproducible_app_error() {
    for (body, trap) in [
        ("unreachable", Trap::Unreachable),
        ("(drop (i32.load (i32.const 65536)))", Trap::MemoryOutOfBounds),
        ("(i64.store (i32.const -1) (i64.const 0))", Trap::MemoryOutOfBounds),
        ("(memory.fill (i32.const 65535) (i32.const 1) (i32.const 2))", Trap::MemoryOutOfBounds),
        ("(drop (i32.div_s (i32.const 1) (i32.const 0)))", Trap::DivisionByZero),
        ("(drop (i64.rem_u (i64.const 1) (i64.const 0)))", Trap::DivisionByZero),
        ("(drop (i32.div_s (i32.const 0x80000000) (i32.const -1)))", Trap::IntegerOverflow),
        ("(drop (i32.trunc_f32_s (f32.const 1e30)))", Trap::IntegerOverflow),
        ("(drop (i32.trunc_f32_s (f32.const nan)))", Trap::BadConversion),
    ] {
        assert_fails("", body, AppErrorKind::Trap(trap));
    }
    let table = "(table 3 funcref) (func $f (param i32)) (elem (i32.const 0) $f)";
    for (index, trap) in
        [(0, Trap::WrongSignature), (1, Trap::NullFunction), (3, Trap::TableOutOfBounds)]
    {
        let body = format!("(call_indirect (i32.const {index}))");
        assert_fails(table, &body, AppErrorKind::Trap(trap));
    }
}

#[test]
fn only_nonzero_exit_code_is_an_app_error() {
    let import = r#"(import "wasi_snapshot_preview1" "proc_exit" (func $exit (param i32)))"#;
    assert_fails(import, "(call $exit (i32.const 42))", AppErrorKind::Exit(42));
    assert_fails(import, "(call $exit (i32.const -1))", AppErrorKind::Exit(u32::MAX));
    let report =
        run_default(&command(import, "(call $exit (i32.const 0)) unreachable"), small_unit());
    assert!(outputs(&report).is_empty());
}

#[test]
fn growth_beyond_the_memory_limit_returns_minus_one() {
    for pages in [2, 65_535, 65_536, -1] {
        let body = format!(
            "(if (i32.ne (memory.grow (i32.const 1)) (i32.const 1)) (then unreachable))
             (if (i32.ne (memory.grow (i32.const {pages})) (i32.const -1)) (then unreachable))"
        );
        let report = run_default(&command("", &body), small_unit());
        assert!(outputs(&report).is_empty());
        assert_eq!(report.usage.memory_bytes_peak, 2 << 16);
    }
}

#[test]
fn failure_after_refused_allocation_names_the_limit_outside_the_digest() {
    let fail_after_growing = |pages: u32| {
        let body = format!("(drop (memory.grow (i32.const {pages}))) unreachable");
        app_error(&run_default(&command("", &body), small_unit())).clone()
    };
    let granted = fail_after_growing(1);
    assert!(!granted.to_string().contains("memory"), "{granted}");
    for pages in [2, 65_536] {
        let refused = fail_after_growing(pages);
        assert!(refused.to_string().ends_with("memory limit of 128 KiB"), "{refused}");
        assert_eq!(refused.digest(), granted.digest());
    }
}

#[test]
fn initial_memory_above_the_limit_fails() {
    let mut unit = small_unit();
    unit.limits.memory_bytes = 1;
    let report = run_default(&command("", ""), unit);
    assert_eq!(app_error(&report).kind, AppErrorKind::Limit(Limit::Memory));
}

/// The depth that a program reaches differs between machines, so the error must omit its log.
#[test]
fn infinite_recursion_exceeds_the_call_limit() {
    let program = command(
        "(func $f (param i64) (call $f (i64.const 1)) (call $f (i64.const 2)))",
        "(call $f (i64.const 0))",
    );
    let report = run_default(&program, small_unit());
    let error = app_error(&report);
    assert_eq!((error.kind, error.message.as_str()), (AppErrorKind::Limit(Limit::Calls), ""));
}

#[test]
fn output_and_file_size_limits_are_enforced() {
    // Each write is 4,096 bytes from address 256.
    let stdout_loop = "(loop
        (call $check (call $write (i32.const 1) (i32.const 16) (i32.const 1) (i32.const 64)))
        (br 0))";
    assert_fails(FILES, stdout_loop, AppErrorKind::Limit(Limit::OutputBytes));
    let file_loop = "(local $fd i32) (local.set $fd (call $create (i32.const 4))) (loop
        (call $check (call $write (local.get $fd) (i32.const 16) (i32.const 1) (i32.const 64)))
        (br 0))";
    assert_fails(FILES, file_loop, AppErrorKind::Limit(Limit::FileBytes));
    let oversized_output =
        "(call $check (call $set_size (call $create (i32.const 4)) (i64.const 10001)))";
    assert_fails(FILES, oversized_output, AppErrorKind::Limit(Limit::OutputBytes));
    let distant_write =
        "(drop (call $pwrite (call $create (i32.const 5)) (i32.const 16) (i32.const 1)
        (i64.const 0x7fffffffffff) (i32.const 64)))";
    assert_fails(FILES, distant_write, AppErrorKind::Limit(Limit::FileBytes));
}

#[test]
fn files_in_tmp_are_not_outputs() {
    let body = "(call $check (call $set_size (call $create (i32.const 5)) (i64.const 20000)))
        (call $check (call $set_size (call $create (i32.const 4)) (i64.const 10)))";
    let report = run_default(&command(FILES, body), small_unit());
    assert_eq!(output_text(&report, "out/name"), "\0".repeat(10));
    assert_eq!(outputs(&report).len(), 1);
}

#[test]
fn file_count_limit_is_enforced() {
    let body = "(loop
        (i32.store8 (i32.const 3) (i32.add (i32.load8_u (i32.const 3)) (i32.const 1)))
        (call $check (call $close (call $create (i32.const 5)))) (br 0))";
    assert_fails(FILES, body, AppErrorKind::Limit(Limit::Files));
}

#[test]
fn excess_standard_error_is_omitted_without_failing() {
    let body = "(local $i i32) (loop
        (call $check (call $write (i32.const 2) (i32.const 16) (i32.const 1) (i32.const 64)))
        (br_if 0 (i32.lt_s (local.tee $i (i32.add (local.get $i) (i32.const 1)))
            (i32.const 1000))))";
    let report = run_default(&command(FILES, body), small_unit());
    assert!(report.log.contains("[4095900 bytes left out]"), "{}", report.log.len());
}

#[test]
fn invalid_input_paths_are_rejected() {
    let program = command("", "");
    for path in ["", "/abs", "../up", "a//b", "a/./b", "a\0b", "dir/", "x/y"] {
        let inputs = vec![Input::new("x", "is a file"), Input::new(path, "")];
        let report = run_default(&program, Unit { inputs, ..unit() });
        assert_eq!(host_error(&report).kind, HostErrorKind::Input, "{path:?}");
    }
    let inputs = vec![Input::new("same", "1"), Input::new("same", "2")];
    let report = run_default(&program, Unit { inputs, ..unit() });
    assert!(host_error(&report).message.contains("conflicts with another input"));
}

#[test]
fn unsupported_limits_are_rejected() {
    let program = command("", "");
    for (limits, name) in [
        (Limits { memory_bytes: (4 << 30) + 1, ..unit().limits }, "memory bytes"),
        (Limits { output_bytes: u64::MAX, ..unit().limits }, "output bytes"),
        (Limits { scratch_bytes: u64::MAX, ..unit().limits }, "scratch bytes"),
        (Limits { files: u32::MAX, ..unit().limits }, "files"),
        (Limits { log_bytes: u32::MAX, ..unit().limits }, "log bytes"),
    ] {
        let report = run_default(&program, Unit { limits, ..unit() });
        assert!(host_error(&report).message.contains(name), "{:?}", report.outcome);
    }
}

/// The sandbox caches the listings, so their total size is limited. Errno 41 is `ENFILE`.
#[test]
fn total_size_of_open_listings_is_limited() {
    let imports = r#"
        (import "wasi_snapshot_preview1" "path_open"
            (func $open (param i32 i32 i32 i32 i32 i64 i64 i32 i32) (result i32)))
        (import "wasi_snapshot_preview1" "fd_readdir"
            (func $list (param i32 i32 i32 i64 i32) (result i32)))
        (import "wasi_snapshot_preview1" "proc_exit" (func $exit (param i32)))
        (data (i32.const 0) ".")"#;
    let body = "(local $error i32) (loop
        (if (call $open (i32.const 3) (i32.const 0) (i32.const 0) (i32.const 1) (i32.const 2)
                (i64.const 2) (i64.const 0) (i32.const 0) (i32.const 64)) (then unreachable))
        (local.set $error (call $list (i32.load (i32.const 64)) (i32.const 128) (i32.const 500)
            (i64.const 0) (i32.const 72)))
        (if (local.get $error) (then (call $exit (local.get $error))))
        (br 0))";
    let inputs = (0..1_000).map(|n| Input::new(format!("input-{n}"), "")).collect();
    let report = run_default(&command(imports, body), Unit { inputs, ..unit() });
    assert_eq!(app_error(&report).kind, AppErrorKind::Exit(41), "{:?}", report.outcome);
}

#[test]
fn largest_log_limit_of_a_job_is_accepted() {
    let mut unit = small_unit();
    unit.limits.log_bytes = manyhands_core::base::limits::LOG_BYTES_MAX.try_into().unwrap();
    assert!(outputs(&run_default(&command("", ""), unit)).is_empty());
}
