//! Tests that each validation error ([`Refusal`]) reports the right location in the module.

mod oversized;

use std::collections::BTreeSet;

use manyhands_prepare::{MODULE_BYTES_MAX, Refusal, prepare};
use wasmparser::{Operator, Parser, Payload};

/// The location that a refusal must report.
#[derive(Debug, Clone, Copy)]
enum Expected {
    /// No location: the error concerns the entire module, or a missing item.
    Nothing,
    /// The first instruction of this name, in the function with this index and name.
    Instruction(u32, Option<&'static str>, &'static str),
    /// The start of the body of the function with this index and name.
    Body(u32, Option<&'static str>),
    Byte(usize),
    Import(&'static str),
    Export(&'static str),
    Global(usize),
    Start,
}

const MEMORY: &str = r#"(memory (export "memory") 1)"#;
const STEP: &str = r#"(func $step (export "manyhands_step") (result i32) i32.const 1)"#;

fn module(declarations: &str) -> Vec<u8> {
    wat::parse_str(format!("(module {declarations})")).unwrap()
}

fn command(declarations: &str) -> Vec<u8> {
    module(&format!(r#"{declarations} {MEMORY} (func (export "_start"))"#))
}

fn step(declarations: &str) -> Vec<u8> {
    module(&format!("{declarations} {MEMORY} {STEP}"))
}

/// A legacy `try` with 1,000 parameters, which needs an added block type for each of 1,100 tags.
fn wide_try() -> String {
    format!(
        "(type $wide (func (param {}))) {} (func)
        (func $wide unreachable try (type $wide) unreachable {} end)",
        "i64 ".repeat(1_000),
        "(tag)".repeat(1_100),
        (0..1_100).map(|tag| format!("catch {tag} ")).collect::<String>()
    )
}

/// The expected variant name, the module and the expected location. Covers every variant.
fn cases() -> Vec<(&'static str, Vec<u8>, Expected)> {
    use Expected::{Body, Byte, Export, Global, Import, Instruction, Nothing, Start};
    let atomic = "(func) (func $racy (drop (i32.atomic.load (i32.const 0))))";
    let exported = r#"(func (export "lanes") (param v128)
        (drop (i32x4.relaxed_trunc_f32x4_s (local.get 0))))"#;
    let nameless = "(func (param v128) (drop (i32x4.relaxed_trunc_f32x4_s (local.get 0))))";
    let imported = r#"(import "manyhands" "progress" (func (param i32)))"#;
    let unknown = r#"(import "env" "system" (func))"#;
    let other_type = r#"(import "wasi_snapshot_preview1" "fd_close" (func))"#;
    let table = "(table 1 funcref) (func $grow (table.set (i32.const 0) (ref.null func)))";
    let locals = format!(
        "(func) (func $wide (local {}) (f64.store (i32.const 0) (f64.sqrt (local.get 0))))",
        "f64 ".repeat(50_000)
    );
    let mut truncated = command("");
    let exports = export_section_offset(&truncated);
    truncated.truncate(exports + 2);
    let add_without_operands =
        b"\0asm\x01\0\0\0\x01\x04\x01\x60\0\0\x03\x02\x01\0\x0a\x05\x01\x03\0\x6a\x0b";
    vec![
        ("NotWasm", b"#!/bin/sh".to_vec(), Nothing),
        ("Component", b"\0asm\x0d\0\x01\0".to_vec(), Nothing),
        ("TooLarge", vec![0; MODULE_BYTES_MAX + 1], Nothing),
        ("Truncated", truncated, Byte(exports)),
        ("Invalid", add_without_operands.to_vec(), Instruction(0, None, "I32Add")),
        ("Proposal", command(atomic), Instruction(1, Some("racy"), "I32AtomicLoad")),
        ("Proposal", command(exported), Instruction(0, Some("lanes"), "I32x4RelaxedTruncF32x4S")),
        ("Proposal", command(nameless), Instruction(0, None, "I32x4RelaxedTruncF32x4S")),
        (
            "Proposal",
            command(&format!("{imported} (func $f return_call $f)")),
            Instruction(1, Some("f"), "ReturnCall"),
        ),
        ("Import", command(&format!("{imported} {unknown}")), Import("system")),
        ("Import", command(r#"(import "env" "g" (global i32))"#), Import("g")),
        ("ImportType", command(&format!("{imported} {other_type}")), Import("fd_close")),
        ("NoMemory", module(r#"(func (export "_start"))"#), Nothing),
        ("NoEntry", module(MEMORY), Nothing),
        ("TwoEntries", command(STEP), Export("manyhands_step")),
        (
            "EntryType",
            step(r#"(global (export "_initialize") i32 (i32.const 0))"#),
            Export("_initialize"),
        ),
        (
            "EntryType",
            module(&format!(r#"{MEMORY} (func (export "_start") (param i64))"#)),
            Export("_start"),
        ),
        (
            "ReservedName",
            step(r#"(func (export "manyhands:global:0"))"#),
            Export("manyhands:global:0"),
        ),
        ("ReservedName", step(r#"(func (export "manyhands:work"))"#), Export("manyhands:work")),
        ("TooManyLocals", command(&locals), Body(1, Some("wide"))),
        ("FunctionTooLarge", oversized::many_nan_fixups(), Body(1, None)),
        ("FunctionTooLarge", oversized::many_loop_exits(), Body(1, None)),
        ("NotCheckpointable", step(table), Instruction(0, Some("grow"), "TableSet")),
        (
            "NotCheckpointable",
            step("(global i32 (i32.const 0)) (global (mut funcref) (ref.null func))"),
            Global(1),
        ),
        ("NotCheckpointable", step("(func $s) (start $s)"), Start),
        ("NotConvertible", command(&wide_try()), Instruction(1, Some("wide"), "Try")),
        ("NoRoom", oversized::max_globals(), Nothing),
    ]
}

const VARIANTS: usize = 18;

/// The name of a refusal's variant. A new variant also needs a case and a higher [`VARIANTS`].
fn variant(refusal: &Refusal) -> &'static str {
    match refusal {
        Refusal::NotWasm => "NotWasm",
        Refusal::Component => "Component",
        Refusal::TooLarge { .. } => "TooLarge",
        Refusal::Truncated { .. } => "Truncated",
        Refusal::Invalid { .. } => "Invalid",
        Refusal::Proposal { .. } => "Proposal",
        Refusal::Import { .. } => "Import",
        Refusal::ImportType { .. } => "ImportType",
        Refusal::NoMemory => "NoMemory",
        Refusal::NoEntry => "NoEntry",
        Refusal::TwoEntries { .. } => "TwoEntries",
        Refusal::EntryType { .. } => "EntryType",
        Refusal::ReservedName { .. } => "ReservedName",
        Refusal::TooManyLocals { .. } => "TooManyLocals",
        Refusal::FunctionTooLarge { .. } => "FunctionTooLarge",
        Refusal::NotCheckpointable { .. } => "NotCheckpointable",
        Refusal::NotConvertible { .. } => "NotConvertible",
        Refusal::NoRoom { .. } => "NoRoom",
    }
}

#[test]
fn every_refusal_reports_its_location() {
    let mut covered = BTreeSet::new();
    for (name, wasm, target) in cases() {
        let refusal = prepare(&wasm).map(drop).unwrap_err();
        assert_eq!(variant(&refusal), name, "{refusal}");
        covered.insert(name);
        let actual = refusal.place().map(|location| {
            let text = format!("{location}");
            assert!(refusal.to_string().contains(&text), "`{text}` is missing in: {refusal}");
            (location.function, location.name.as_deref(), location.offset)
        });
        assert_eq!(actual, resolve(&wasm, target), "{name} at {target:?}: {refusal}");
    }
    assert_eq!(covered.len(), VARIANTS, "{covered:?}");
}

#[test]
fn untrusted_function_names_are_escaped_and_truncated() {
    let escape_codes = r#"(func $f (@name "\1b[2J red") (drop (i32.atomic.load (i32.const 0))))"#;
    let message = prepare(&command(escape_codes)).unwrap_err().to_string();
    assert!(message.contains(r"(`\u{1b}[2J red`)"), "{message}");
    let long_name = format!(r#"(func (@name "{}") (return_call 0))"#, "é".repeat(10_000));
    let message = prepare(&command(&long_name)).unwrap_err().to_string();
    assert!(message.contains(&format!("{}…`", "é".repeat(100))), "{message}");
}

/// Computes the function index, function name and offset independently of the code under test.
fn resolve(wasm: &[u8], target: Expected) -> Option<(Option<u32>, Option<&'static str>, usize)> {
    let payloads = || Parser::new(0).parse_all(wasm).map(Result::unwrap);
    let in_body = |index: u32, instruction: Option<&str>| {
        let mut bodies = payloads().filter_map(|payload| match payload {
            Payload::CodeSectionEntry(body) => Some(body),
            _ => None,
        });
        let body = bodies.nth((index - imported_function_count(wasm)) as usize).unwrap();
        let Some(name) = instruction else { return body.range().start };
        let operators = body.get_operators_reader().unwrap().into_iter_with_offsets();
        let mut operators = operators.map(Result::unwrap);
        let has_name = |op: &Operator<'_>| format!("{op:?}").split([' ', '{']).next() == Some(name);
        operators.find(|(op, _)| has_name(op)).unwrap().1
    };
    let offset = match target {
        Expected::Nothing => return None,
        Expected::Instruction(index, name, instruction) => {
            return Some((Some(index), name, in_body(index, Some(instruction))));
        }
        Expected::Body(index, name) => return Some((Some(index), name, in_body(index, None))),
        Expected::Byte(offset) => Some(offset),
        Expected::Import(name) => payloads().find_map(|payload| {
            let Payload::ImportSection(imports) = payload else { return None };
            let mut imports = imports.into_imports_with_offsets().map(Result::unwrap);
            imports.find(|(_, import)| import.name == name).map(|(offset, _)| offset)
        }),
        Expected::Export(name) => payloads().find_map(|payload| {
            let Payload::ExportSection(exports) = payload else { return None };
            let mut exports = exports.into_iter_with_offsets().map(Result::unwrap);
            exports.find(|(_, export)| export.name == name).map(|(offset, _)| offset)
        }),
        Expected::Global(index) => payloads().find_map(|payload| {
            let Payload::GlobalSection(globals) = payload else { return None };
            let mut globals = globals.into_iter_with_offsets().map(Result::unwrap);
            globals.nth(index).map(|(offset, _)| offset)
        }),
        Expected::Start => payloads().find_map(|payload| match payload {
            Payload::StartSection { range, .. } => Some(range.start),
            _ => None,
        }),
    };
    Some((None, None, offset.unwrap()))
}

fn export_section_offset(wasm: &[u8]) -> usize {
    let offset = Parser::new(0).parse_all(wasm).find_map(|payload| match payload.unwrap() {
        Payload::ExportSection(exports) => Some(exports.range().start),
        _ => None,
    });
    offset.unwrap()
}

fn imported_function_count(wasm: &[u8]) -> u32 {
    let counts = Parser::new(0).parse_all(wasm).map(|payload| match payload.unwrap() {
        Payload::ImportSection(imports) => imports
            .into_imports()
            .filter(|import| matches!(import.as_ref().unwrap().ty, wasmparser::TypeRef::Func(_)))
            .count(),
        _ => 0,
    });
    u32::try_from(counts.sum::<usize>()).unwrap()
}
