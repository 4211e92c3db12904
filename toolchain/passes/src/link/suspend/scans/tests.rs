//! Which loops are scans.

use manyhands_wasm::info::ModuleInfo;

use super::{Scan, find};

const NEXT: &str = "(local.set $i (i64.add (local.get $i) (i64.const 1)))";
const INDEXED: &str = "(i64.add (local.get $base) (i64.shl (local.get $i) (i64.const 3)))";

fn load(address: &str) -> String {
    format!("(drop (f64.load (i32.wrap_i64 {address})))")
}

fn scan(body: &str) -> Option<Scan> {
    let text = format!(
        "(module (memory 1) (func (local $i i64) (local $base i64) (local $more i32)
            (block $outer (block (loop $again {body} (br_if $again (local.get $more)))))))"
    );
    let wasm = wat::parse_str(text).unwrap();
    wasmparser::validate(&wasm).unwrap();
    let reader = ModuleInfo::read(&wasm).unwrap().code[0].get_operators_reader().unwrap();
    find(&reader.into_iter().map(Result::unwrap).collect::<Vec<_>>()).into_values().next()
}

#[test]
fn indexed_loop_is_a_scan_with_its_exits() {
    let body = format!("{} (block (br_if $outer (local.get $more))) {NEXT}", load(INDEXED));
    assert_eq!(scan(&body), Some(Scan { variable: 0, step: 1, work: 7, exits: [1].into() }));
}

#[test]
fn every_iteration_must_access_memory_and_advance() {
    let (access, skip) = (load(INDEXED), "(br_if 0 (local.get $more))");
    for body in [
        NEXT.to_owned(),
        access.clone(),
        format!("(block {skip} {access}) {NEXT}"),
        format!("{access} (block {skip} {NEXT})"),
        format!("{access} {skip} {NEXT}"),
        format!("{access} {NEXT} (block {skip} (local.set $i (i64.const 0)))"),
        format!("{access} {NEXT} (local.set $base (i64.sub (local.get $base) (i64.const 8)))"),
    ] {
        assert_eq!(scan(&body), None, "{body}");
    }
}

#[test]
fn address_that_can_repeat_does_not_bound_a_loop() {
    for (operator, constant) in [("and", 255), ("rem_u", 1000), ("shl", 32), ("mul", 1 << 20)] {
        let access = load(&format!("(i64.{operator} {INDEXED} (i64.const {constant}))"));
        assert_eq!(scan(&format!("{access} {NEXT}")), None, "{operator}");
    }
}

#[test]
fn reloaded_base_is_invariant_unless_the_loop_updates_a_variable() {
    let body = format!("(local.set $base (i64.load (i32.const 8))) {} {NEXT}", load(INDEXED));
    assert!(scan(&body).is_some());
    assert_eq!(scan(&format!("{body} (i64.store (i32.const 8) (local.get $i))")), None);
}

#[test]
fn loop_with_much_or_unknown_work_is_no_scan() {
    let fill = "(memory.fill (i32.const 0) (i32.const 0) (local.get $more))";
    for work in ["(call 0)", "(loop)", fill, &"(drop (f64.sqrt (f64.const 2)))".repeat(40)] {
        assert_eq!(scan(&format!("{} {work} {NEXT}", load(INDEXED))), None, "{work}");
    }
}

#[test]
fn variable_must_count_the_iterations_at_every_exit() {
    for exit in ["(br $outer)", "(return)"] {
        let body = |last| {
            format!("{} (block (br_if 0 (local.get $more)) {last} {exit}) {NEXT}", load(INDEXED))
        };
        assert!(scan(&body(NEXT)).is_some());
        assert_eq!(scan(&body("(local.set $i (local.get $base))")), None);
    }
}
