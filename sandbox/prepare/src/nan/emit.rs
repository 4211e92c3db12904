//! Emits a function with *fix-ups* inserted: instruction sequences that canonicalise NaNs.

use manyhands_wasm::info::{LocalDecls, to_u32};
use wasmparser::{BinaryReaderError, FunctionBody, ValType};

use super::fixup::Fixup;
use super::locals::Locals;

/// The module offset at which to insert a fix-up, and the fix-up.
pub(super) type Insertion = (usize, Fixup);

/// The types that may need a scratch local, in declaration order.
const TYPES: [ValType; 3] = [ValType::F32, ValType::F64, ValType::V128];

/// The scratch locals that a function's fix-ups need.
#[derive(Debug)]
pub(super) struct Scratch {
    first: u32,
    types: Vec<ValType>,
}

impl Scratch {
    /// Allocates one local after `locals` for each value type in `insertions`.
    pub(super) fn new(locals: &Locals, insertions: &[Insertion]) -> Self {
        let is_needed = |ty: &ValType| insertions.iter().any(|(_, f)| f.value_type() == *ty);
        let types = TYPES.into_iter().filter(is_needed).collect();
        Self { first: locals.count(), types }
    }

    pub(super) fn count(&self) -> u32 {
        to_u32(self.types.len())
    }

    fn local(&self, ty: ValType) -> u32 {
        self.first + self.types.iter().position(|scratch| *scratch == ty).map_or(0, to_u32)
    }
}

/// Returns the bytes of `body` with `insertions` applied. They must be sorted by offset.
pub(super) fn emit(
    wasm: &[u8],
    body: &FunctionBody<'_>,
    scratch: &Scratch,
    insertions: &[Insertion],
) -> Result<Vec<u8>, BinaryReaderError> {
    let added: Vec<_> = scratch.types.iter().map(|ty| (1, encoder_type(*ty))).collect();
    let mut bytes = Vec::with_capacity(body.range().len() + 32 * insertions.len());
    LocalDecls::read(body, 0)?.write(&added, &mut bytes);
    let mut copied = body.get_operators_reader()?.original_position();
    for (offset, fixup) in insertions {
        bytes.extend_from_slice(&wasm[copied..*offset]);
        fixup.write(scratch.local(fixup.value_type()), &mut bytes);
        copied = *offset;
    }
    bytes.extend_from_slice(&wasm[copied..body.range().end]);
    Ok(bytes)
}

fn encoder_type(ty: ValType) -> wasm_encoder::ValType {
    match ty {
        ValType::F32 => wasm_encoder::ValType::F32,
        ValType::F64 => wasm_encoder::ValType::F64,
        _ => wasm_encoder::ValType::V128,
    }
}
