//! Optimises a linked program for what the sandbox's engine compiles badly: 64-bit address
//! arithmetic (`narrowing`), and short copies and fills (`bulk_memory`).

mod bulk_memory;
mod narrowing;

use manyhands_wasm::info::{ModuleInfo, to_u32};
use manyhands_wasm::refusal::Refusal;
use wasm_encoder::ValType::I32;
use wasmparser::Operator;

use crate::wasm::reencode::{Edits, Pass, reencode};

/// Returns a faster program. It behaves like `wasm` unless that accesses memory out of bounds.
///
/// # Errors
/// A [`Refusal`] if `wasm` is malformed. It must have a 32-bit memory.
pub fn optimise(wasm: &[u8]) -> Result<Vec<u8>, Refusal> {
    let info = ModuleInfo::read(wasm)?;
    let (ty, copy) = (to_u32(info.types.len()), to_u32(info.functions.len()));
    let edits = Edits {
        types: &[(&[I32; 3], &[])],
        appended: vec![(ty, bulk_memory::copy()), (ty, bulk_memory::fill())],
        names: vec![(copy, "memcpy"), (copy + 1, "memset")],
        ..Edits::default()
    };
    reencode(wasm, &info, &mut Optimiser { copy, fill: copy + 1 }, edits)
}

/// The indices of the added functions.
struct Optimiser {
    copy: u32,
    fill: u32,
}

impl Pass for Optimiser {
    fn rewrite<'a>(&self, code: Vec<Operator<'a>>) -> Vec<Operator<'a>> {
        let replace = |operator| match operator {
            Operator::MemoryCopy { .. } => Operator::Call { function_index: self.copy },
            Operator::MemoryFill { .. } => Operator::Call { function_index: self.fill },
            other => other,
        };
        narrowing::narrow(code).map(replace).collect()
    }
}
