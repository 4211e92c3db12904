//! Programs that do something once for all units of a job.

use std::fs::File;
use std::sync::Arc;

use manyhands_worker::sandbox::{
    AppErrorKind, Content, Control, Input, Outcome, Program, RunReport, Trap, Unit, Warm, run,
};

use crate::workbench::{app_error, load_text, outputs, run_plain, unit};

/// While it warms up, it draws two random bytes, counts its arguments and takes more memory; each step draws two bytes more, writes
/// all that to standard output, and spoils its memory.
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

fn program() -> Program {
    load_text(PROGRAM)
}

fn seeded(seed: u8) -> Unit {
    let args = vec!["program".to_owned(), "more".to_owned()];
    Unit { seed: [seed; 32], args, ..unit() }
}

fn after(program: &Program, unit: Unit, warm: &Arc<Warm>) -> RunReport {
    run(program, unit, Control { warm: Some(Arc::clone(warm)), ..Control::default() })
}

fn bytes(report: &RunReport) -> Vec<u8> {
    match &outputs(report)[0].content {
        Content::Inline(bytes) => bytes.to_vec(),
        Content::File(path) => panic!("{} is a file", path.display()),
    }
}

#[test]
fn a_unit_is_the_same_whether_its_program_was_warm() {
    let program = program();
    let folder = tempfile::tempdir().unwrap();
    let open = || File::options().read(true).write(true).open(folder.path().join("image"));
    File::create(folder.path().join("image")).unwrap();
    let made = Arc::new(Warm::make(&program, &seeded(1), open().unwrap()).unwrap());
    let opened = Arc::new(Warm::open(&program, &seeded(2), open().unwrap()).unwrap());
    for seed in [1, 2, 1] {
        let cold = run_plain(&program, seeded(seed));
        for warm in [&made, &opened] {
            let report = after(&program, seeded(seed), warm);
            assert_eq!(outputs(&report), outputs(&cold));
            assert_eq!(report.usage.work, cold.usage.work);
        }
    }
    let [one, two] = [1, 2].map(|seed| bytes(&after(&program, seeded(seed), &made)));
    // What it drew while it warmed up is the units' in common, what it drew later is each one's own.
    assert_eq!((&one[..4], &one[6..]), (&two[..4], &two[6..]));
    assert_ne!(one[4..6], two[4..6]);
    assert_eq!((one[0], one[1], &one[6..]), (b'A', 1, &[b'B', 7][..]));
}

#[test]
fn the_memory_of_another_job_is_passed_over() {
    let program = program();
    let mut other = seeded(1);
    other.inputs = vec![Input::new("table", "1 2 3").common()];
    let warm = Warm::make(&program, &other, tempfile::tempfile().unwrap()).unwrap();
    assert!(warm.is_for(&program, &other) && !warm.is_for(&program, &seeded(1)));
    let report = after(&program, seeded(1), &Arc::new(warm));
    assert_eq!(outputs(&report), outputs(&run_plain(&program, seeded(1))));
}

#[test]
fn a_damaged_image_is_not_used() {
    let (program, unit) = (program(), seeded(1));
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("image");
    let file = File::options().read(true).write(true).create_new(true).open(&path).unwrap();
    Warm::make(&program, &unit, file).unwrap();
    let whole = std::fs::read(&path).unwrap();
    let last = whole.len() - 1;
    for at in [0, 70_000, last - 40, last] {
        let mut damaged = whole.clone();
        damaged[at] ^= 1;
        std::fs::write(&path, damaged).unwrap();
        assert!(Warm::open(&program, &unit, File::open(&path).unwrap()).is_err(), "{at}");
    }
    std::fs::write(&path, &whole[..20]).unwrap();
    assert!(Warm::open(&program, &unit, File::open(&path).unwrap()).is_err());
}

#[test]
fn a_program_that_fails_to_warm_up_fails_in_each_unit() {
    let failing = PROGRAM.replace("(drop (memory.grow (i32.const 1)))", "(unreachable)");
    let program = load_text(failing);
    assert!(Warm::make(&program, &seeded(1), tempfile::tempfile().unwrap()).is_err());
    let report = run_plain(&program, seeded(1));
    assert_eq!(app_error(&report).kind, AppErrorKind::Trap(Trap::Unreachable));
    assert!(matches!(report.outcome, Outcome::AppError(_)));
}
