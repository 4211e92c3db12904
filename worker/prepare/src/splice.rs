//! Replaces whole sections of a module and copies the others byte for byte.
//!
//! Passes that must leave unchanged code exactly as it is use this. Passes that renumber functions
//! need [`reencode`](crate::reencode).

use wasm_encoder::{Encode, ExportSection, Module, RawSection, Section, SectionId};
use wasmparser::{Parser, Payload, SectionLimited};

use crate::refusal::Refusal;
use crate::shape::{Shape, malformed};

/// Returns `wasm` with each of `replacements` in place of the section with the same id, and without
/// the sections for which `drops` is true.
///
/// A replacement for a missing section is ignored, except that globals are inserted before exports.
pub(crate) fn splice(
    wasm: &[u8],
    replacements: &[&dyn Section],
    drops: impl Fn(&Payload<'_>) -> bool,
) -> Result<Vec<u8>, Refusal> {
    let replacement = |id: u8| replacements.iter().find(|section| section.id() == id);
    let mut missing_globals = replacement(SectionId::Global.into());
    let mut module = Module::HEADER.to_vec();
    for payload in Parser::new(0).parse_all(wasm) {
        let payload = payload.map_err(|e| malformed(&e))?;
        let Some((id, range)) = payload.as_section() else { continue };
        match (&payload, missing_globals) {
            (Payload::GlobalSection(_), _) => missing_globals = None,
            (Payload::ExportSection(_), Some(globals)) => globals.append_to(&mut module),
            _ => {}
        }
        match replacement(id) {
            _ if drops(&payload) => {}
            Some(section) => section.append_to(&mut module),
            None => RawSection { id, data: &wasm[range] }.append_to(&mut module),
        }
    }
    Ok(module)
}

/// Like [`splice`], but drops nothing.
pub(crate) fn replace(wasm: &[u8], replacements: &[&dyn Section]) -> Result<Vec<u8>, Refusal> {
    splice(wasm, replacements, |_| false)
}

/// The module's exports whose names `keeps` accepts.
pub(crate) fn exports(shape: &Shape<'_>, keeps: impl Fn(&str) -> bool) -> ExportSection {
    let mut section = ExportSection::new();
    for export in shape.exports.iter().filter(|export| keeps(export.name)) {
        section.export(export.name, export.kind.into(), export.index);
    }
    section
}

/// A section made of entries that are already encoded.
pub(crate) struct RawEntries {
    id: SectionId,
    count: u32,
    bytes: Vec<u8>,
}

impl RawEntries {
    /// Copies the entries of `section`; empty if the module has none.
    pub(crate) fn of<T>(
        wasm: &[u8],
        id: SectionId,
        section: Option<&SectionLimited<'_, T>>,
    ) -> Self {
        let range = section.map_or(0..0, |it| it.original_position()..it.range().end);
        Self { id, count: section.map_or(0, SectionLimited::count), bytes: wasm[range].to_vec() }
    }

    /// Appends one encoded entry.
    pub(crate) fn push(&mut self, bytes: &[u8]) {
        self.count = self.count.saturating_add(1);
        self.bytes.extend_from_slice(bytes);
    }

    /// Appends `count` encoded entries.
    pub(crate) fn with(mut self, count: usize, bytes: &[u8]) -> Self {
        self.count = self.count.saturating_add(crate::shape::count(count));
        self.bytes.extend_from_slice(bytes);
        self
    }

    /// Copies all entries of `section` but the last, which begins at byte `last` of the module.
    pub(crate) fn without_last<T>(
        wasm: &[u8],
        id: SectionId,
        section: &SectionLimited<'_, T>,
        last: usize,
    ) -> Self {
        let bytes = wasm[section.original_position()..last].to_vec();
        Self { id, count: section.count() - 1, bytes }
    }
}

impl Encode for RawEntries {
    fn encode(&self, sink: &mut Vec<u8>) {
        let mut data = Vec::new();
        self.count.encode(&mut data);
        data.extend_from_slice(&self.bytes);
        data.encode(sink);
    }
}

impl Section for RawEntries {
    fn id(&self) -> u8 {
        self.id.into()
    }
}
