//! Validates modules against the allow-list of WebAssembly proposals.
//!
//! Only `wasmparser`'s validator decides whether a module is accepted. To explain an error, the
//! module is validated again with each refused proposal enabled in turn; the first proposal that
//! gets the validator past the offending byte is reported.

use wasmparser::{BinaryReaderError, Operator, Parser, Payload, Validator, WasmFeatures};

use crate::refusal::{Location, Refusal};

/// The features that a guest may use: WebAssembly 2.0 plus exceptions, but without `externref`,
/// whose values belong to the embedder.
///
/// All of them are deterministic except for NaN bits, which preparation canonicalises.
pub const FEATURES: WasmFeatures = FEATURES_2.union(WasmFeatures::EXCEPTIONS);

/// The maximum number of locals in a function, including parameters. All engines enforce it.
pub const LOCALS_MAX: u32 = 50_000;

/// The maximum size of a function body. All engines enforce it.
pub const FUNCTION_BYTES_MAX: usize = 7_654_321;

/// The features of an input module, which may also use the legacy exception encoding.
const INPUT_FEATURES: WasmFeatures = FEATURES.union(WasmFeatures::LEGACY_EXCEPTIONS);

/// The features of sandbox profile 2.
const FEATURES_2: WasmFeatures = WasmFeatures::MUTABLE_GLOBAL
    .union(WasmFeatures::FLOATS)
    .union(WasmFeatures::SATURATING_FLOAT_TO_INT)
    .union(WasmFeatures::SIGN_EXTENSION)
    .union(WasmFeatures::MULTI_VALUE)
    .union(WasmFeatures::BULK_MEMORY)
    .union(WasmFeatures::REFERENCE_TYPES)
    .union(WasmFeatures::SIMD);

/// The name, feature flags and advice for each proposal outside the allow-list. The texts are part
/// of [`Refusal`] messages, which are hashed into votes and must not change.
const PROPOSALS: [(&str, WasmFeatures, &str); 14] = [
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

/// Whether a module uses exceptions, which profile 2 does not allow.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Exceptions {
    /// The module has no tags, and no instructions that throw or catch.
    Unused,
    /// The module uses the legacy or the standard encoding.
    Used,
}

/// Validates an input module against [`FEATURES`], also allowing legacy exceptions.
pub fn validate(wasm: &[u8]) -> Result<Exceptions, Refusal> {
    if Parser::is_component(wasm) {
        return Err(Refusal::Component);
    }
    if !b"\0asm".starts_with(&wasm[..wasm.len().min(4)]) || wasm.is_empty() {
        return Err(Refusal::NotWasm);
    }
    if first_error(wasm, FEATURES_2).is_none() {
        return Ok(Exceptions::Unused);
    }
    match first_error(wasm, INPUT_FEATURES) {
        Some(error) => Err(explain(wasm, &error)),
        None => Ok(Exceptions::Used),
    }
}

/// Validates the output of preparation, which can fail only by exceeding an engine limit.
pub fn validate_prepared(wasm: &[u8]) -> Result<Exceptions, Refusal> {
    if first_error(wasm, FEATURES_2).is_none() {
        return Ok(Exceptions::Unused);
    }
    let Some(error) = first_error(wasm, FEATURES) else { return Ok(Exceptions::Used) };
    // This text is hashed into votes and must not change.
    let message = format!("the module has no room for what preparation adds: {}", error.message());
    Err(Refusal::NoRoom { message })
}

fn first_error(wasm: &[u8], features: WasmFeatures) -> Option<BinaryReaderError> {
    Validator::new_with_features(features).validate_all(wasm).err()
}

fn explain(wasm: &[u8], error: &BinaryReaderError) -> Refusal {
    let place = locate(wasm, error.offset());
    let fixes_error = |features: WasmFeatures| {
        let next_error = first_error(wasm, INPUT_FEATURES.union(features));
        next_error.is_none_or(|next| next.offset() > error.offset())
    };
    if let Some((proposal, _, advice)) = PROPOSALS.iter().find(|(_, f, _)| fixes_error(*f)) {
        let what = instruction_at(wasm, error.offset()).unwrap_or_else(|| "the module".to_owned());
        return Refusal::Proposal { proposal, what, place, advice };
    }
    if error.message().contains("unexpected end") {
        return Refusal::Truncated { place };
    }
    Refusal::Invalid { place, message: error.message().to_owned() }
}

/// The location of `offset`, including the function that contains it.
fn locate(wasm: &[u8], offset: usize) -> Location {
    match body_at(wasm, offset) {
        Some((function, _)) => Location::inside(function, offset),
        None => Location::at(offset),
    }
}

fn instruction_at(wasm: &[u8], offset: usize) -> Option<String> {
    let (_, body) = body_at(wasm, offset)?;
    let mut operators = body.get_operators_reader().ok()?;
    while !operators.eof() {
        let (operator, position) = operators.read_with_offset().ok()?;
        if position >= offset {
            return Some(instruction_name(&operator));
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

/// The name of an instruction in backticks, such as `` `I32AtomicLoad` ``.
pub fn instruction_name(operator: &Operator<'_>) -> String {
    let debug = format!("{operator:?}");
    let end = debug.find(|c: char| !c.is_ascii_alphanumeric()).unwrap_or(debug.len());
    format!("`{}`", &debug[..end])
}
