//! Gives the loops with `f32x4.mul` a second form, which multiplies through doubles.
//!
//! Intel's processors need over a hundred cycles for a subnormal product. The product of two floats
//! is exact as a double, so converting it back rounds once, and gives the same bits without that
//! penalty. Ordinary products then take twice as long. So a flag selects the form at each loop's
//! entry, and the sandbox times both.

use std::ops::Range;

use manyhands_wasm::abi;
use manyhands_wasm::info::{ModuleInfo, to_u32};
use manyhands_wasm::refusal::Refusal;
use manyhands_wasm::splice::{self, RawEntries};
use wasm_encoder::ValType::{I32, V128};
use wasm_encoder::{BlockType, CodeSection, ConstExpr, ExportKind, InstructionSink, SectionId};
use wasmparser::{ExternalKind, Operator};

use super::editor::{Editor, edit};

/// The export name of the flag, an `i32` global. It is missing if no loop has two forms.
pub const DOUBLES_FLAG: &str = "manyhands:host:doubles";

/// Bounds the copied instructions of a function, and so the added compile time.
const COPIED_MAX: usize = 20_000;

/// Below the engine's limits on globals and on exports.
const ITEMS_MAX: usize = 50_000;

/// Returns `None` if `wasm` has no such loop or has the flag already, or if it is a command: the
/// sandbox can switch only between steps.
///
/// # Errors
/// A [`Refusal`] if `wasm` is malformed.
pub fn add_product_forms(wasm: &[u8]) -> Result<Option<Vec<u8>>, Refusal> {
    let info = ModuleInfo::read(wasm)?;
    if info.export(abi::ENTRY_STEP, ExternalKind::Func).is_none()
        || info.export(DOUBLES_FLAG, ExternalKind::Global).is_some()
        || info.globals.len().max(info.exports.len()) > ITEMS_MAX
    {
        return Ok(None);
    }
    let (flag, mut code, mut has_changed) = (to_u32(info.globals.len()), CodeSection::new(), false);
    for function @ (_, body) in info.defined_functions() {
        let mut new = None;
        if body.as_bytes().windows(F32X4_MUL.len()).any(|bytes| bytes == F32X4_MUL) {
            let mut has_loops = false;
            new =
                edit(wasm, &info, function, |old, editor| has_loops = rewrite(old, flag, editor))?;
            has_changed |= has_loops && new.is_some();
        }
        code.raw(new.as_deref().unwrap_or(body.as_bytes()));
    }
    if !has_changed {
        return Ok(None);
    }
    let mut globals = RawEntries::copy(wasm, SectionId::Global, info.global_section.as_ref());
    globals.push_mutable_global(I32, &ConstExpr::i32_const(0));
    let mut exports = splice::exports(&info, |_| true);
    exports.export(DOUBLES_FLAG, ExportKind::Global, flag);
    splice::replace(wasm, &[&globals, &exports, &code]).map(Some)
}

/// The instruction's encoding. Searching for it is much faster than decoding.
const F32X4_MUL: [u8; 3] = [0xfd, 0xe6, 0x01];

/// The innermost loops that have a product, and neither operands nor a handler.
fn find_loops(code: &[Operator<'_>]) -> Vec<Range<usize>> {
    let (mut loops, mut candidate, mut depth) = (Vec::new(), None, 0);
    let mut copies_left = COPIED_MAX;
    for (index, operator) in code.iter().enumerate() {
        match operator {
            Operator::Loop { blockty: wasmparser::BlockType::Empty } => {
                (candidate, depth) = (Some(index), 0);
            }
            Operator::Loop { .. } | Operator::TryTable { .. } => candidate = None,
            Operator::Block { .. } | Operator::If { .. } => depth += 1,
            Operator::End if depth > 0 => depth -= 1,
            Operator::End => {
                let Some(range) = candidate.take().map(|start| start..index + 1) else { continue };
                if range.len() <= copies_left && code[range.clone()].contains(&Operator::F32x4Mul) {
                    copies_left -= range.len();
                    loops.push(range);
                }
            }
            _ => {}
        }
    }
    loops
}

/// Returns whether the function has a loop to copy.
fn rewrite(code: &[Operator<'_>], flag: u32, editor: &mut Editor<'_>) -> bool {
    let (mut copied, mut scratch) = (0, None);
    for range in find_loops(code) {
        let scratch = *scratch.get_or_insert_with(|| [V128; 2].map(|ty| editor.add_local(ty)));
        editor.copy(copied..range.start);
        editor.code().global_get(flag).i32_eqz().if_(BlockType::Empty);
        copy_loop(code, range.clone(), None, editor);
        editor.code().else_();
        copy_loop(code, range.clone(), Some(scratch), editor);
        editor.code().end();
        copied = range.end;
    }
    editor.copy(copied..code.len());
    scratch.is_some()
}

/// Copies a loop into one more construct. With `scratch` locals, it multiplies through doubles.
fn copy_loop(
    code: &[Operator<'_>],
    range: Range<usize>,
    scratch: Option<[u32; 2]>,
    editor: &mut Editor<'_>,
) {
    let mut open = 0;
    for index in range {
        let shift = move |depth: u32| depth + u32::from(depth >= open);
        match (&code[index], scratch) {
            (Operator::Br { relative_depth }, _) => _ = editor.code().br(shift(*relative_depth)),
            (Operator::BrIf { relative_depth }, _) => {
                editor.code().br_if(shift(*relative_depth));
            }
            (Operator::BrTable { targets }, _) => {
                let depths: Vec<u32> = targets.targets().map_while(Result::ok).map(shift).collect();
                editor.code().br_table(depths, shift(targets.default()));
            }
            (Operator::F32x4Mul, Some(scratch)) => multiply_as_doubles(scratch, &mut editor.code()),
            // The markers of source lines must keep their number.
            (Operator::Nop, Some(_)) => {}
            _ => editor.copy(index..index + 1),
        }
        match code[index] {
            Operator::Block { .. } | Operator::Loop { .. } | Operator::If { .. } => open += 1,
            Operator::End => open -= 1,
            _ => {}
        }
    }
}

fn multiply_as_doubles([a, b]: [u32; 2], code: &mut InstructionSink<'_>) {
    const HIGH_HALF: [u8; 16] = [8, 9, 10, 11, 12, 13, 14, 15, 8, 9, 10, 11, 12, 13, 14, 15];
    const LOW_HALVES: [u8; 16] = [0, 1, 2, 3, 4, 5, 6, 7, 16, 17, 18, 19, 20, 21, 22, 23];
    code.local_set(b).local_tee(a).f64x2_promote_low_f32x4();
    code.local_get(b).f64x2_promote_low_f32x4().f64x2_mul().f32x4_demote_f64x2_zero();
    for operand in [a, b] {
        code.local_get(operand).local_get(operand).i8x16_shuffle(HIGH_HALF);
        code.f64x2_promote_low_f32x4();
    }
    code.f64x2_mul().f32x4_demote_f64x2_zero().i8x16_shuffle(LOW_HALVES);
}

#[cfg(test)]
mod tests {
    use manyhands_wasm::internal::HOST_PREFIX;

    use super::*;

    const PRODUCT: &str = "nop (local.set 0 (f32x4.mul (local.get 0) (local.get 0)))";

    fn with_forms(entry: &str, code: &str) -> Option<Vec<u8>> {
        let text = format!(r#"(module (func (export "{entry}") (local v128) {code}))"#);
        add_product_forms(&wat::parse_str(text).unwrap()).unwrap()
    }

    #[test]
    fn only_innermost_loops_of_step_programs_get_a_second_form() {
        let nested = format!("{PRODUCT} (loop {PRODUCT} (loop {PRODUCT} (br 1)) (loop))");
        let wasm = with_forms(abi::ENTRY_STEP, &nested).unwrap();
        wasmparser::Validator::new().validate_all(&wasm).unwrap();
        let code = ModuleInfo::read(&wasm).unwrap().code[0].get_operators_reader().unwrap();
        let code: Vec<_> = code.into_iter().map(Result::unwrap).collect();
        let count = |operator| code.iter().filter(|it| **it == operator).count();
        let outer_branch = Operator::Br { relative_depth: 2 };
        let counts =
            [Operator::F32x4Mul, Operator::F64x2Mul, Operator::Nop, outer_branch].map(count);
        assert_eq!(counts, [3, 2, 3, 2]);

        assert_eq!(add_product_forms(&wasm), Ok(None));
        assert_eq!(with_forms(abi::ENTRY_COMMAND, &nested), None);
        assert_eq!(with_forms(abi::ENTRY_STEP, PRODUCT), None);
        assert!(DOUBLES_FLAG.starts_with(HOST_PREFIX));
    }
}
