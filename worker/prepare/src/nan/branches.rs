//! The same module for x86-64, where choosing between two floats takes longer than a branch that is never taken.
//!
//! In loops, each [pattern](super::pattern) becomes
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
//! A vector is asked whether any lane is a NaN, and only then goes through its pattern. Stack and `s` end up as they did, and work was
//! counted before: nobody can tell the two modules apart. So this one has no name, and never leaves the machine.

use wasm_encoder::{BlockType, CodeSection, Encode as _, InstructionSink};
use wasmparser::{BinaryReaderError, FunctionBody, Operator, OperatorsReader, ValType};

use super::FUNCTION_BYTES_MAX;
use super::pattern::{self, Pattern};
use super::taint::Lane;
use crate::refusal::Refusal;
use crate::shape::{self, malformed};
use crate::splice;

/// Patterns of one function that become branches: the compiler's time grows faster than the number of blocks.
const BRANCHES_MAX: usize = 1_000;

/// Returns a module that computes and counts what the prepared one does, sooner on x86-64.
///
/// # Errors
/// A [`Refusal`] if this is no module.
pub fn with_branches(prepared: &[u8]) -> Result<Vec<u8>, Refusal> {
    let mut code = CodeSection::new();
    for body in &shape::read(prepared)?.code {
        let bytes = function(prepared, body).map_err(|e| malformed(&e))?;
        code.raw(if bytes.len() > FUNCTION_BYTES_MAX { body.as_bytes() } else { &bytes });
    }
    splice::replace(prepared, &[&code])
}

fn function(wasm: &[u8], body: &FunctionBody<'_>) -> Result<Vec<u8>, BinaryReaderError> {
    let (wasm, mut copied) = (&wasm[..body.range().end], body.range().start);
    let (mut out, mut branches) = (Vec::new(), 0);
    // Labels from the outermost loop inwards.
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
            (Operator::LocalTee { local_index }, at) => {
                if let Some(pattern) = skip(wasm, &mut operators, local_index)? {
                    out.extend_from_slice(&wasm[copied..at]);
                    branch(pattern, local_index, &mut out);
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

/// Reads past a pattern of any type: in a valid module, it is that of its local.
fn skip(
    wasm: &[u8],
    operators: &mut OperatorsReader<'_>,
    scratch: u32,
) -> Result<Option<Pattern>, BinaryReaderError> {
    let mut types = [ValType::F64, ValType::F32, ValType::V128].into_iter();
    types.find_map(|ty| pattern::skip(wasm, operators, scratch, Some(ty)).transpose()).transpose()
}

/// Writes what stands for a pattern.
fn branch(pattern: Pattern, scratch: u32, out: &mut Vec<u8>) {
    let mut sink = InstructionSink::new(out);
    sink.local_tee(scratch).local_get(scratch);
    match pattern.lane {
        Lane::F32 => sink.f32_ge(),
        Lane::F64 => sink.f64_ge(),
        Lane::F32x4 => sink.f32x4_ne().i32x4_bitmask(),
        Lane::F64x2 => sink.f64x2_ne().i64x2_bitmask(),
    };
    if pattern.value_type() != ValType::V128 {
        InstructionSink::new(out).if_(BlockType::Empty).else_();
        pattern.constant().encode(out);
    } else {
        InstructionSink::new(out).if_(BlockType::Empty).local_get(scratch);
        pattern.write(scratch, out);
    }
    InstructionSink::new(out).local_set(scratch).end().local_get(scratch);
}

#[cfg(test)]
mod tests {
    use wasmparser::{Parser, Payload};

    use super::*;
    use crate::prepare;

    #[test]
    fn patterns_in_loops_become_branches_and_others_stay() {
        let stores = "(f32.store (i32.const 0) (f32.sqrt (f32.load (i32.const 0))))
            (block (v128.store (i32.const 0) (f64x2.sqrt (v128.load (i32.const 0)))))
            (f64.store (i32.const 0) (f64.sqrt (f64.load (i32.const 0))))";
        let text = format!(
            r#"(module (memory (export "memory") 1) (func (export "_start") {stores} (loop {stores}) {stores}))"#
        );
        let prepared = prepare(&wat::parse_str(text).unwrap()).unwrap();
        assert_eq!(prepared.report.nan_points, 9);
        wasmparser::validate(&with_branches(&prepared.bytes).unwrap()).unwrap();
        let body = Parser::new(0).parse_all(&prepared.bytes).find_map(|payload| match payload {
            Ok(Payload::CodeSectionEntry(body)) => Some(body),
            _ => None,
        });
        let bytes = function(&prepared.bytes, &body.unwrap()).unwrap();
        let body = FunctionBody::new(wasmparser::BinaryReader::new(&bytes, 0));
        let operators = body.get_operators_reader().unwrap().into_iter();
        assert_eq!(operators.filter(|it| matches!(it, Ok(Operator::If { .. }))).count(), 3);
    }
}
