//! The custom section that makes checkpoints a module's default, and versions its transformation.
//!
//! The transformed bytes enter job digests, so each version must keep its output forever. The
//! section of version 1 is empty. That of version 2 is text: the line `2`, and then a line for each
//! *short function*, in which a final `*` matches any text.

use std::collections::BTreeSet;

use manyhands_wasm::names;
use wasm_encoder::{CustomSection, Section as _};
use wasmparser::{Parser, Payload};

pub(super) const SECTION: &str = "manyhands.checkpoint";

const VERSION_2: &str = "2";

/// Further lines are ignored, which bounds the time for matching names.
const PATTERNS_MAX: usize = 256;

/// Makes checkpoints the default for the jobs of a module.
pub fn mark_as_default(wasm: &mut Vec<u8>) {
    append(wasm, "");
}

/// Like [`mark_as_default`], and selects the transformation with fewer polls. A call of one of the
/// `short_functions` is never interrupted, which makes its callers faster.
#[doc(hidden)]
pub fn mark_for_sparse_polls(wasm: &mut Vec<u8>, short_functions: &[&str]) {
    append(wasm, &[&[VERSION_2], short_functions].concat().join("\n"));
}

/// Whether `wasm` is marked to have checkpoints by default.
#[must_use]
pub fn is_default(wasm: &[u8]) -> bool {
    read(wasm).is_some()
}

/// The indices of the short functions. `None` unless `wasm` is marked for sparse polls.
pub(super) fn short_functions(wasm: &[u8]) -> Option<BTreeSet<u32>> {
    let mut lines = str::from_utf8(read(wasm)?).ok()?.lines();
    lines.next().filter(|version| *version == VERSION_2)?;
    let patterns: Vec<&str> = lines.take(PATTERNS_MAX).collect();
    let is_short = |name: &str| patterns.iter().any(|pattern| names::matches(pattern, name));
    Some(names::functions(wasm).filter(|(_, name)| is_short(name)).map(|it| it.0).collect())
}

fn append(wasm: &mut Vec<u8>, text: &str) {
    CustomSection { name: SECTION.into(), data: text.as_bytes().into() }.append_to(wasm);
}

fn read(wasm: &[u8]) -> Option<&[u8]> {
    Parser::new(0).parse_all(wasm).find_map(|payload| match payload {
        Ok(Payload::CustomSection(section)) if section.name() == SECTION => Some(section.data()),
        _ => None,
    })
}
