//! Instruments a module to count its own work, so that credit is based on a number that is equal on
//! every honest host. `meter/METERING.md` defines the count and explains why it is cheap.
//!
//! [`instrument`] is the last stage of preparation, and [`strip`] is its inverse. Each function is
//! read twice: `loops` finds the loops that need no counting inside, and `emit` writes the output.

mod control;
mod counters;
mod emit;
mod loops;
mod strip;
mod symbol;

use manyhands_wasm::abi;
use manyhands_wasm::features::FUNCTION_BYTES_MAX;
use manyhands_wasm::info::{ModuleInfo, to_u32};
use manyhands_wasm::internal::Throwers;
use manyhands_wasm::refusal::{Location, Refusal};
use manyhands_wasm::splice::{self, RawEntries, splice};
use wasm_encoder::{CodeSection, ConstExpr, Encode, ExportKind, SectionId, ValType};
use wasmparser::{ExternalKind, Payload};

/// A module that counts its work.
#[derive(Debug)]
pub(crate) struct Metered {
    pub(crate) bytes: Vec<u8>,
    /// The number of loops in all functions.
    pub(crate) loops: u32,
    /// The number of loops whose work is added at their exits instead of in each iteration.
    pub(crate) loops_settled: u32,
}

/// Returns the module with an added work counter, exported as [`abi::WORK`].
///
/// # Errors
/// If a function becomes too large. The error's location refers to `input`, the original module.
pub(crate) fn instrument(wasm: &[u8], input: &ModuleInfo<'_>) -> Result<Metered, Refusal> {
    add_counter(wasm, input, None)
}

/// Adds a counter as the last global. With an `observer`, it is not exported, and is current
/// whenever that import is called.
pub(crate) fn add_counter(
    wasm: &[u8],
    input: &ModuleInfo<'_>,
    observer: Option<u32>,
) -> Result<Metered, Refusal> {
    let info = ModuleInfo::read(wasm)?;
    let (counter, imported) = (to_u32(info.globals.len()), info.imported_function_count());
    let throwers = &Throwers::analyse(&info, observer)?;
    let context = emit::Context { wasm, types: &info.types, imported, counter, throwers };
    let (mut code, mut loops, mut loops_settled) = (CodeSection::new(), 0_u32, 0_u32);
    for (index, body) in info.defined_functions() {
        let Some(ty) = info.function_type(index) else { continue };
        let function = emit::function(context, body, ty)?;
        if function.body.len() > FUNCTION_BYTES_MAX {
            let (place, bytes) = (input.function_location(index), function.body.len());
            return Err(Refusal::FunctionTooLarge { place, bytes, bytes_max: FUNCTION_BYTES_MAX });
        }
        code.raw(&function.body);
        loops = loops.saturating_add(function.loops);
        loops_settled = loops_settled.saturating_add(function.loops_settled);
    }
    let mut globals = RawEntries::copy(wasm, SectionId::Global, info.global_section.as_ref());
    globals.push_mutable_global(ValType::I64, &ConstExpr::i64_const(0));
    let mut export = Vec::new();
    abi::WORK.encode(&mut export);
    ExportKind::Global.encode(&mut export);
    counter.encode(&mut export);
    let exports = RawEntries::copy(wasm, SectionId::Export, info.export_section.as_ref());
    let exports = if observer.is_none() { exports.with_entries(1, &export) } else { exports };
    let bytes = splice::replace(wasm, &[&globals, &exports, &code])?;
    Ok(Metered { bytes, loops, loops_settled })
}

/// Removes the metering from a module. Returns `None` if the module is not metered.
///
/// # Errors
/// [`Refusal::ReservedName`] if the module exports [`abi::WORK`] for anything else.
pub(crate) fn strip(wasm: &[u8], info: &ModuleInfo<'_>) -> Result<Option<Vec<u8>>, Refusal> {
    if !info.exports.iter().any(|export| export.name == abi::WORK) {
        return Ok(None);
    }
    strip_module(wasm, info)?.map(Some).ok_or_else(|| reserved_name_error(info))
}

/// The error for a module that exports [`abi::WORK`] but was not metered by [`instrument`].
pub(crate) fn reserved_name_error(info: &ModuleInfo<'_>) -> Refusal {
    let offset = info.exports.iter().find(|export| export.name == abi::WORK).map(|e| e.offset);
    let place = Location::at(offset.unwrap_or_default());
    Refusal::ReservedName { name: abi::WORK.to_owned(), place }
}

fn strip_module(wasm: &[u8], info: &ModuleInfo<'_>) -> Result<Option<Vec<u8>>, Refusal> {
    let globals = info.global_section.as_ref().zip(info.globals.last());
    let exports = info.export_section.as_ref().zip(info.exports.last());
    let (Some((globals, (_, counter_offset))), Some((exports, export))) = (globals, exports) else {
        return Ok(None);
    };
    let counter = globals.count() - 1;
    if (export.name, export.kind, export.index) != (abi::WORK, ExternalKind::Global, counter) {
        return Ok(None);
    }
    let mut code = CodeSection::new();
    for (index, body) in info.defined_functions() {
        let Some(ty) = info.function_type(index) else { return Ok(None) };
        let Some(stripped) = strip::strip(wasm, body, ty, counter)? else { return Ok(None) };
        code.raw(&stripped);
    }
    let globals = RawEntries::without_last(wasm, SectionId::Global, globals, *counter_offset);
    let exports = RawEntries::without_last(wasm, SectionId::Export, exports, export.offset);
    let is_empty =
        |payload: &Payload<'_>| counter == 0 && matches!(payload, Payload::GlobalSection(_));
    splice(wasm, &[&globals, &exports, &code], is_empty).map(Some)
}
