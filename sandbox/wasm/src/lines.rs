//! The line table of a module that was built with `-g`.
//!
//! DWARF refers to offsets in the code, which every pass changes. So the compiler puts a `nop` as a
//! *marker* wherever the source line changes, and lists the markers' lines in a custom section.
//! Passes keep markers in their order, and they cost no time or work.

use std::collections::BTreeMap;

use wasm_encoder::{CustomSection, Encode as _};
use wasmparser::{BinaryReader, BinaryReaderError, Operator, Parser, Payload};

use crate::info::{ModuleInfo, to_u32};

const SECTION: &str = "manyhands.lines";

/// A line of a function's source.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SourceLine {
    /// The function's name.
    pub function: String,
    /// The file's name, without its folder.
    pub file: String,
    /// Counts from 1; 0 if it is unknown.
    pub line: u32,
}

/// The indices of the function's and the file's names, the line, and the ID of the entry into which
/// it is inlined. An entry's ID is its index plus 1, and 0 means none.
type Entry = [u32; 4];

/// Collects the lines of the markers, in the order of the code.
#[derive(Debug, Default)]
pub struct TableWriter {
    names: BTreeMap<String, u32>,
    entries: BTreeMap<Entry, u32>,
    markers: Vec<u32>,
}

impl TableWriter {
    /// Adds a marker. `lines` start with the innermost inlined function.
    pub fn push(&mut self, lines: &[SourceLine]) {
        let mut id = 0;
        for SourceLine { function, file, line } in lines.iter().rev() {
            let [function, file] = [function, file].map(|name| {
                let next = to_u32(self.names.len());
                *self.names.entry(name.clone()).or_insert(next)
            });
            let next = to_u32(self.entries.len() + 1);
            id = *self.entries.entry([function, file, *line, id]).or_insert(next);
        }
        self.markers.push(id);
    }

    /// Encodes the table.
    #[must_use]
    pub fn finish(self) -> CustomSection<'static> {
        let mut data = Vec::new();
        by_index(self.names).iter().map(String::as_str).collect::<Vec<_>>().encode(&mut data);
        by_index(self.entries).concat().encode(&mut data);
        self.markers.encode(&mut data);
        CustomSection { name: SECTION.into(), data: data.into() }
    }
}

fn by_index<T>(map: BTreeMap<T, u32>) -> Vec<T> {
    let inverse: BTreeMap<u32, T> = map.into_iter().map(|(key, index)| (index, key)).collect();
    inverse.into_values().collect()
}

/// A decoded line table. Its indices are not validated.
#[derive(Debug)]
pub(crate) struct Table<'a> {
    names: Vec<&'a str>,
    entries: Vec<u32>,
    markers: Vec<u32>,
}

impl<'a> Table<'a> {
    /// Returns `None` if `wasm` has no table, or a malformed one.
    pub(crate) fn read(wasm: &'a [u8]) -> Option<Self> {
        let mut payloads = Parser::new(0).parse_all(wasm).map_while(Result::ok);
        let mut reader = payloads.find_map(|payload| match payload {
            Payload::CustomSection(it) if it.name() == SECTION => {
                Some(BinaryReader::new(it.data(), 0))
            }
            _ => None,
        })?;
        Some(Self {
            names: read_list(&mut reader, BinaryReader::read_unlimited_string)?,
            entries: read_list(&mut reader, BinaryReader::read_var_u32)?,
            markers: read_list(&mut reader, BinaryReader::read_var_u32)?,
        })
    }

    /// For each offset in `compiled`, the ID of its entry, or 0. Returns `None` if the markers of
    /// that module are not the table's.
    pub(crate) fn locate(&self, compiled: &[u8], offsets: &[usize]) -> Option<Vec<u32>> {
        let (mut ids, mut markers) = (vec![0; offsets.len()], self.markers.iter());
        for body in &ModuleInfo::read(compiled).ok()?.code {
            let inside = (0..offsets.len()).filter(|it| body.range().contains(&offsets[*it]));
            let inside: Vec<usize> = inside.collect();
            for operator in body.get_operators_reader().ok()?.into_iter_with_offsets() {
                let (Operator::Nop, at) = operator.ok()? else { continue };
                let id = *markers.next()?;
                inside.iter().filter(|it| at <= offsets[**it]).for_each(|it| ids[*it] = id);
            }
        }
        markers.next().is_none().then_some(ids)
    }

    /// The function, file and line of an entry, and of those into which it is inlined. A malformed
    /// table may make this endless.
    pub(crate) fn lines(&self, mut id: u32) -> impl Iterator<Item = (&'a str, &'a str, u32)> {
        std::iter::from_fn(move || {
            let entry: &Entry = self.entries.as_chunks().0.get(id.checked_sub(1)? as usize)?;
            let name = |index: u32| self.names.get(index as usize).copied();
            id = entry[3];
            Some((name(entry[0])?, name(entry[1])?, entry[2]))
        })
    }
}

fn read_list<'a, T>(
    reader: &mut BinaryReader<'a>,
    read: impl Fn(&mut BinaryReader<'a>) -> Result<T, BinaryReaderError>,
) -> Option<Vec<T>> {
    (0..reader.read_var_u32().ok()?).map(|_| read(reader).ok()).collect()
}
