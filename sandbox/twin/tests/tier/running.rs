//! Traps, checkpoints and profiles of single programs.

use std::collections::BTreeSet;

use manyhands_prepare::{Prepared, prepare};
use manyhands_sandbox::internal::tier::{Bridged, Callees, Object};
use manyhands_sandbox::{Control, Halt, HostErrorKind, Outcome, Program, RunReport, Sandbox, run};
use manyhands_twin::internal::tier::compile;
use manyhands_twin::{Case, CaseResult, corpus};

use crate::needs_tier;

/// A step program with one page of memory. Its entry point is function 0.
fn step_program(step: &str, declarations: &str) -> Prepared {
    let text = format!(
        r#"(module (memory (export "memory") 1)
            (func (export "manyhands_step") (result i32) {step} i32.const 1) {declarations})"#
    );
    prepare(&wat::parse_str(text).unwrap()).unwrap()
}

fn translate(prepared: &Prepared, hot: impl IntoIterator<Item = u32>) -> (Bridged, Vec<u8>) {
    let (sandbox, hot) = (Sandbox::for_tier(None).unwrap(), BTreeSet::from_iter(hot));
    let (ir, bridged) =
        sandbox.translate(&prepared.digest, &prepared.bytes, (&hot, Callees::None)).unwrap();
    (bridged, compile([ir.as_str()]).unwrap().concat())
}

/// The program, with every step in optimised code.
fn optimised(prepared: &Prepared, hot: impl IntoIterator<Item = u32>) -> Program {
    let (bridged, object) = translate(prepared, hot);
    let mut program = bridged.with_code(&object).unwrap();
    program.set_schedule(u64::MAX, 0);
    program
}

fn in_wasmtime(prepared: &Prepared) -> Program {
    Sandbox::new(None).unwrap().load(&prepared.digest, || Ok(prepared.bytes.clone())).unwrap()
}

fn run_plainly(program: &Program) -> RunReport {
    run(program, Case::new(String::new(), Vec::new()).unit, Control::default())
}

/// Checks that wasmtime fails, and that the tier does too: in its own code, or in a call of
/// wasmtime. The process must survive that, repeatedly.
#[track_caller]
fn assert_caught(step: &str, declarations: &str, hot: impl IntoIterator<Item = u32>) {
    let prepared = step_program(step, declarations);
    let Outcome::AppError(expected) = run_plainly(&in_wasmtime(&prepared)).outcome else {
        panic!("wasmtime accepts {step}");
    };
    let program = optimised(&prepared, hot);
    for report in [run_plainly(&program), run_plainly(&program)] {
        assert!(report.usage.is_optimised);
        match report.outcome {
            Outcome::HostError(error) => assert_eq!(error.kind, HostErrorKind::Engine, "{step}"),
            Outcome::AppError(error) => assert_eq!(error.kind, expected.kind, "{step}"),
            other => panic!("{step}: {other:?}"),
        }
    }
}

pub(crate) fn accesses_beyond_the_memory_are_caught() -> Result<(), String> {
    needs_tier()?;
    for step in [
        // LLVM would like to drop or narrow these.
        "(drop (i32.load8_u (i32.const 65536)))",
        "(i32.store8 (i32.const 0) (i32.load (i32.const 65533)))",
        "(f32.store (i32.const 0) (f32x4.extract_lane 0 (v128.load (i32.const 65524))))",
        "(drop (v128.load32_splat (i32.const 65533)))",
        "(v128.store64_lane 1 (i32.const 65529) (v128.const i64x2 0 0))",
        "(i64.store (i32.const 65529) (i64.const 0))",
        // The sum of address and offset does not wrap.
        "(drop (i32.load offset=1 (i32.const -1)))",
        "(drop (i32.load offset=0xffffffff (i32.const 1)))",
        "(v128.store offset=0xffffffff (i32.const -1) (v128.const i64x2 0 0))",
        "(memory.fill (i32.const 65535) (i32.const 0) (i32.const 2))",
        "(memory.fill (i32.const 65537) (i32.const 0) (i32.const 0))",
        "(memory.fill (i32.const 1) (i32.const 0) (i32.const -1))",
        "(memory.copy (i32.const 0) (i32.const 1) (i32.const 65536))",
        "(memory.copy (i32.const 1) (i32.const 0) (i32.const 65536))",
        "(memory.copy (i32.const 65537) (i32.const 65537) (i32.const 0))",
        "(drop (memory.grow (i32.const 1))) (drop (i32.load (i32.const 131069)))",
    ] {
        assert_caught(step, "", []);
    }
    let at_the_limit = "(drop (memory.grow (i32.const 1))) (drop (i32.load (i32.const 131068)))
        (memory.fill (i32.const 131072) (i32.const 0) (i32.const 0))
        (memory.copy (i32.const 1) (i32.const 0) (i32.const 131071))";
    let outcome = run_plainly(&optimised(&step_program(at_the_limit, ""), [])).outcome;
    assert!(matches!(outcome, Outcome::Success(_)), "{outcome:?}");
    Ok(())
}

pub(crate) fn bad_indirect_calls_and_operands_are_caught() -> Result<(), String> {
    needs_tier()?;
    // Entry 1 was overwritten with null, and entry 2 has another type.
    let table = "(table 5 funcref) (elem (i32.const 0) $good $good $other) (func $good) (tag $tag)
        (elem (i32.const 1) funcref (ref.null func)) (func $other (param i32))";
    for index in [1, 2, 3, 5, -1] {
        assert_caught(&format!("(call_indirect (i32.const {index}))"), table, 0..3);
    }
    for step in [
        "unreachable",
        "(drop (i32.div_u (i32.const 1) (i32.load (i32.const 0))))",
        "(drop (i64.trunc_f64_u (f64.const -1)))",
        "(throw $tag)",
        "(throw_ref (ref.null exn))",
    ] {
        assert_caught(step, table, []);
    }
    Ok(())
}

pub(crate) fn stack_overflows_are_caught() -> Result<(), String> {
    needs_tier()?;
    // A frame of several pages must not skip the guard page.
    let loads: String = (0..1_000).map(|it| format!("(v128.load (i32.const {it}))")).collect();
    let large_frame = format!("{loads} call $f {} drop", "v128.xor ".repeat(999));
    let copy = "(memory.copy (i32.const 0) (i32.const 1) (i32.load (i32.const 0))) call $f";
    for body in ["call $f", &large_frame, copy, "call $cold call $f"] {
        assert_caught("call $f", &format!("(func $f {body}) (func $cold)"), [1]);
    }
    assert_caught("call $f", "(func $f call $f)", []);
    Ok(())
}

pub(crate) fn checkpoints_move_between_the_engines() -> Result<(), String> {
    needs_tier()?;
    let case = corpus::programs().into_iter().find(|it| it.name == "programs/walk").unwrap();
    let (prepared, folder) = (prepare(&case.wasm).unwrap(), tempfile::tempdir().unwrap());
    let engines = [in_wasmtime(&prepared), optimised(&prepared, 0..20)];
    let control = || Control { wants_state_hash: true, ..Control::default() };
    let expected = run(&engines[0], case.unit.clone(), control());
    assert!(expected.usage.steps > 4);
    let mut resume = None;
    for (step, engine) in (1..).zip(engines.iter().cycle()) {
        let halt = (step < 4).then(|| Halt { step, folder: Some(folder.path().to_owned()) });
        let report = run(engine, case.unit.clone(), Control { resume, halt, ..control() });
        let Outcome::Halted(halted) = &report.outcome else {
            assert_eq!(CaseResult::from_report(&report), CaseResult::from_report(&expected));
            assert!(
                step == 4 && report.usage.is_optimised && report.usage.work == expected.usage.work
            );
            break;
        };
        resume = halted.checkpoint.clone().map(|checkpoint| checkpoint.path);
    }
    Ok(())
}

pub(crate) fn profile_has_the_busy_function_and_its_callers() -> Result<(), String> {
    needs_tier()?;
    let functions = "(func $caller call $busy) (func $unused) (func $busy (local i32)
        (loop (i32.store (i32.const 0) (local.get 0))
            (br_if 0 (local.tee 0 (i32.add (local.get 0) (i32.const 16))))))";
    let mut program = in_wasmtime(&step_program("call $caller", functions));
    assert_eq!(program.take_profile(), None);
    program.set_sampled(true);
    run_plainly(&program);
    let profile = program.take_profile().unwrap();
    assert_eq!(profile.hot().map(|(index, _)| index).collect::<Vec<_>>(), [0, 1, 3]);
    assert_eq!(profile.functions[&3].active_us, profile.wasmtime_us);
    assert!(program.take_profile().unwrap().functions.is_empty());
    Ok(())
}

pub(crate) fn unit_of_one_step_is_optimised() -> Result<(), String> {
    needs_tier()?;
    let (bridged, object) = translate(&step_program("", ""), [0]);
    let report = run_plainly(&bridged.with_code(&object).unwrap());
    assert!(report.usage.steps == 1 && report.usage.is_optimised);
    Ok(())
}

pub(crate) fn damaged_object_files_are_refused() -> Result<(), String> {
    needs_tier()?;
    let prepared = step_program("(call_indirect (i32.const 0))", "(table funcref (elem 1)) (func)");
    let (_, object) = translate(&prepared, [1]);
    assert!((0..object.len()).all(|length| Object::link(&object[..length]).is_err()));
    // Nothing may panic, or allocate without bounds.
    for (index, byte) in (0..object.len()).flat_map(|it| [(it, 0), (it, 0x7f), (it, 0xff)]) {
        let mut changed = object.clone();
        changed[index] = byte;
        drop(Object::link(&changed).map(|object| object.into_image(usize::MAX)));
    }
    for (ir, cause) in [
        ("declare void @system() define void @step() { call void @system() ret void }", "`system`"),
        ("@data = global i32 1 define hidden ptr @step() { ret ptr @data }", "symbol"),
        ("define void @other() { ret void }", "entry point"),
    ] {
        let error = Object::link(
            &compile([&*format!("target triple = \"x86_64-unknown-linux-gnu\" {ir}")])
                .unwrap()
                .concat(),
        )
        .unwrap_err()
        .to_string();
        assert!(error.contains(cause), "{error}");
    }
    Ok(())
}
