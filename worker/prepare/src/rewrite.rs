//! Writes the prepared module: the given sections in their order, without custom sections, and with
//! each mutable global of a step program exported under its reserved name.
//!
//! Custom sections (names, debug information, producers) do not change what a program computes, so
//! two builds that differ only there share one digest.

use wasm_encoder::ExportKind;
use wasmparser::Payload;

use crate::refusal::Refusal;
use crate::shape::Shape;
use crate::splice::{self, splice};
use crate::{Kind, abi};

/// Returns the bytes of the prepared module.
pub(crate) fn rewrite(wasm: &[u8], shape: &Shape<'_>, kind: Kind) -> Result<Vec<u8>, Refusal> {
    if kind == Kind::Command {
        return without_custom_sections(wasm);
    }
    // Reserved exports come last, in the order of their globals, whether they were there or not.
    let mut exports = splice::exports(shape, |name| !name.starts_with(abi::RESERVED_PREFIX));
    for (index, _, _) in shape.mutable_globals() {
        exports.export(&abi::global_export(index), ExportKind::Global, index);
    }
    splice(wasm, &[&exports], is_custom)
}

/// Returns the module without its custom sections, and otherwise as it is.
pub(crate) fn without_custom_sections(wasm: &[u8]) -> Result<Vec<u8>, Refusal> {
    splice(wasm, &[], is_custom)
}

fn is_custom(payload: &Payload<'_>) -> bool {
    matches!(payload, Payload::CustomSection(_))
}
