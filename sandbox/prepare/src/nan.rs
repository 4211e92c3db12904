//! Canonicalises NaNs wherever a program could observe their bits.
//!
//! WebAssembly leaves the sign and payload of a NaN produced by arithmetic to the engine, and CPUs
//! differ. This pass inserts a *fix-up* (a few instructions) after each value whose NaN bits are
//! observable. The module then computes, bit for bit, what it would if all arithmetic produced the
//! positive canonical NaN. `nan/NAN.md` has the proof.
//!
//! For each function, `walk` builds a dataflow `graph`, `solve` finds the values that need a
//! fix-up, and `emit` inserts them.

mod emit;
pub(crate) mod fixup;
mod graph;
mod locals;
mod operator;
mod solve;
mod taint;
mod transfer;
mod walk;

use manyhands_wasm::features::{FUNCTION_BYTES_MAX, LOCALS_MAX};
use manyhands_wasm::info::{ModuleInfo, to_u32};
use manyhands_wasm::refusal::Refusal;
use manyhands_wasm::splice;
use wasm_encoder::CodeSection;
use wasmparser::{BinaryReader, FunctionBody};

use self::emit::Scratch;
use self::fixup::Fixup;
use self::locals::Locals;
use self::taint::Taint;

/// A module with canonical NaNs.
#[derive(Debug)]
pub(crate) struct Canonical {
    pub(crate) bytes: Vec<u8>,
    /// The number of fix-ups, including those that the input already had.
    pub(crate) fixups: u32,
}

/// Bounds the time that a crafted function can take.
const ROUNDS_MAX: usize = 8;

/// Inserts the fix-ups that the valid module `wasm` needs.
pub(crate) fn canonicalise(wasm: &[u8], info: &ModuleInfo<'_>) -> Result<Canonical, Refusal> {
    let mut code = CodeSection::new();
    let mut fixups = 0u32;
    let mut is_changed = false;
    for (function, body) in info.defined_functions() {
        let output = canonicalise_function(wasm, info, function, body)?;
        fixups = fixups.saturating_add(output.fixups);
        is_changed |= output.body.is_some();
        code.raw(output.body.as_deref().unwrap_or_else(|| body.as_bytes()));
    }
    let bytes = if is_changed { splice::replace(wasm, &[&code])? } else { wasm.to_vec() };
    Ok(Canonical { bytes, fixups })
}

struct CanonicalFunction {
    /// `None` if the function is unchanged.
    body: Option<Vec<u8>>,
    fixups: u32,
}

/// Repeats the analysis until a round adds no fix-up.
fn canonicalise_function(
    wasm: &[u8],
    info: &ModuleInfo<'_>,
    function: u32,
    body: &FunctionBody<'_>,
) -> Result<CanonicalFunction, Refusal> {
    let mut output = round(wasm, info, function, body)?;
    for _ in 1..ROUNDS_MAX {
        let Some(bytes) = &output.body else { break };
        let next = round(bytes, info, function, &FunctionBody::new(BinaryReader::new(bytes, 0)))?;
        output.fixups = next.fixups;
        if next.body.is_none() {
            break;
        }
        output.body = next.body;
    }
    Ok(output)
}

/// The offsets of `body` refer to `wasm`.
fn round(
    wasm: &[u8],
    info: &ModuleInfo<'_>,
    function: u32,
    body: &FunctionBody<'_>,
) -> Result<CanonicalFunction, Refusal> {
    let ty = info.function_type(function);
    let (params, results) = ty.map_or((&[][..], 0), |ty| (ty.params(), ty.results().len()));
    let locals = Locals::read(wasm, params, body)?;
    let graph = walk::build_graph(wasm, info, results, body, &locals)?;
    let mut insertions = Vec::new();
    for (node, taint) in solve::solve(&graph) {
        if let Taint::Dirty(lane, signs) = taint {
            insertions.push((graph.end_offset(node), Fixup { lane, signs }));
        }
    }
    insertions.sort_unstable_by_key(|(offset, _)| *offset);
    let fixups = graph.existing_fixups.saturating_add(to_u32(insertions.len()));
    if insertions.is_empty() {
        return Ok(CanonicalFunction { body: None, fixups });
    }
    let scratch = Scratch::new(&locals, &insertions);
    let (count, added) = (locals.count(), scratch.count());
    if count + added > LOCALS_MAX {
        let place = info.function_location(function);
        return Err(Refusal::TooManyLocals { place, count, added, count_max: LOCALS_MAX });
    }
    let bytes = emit::emit(wasm, body, &scratch, &insertions)?;
    if bytes.len() > FUNCTION_BYTES_MAX {
        let (place, bytes) = (info.function_location(function), bytes.len());
        return Err(Refusal::FunctionTooLarge { place, bytes, bytes_max: FUNCTION_BYTES_MAX });
    }
    Ok(CanonicalFunction { body: Some(bytes), fixups })
}
