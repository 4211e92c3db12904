//! Tests compiling a module ahead of its first run.

use std::fs;

use manyhands_test_support::slots::{host_error, outputs};
use manyhands_worker::sandbox::{Content, GuestEnvironment, HostErrorKind, Outcome};
use manyhands_worker::slots::{CompileLimits, RunSpec};

use crate::slots::fixture::{Fixture, WALK, run};

const AMPLE_LIMITS: CompileLimits = CompileLimits { memory_bytes: 1 << 30, threads: 2 };

/// The second slot cannot read the module, so it must use the cached code.
#[tokio::test]
async fn compiled_code_is_shared_between_slots() {
    let fixture = Fixture::new();
    let spec = fixture.spec(WALK);
    let bytes = fs::metadata(&spec.module_path).unwrap().len();
    let path = spec.module_path.clone();
    let digest = spec.module_digest;
    let compile = RunSpec::compile(path, digest, bytes, AMPLE_LIMITS);
    let report = run(&mut fixture.slot(), &compile).await;
    assert!(matches!(&report.outcome, Outcome::Success(outputs) if outputs.is_empty()));
    assert_eq!(report.usage.steps, 0);
    fs::remove_file(&spec.module_path).unwrap();
    assert_eq!(run(&mut fixture.slot(), &spec).await.usage.steps, 200);
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn compilation_fails_above_its_memory_limit() {
    let fixture = Fixture::new();
    let spec = fixture.spec(WALK);
    let tiny_limits = CompileLimits { memory_bytes: 1 << 20, ..AMPLE_LIMITS };
    let compile = RunSpec::compile(spec.module_path.clone(), spec.module_digest, 1, tiny_limits);
    assert_eq!(host_error(&run(&mut fixture.slot(), &compile).await).kind, HostErrorKind::Slot);
}

/// Warm-up stores the digit 5 in memory. Each unit increments it and prints it.
const WARM_COUNTER: &str = r#"(module
    (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
    (memory (export "memory") 1)
    (func (export "manyhands_warm") (i32.store8 (i32.const 100) (i32.const 53)))
    (func (export "manyhands_step") (result i32)
        (i32.store8 (i32.const 100) (i32.add (i32.load8_u (i32.const 100)) (i32.const 1)))
        (i32.store (i32.const 0) (i32.const 100))
        (i32.store (i32.const 4) (i32.const 1))
        (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 8)))
        (i32.const 1)))"#;

/// Every unit starts from the warm-up image. Without an image file, the slot warms up itself.
#[tokio::test]
async fn units_start_from_the_warm_up_image() {
    let fixture = Fixture::new();
    let spec =
        RunSpec { furniture: Some(GuestEnvironment::default()), ..fixture.wat_spec(WARM_COUNTER) };
    let compile = RunSpec { compile: Some(AMPLE_LIMITS), ..spec.clone() };
    let report = run(&mut fixture.slot(), &compile).await;
    let Content::File(image) = &outputs(&report)[0].content else { panic!() };
    for image in [Some(image.clone()), Some(fixture.path("none")), None] {
        let mut slot = fixture.slot();
        for _ in 0..2 {
            let spec = RunSpec { image: image.clone(), ..spec.clone() };
            let Outcome::Success(outputs) = run(&mut slot, &spec).await.outcome else { panic!() };
            assert!(matches!(&outputs[0].content, Content::Inline(bytes) if bytes[..] == *b"6"));
        }
    }
}
