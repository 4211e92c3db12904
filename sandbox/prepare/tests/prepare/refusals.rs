//! Tests which modules preparation refuses, and the error messages.

use manyhands_prepare::{Kind, MODULE_BYTES_MAX, Refusal, prepare};
use wasm_encoder::Section as _;

fn refusal(wat: &str) -> String {
    prepare(&wat::parse_str(wat).unwrap()).unwrap_err().to_string()
}

#[track_caller]
fn assert_refused(wat: &str, expected: &[&str]) {
    let message = refusal(wat);
    for part in expected {
        assert!(message.contains(part), "`{part}` is missing in: {message}");
    }
}

const MEMORY: &str = r#"(memory (export "memory") 1)"#;

fn command(body: &str) -> String {
    format!(r#"(module {MEMORY} {body} (func (export "_start")))"#)
}

fn step(body: &str) -> String {
    format!(r#"(module {MEMORY} {body} (func (export "manyhands_step") (result i32) i32.const 1))"#)
}

#[test]
fn non_modules_and_oversized_files_are_refused() {
    assert_eq!(prepare(b""), Err(Refusal::NotWasm));
    assert_eq!(prepare(b"#!/bin/sh\n"), Err(Refusal::NotWasm));
    assert_eq!(prepare(b"\x7fELF\x02\x01\x01\0"), Err(Refusal::NotWasm));
    assert_eq!(prepare(b"\0asm\x0d\0\x01\0"), Err(Refusal::Component));
    let large = vec![0; MODULE_BYTES_MAX + 1];
    assert!(matches!(prepare(&large), Err(Refusal::TooLarge { .. })));
}

#[test]
fn module_that_preparation_makes_too_large_is_refused() {
    let mut wasm = wat::parse_str(command("")).unwrap();
    // The headers of the section and of its segment take 13 bytes.
    let padding = MODULE_BYTES_MAX - wasm.len() - 13;
    wasm_encoder::DataSection::new().passive(vec![0; padding]).append_to(&mut wasm);
    assert!(wasm.len() <= MODULE_BYTES_MAX);
    assert!(matches!(prepare(&wasm), Err(Refusal::TooLarge { .. })));
}

#[test]
fn every_truncation_is_refused() {
    let wasm = wat::parse_str(command("(func (result f64) f64.const 1.5)")).unwrap();
    for length in 0..wasm.len() {
        assert!(prepare(&wasm[..length]).is_err(), "accepted the first {length} bytes");
    }
    assert!(matches!(prepare(&wasm[..wasm.len() - 3]), Err(Refusal::Truncated { .. })));
}

#[test]
fn proposals_outside_the_allow_list_are_refused() {
    let atomic = "(func (drop (i32.atomic.load (i32.const 0))))";
    assert_refused(&command(atomic), &["`I32AtomicLoad`", "in function 0 at byte 0x", "`threads`"]);
    assert_refused("(module (memory 1 1 shared))", &["`threads`"]);
    let relaxed = "(func (param v128) (drop (i32x4.relaxed_trunc_f32x4_s (local.get 0))))";
    assert_refused(&command(relaxed), &["`I32x4RelaxedTruncF32x4S`", "`relaxed-simd`"]);
    assert_refused(&command("(func $f return_call $f)"), &["`ReturnCall`", "`tail-call`"]);
    assert_eq!(kind(&command("(tag)")), Kind::Command);
    assert_refused(r#"(module (memory (export "memory") i64 1))"#, &["`memory64`"]);
    assert_refused("(module (memory 1) (memory 1))", &["`multi-memory`"]);
    assert_refused("(module (type (struct)))", &["`gc`"]);
    assert_refused("(module (func (param externref)))", &["externref"]);
    assert_refused(
        "(module (global i32 (i32.add (i32.const 1) (i32.const 2))))",
        &["`extended-const`"],
    );
    let wide = "(func (result i64 i64) i64.const 1 i64.const 1 i64.mul_wide_s)";
    assert_refused(&command(wide), &["`wide-arithmetic`"]);
}

#[test]
fn invalid_code_is_refused() {
    let wasm = b"\0asm\x01\0\0\0\x01\x04\x01\x60\0\0\x03\x02\x01\0\x0a\x05\x01\x03\0\x6a\x0b";
    let message = prepare(wasm).unwrap_err().to_string();
    assert!(message.contains("in function 0 at byte 0x"), "{message}");
}

#[test]
fn imports_outside_the_allow_list_are_refused() {
    let unknown = command(r#"(import "env" "gettimeofday" (func))"#)
        .replace(MEMORY, "")
        .replace("(func (export", &format!("{MEMORY} (func (export"));
    assert_refused(&unknown, &["`env.gettimeofday`", "a function"]);
    let typed =
        unknown.replace("env", "wasi_snapshot_preview1").replace("gettimeofday", "fd_close");
    assert_refused(&typed, &["as () -> ()", "it is (i32) -> (i32)"]);
    assert_refused(r#"(module (import "env" "memory" (memory 1)))"#, &["`env.memory`, a memory"]);
    assert_refused(r#"(module (import "env" "g" (global i32)))"#, &["`env.g`, a global"]);
    assert_refused(r#"(module (import "env" "t" (table 1 funcref)))"#, &["`env.t`, a table"]);
}

#[test]
fn missing_or_mistyped_exports_are_refused() {
    assert_refused(r#"(module (func (export "_start")))"#, &["export it as `memory`"]);
    assert_refused(r#"(module (memory 1) (func (export "_start")))"#, &["export it as `memory`"]);
    assert_refused(&format!("(module {MEMORY})"), &["neither `_start`"]);
    assert_refused(
        &step(r#"(func (export "_start"))"#),
        &["both `_start` and, at byte", "`manyhands_step`"],
    );
    assert_refused(
        &format!(r#"(module {MEMORY} (func (export "manyhands_step")))"#),
        &["the export `manyhands_step` at byte", "is () -> ()", "must be () -> (i32)"],
    );
    assert_refused(
        &step(r#"(func (export "_initialize") (param i32))"#),
        &["the export `_initialize` at byte", "is (i32) -> ()"],
    );
}

#[test]
fn reserved_export_names_are_refused() {
    assert_refused(&step(r#"(func (export "manyhands:anything"))"#), &["`manyhands:anything`"]);
    let wrong_index = r#"(global $a (mut i32) (i32.const 0)) (global $b (mut i32) (i32.const 0))
        (export "manyhands:global:1" (global $a))"#;
    assert_refused(&step(wrong_index), &["`manyhands:global:1`"]);
    let constant = r#"(global (export "manyhands:global:0") i32 (i32.const 0))"#;
    assert_refused(&step(constant), &["`manyhands:global:0`"]);
}

#[test]
fn state_that_a_checkpoint_cannot_store_is_refused() {
    let table = "(table 1 funcref)";
    for (code, name) in [
        ("(table.set (i32.const 0) (ref.null func))", "`TableSet`"),
        ("(drop (table.grow (ref.null func) (i32.const 1)))", "`TableGrow`"),
        ("(table.fill (i32.const 0) (ref.null func) (i32.const 1))", "`TableFill`"),
        ("(table.copy (i32.const 0) (i32.const 0) (i32.const 1))", "`TableCopy`"),
    ] {
        let module = step(&format!("{table} (func {code})"));
        assert_refused(&module, &[name, "in function 0 at byte 0x", "cannot be checkpointed"]);
        assert_eq!(kind(&command(&format!("{table} (func {code})"))), Kind::Command);
    }
    assert_refused(&step(r#"(data $d "x") (func (data.drop $d))"#), &["`DataDrop`"]);
    assert_refused(&step("(func $f) (elem $e func $f) (func (elem.drop $e))"), &["`ElemDrop`"]);
    assert_refused(&step("(global (mut funcref) (ref.null func))"), &["holds a reference"]);
    assert_refused(&step("(func $s) (start $s)"), &["start section", "`_initialize`"]);
}

fn kind(wat: &str) -> Kind {
    prepare(&wat::parse_str(wat).unwrap()).unwrap().report.kind
}
