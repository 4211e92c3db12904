//! Tests where preparation inserts *fix-ups*: code that canonicalises a NaN with observable bits.

use manyhands_prepare::{Refusal, prepare};

use crate::prepare::generated::{self, prepare_twice};

fn module(function: &str) -> Vec<u8> {
    let wat = format!(
        r#"(module (memory (export "memory") 1) (global $f (mut f64) (f64.const 0))
            (global $v (mut v128) (v128.const i64x2 0 0))
            (func $callee (param f64) (result f64) local.get 0)
            (func {function}) (func (export "_start")))"#
    );
    wat::parse_str(wat).unwrap()
}

/// The number of fix-ups that preparation inserts into `function`.
#[track_caller]
fn fixups(function: &str) -> u32 {
    prepare_twice(&module(function)).report.nan_points
}

const SUM: &str = "(f64.add (local.get 0) (local.get 1))";

fn scalar_fixups(body: &str) -> u32 {
    fixups(&format!("(param f64 f64) (local f64) {}", body.replace("SUM", SUM)))
}

#[test]
fn fixup_that_causes_another_is_prepared_idempotently() {
    let function = "(param v128) (global.set $v (i8x16.shuffle 0 1 2 3 4 5 6 7 0 1 2 3 4 5 6 7
        (f64x2.sqrt (local.get 0)) (f32x4.sqrt (local.get 0))))";
    assert_eq!(fixups(function), 2);
}

#[test]
fn observable_scalar_gets_one_fixup() {
    for body in [
        "(f64.store (i32.const 0) SUM)",
        "(drop (i64.reinterpret_f64 SUM))",
        "(drop (f64.copysign (f64.const 1) SUM))",
        "(drop (f64.copysign SUM (f64.const 1)))",
        "(global.set $f SUM)",
        "(drop (call $callee SUM))",
        "(local.set 2 SUM) (f64.store (i32.const 0) (local.get 2))",
        "(f64.store (i32.const 0) (local.tee 2 SUM))",
        "(f64.store (i32.const 0) (f64.neg SUM))",
        "(f64.store (i32.const 0) (select SUM (f64.const 1) (i32.const 1)))",
        "(f64.store (i32.const 0) (select SUM (local.get 0) (i32.const 1)))",
        "(f32.store (i32.const 0) (f32.demote_f64 SUM))",
        "(f64.store (i32.const 0) (block (result f64) SUM))",
        "(f64.store (i32.const 0) (if (result f64) (i32.const 1)
            (then SUM) (else (f64.const 1))))",
    ] {
        assert_eq!(scalar_fixups(body), 1, "{body}");
    }
    assert_eq!(fixups("(param f64) (result f64) (f64.sqrt (local.get 0))"), 1);
    assert_eq!(fixups("(param f64) (result f64) (return (f64.sqrt (local.get 0)))"), 1);
    assert_eq!(fixups("(param f64) (result f64) (br 0 (f64.sqrt (local.get 0)))"), 1);
}

#[test]
fn unobservable_or_deterministic_scalar_gets_no_fixup() {
    for body in [
        "(drop SUM)",
        "(drop (f64.mul SUM (f64.div SUM SUM)))",
        "(drop (f64.lt SUM SUM))",
        "(drop (i32.trunc_sat_f64_s SUM))",
        "(drop (i32.trunc_f64_s SUM))",
        "(f64.store (i32.const 0) (local.get 0))",
        "(f64.store (i32.const 0) (f64.neg (f64.load (i32.const 8))))",
        "(f64.store (i32.const 0) (f64.const nan:0x123))",
        "(f64.store (i32.const 0) (f64.convert_i32_s (i32.const 1)))",
        "(drop (call $callee (f64.load (i32.const 0))))",
        "(local.set 2 SUM)",
        "(local.set 2 SUM) (drop (f64.add (local.get 2) (local.get 2)))",
        "unreachable f64.add f64.store",
        "(return) (f64.store (i32.const 0) SUM)",
    ] {
        assert_eq!(scalar_fixups(body), 0, "{body}");
    }
}

/// The two fix-ups are at the two stores after the loop. This also holds for an initial value from
/// memory, because the loop runs at least once.
#[test]
fn loop_accumulator_is_canonicalised_after_the_loop() {
    let sum = |start: &str| {
        format!(
            "(param f64) (local f64 i32) (local.set 1 {start})
            (loop (local.set 1 (f64.add (local.get 1) (local.get 0)))
                (br_if 0 (local.tee 2 (i32.sub (local.get 2) (i32.const 1)))))
            (f64.store (i32.const 0) (local.get 1)) (f64.store (i32.const 8) (local.get 1))"
        )
    };
    assert_eq!(fixups(&sum("(f64.const 0)")), 2);
    assert_eq!(fixups(&sum("(f64.load (i32.const 0))")), 2);
    assert_eq!(fixups(&sum("(f64.mul (local.get 0) (local.get 0))")), 2);
}

const VECTORS: [(&str, u32); 20] = [
    // Operations that preserve the lane shape need at most one fix-up, at the end.
    ("(v128.store (i32.const 0) SUM)", 1),
    ("(v128.store (i32.const 0) (f64x2.mul SUM SUM))", 1),
    ("(v128.store (i32.const 0) (f64x2.neg SUM))", 1),
    (
        "(v128.store (i32.const 0) (i8x16.shuffle 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23
            SUM SUM))",
        1,
    ),
    ("(v128.store (i32.const 0) (v128.xor SUM (v128.const i64x2 0 0x8000000000000000)))", 1),
    ("(v128.store (i32.const 0) (v128.and SUM (f64x2.lt SUM SUM)))", 1),
    ("(v128.store (i32.const 0) (v128.bitselect SUM SUM (f64x2.lt SUM SUM)))", 1),
    ("(v128.store (i32.const 0) (f64x2.pmin SUM SUM))", 1),
    ("(f64.store (i32.const 0) (f64x2.extract_lane 1 SUM))", 1),
    ("(v128.store (i32.const 0) (f64x2.splat (f64x2.extract_lane 1 SUM)))", 1),
    ("(v128.store (i32.const 0) (f64x2.replace_lane 1 SUM (f64.const 1)))", 1),
    ("(drop (f64x2.add (v128.xor SUM (v128.const i64x2 0 0x8000000000000000)) SUM))", 0),
    ("(drop (f32x4.demote_f64x2_zero SUM))", 0),
    // Reading the lanes in another shape observes their bits.
    ("(drop (f32x4.add SUM SUM))", 2),
    ("(drop (i32x4.add SUM (local.get 0)))", 1),
    ("(drop (v128.any_true SUM))", 1),
    ("(drop (i64.add (i64x2.extract_lane 0 SUM) (i64.const 1)))", 1),
    ("(v128.store32_lane 0 (i32.const 0) SUM)", 1),
    (
        "(drop (i32x4.add (local.get 0) (i8x16.shuffle
            4 5 6 7 0 1 2 3 16 17 18 19 20 21 22 23 SUM (local.get 0))))",
        1,
    ),
    ("(global.set $v (v128.and SUM (v128.const i64x2 1 1)))", 1),
];

#[test]
fn vectors_get_the_expected_number_of_fixups() {
    for (body, expected) in VECTORS {
        let body = body.replace("SUM", "(f64x2.add (local.get 0) (local.get 1))");
        assert_eq!(fixups(&format!("(param v128 v128) {body}")), expected, "{body}");
    }
}

#[test]
fn function_at_the_locals_limit_is_refused() {
    let wat = |locals: usize| {
        format!(
            r#"(module (memory (export "memory") 1) (func (export "_start")
                (local {}) (f64.store (i32.const 0) (f64.sqrt (local.get 0)))))"#,
            "f64 ".repeat(locals)
        )
    };
    let module = |locals| wat::parse_str(wat(locals)).unwrap();
    assert!(prepare(&module(49_999)).is_ok());
    let refusal = prepare(&module(50_000)).unwrap_err();
    assert!(matches!(refusal, Refusal::TooManyLocals { .. }));
    assert!(refusal.to_string().contains("the limit is 50000"), "{refusal}");
}

/// The function exceeds the limit on tracked locals and merges, so each assignment gets a fix-up.
#[test]
fn pathological_function_is_prepared_without_tracking_locals() {
    let locals = "f64 ".repeat(4_000);
    let sets: String =
        (0..4_000).map(|i| format!("(local.set {i} (f64.sqrt (local.get {i})))")).collect();
    let loops = "(loop ".repeat(900) + &sets + &"(br_if 0 (i32.const 0))".repeat(900);
    let body = format!("(local {locals}) {loops} {}", ")".repeat(900));
    assert_eq!(fixups(&body), 4_000);
}

#[test]
fn preparation_is_idempotent() {
    const SEEDS: u64 = 400;
    let config = generated::config(
        r#"(global (export "f") (mut f64) (f64.const 0))
           (global (export "v") (mut v128) (v128.const i64x2 0 0))"#,
    );
    let modules = generated::prepare_all(&config, "manyhands prepare tests v1", SEEDS);
    let fixups: u32 = modules.iter().map(|module| module.report.nan_points).sum();
    // The test is meaningless unless enough modules need fix-ups.
    let counts = format!("{} modules, {fixups} fix-ups", modules.len());
    assert!(modules.len() as u64 > SEEDS / 4 && fixups > 100, "{counts}");
}
