//! Looks up source lines in the DWARF of a linked module.

use std::collections::BTreeMap;

use addr2line::Context;
use addr2line::gimli::{self, Dwarf, EndianSlice, LittleEndian, SectionId};
use manyhands_passes::lines::{self, SourceLine};
use manyhands_prepare::Refusal;

type Reader<'a> = EndianSlice<'a, LittleEndian>;

/// Returns the module with a line table instead of DWARF, or `None` if it has no usable DWARF.
pub(crate) fn to_line_table(wasm: &[u8]) -> Result<Option<Vec<u8>>, Refusal> {
    let sections: BTreeMap<&str, &[u8]> = lines::dwarf_sections(wasm).collect();
    if sections.is_empty() {
        return Ok(None);
    }
    let section = |id: SectionId| {
        let bytes = sections.get(id.name()).copied().unwrap_or_default();
        Ok::<_, gimli::Error>(Reader::new(bytes, LittleEndian))
    };
    let Ok(context) = Dwarf::load(section).and_then(Context::from_dwarf) else { return Ok(None) };
    lines::mark(wasm, |address| locate(&context, address).unwrap_or_default()).map(Some)
}

fn locate(context: &Context<Reader<'_>>, address: u64) -> gimli::Result<Vec<SourceLine>> {
    let (mut frames, mut lines) = (context.find_frames(address).skip_all_loads()?, Vec::new());
    while let Some(frame) = frames.next()? {
        let (Some(name), Some(location)) = (frame.function, frame.location) else { continue };
        // Volunteers get the module, so it must not reveal the scientist's folders.
        let file = location.file.and_then(|path| path.rsplit(['/', '\\']).next());
        lines.push(SourceLine {
            function: name.demangle()?.into_owned(),
            file: file.unwrap_or_default().to_owned(),
            line: location.line.unwrap_or_default(),
        });
    }
    Ok(lines)
}
