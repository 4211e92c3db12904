//! Turns NaN fix-ups in loops into branches. On x86-64, selecting between two floats is slower than
//! a branch that is never taken.
//!
//! Each scalar [fix-up](super::fixup) in a loop becomes:
//!
//! ```text
//! local.tee s
//! local.get s
//! f64.ge
//! if
//! else
//!   f64.const nan
//!   local.set s
//! end
//! local.get s
//! ```
//!
//! A vector runs its fix-up only if some lane is a NaN. The stack and `s` end up the same, and
//! metering has already been added, so the result and work count do not change. The output
//! therefore has no digest, and never leaves the host.

use manyhands_wasm::features::FUNCTION_BYTES_MAX;
use manyhands_wasm::info::ModuleInfo;
use manyhands_wasm::refusal::Refusal;
use manyhands_wasm::splice;
use wasm_encoder::{BlockType, CodeSection, Encode as _, InstructionSink};
use wasmparser::{BinaryReaderError, FunctionBody, Operator, OperatorsReader, ValType};

use super::fixup::{self, Fixup};
use super::taint::Lane;

/// The maximum number of converted fix-ups per function, because compile time grows superlinearly
/// with the number of blocks.
const BRANCHES_MAX: usize = 1_000;

/// Returns a module with the same results and work count as `prepared` that runs faster on x86-64.
///
/// # Errors
/// A [`Refusal`] if `prepared` is malformed.
pub fn fixups_to_branches(prepared: &[u8]) -> Result<Vec<u8>, Refusal> {
    let mut code = CodeSection::new();
    for body in &ModuleInfo::read(prepared)?.code {
        let bytes = rewrite_function(prepared, body)?;
        code.raw(if bytes.len() > FUNCTION_BYTES_MAX { body.as_bytes() } else { &bytes });
    }
    splice::replace(prepared, &[&code])
}

fn rewrite_function(wasm: &[u8], body: &FunctionBody<'_>) -> Result<Vec<u8>, BinaryReaderError> {
    let (wasm, mut copied) = (&wasm[..body.range().end], body.range().start);
    let (mut out, mut branches) = (Vec::new(), 0);
    // The nesting depth, counted from the outermost loop; 0 outside loops.
    let mut depth = 0_u32;
    let mut operators = body.get_operators_reader()?;
    while !operators.eof() && branches < BRANCHES_MAX {
        match operators.read_with_offset()? {
            (Operator::Loop { .. }, _) => depth += 1,
            _ if depth == 0 => {}
            (Operator::Block { .. } | Operator::If { .. } | Operator::TryTable { .. }, _) => {
                depth += 1
            }
            (Operator::End, _) => depth -= 1,
            (Operator::LocalTee { local_index }, offset) => {
                if let Some(fixup) = skip_fixup(wasm, &mut operators, local_index)? {
                    out.extend_from_slice(&wasm[copied..offset]);
                    write_branch(fixup, local_index, &mut out);
                    branches += 1;
                    copied = operators.original_position();
                }
            }
            _ => {}
        }
    }
    out.extend_from_slice(&wasm[copied..]);
    Ok(out)
}

/// Consumes a fix-up of any type. In a valid module, its type always matches its local's.
fn skip_fixup(
    wasm: &[u8],
    operators: &mut OperatorsReader<'_>,
    scratch: u32,
) -> Result<Option<Fixup>, BinaryReaderError> {
    let mut types = [ValType::F64, ValType::F32, ValType::V128].into_iter();
    types.find_map(|ty| fixup::skip(wasm, operators, scratch, Some(ty)).transpose()).transpose()
}

/// Emits the branching form of a fix-up.
fn write_branch(fixup: Fixup, scratch: u32, out: &mut Vec<u8>) {
    let mut sink = InstructionSink::new(out);
    sink.local_tee(scratch).local_get(scratch);
    match fixup.lane {
        Lane::F32 => sink.f32_ge(),
        Lane::F64 => sink.f64_ge(),
        Lane::F32x4 => sink.f32x4_ne().i32x4_bitmask(),
        Lane::F64x2 => sink.f64x2_ne().i64x2_bitmask(),
    };
    if fixup.value_type() != ValType::V128 {
        InstructionSink::new(out).if_(BlockType::Empty).else_();
        fixup.constant().encode(out);
    } else {
        InstructionSink::new(out).if_(BlockType::Empty).local_get(scratch);
        fixup.write(scratch, out);
    }
    InstructionSink::new(out).local_set(scratch).end().local_get(scratch);
}

#[cfg(test)]
mod tests {
    use wasmparser::{Parser, Payload};

    use super::*;
    use crate::prepare;

    #[test]
    fn only_fixups_in_loops_become_branches() {
        let stores = "(f32.store (i32.const 0) (f32.sqrt (f32.load (i32.const 0))))
            (block (v128.store (i32.const 0) (f64x2.sqrt (v128.load (i32.const 0)))))
            (f64.store (i32.const 0) (f64.sqrt (f64.load (i32.const 0))))";
        let text = format!(
            r#"(module (memory (export "memory") 1)
                (func (export "_start") {stores} (loop {stores}) {stores}))"#
        );
        let prepared = prepare(&wat::parse_str(text).unwrap()).unwrap();
        assert_eq!(prepared.report.nan_points, 9);
        wasmparser::validate(&fixups_to_branches(&prepared.bytes).unwrap()).unwrap();
        let body = Parser::new(0).parse_all(&prepared.bytes).find_map(|payload| match payload {
            Ok(Payload::CodeSectionEntry(body)) => Some(body),
            _ => None,
        });
        let bytes = rewrite_function(&prepared.bytes, &body.unwrap()).unwrap();
        let body = FunctionBody::new(wasmparser::BinaryReader::new(&bytes, 0));
        let operators = body.get_operators_reader().unwrap().into_iter();
        assert_eq!(operators.filter(|op| matches!(op, Ok(Operator::If { .. }))).count(), 3);
    }
}
