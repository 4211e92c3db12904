//! The allow-list of WebAssembly proposals, and who is to blame when a module leaves it.
//!
//! The validator, run with exactly the allowed features, is the only judge. The rest of this file
//! explains its verdict: the proposal to name is the first one whose addition takes the validator
//! past the offending byte.

use wasmparser::{BinaryReaderError, Operator, Parser, Payload, Validator, WasmFeatures};

use crate::refusal::{Location, Refusal};

/// What a guest may use: WebAssembly 2.0 without `externref`, whose values belong to the host, and
/// exceptions.
///
/// Each of these gives the same result for the same operands on every machine, but for the bits of
/// a NaN, which preparation makes canonical where they can be seen.
pub const FEATURES: WasmFeatures = FEATURES_2.union(WasmFeatures::EXCEPTIONS);

/// The same for a module as it is given: exceptions may have their older encoding.
const GIVEN: WasmFeatures = FEATURES.union(WasmFeatures::LEGACY_EXCEPTIONS);

/// What profile 2 allows.
const FEATURES_2: WasmFeatures = WasmFeatures::MUTABLE_GLOBAL
    .union(WasmFeatures::FLOATS)
    .union(WasmFeatures::SATURATING_FLOAT_TO_INT)
    .union(WasmFeatures::SIGN_EXTENSION)
    .union(WasmFeatures::MULTI_VALUE)
    .union(WasmFeatures::BULK_MEMORY)
    .union(WasmFeatures::REFERENCE_TYPES)
    .union(WasmFeatures::SIMD);

/// What could be asked for beyond the allow-list: name, features needed, advice.
const REFUSED: [(&str, WasmFeatures, &str); 14] = [
    (
        "threads",
        WasmFeatures::THREADS,
        "their interleaving differs from run to run; build for wasm32-wasip1 without -pthread",
    ),
    (
        "relaxed-simd",
        WasmFeatures::RELAXED_SIMD,
        "its results differ between processors; build without -mrelaxed-simd",
    ),
    ("tail-call", WasmFeatures::TAIL_CALL, "build without -mtail-call"),
    ("memory64", WasmFeatures::MEMORY64, "build for wasm32"),
    ("multi-memory", WasmFeatures::MULTI_MEMORY, "build without -mmultimemory"),
    (
        "extended-const",
        WasmFeatures::EXTENDED_CONST,
        "build without -mextended-const and without position-independent code",
    ),
    (
        "reference types (externref)",
        WasmFeatures::GC_TYPES,
        "values of the host cannot be held by a program here",
    ),
    ("function-references", FUNCTION_REFERENCES, "build without it"),
    (
        "gc",
        FUNCTION_REFERENCES.union(WasmFeatures::GC),
        "languages that need a collector of the engine cannot run here yet",
    ),
    ("custom-page-sizes", WasmFeatures::CUSTOM_PAGE_SIZES, "build with pages of 64 KiB"),
    ("wide-arithmetic", WasmFeatures::WIDE_ARITHMETIC, "build without -mwide-arithmetic"),
    (
        "stack-switching",
        FUNCTION_REFERENCES.union(WasmFeatures::STACK_SWITCHING),
        "build without it",
    ),
    ("memory-control", WasmFeatures::MEMORY_CONTROL, "build without it"),
    (
        "shared-everything-threads",
        WasmFeatures::THREADS.union(WasmFeatures::SHARED_EVERYTHING_THREADS),
        "build without it",
    ),
];

const FUNCTION_REFERENCES: WasmFeatures =
    WasmFeatures::GC_TYPES.union(WasmFeatures::FUNCTION_REFERENCES);

/// Whether a module needs more than profile 2 allows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Exceptions {
    /// Neither tags nor anything that throws or catches.
    None,
    /// In either encoding.
    Some,
}

/// Accepts a valid core module within [`FEATURES`], in which exceptions may have their older encoding.
pub(crate) fn validate(wasm: &[u8]) -> Result<Exceptions, Refusal> {
    if Parser::is_component(wasm) {
        return Err(Refusal::Component);
    }
    if !b"\0asm".starts_with(&wasm[..wasm.len().min(4)]) || wasm.is_empty() {
        return Err(Refusal::NotWasm);
    }
    if first_error(wasm, FEATURES_2).is_none() {
        return Ok(Exceptions::None);
    }
    match first_error(wasm, GIVEN) {
        Some(error) => Err(explain(wasm, &error)),
        None => Ok(Exceptions::Some),
    }
}

/// Whether every engine takes a module that preparation has written, and what it needs.
///
/// # Errors
/// The validator's words.
pub(crate) fn validate_prepared(wasm: &[u8]) -> Result<Exceptions, String> {
    if first_error(wasm, FEATURES_2).is_none() {
        return Ok(Exceptions::None);
    }
    match first_error(wasm, FEATURES) {
        Some(error) => Err(error.message().to_owned()),
        None => Ok(Exceptions::Some),
    }
}

fn first_error(wasm: &[u8], features: WasmFeatures) -> Option<BinaryReaderError> {
    Validator::new_with_features(features).validate_all(wasm).err()
}

fn explain(wasm: &[u8], error: &BinaryReaderError) -> Refusal {
    let place = location_of(wasm, error.offset());
    let gets_past = |features: WasmFeatures| match first_error(wasm, GIVEN.union(features)) {
        Some(later) => later.offset() > error.offset(),
        None => true,
    };
    if let Some((proposal, _, advice)) = REFUSED.iter().find(|(_, f, _)| gets_past(*f)) {
        let what = instruction_at(wasm, error.offset()).unwrap_or_else(|| "the module".to_owned());
        return Refusal::Proposal { proposal, what, place, advice };
    }
    if error.message().contains("unexpected end") {
        return Refusal::Truncated { place };
    }
    Refusal::Invalid { place, message: error.message().to_owned() }
}

/// Names the function, if any, whose body contains `offset`.
fn location_of(wasm: &[u8], offset: usize) -> Location {
    match body_at(wasm, offset) {
        Some((function, _)) => Location::inside(function, offset),
        None => Location::at(offset),
    }
}

fn instruction_at(wasm: &[u8], offset: usize) -> Option<String> {
    let (_, body) = body_at(wasm, offset)?;
    let mut operators = body.get_operators_reader().ok()?;
    while !operators.eof() {
        let (operator, at) = operators.read_with_offset().ok()?;
        if at >= offset {
            return Some(name(&operator));
        }
    }
    None
}

fn body_at(wasm: &[u8], offset: usize) -> Option<(u32, wasmparser::FunctionBody<'_>)> {
    let mut index = 0;
    for payload in Parser::new(0).parse_all(wasm) {
        match payload.ok()? {
            Payload::ImportSection(imports) => {
                let functions = imports
                    .into_imports()
                    .filter_map(Result::ok)
                    .filter(|i| matches!(i.ty, wasmparser::TypeRef::Func(_)));
                index = u32::try_from(functions.count()).ok()?;
            }
            Payload::CodeSectionEntry(body) => {
                if body.range().contains(&offset) {
                    return Some((index, body));
                }
                index += 1;
            }
            _ => {}
        }
    }
    None
}

/// The name of an instruction, as in `I32AtomicLoad`.
pub(crate) fn name(operator: &Operator<'_>) -> String {
    let full = format!("{operator:?}");
    let end = full.find(|c: char| !c.is_ascii_alphanumeric()).unwrap_or(full.len());
    format!("`{}`", &full[..end])
}
