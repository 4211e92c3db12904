//! Replaces entire sections of a module and copies the others byte for byte.
//!
//! Function indices do not change, so this does not suit passes that add or remove imports.

use wasm_encoder::{
    ConstExpr, Encode, ExportSection, GlobalType, Module, RawSection, Section, SectionId, ValType,
};
use wasmparser::{Parser, Payload, SectionLimited};

use crate::info::{ModuleInfo, to_u32};
use crate::refusal::Refusal;

/// Returns `wasm` with each of `replacements` in place of the section with the same id, and without
/// the sections for which `should_drop` is true.
///
/// A replacement for a missing section is ignored, except that globals are inserted before exports.
pub fn splice(
    wasm: &[u8],
    replacements: &[&dyn Section],
    should_drop: impl Fn(&Payload<'_>) -> bool,
) -> Result<Vec<u8>, Refusal> {
    let replacement = |id: u8| replacements.iter().find(|section| section.id() == id);
    let mut missing_globals = replacement(SectionId::Global.into());
    let mut module = Module::HEADER.to_vec();
    for payload in Parser::new(0).parse_all(wasm) {
        let payload = payload?;
        let Some((id, range)) = payload.as_section() else { continue };
        match (&payload, missing_globals) {
            (Payload::GlobalSection(_), _) => missing_globals = None,
            (Payload::ExportSection(_), Some(globals)) => globals.append_to(&mut module),
            _ => {}
        }
        match replacement(id) {
            _ if should_drop(&payload) => {}
            Some(section) => section.append_to(&mut module),
            None => RawSection { id, data: &wasm[range] }.append_to(&mut module),
        }
    }
    Ok(module)
}

/// Like [`splice`], but drops nothing.
pub fn replace(wasm: &[u8], replacements: &[&dyn Section]) -> Result<Vec<u8>, Refusal> {
    splice(wasm, replacements, |_| false)
}

/// Copies the module's exports whose names `should_keep` accepts.
pub fn exports(info: &ModuleInfo<'_>, should_keep: impl Fn(&str) -> bool) -> ExportSection {
    let mut section = ExportSection::new();
    for export in info.exports.iter().filter(|export| should_keep(export.name)) {
        section.export(export.name, export.kind.into(), export.index);
    }
    section
}

/// A section made of entries that are already encoded.
#[derive(Debug)]
pub struct RawEntries {
    id: SectionId,
    count: u32,
    bytes: Vec<u8>,
}

impl RawEntries {
    /// Copies the entries of `section`; empty if the module has none.
    pub fn copy<T>(wasm: &[u8], id: SectionId, section: Option<&SectionLimited<'_, T>>) -> Self {
        let range = section.map_or(0..0, |s| s.original_position()..s.range().end);
        Self { id, count: section.map_or(0, SectionLimited::count), bytes: wasm[range].to_vec() }
    }

    /// Appends an entry for a mutable global.
    pub fn push_mutable_global(&mut self, val_type: ValType, value: &ConstExpr) {
        self.count = self.count.saturating_add(1);
        GlobalType { val_type, mutable: true, shared: false }.encode(&mut self.bytes);
        value.encode(&mut self.bytes);
    }

    /// Appends `count` encoded entries.
    pub fn with_entries(mut self, count: usize, bytes: &[u8]) -> Self {
        self.count = self.count.saturating_add(to_u32(count));
        self.bytes.extend_from_slice(bytes);
        self
    }

    /// Copies all entries of `section` except the final entry, which starts at byte offset `last`.
    pub fn without_last<T>(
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
