//! What preparation makes of exceptions, in both encodings.

use manyhands_prepare::{PROFILES, Refusal, prepare};
use wasm_smith::Config;
use wasmparser::{Operator, Parser, Payload};

use crate::generated::{self, stable};

/// Written by clang: C++ exceptions and `longjmp`.
const NEWER: &[u8] = include_bytes!("../../../tests/guests/throws.wasm");
const OLDER: &[u8] = include_bytes!("../../../tests/guests/throws-older.wasm");

const HEAD: &str = r#"(memory (export "memory") 1) (tag $bare) (tag $number (param f64))
    (func $may (if (i32.load (i32.const 0)) (then (throw $bare))))"#;

fn command(declarations: &str) -> Vec<u8> {
    wat::parse_str(format!(r#"(module {HEAD} {declarations} (func (export "_start")))"#)).unwrap()
}

fn step(declarations: &str) -> String {
    let entry = r#"(func (export "manyhands_step") (result i32) i32.const 1)"#;
    let wasm = wat::parse_str(format!("(module {HEAD} {declarations} {entry})")).unwrap();
    prepare(&wasm).map_or_else(|refusal| refusal.to_string(), |_| "prepared".to_owned())
}

/// Whether a module has instructions of the older encoding, and of the newer one.
fn encodings(wasm: &[u8]) -> (bool, bool) {
    let (mut older, mut newer) = (false, false);
    for payload in Parser::new(0).parse_all(wasm) {
        let Payload::CodeSectionEntry(body) = payload.unwrap() else { continue };
        for operator in body.get_operators_reader().unwrap() {
            match operator.unwrap() {
                Operator::Try { .. }
                | Operator::Catch { .. }
                | Operator::CatchAll
                | Operator::Delegate { .. }
                | Operator::Rethrow { .. } => older = true,
                Operator::TryTable { .. } | Operator::ThrowRef => newer = true,
                _ => {}
            }
        }
    }
    (older, newer)
}

#[test]
fn what_clang_writes() {
    assert_eq!((encodings(NEWER), encodings(OLDER)), ((false, true), (true, false)));
    for given in [NEWER, OLDER] {
        let prepared = stable(given);
        assert_eq!(encodings(&prepared.bytes), (false, true));
        assert_eq!(prepared.report.profile_min, PROFILES[1]);
        assert_eq!(prepared.report.given_bytes, given.len());
    }
}

#[test]
fn a_tag_alone_needs_the_third_profile() {
    let none = r#"(module (memory (export "memory") 1) (func (export "_start")))"#;
    assert_eq!(stable(&wat::parse_str(none).unwrap()).report.profile_min, PROFILES[0]);
    assert_eq!(stable(&command("")).report.profile_min, PROFILES[1]);
    let catches = none.replace("(func", "(func (block (try_table (catch_all 0)))) (func");
    assert_eq!(stable(&wat::parse_str(catches).unwrap()).report.profile_min, PROFILES[1]);
}

#[test]
fn what_a_nan_can_be_seen_through() {
    let points = |body: &str| stable(&command(&format!("(func {body})"))).report.nan_points;
    assert_eq!(points("(param f64) (throw $number (f64.sqrt (local.get 0)))"), 1);
    // Whoever catches it sees what was thrown, and need not look again.
    let caught = "(f64.store (i32.const 0) (block $to (result f64)
        (try_table (catch $number $to) (call $may)) (f64.const 1)))";
    assert_eq!(points(caught), 0);
    let local = |again: &str, attempt: &str| {
        points(&format!(
            "(param f64) (local f64) (block $to ({attempt} (local.set 1 (f64.sqrt (local.get 0)))
                (call $may) {again})) (f64.store (i32.const 0) (local.get 1))"
        ))
    };
    assert_eq!(local("", "block"), 1);
    assert_eq!(local("(local.set 1 (f64.const 0))", "block"), 0);
    // An exception finds the local as it is at the call.
    assert_eq!(local("(local.set 1 (f64.const 0))", "try_table (catch_all $to)"), 1);
    // So it does in one that the exception only passes.
    let inner = "try_table (catch_all $to) (try_table";
    assert_eq!(local("(local.set 1 (f64.const 0)))", inner), 1);
}

#[test]
fn a_step_program_keeps_no_exception() {
    assert_eq!(step("(func (local exnref))"), "prepared");
    for kept in [
        "(global (mut exnref) (ref.null exn))",
        "(global exnref (ref.null exn))",
        "(table 1 exnref)",
    ] {
        let refusal = step(kept);
        assert!(refusal.contains("cannot be checkpointed"), "{kept}: {refusal}");
        stable(&command(kept));
    }
}

#[test]
fn nothing_else_comes_with_them() {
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

/// Modules that nobody would write, in which exceptions are thrown and kept everywhere.
#[test]
fn preparing_twice_is_preparing_once() {
    const SEEDS: u64 = 600;
    let config = generated::config(r#"(global (export "f") (mut f64) (f64.const 0))"#);
    let config = Config { min_tags: 1, exceptions_enabled: true, ..config };
    let all = generated::prepared(&config, "manyhands prepare exceptions v1", SEEDS);
    let throwing = all.iter().filter(|module| encodings(&module.bytes).1).count();
    let points: u32 = all.iter().map(|module| module.report.nan_points).sum();
    let counts = format!("{} prepared, {throwing} with exceptions, {points} points", all.len());
    assert!(all.len() as u64 > SEEDS / 4 && throwing > 50 && points > 100, "{counts}");
}
