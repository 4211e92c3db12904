//! Reads function names from a module, which may be corrupt.

use wasmparser::{ExternalKind, KnownCustom, Name, Parser, Payload};

/// The longest name shown, in characters. Compilers generate very long names.
const NAME_CHARS_MAX: usize = 100;

/// The prefix of the function that the linker adds, with a warning, for a mismatched call.
pub const LINKER_STUB: &str = "signature_mismatch:";

/// Index and name of each function in the name section.
pub fn functions(wasm: &[u8]) -> impl Iterator<Item = (u32, &str)> {
    let sections = payloads(wasm).filter_map(|payload| {
        let Payload::CustomSection(section) = payload else { return None };
        let KnownCustom::Name(names) = section.as_known() else { return None };
        Some(names.map_while(Result::ok))
    });
    let maps = sections.flatten().filter_map(|names| match names {
        Name::Function(map) => Some(map.into_iter().map_while(Result::ok)),
        _ => None,
    });
    maps.flatten().map(|naming| (naming.index, naming.name))
}

/// The name of function `index` from the name section, or else from the exports, with control
/// characters escaped.
pub fn function_name(wasm: &[u8], index: u32) -> Option<Box<str>> {
    let exports = payloads(wasm).filter_map(|payload| match payload {
        Payload::ExportSection(exports) => Some(exports.into_iter().map_while(Result::ok)),
        _ => None,
    });
    let exported = exports.flatten().filter(|export| export.kind == ExternalKind::Func);
    let mut names = functions(wasm).chain(exported.map(|export| (export.index, export.name)));
    names.find(|(function, _)| *function == index).map(|(_, name)| sanitise(name))
}

/// The name of function `index`, or its number if it has none.
pub fn describe(wasm: &[u8], index: u32) -> String {
    function_name(wasm, index).map_or_else(|| format!("function {index}"), String::from)
}

/// The callee, if the toolchain has added `function` for a call with other types than the callee's.
#[must_use]
pub fn mismatched_callee(function: &str) -> Option<&str> {
    (function.strip_prefix(LINKER_STUB))
        .or_else(|| function.strip_suffix("_bitcast_invalid").map(|it| it.trim_start_matches(".L")))
        .or_else(|| function.split_once(".adapter.").map(|(callee, _)| callee))
}

/// Whether `name` equals `pattern`, in which a final `*` matches any text.
#[must_use]
pub fn matches(pattern: &str, name: &str) -> bool {
    pattern.strip_suffix('*').map_or(name == pattern, |prefix| name.starts_with(prefix))
}

fn payloads(wasm: &[u8]) -> impl Iterator<Item = Payload<'_>> {
    Parser::new(0).parse_all(wasm).map_while(Result::ok)
}

pub(crate) fn sanitise(name: &str) -> Box<str> {
    let mut truncated: String = name.chars().take(NAME_CHARS_MAX).collect();
    if truncated.len() < name.len() {
        truncated.push('…');
    }
    truncated.escape_debug().to_string().into()
}
