//! Tests of warm-up, the set-up phase that all units of a job share, and of its saved image.

use std::fs::File;
use std::sync::Arc;

use manyhands_sandbox::{
    AppErrorKind, Control, Input, Outcome, Program, RunReport, Trap, Unit, WarmImage, run,
};

use crate::fixtures::{app_error, inline_bytes, load_wat, outputs, run_default, unit};

/// During warm-up, this grows its memory, counts its arguments and draws two random bytes. Its step
/// draws two more bytes, prints all these values, and then overwrites its memory.
const PROGRAM: &str = r#"(module
    (import "wasi_snapshot_preview1" "random_get" (func $random (param i32 i32) (result i32)))
    (import "wasi_snapshot_preview1" "args_sizes_get" (func $args (param i32 i32) (result i32)))
    (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
    (memory (export "memory") 1)
    (global $steps (mut i32) (i32.const 0))
    (func (export "_initialize") (i32.store8 (i32.const 100) (i32.const 65)))
    (func (export "manyhands_warm")
        (drop (memory.grow (i32.const 1)))
        (i32.store8 (i32.const 70000) (i32.const 66))
        (drop (call $args (i32.const 101) (i32.const 200)))
        (global.set $steps (i32.const 7))
        (drop (call $random (i32.const 102) (i32.const 2))))
    (func (export "manyhands_step") (result i32)
        (drop (call $random (i32.const 104) (i32.const 2)))
        (i32.store8 (i32.const 106) (i32.load8_u (i32.const 70000)))
        (i32.store8 (i32.const 107) (global.get $steps))
        (i32.store (i32.const 0) (i32.const 100))
        (i32.store (i32.const 4) (i32.const 8))
        (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 8)))
        (memory.fill (i32.const 0) (i32.const 255) (i32.const 131072))
        (global.set $steps (i32.const 9))
        (i32.const 1)))"#;

fn seeded_unit(seed: u8) -> Unit {
    let args = vec!["program".to_owned(), "more".to_owned()];
    Unit { seed: [seed; 32], args, ..unit() }
}

fn run_from_image(program: &Program, unit: Unit, image: &Arc<WarmImage>) -> RunReport {
    run(program, unit, Control { warm: Some(Arc::clone(image)), ..Control::default() })
}

#[test]
fn cold_start_and_image_give_the_same_result() {
    let program = load_wat(PROGRAM);
    let folder = tempfile::tempdir().unwrap();
    let open = || File::options().read(true).write(true).open(folder.path().join("image"));
    File::create(folder.path().join("image")).unwrap();
    let created = Arc::new(WarmImage::make(&program, &seeded_unit(1), open().unwrap()).unwrap());
    let opened = Arc::new(WarmImage::open(&program, &seeded_unit(2), open().unwrap()).unwrap());
    for seed in [1, 2, 1] {
        let cold = run_default(&program, seeded_unit(seed));
        for image in [&created, &opened] {
            let report = run_from_image(&program, seeded_unit(seed), image);
            assert_eq!(outputs(&report), outputs(&cold));
            assert_eq!(report.usage.work, cold.usage.work);
        }
    }
    let reports = [1, 2].map(|seed| run_from_image(&program, seeded_unit(seed), &created));
    let [first, second] = reports.map(|report| inline_bytes(&outputs(&report)[0]));
    // The bytes drawn during warm-up are shared; those drawn later differ between units.
    assert_eq!((&first[..4], &first[6..]), (&second[..4], &second[6..]));
    assert_ne!(first[4..6], second[4..6]);
    assert_eq!((first[0], first[1], &first[6..]), (b'A', 1, &[b'B', 7][..]));
}

#[test]
fn image_of_another_job_is_ignored() {
    let program = load_wat(PROGRAM);
    let mut other = seeded_unit(1);
    other.inputs = vec![Input::new("table", "1 2 3").common()];
    let image = WarmImage::make(&program, &other, tempfile::tempfile().unwrap()).unwrap();
    assert!(image.is_for(&program, &other) && !image.is_for(&program, &seeded_unit(1)));
    let report = run_from_image(&program, seeded_unit(1), &Arc::new(image));
    assert_eq!(outputs(&report), outputs(&run_default(&program, seeded_unit(1))));
}

#[test]
fn corrupt_image_is_rejected() {
    let (program, unit) = (load_wat(PROGRAM), seeded_unit(1));
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("image");
    let file = File::options().read(true).write(true).create_new(true).open(&path).unwrap();
    WarmImage::make(&program, &unit, file).unwrap();
    let original = std::fs::read(&path).unwrap();
    let last = original.len() - 1;
    for offset in [0, 70_000, last - 40, last] {
        let mut corrupt = original.clone();
        corrupt[offset] ^= 1;
        std::fs::write(&path, corrupt).unwrap();
        assert!(WarmImage::open(&program, &unit, File::open(&path).unwrap()).is_err(), "{offset}");
    }
    std::fs::write(&path, &original[..20]).unwrap();
    assert!(WarmImage::open(&program, &unit, File::open(&path).unwrap()).is_err());
}

#[test]
fn warm_up_failure_is_an_app_error_of_the_unit() {
    let failing = PROGRAM.replace("(drop (memory.grow (i32.const 1)))", "(unreachable)");
    let program = load_wat(failing);
    assert!(WarmImage::make(&program, &seeded_unit(1), tempfile::tempfile().unwrap()).is_err());
    let report = run_default(&program, seeded_unit(1));
    assert_eq!(app_error(&report).kind, AppErrorKind::Trap(Trap::Unreachable));
    assert!(matches!(report.outcome, Outcome::AppError(_)));
}
