//! Replaces instruction sequences of a prepared module by equivalent ones that wasmtime compiles to
//! faster code.
//!
//! Metering has already been added, so neither the results nor the work count change. The output
//! therefore has no digest, and never leaves the host. Browsers and wasmtime's interpreter run the
//! prepared module itself, and `sandbox/twin` compares the two forms.

mod barrier;
mod editor;
mod induction;
mod peephole;
pub(crate) mod products;
mod scheduling;
mod stack_arguments;

use manyhands_wasm::info::ModuleInfo;
use manyhands_wasm::refusal::Refusal;
use manyhands_wasm::splice;
use wasm_encoder::CodeSection;
use wasmparser::Operator;

use self::editor::{Editor, edit};
use self::peephole::Options;

const IS_X86: bool = cfg!(target_arch = "x86_64");

/// Returns the fastest form of `prepared` for this machine. The engine must support the
/// wide-arithmetic proposal.
///
/// # Errors
/// A [`Refusal`] if `prepared` is malformed.
pub fn tune(prepared: &[u8]) -> Result<Vec<u8>, Refusal> {
    let options = Options { branches_on_nan: IS_X86, has_wide_arithmetic: true };
    let with_forms = if IS_X86 { products::add_product_forms(prepared)? } else { None };
    let wasm = with_forms.as_deref().unwrap_or(prepared);
    let wasm = edit_functions(wasm, |code, editor| peephole::rewrite(code, editor, options))?;
    let wasm = edit_functions(&wasm, scheduling::add_barriers)?;
    Ok(if IS_X86 { stack_arguments::widen(&wasm)?.unwrap_or(wasm) } else { wasm })
}

/// Returns a module with the same results and work count as `prepared` that runs faster on x86-64.
///
/// # Errors
/// A [`Refusal`] if `prepared` is malformed.
pub fn fixups_to_branches(prepared: &[u8]) -> Result<Vec<u8>, Refusal> {
    let options = Options { branches_on_nan: true, has_wide_arithmetic: false };
    edit_functions(prepared, |code, editor| peephole::rewrite(code, editor, options))
}

/// A function that would exceed the engine's limits stays as it is.
fn edit_functions(
    wasm: &[u8],
    pass: impl Fn(&[Operator<'_>], &mut Editor<'_>),
) -> Result<Vec<u8>, Refusal> {
    let (info, mut code) = (ModuleInfo::read(wasm)?, CodeSection::new());
    for function @ (_, body) in info.defined_functions() {
        code.raw(edit(wasm, &info, function, &pass)?.as_deref().unwrap_or(body.as_bytes()));
    }
    splice::replace(wasm, &[&code])
}

#[cfg(test)]
mod tests {
    use manyhands_wasm::wide;

    use super::*;
    use crate::prepare;

    fn prepared(code: &str) -> Vec<u8> {
        let text = format!(
            r#"(module (memory (export "memory") 1)
                (func (export "_start") (local i64 i64 i64 i64 f64) {code}))"#
        );
        prepare(&wat::parse_str(text).unwrap()).unwrap().bytes
    }

    fn count(wasm: &[u8], expected: &Operator<'_>) -> usize {
        let features = crate::FEATURES | wasmparser::WasmFeatures::WIDE_ARITHMETIC;
        wasmparser::Validator::new_with_features(features).validate_all(wasm).unwrap();
        let operators = ModuleInfo::read(wasm).unwrap().code[0].get_operators_reader().unwrap();
        operators.into_iter().filter(|it| it.as_ref().unwrap() == expected).count()
    }

    #[test]
    fn only_scalar_fixups_in_loops_become_branches() {
        let stores = "(f32.store (i32.const 0) (f32.sqrt (f32.load (i32.const 0))))
            (v128.store (i32.const 0) (f64x2.sqrt (v128.load (i32.const 0))))
            (block (f64.store (i32.const 0) (f64.sqrt (f64.load (i32.const 0)))))";
        let tuned = fixups_to_branches(&prepared(&format!("{stores} (loop {stores}) {stores}")));
        let counts = [Operator::Else, Operator::Select, Operator::V128Bitselect]
            .map(|operator| count(tuned.as_ref().unwrap(), &operator));
        assert_eq!(counts, [2, 4, 3]);
    }

    #[test]
    fn negation_stays_only_if_its_branch_has_operands() {
        let test = "local.get 4 local.get 4 f64.lt nop i32.eqz nop br_if 0";
        let code =
            format!("loop block {test} end block (result i32) i32.const 1 {test} end drop end");
        assert_eq!(count(&tune(&prepared(&code)).unwrap(), &Operator::I32Eqz), 1);
    }

    #[test]
    fn increments_before_a_back_edge_share_a_barrier() {
        let body = "(local.set 0 (i64.add (local.get 0) (i64.const 8)))
            (br_if 0 (i64.eqz (local.tee 1 (i64.add (local.get 1) (i64.const -1)))))";
        let barrier = Operator::If { blockty: wasmparser::BlockType::Empty };
        let barriers = |construct| {
            count(&tune(&prepared(&format!("({construct} {body})"))).unwrap(), &barrier)
        };
        assert_eq!(["loop", "block"].map(barriers), [1, 0]);
    }

    #[test]
    fn only_long_expressions_get_barriers() {
        let barriers = |terms| {
            let sum = "i32.const 0 f64.load f64.add ".repeat(terms);
            let code = format!("i32.const 0 local.get 4 {sum} f64.store ").repeat(2);
            let barrier = Operator::If { blockty: wasmparser::BlockType::Empty };
            count(&tune(&prepared(&code)).unwrap(), &barrier)
        };
        assert_eq!([12, 14, 5_000].map(barriers), [0, 12, editor::BRANCHES_MAX]);
    }

    /// A module that calls `$f`, which has one `i32` argument on the stack.
    fn widened(locals: &str, declarations: &str) -> Option<Vec<u8>> {
        let text = format!(
            "(module (func (call $f (f64.const 0) {} (i64.const 0)))
                (func $f (param f64 i32 i32 i32 i32 i32 i64) (local {locals})) {declarations})",
            "(i32.const 0)".repeat(5)
        );
        stack_arguments::widen(&wat::parse_str(text).unwrap()).unwrap()
    }

    #[test]
    fn referenced_functions_keep_their_type() {
        let extensions = |text| widened("", text).map(|it| count(&it, &Operator::I64ExtendI32U));
        assert_eq!(extensions(""), Some(1));
        for reference in
            ["(export \"f\" (func $f))", "(elem declare func $f)", "(global funcref (ref.func $f))"]
        {
            assert_eq!(extensions(reference), None, "{reference}");
        }
    }

    #[test]
    fn arguments_are_not_widened_past_the_limit_on_locals() {
        let fits = |locals| widened(&"i32 ".repeat(locals), "").is_some();
        assert_eq!([49_992, 49_993].map(fits), [true, false]);
    }

    #[test]
    fn only_exact_expansions_become_wide_instructions() {
        let exact: Vec<String> = wide::MULTIPLY.text(|position| position.to_string()).collect();
        let exact = exact.join(" ") + " drop drop";
        let products = |code: &str| count(&tune(&prepared(code)).unwrap(), &Operator::I64MulWideU);
        assert_eq!(products(&exact), 1);
        for (old, new) in [("get 1", "get 2"), ("const 32", "const 31"), ("shr_u", "shr_s")] {
            assert_eq!(products(&exact.replacen(old, new, 1)), 0, "{new}");
        }
        assert_eq!(
            count(&fixups_to_branches(&prepared(&exact)).unwrap(), &Operator::I64MulWideU),
            0
        );
    }
}
