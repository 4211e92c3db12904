//! Removes custom sections, and exports a step program's mutable globals under reserved names.
//!
//! Custom sections (names, debug information, producers) do not affect execution, so builds that
//! differ only in them get the same digest.

use manyhands_wasm::abi;
use manyhands_wasm::info::ModuleInfo;
use manyhands_wasm::interface::Kind;
use manyhands_wasm::refusal::Refusal;
use manyhands_wasm::splice::{self, splice};
use wasm_encoder::ExportKind;
use wasmparser::Payload;

/// Returns `wasm` without custom sections and, for a step program, with its globals exported.
pub(crate) fn normalise(
    wasm: &[u8],
    info: &ModuleInfo<'_>,
    kind: Kind,
) -> Result<Vec<u8>, Refusal> {
    if kind == Kind::Command {
        return without_custom_sections(wasm);
    }
    // Reserved exports always come last, in global order, even if the input already had some.
    let mut exports = splice::exports(info, |name| !name.starts_with(abi::RESERVED_PREFIX));
    for (index, _, _) in info.mutable_globals() {
        exports.export(&abi::global_export(index), ExportKind::Global, index);
    }
    splice(wasm, &[&exports], is_custom)
}

pub(crate) fn without_custom_sections(wasm: &[u8]) -> Result<Vec<u8>, Refusal> {
    splice(wasm, &[], is_custom)
}

fn is_custom(payload: &Payload<'_>) -> bool {
    matches!(payload, Payload::CustomSection(_))
}
