//! Tests the preparation of modules with exceptions, in the legacy and the standard encoding.

use manyhands_prepare::{PROFILES, Refusal, prepare};
use wasm_smith::Config;
use wasmparser::{Operator, Parser, Payload};

use crate::prepare::generated::{self, prepare_twice};

/// Clang's output for a program with C++ exceptions and `longjmp`, in each encoding.
const STANDARD: &[u8] = include_bytes!("../../../guests/throws.wasm");
const LEGACY: &[u8] = include_bytes!("../../../guests/throws-older.wasm");

const PRELUDE: &str = r#"(memory (export "memory") 1) (tag $bare) (tag $number (param f64))
    (func $may_throw (if (i32.load (i32.const 0)) (then (throw $bare))))"#;

fn command(declarations: &str) -> Vec<u8> {
    wat::parse_str(format!(r#"(module {PRELUDE} {declarations} (func (export "_start")))"#))
        .unwrap()
}

fn step_outcome(declarations: &str) -> String {
    let entry = r#"(func (export "manyhands_step") (result i32) i32.const 1)"#;
    let wasm = wat::parse_str(format!("(module {PRELUDE} {declarations} {entry})")).unwrap();
    prepare(&wasm).map_or_else(|refusal| refusal.to_string(), |_| "prepared".to_owned())
}

/// Whether a module has legacy exception instructions, and whether it has standard ones.
fn encodings(wasm: &[u8]) -> (bool, bool) {
    let (mut has_legacy, mut has_standard) = (false, false);
    for payload in Parser::new(0).parse_all(wasm) {
        let Payload::CodeSectionEntry(body) = payload.unwrap() else { continue };
        for operator in body.get_operators_reader().unwrap() {
            match operator.unwrap() {
                Operator::Try { .. }
                | Operator::Catch { .. }
                | Operator::CatchAll
                | Operator::Delegate { .. }
                | Operator::Rethrow { .. } => has_legacy = true,
                Operator::TryTable { .. } | Operator::ThrowRef => has_standard = true,
                _ => {}
            }
        }
    }
    (has_legacy, has_standard)
}

#[test]
fn clang_output_is_prepared_to_the_standard_encoding() {
    assert_eq!((encodings(STANDARD), encodings(LEGACY)), ((false, true), (true, false)));
    for input in [STANDARD, LEGACY] {
        let prepared = prepare_twice(input);
        assert_eq!(encodings(&prepared.bytes), (false, true));
        assert_eq!(prepared.report.profile_min, PROFILES[1]);
        assert_eq!(prepared.report.given_bytes, input.len());
    }
}

#[test]
fn tag_or_try_table_alone_needs_profile_3() {
    let plain = r#"(module (memory (export "memory") 1) (func (export "_start")))"#;
    assert_eq!(prepare_twice(&wat::parse_str(plain).unwrap()).report.profile_min, PROFILES[0]);
    assert_eq!(prepare_twice(&command("")).report.profile_min, PROFILES[1]);
    let catches = plain.replace("(func", "(func (block (try_table (catch_all 0)))) (func");
    assert_eq!(prepare_twice(&wat::parse_str(catches).unwrap()).report.profile_min, PROFILES[1]);
}

#[test]
fn nans_are_canonicalised_across_exceptions() {
    let fixups = |body: &str| prepare_twice(&command(&format!("(func {body})"))).report.nan_points;
    assert_eq!(fixups("(param f64) (throw $number (f64.sqrt (local.get 0)))"), 1);
    // The payload was canonicalised at the throw, so the handler need not do it again.
    let caught = "(f64.store (i32.const 0) (block $to (result f64)
        (try_table (catch $number $to) (call $may_throw)) (f64.const 1)))";
    assert_eq!(fixups(caught), 0);
    let local = |after_call: &str, construct: &str| {
        fixups(&format!(
            "(param f64) (local f64)
            (block $to ({construct} (local.set 1 (f64.sqrt (local.get 0)))
                (call $may_throw) {after_call}))
            (f64.store (i32.const 0) (local.get 1))"
        ))
    };
    assert_eq!(local("", "block"), 1);
    assert_eq!(local("(local.set 1 (f64.const 0))", "block"), 0);
    // The handler sees the value that the local had at the call.
    assert_eq!(local("(local.set 1 (f64.const 0))", "try_table (catch_all $to)"), 1);
    // This also holds if the exception passes through an inner `try_table`.
    let inner = "try_table (catch_all $to) (try_table";
    assert_eq!(local("(local.set 1 (f64.const 0)))", inner), 1);
}

#[test]
fn step_program_cannot_store_exceptions() {
    assert_eq!(step_outcome("(func (local exnref))"), "prepared");
    for declaration in [
        "(global (mut exnref) (ref.null exn))",
        "(global exnref (ref.null exn))",
        "(table 1 exnref)",
    ] {
        let refusal = step_outcome(declaration);
        assert!(refusal.contains("cannot be checkpointed"), "{declaration}: {refusal}");
        prepare_twice(&command(declaration));
    }
}

#[test]
fn exceptions_do_not_enable_other_reference_types() {
    for (declaration, proposal) in [
        ("(func (param externref))", "externref"),
        ("(func (local anyref))", "`gc`"),
        ("(func (local (ref null noexn)))", "externref"),
        ("(type (struct))", "`gc`"),
    ] {
        let refusal = prepare(&command(declaration)).unwrap_err();
        assert!(matches!(refusal, Refusal::Proposal { .. }), "{refusal}");
        assert!(refusal.to_string().contains(proposal), "{declaration}: {refusal}");
    }
}

/// Uses random modules that throw, catch and store exceptions in arbitrary places.
#[test]
fn preparation_is_idempotent() {
    const SEEDS: u64 = 600;
    let config = generated::config(r#"(global (export "f") (mut f64) (f64.const 0))"#);
    let config = Config { min_tags: 1, exceptions_enabled: true, ..config };
    let modules = generated::prepare_all(&config, "manyhands prepare exceptions v1", SEEDS);
    let throwing = modules.iter().filter(|module| encodings(&module.bytes).1).count();
    let fixups: u32 = modules.iter().map(|module| module.report.nan_points).sum();
    let counts = format!("{} modules, {throwing} with exceptions, {fixups} fix-ups", modules.len());
    assert!(modules.len() as u64 > SEEDS / 4 && throwing > 50 && fixups > 100, "{counts}");
}
