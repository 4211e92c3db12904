//! Tests which functions are translated. `sandbox/twin` tests what they compute.

use manyhands_wasm::features::FEATURES;

use super::*;

/// The translated functions of a step program whose entry point is function 0, and runs `step`.
fn translated(step: &str, declarations: &str, hot: &[u32]) -> Result<BTreeSet<u32>> {
    let text = format!(
        r#"(module (memory 1) (global (mut i64) (i64.const 0))
            (func (export "manyhands_step") (result i32) {step} i32.const 1) {declarations})"#
    );
    let (wasm, hot) = (wat::parse_str(text).unwrap(), hot.iter().copied().collect());
    let Translation { bridged, .. } = translate(&wasm, &hot, Callees::Small)?;
    wasmparser::Validator::new_with_features(FEATURES).validate_all(&bridged).unwrap();
    let module = Module::read(&wasm)?;
    Ok(unit::translate(&module, &callees::select(&module, &hot, Callees::Small)?)?.functions)
}

fn functions(step: &str, declarations: &str, hot: &[u32]) -> Vec<u32> {
    translated(step, declarations, hot).unwrap().into_iter().collect()
}

#[test]
fn hot_functions_and_their_small_callees_are_translated() {
    let large = "i32.const 0 drop ".repeat(200);
    let declarations = format!(
        "(func $small call $smaller) (func $smaller) (func $large {large} call $behind)
        (func $behind) (func $unused)"
    );
    let step = "call $small call $large";
    assert_eq!(functions(step, &declarations, &[]), [0, 1, 2]);
    assert_eq!(functions(step, &declarations, &[3, 99]), [0, 1, 2, 3, 4]);
}

#[test]
fn functions_with_references_stay_in_wasmtime() {
    let declarations = "(table 1 funcref) (func $reads (drop (table.get (i32.const 0))))
        (func $takes (param exnref)) (func $passes (call $takes (ref.null exn))) (func $plain)";
    assert_eq!(functions("call $reads call $passes", declarations, &[1, 2, 3, 4]), [0, 4]);
}

#[test]
fn unsupported_modules_are_refused_with_the_cause() {
    let cause =
        |step, declarations: &str| translated(step, declarations, &[]).unwrap_err().to_string();
    assert!(cause("", "(tag (param v128))").contains("exceptions"));
    assert!(cause("", &"(global (mut i32) (i32.const 0))".repeat(64)).contains("globals"));
    assert!(cause("table.size drop", "(table 1 funcref)").contains("instruction"));
}

#[test]
fn bridge_passes_exceptions_of_every_payload() {
    let large = "i32.const 0 drop ".repeat(200);
    let declarations = format!(
        "(tag) (tag (param i32 f32 i64 f64)) (func $throws (result f32 v128) {large} throw 0)"
    );
    assert_eq!(functions("call $throws drop drop", &declarations, &[]), [0]);
}

#[test]
fn exports_of_the_bridge_are_no_part_of_the_state() {
    for name in [LOAD_GLOBALS, STORE_GLOBALS, &exit_export(0)] {
        assert!(name.starts_with(manyhands_wasm::internal::HOST_PREFIX));
    }
}
