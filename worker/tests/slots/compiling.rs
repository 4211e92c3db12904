//! Modules that are compiled before anybody runs them.

use std::fs;

use manyhands_test_support::slots::{host_error, outputs};
use manyhands_worker::sandbox::{Content, GuestEnvironment, HostErrorKind, Outcome};
use manyhands_worker::slots::{CompileLimits, RunSpec};

use crate::workbench::{Bench, WALK, run};

const AMPLE: CompileLimits = CompileLimits { memory_bytes: 1 << 30, threads: 2 };

/// A slot that never saw the module, and cannot read it, finds its code.
#[tokio::test]
async fn what_one_process_compiled_others_run() {
    let bench = Bench::new();
    let spec = bench.spec(WALK);
    let bytes = fs::metadata(&spec.module_path).unwrap().len();
    let (path, digest) = (spec.module_path.clone(), spec.module_digest);
    let compile = RunSpec::compile(path, digest, bytes, AMPLE);
    let report = run(&mut bench.slot(), &compile).await;
    assert!(matches!(&report.outcome, Outcome::Success(outputs) if outputs.is_empty()));
    assert_eq!(report.usage.steps, 0);
    fs::remove_file(&spec.module_path).unwrap();
    assert_eq!(run(&mut bench.slot(), &spec).await.usage.steps, 200);
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn compiling_takes_no_more_memory_than_it_is_lent() {
    let bench = Bench::new();
    let spec = bench.spec(WALK);
    let scant = CompileLimits { memory_bytes: 1 << 20, ..AMPLE };
    let compile = RunSpec::compile(spec.module_path.clone(), spec.module_digest, 1, scant);
    assert_eq!(host_error(&run(&mut bench.slot(), &compile).await).kind, HostErrorKind::Slot);
}

/// Counts in memory: 5 while it warms up, and 1 in each unit.
const WARMS: &str = r#"(module
    (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
    (memory (export "memory") 1)
    (func (export "manyhands_warm") (i32.store8 (i32.const 100) (i32.const 53)))
    (func (export "manyhands_step") (result i32)
        (i32.store8 (i32.const 100) (i32.add (i32.load8_u (i32.const 100)) (i32.const 1)))
        (i32.store (i32.const 0) (i32.const 100))
        (i32.store (i32.const 4) (i32.const 1))
        (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 8)))
        (i32.const 1)))"#;

/// The compiler lets it warm up; slots begin there, unit after unit, and without the file do it themselves.
#[tokio::test]
async fn what_was_warmed_up_once_is_where_units_begin() {
    let bench = Bench::new();
    let spec =
        RunSpec { furniture: Some(GuestEnvironment::default()), ..bench.spec_of_text(WARMS) };
    let compile = RunSpec { compile: Some(AMPLE), ..spec.clone() };
    let report = run(&mut bench.slot(), &compile).await;
    let Content::File(image) = &outputs(&report)[0].content else { panic!() };
    for image in [Some(image.clone()), Some(bench.path("none")), None] {
        let mut slot = bench.slot();
        for _ in 0..2 {
            let spec = RunSpec { image: image.clone(), ..spec.clone() };
            let Outcome::Success(outputs) = run(&mut slot, &spec).await.outcome else { panic!() };
            assert!(matches!(&outputs[0].content, Content::Inline(bytes) if bytes[..] == *b"6"));
        }
    }
}
