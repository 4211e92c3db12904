//! The tier gives wasmtime's outputs, work counts and state hashes, also in alternating steps.

use manyhands_test_support::campaign_size;
use manyhands_twin::internal::{specification, tier};
use manyhands_twin::{Case, Status, Table, corpus};

use crate::needs_tier;

#[track_caller]
fn assert_agree(cases: impl Iterator<Item = Case> + Send) -> Table {
    let table = tier::compare(cases).unwrap();
    let diffs: Vec<String> = table.differences().take(10).map(|diff| diff.to_string()).collect();
    assert!(
        diffs.is_empty() && table.not_compared().next().is_none(),
        "{table}\n{}",
        diffs.join("\n")
    );
    table
}

pub(crate) fn real_programs_agree() -> Result<(), String> {
    needs_tier()?;
    // All functions of a large program take LLVM many seconds.
    let is_small = |case: &Case| case.wasm.len() < campaign_size(60_000, usize::MAX);
    let table = assert_agree(corpus::programs().into_iter().filter(is_small));
    assert!(table.count("programs", Status::Success) >= 3, "{table}");
    Ok(())
}

pub(crate) fn float_instructions_agree() -> Result<(), String> {
    needs_tier()?;
    let cases: Vec<_> = corpus::floats("").into_iter().step_by(campaign_size(7, 1)).collect();
    let table = assert_agree(cases.iter().cloned());
    let [success, trap] = [Status::Success, Status::Trap].map(|it| table.count("floats", it));
    assert!(trap > 14 && success + trap == cases.len(), "{table}");
    Ok(())
}

/// The instructions for which LLVM's own have undefined cases, on all pairs of extreme operands.
pub(crate) fn integer_instructions_agree() -> Result<(), String> {
    needs_tier()?;
    let mut script = String::new();
    for (ty, min) in [("i32", i64::from(i32::MIN)), ("i64", i64::MIN)] {
        for name in "div_s div_u rem_s rem_u shl shr_s shr_u rotl rotr".split(' ') {
            script += &format!(
                r#"(module (func (export "f") (param {ty} {ty}) (result {ty} {ty} {ty})
                    ({ty}.{name} (local.get 0) (local.get 1))
                    ({ty}.clz (local.get 0)) ({ty}.ctz (local.get 0))))"#
            );
            for (a, b) in
                [min, -1, 0, 77].into_iter().flat_map(|a| [min, -1, 0, 65].map(|b| (a, b)))
            {
                let traps = b == 0 && matches!(&name[..3], "div" | "rem")
                    || (name, a, b) == ("div_s", min, -1);
                let call = format!(r#"(invoke "f" ({ty}.const {a}) ({ty}.const {b}))"#);
                script += &if traps { format!(r#"(assert_trap {call} "")"#) } else { call };
            }
        }
    }
    let table = assert_agree(specification::cases("integers", &script).unwrap().into_iter());
    let counts = [Status::Success, Status::Trap].map(|it| table.count("spec", it));
    assert_eq!(counts, [18, 34], "{table}");
    Ok(())
}

pub(crate) fn generated_guests_agree() -> Result<(), String> {
    needs_tier()?;
    let seeds = campaign_size(100, 2_000);
    let generators: [fn(u64) -> Case; 2] = [corpus::smith, corpus::throwing];
    let smith = (0..seeds).flat_map(move |seed| generators.map(|generate| generate(seed)));
    let large = (0..seeds / 5).flat_map(|seed| [corpus::control_flow(seed), corpus::idioms(seed)]);
    let table = assert_agree(smith.chain(large));
    let ran =
        |group| (table.count(group, Status::Success) + table.count(group, Status::Trap)) as u64;
    assert!(
        ran("smith") > seeds / 2 && ran("throwing") > seeds / 10,
        "too few guests ran\n{table}"
    );
    assert_eq!(ran("idioms"), seeds / 5, "{table}");
    Ok(())
}

pub(crate) fn scripts_of_the_specification_become_cases() -> Result<(), String> {
    let script = r#"(module (func (export "f") (param v128 f32) (result v128) local.get 0))
        (assert_return (invoke "f" (v128.const i32x4 1 2 3 4) (f32.const nan)) (i32.const 0))
        (assert_invalid (module (func i32.add)) "") (module (func (export "t") unreachable))
        (assert_trap (invoke "t") "") (assert_trap (invoke "t") "")"#;
    let cases = specification::cases("script", script).unwrap();
    assert_eq!(cases.len(), 3);
    assert!(cases.iter().all(|case| manyhands_prepare::prepare(&case.wasm).is_ok()));
    Ok(())
}
