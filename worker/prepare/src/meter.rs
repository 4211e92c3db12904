//! Counts the work of a guest, so that credit rests on a number that every honest machine finds.
//!
//! [`instrument`] is the last stage of preparation, [`strip`] its inverse; `meter/METERING.md` states what
//! the count is and why it costs so little.
//!
//! Map: `weight` is the work of an instruction; `survey` walks through a function once and finds the loops
//! that need no counting inside (`symbol` is what it knows of values, `throwers` of exceptions); `weave` walks again and writes the
//! counted function, with the instructions of `span`; `strip` undoes that; `control` is where a walk is.

mod control;
mod span;
mod strip;
mod survey;
mod symbol;
mod throwers;
mod weave;
mod weight;

use wasm_encoder::{CodeSection, ConstExpr, Encode, ExportKind, GlobalType, SectionId, ValType};
use wasmparser::{ExternalKind, Payload};

use self::throwers::Throwers;
pub use self::weight::{CALLED, work_of};
use crate::abi;
use crate::nan::FUNCTION_BYTES_MAX;
use crate::refusal::{Location, Refusal};
use crate::shape::{self, Shape, count, malformed};
use crate::splice::{self, RawEntries, splice};

/// A module that counts its work.
#[derive(Debug)]
pub(crate) struct Metered {
    pub(crate) bytes: Vec<u8>,
    /// Loops of all functions.
    pub(crate) loops: u32,
    /// Loops that are settled where they are left.
    pub(crate) loops_settled: u32,
}

/// Returns the module with its work counted in a global of its own, exported as [`abi::WORK`].
///
/// # Errors
/// If a function becomes too large; `given` says where it is in the module as it was given.
pub(crate) fn instrument(wasm: &[u8], given: &Shape<'_>) -> Result<Metered, Refusal> {
    let shape = shape::read(wasm)?;
    let total = count(shape.globals.len());
    let Code { section, loops, loops_settled } = counted(wasm, &shape, given, total)?;
    let mut export = Vec::new();
    abi::WORK.encode(&mut export);
    ExportKind::Global.encode(&mut export);
    total.encode(&mut export);
    let globals = RawEntries::of(wasm, SectionId::Global, shape.global_section.as_ref());
    let exports = RawEntries::of(wasm, SectionId::Export, shape.export_section.as_ref());
    let (globals, exports) = (globals.with(1, &counter()), exports.with(1, &export));
    let bytes = splice::replace(wasm, &[&globals, &exports, &section])?;
    Ok(Metered { bytes, loops, loops_settled })
}

/// The reserved global: a mutable `i64`, zero at first.
fn counter() -> Vec<u8> {
    let mut bytes = Vec::new();
    GlobalType { val_type: ValType::I64, mutable: true, shared: false }.encode(&mut bytes);
    ConstExpr::i64_const(0).encode(&mut bytes);
    bytes
}

/// The functions of a module, counted.
#[derive(Default)]
struct Code {
    section: CodeSection,
    loops: u32,
    loops_settled: u32,
}

fn counted(wasm: &[u8], shape: &Shape<'_>, given: &Shape<'_>, total: u32) -> Result<Code, Refusal> {
    let imported = shape.functions_imported();
    let throwers = &Throwers::of(shape).map_err(|e| malformed(&e))?;
    let module = weave::Module { wasm, types: &shape.types, imported, total, throwers };
    let mut code = Code::default();
    for (index, body) in shape.own_functions() {
        if let Some(ty) = shape.function_type(index) {
            let woven = weave::weave(module, body, ty)?;
            if woven.body.len() > FUNCTION_BYTES_MAX {
                let (place, bytes) = (given.location_of(index), woven.body.len());
                let bytes_max = FUNCTION_BYTES_MAX;
                return Err(Refusal::FunctionTooLarge { place, bytes, bytes_max });
            }
            code.section.raw(&woven.body);
            code.loops = code.loops.saturating_add(woven.loops);
            code.loops_settled = code.loops_settled.saturating_add(woven.loops_settled);
        }
    }
    Ok(code)
}

/// Returns what a module was before it was metered; `None` if it is not metered.
///
/// # Errors
/// [`Refusal::ReservedName`] if the reserved name is used in another way.
pub(crate) fn strip(wasm: &[u8], shape: &Shape<'_>) -> Result<Option<Vec<u8>>, Refusal> {
    if !shape.exports.iter().any(|export| export.name == abi::WORK) {
        return Ok(None);
    }
    strip_module(wasm, shape)?.map(Some).ok_or_else(|| reserved(shape))
}

/// The reserved name is used by something that is not metering.
pub(crate) fn reserved(shape: &Shape<'_>) -> Refusal {
    let offset = shape.exports.iter().find(|export| export.name == abi::WORK).map(|e| e.offset);
    let place = Location::at(offset.unwrap_or_default());
    Refusal::ReservedName { name: abi::WORK.to_owned(), place }
}

fn strip_module(wasm: &[u8], shape: &Shape<'_>) -> Result<Option<Vec<u8>>, Refusal> {
    let globals = shape.global_section.as_ref().zip(shape.globals.last());
    let exports = shape.export_section.as_ref().zip(shape.exports.last());
    let (Some((globals, (_, counter))), Some((exports, export))) = (globals, exports) else {
        return Ok(None);
    };
    let total = globals.count() - 1;
    if (export.name, export.kind, export.index) != (abi::WORK, ExternalKind::Global, total) {
        return Ok(None);
    }
    let mut code = CodeSection::new();
    for (index, body) in shape.own_functions() {
        let Some(ty) = shape.function_type(index) else { return Ok(None) };
        let stripped = strip::strip(wasm, body, ty, total).map_err(|e| malformed(&e))?;
        let Some(stripped) = stripped else { return Ok(None) };
        code.raw(&stripped);
    }
    let globals = RawEntries::without_last(wasm, SectionId::Global, globals, *counter);
    let exports = RawEntries::without_last(wasm, SectionId::Export, exports, export.offset);
    let is_empty = |it: &Payload<'_>| total == 0 && matches!(it, Payload::GlobalSection(_));
    splice(wasm, &[&globals, &exports, &code], is_empty).map(Some)
}
