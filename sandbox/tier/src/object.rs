//! Links the object file that LLVM wrote into one position-independent image.
//!
//! The compiler reads hostile input, so its output is checked like any untrusted file. Only code,
//! constants, three kinds of relocation and one undefined symbol are accepted.

use std::collections::BTreeMap;

use object::read::elf::{ElfFile64, ElfSection64, ElfSymbol64};
use object::{
    Architecture, LittleEndian, Object as _, ObjectKind, ObjectSection as _, ObjectSymbol as _,
    Relocation, RelocationKind, RelocationTarget, SectionKind,
};
use thiserror::Error;

use crate::context::{self, Context};

/// The symbol of the function that runs a step.
pub(crate) const ENTRY: &str = "step";

const PAGE_BYTES: usize = 4096;

type File<'a> = ElfFile64<'a, LittleEndian>;

/// A defect of an object file.
#[derive(Debug, Error)]
#[error("the compiler's output is invalid: {0}")]
pub struct ObjectError(String);

impl From<object::Error> for ObjectError {
    fn from(error: object::Error) -> Self {
        Self(error.to_string())
    }
}

fn invalid(cause: &str) -> ObjectError {
    ObjectError(cause.to_owned())
}

/// Code and constants, to be followed directly by a [`Context`].
#[derive(Debug)]
pub struct Object {
    /// A whole number of pages.
    image: Vec<u8>,
    /// The offsets of the 64-bit words to which the image's address must be added.
    pointers: Vec<usize>,
    entry: usize,
}

impl Object {
    /// The size limit of an object file, and of its image.
    pub const BYTES_MAX: usize = 64 << 20;

    /// # Errors
    /// If `bytes` are not an object file for x86-64 with only the accepted contents.
    pub fn link(bytes: &[u8]) -> Result<Self, ObjectError> {
        let file = File::parse(bytes)?;
        if (file.architecture(), file.kind()) != (Architecture::X86_64, ObjectKind::Relocatable) {
            return Err(invalid("it is not an object file for x86-64"));
        }
        let mut linker = Linker { file: &file, image: Vec::new(), starts: BTreeMap::new() };
        let sections: Vec<_> = file.sections().filter(is_loaded).collect();
        sections.iter().try_for_each(|section| linker.append(section))?;
        linker.image.resize(linker.image.len().next_multiple_of(PAGE_BYTES), 0);

        let mut pointers = Vec::new();
        for section in &sections {
            for (offset, relocation) in section.relocations() {
                pointers.extend(linker.relocate(section, offset, &relocation)?);
            }
        }
        let entry = file.symbol_by_name(ENTRY).ok_or_else(|| invalid("it has no entry point"))?;
        let entry = Some(linker.offset_of(&entry)?).filter(|it| *it < linker.image.len());
        let entry = entry.ok_or_else(|| invalid("its entry point is outside its code"))?;
        Ok(Self { image: linker.image, pointers, entry })
    }

    /// The size of the code and constants, and so the offset of the context.
    #[must_use]
    pub fn code_bytes(&self) -> usize {
        self.image.len()
    }

    /// The size of the image with its context.
    #[must_use]
    pub fn total_bytes(&self) -> usize {
        self.image.len() + size_of::<Context>()
    }

    /// The offset of the function `extern "C" fn() -> i32` that runs a step.
    #[must_use]
    pub const fn entry(&self) -> usize {
        self.entry
    }

    /// Returns the code and constants, for the page at `address`.
    #[must_use]
    pub fn into_image(mut self, address: usize) -> Vec<u8> {
        for offset in self.pointers {
            if let Some(word) = self.image[offset..].first_chunk_mut() {
                *word = u64::from_le_bytes(*word).wrapping_add(address as u64).to_le_bytes();
            }
        }
        self.image
    }
}

/// The table of functions counts as data, although only relocations write it.
fn is_loaded(section: &ElfSection64<'_, '_, LittleEndian>) -> bool {
    matches!(section.kind(), SectionKind::Text | SectionKind::ReadOnlyData)
        || section.name() == Ok(".data.rel.ro")
}

struct Linker<'a> {
    file: &'a File<'a>,
    image: Vec<u8>,
    /// The offset of each loaded section, by its index.
    starts: BTreeMap<usize, usize>,
}

impl Linker<'_> {
    fn append(&mut self, section: &ElfSection64<'_, '_, LittleEndian>) -> Result<(), ObjectError> {
        let alignment = usize::try_from(section.align().max(1)).ok().filter(|it| *it <= PAGE_BYTES);
        let alignment = alignment.ok_or_else(|| invalid("a section's alignment is too large"))?;
        let (start, data) = (self.image.len().next_multiple_of(alignment), section.data()?);
        if start + data.len() > Object::BYTES_MAX {
            return Err(invalid("it is too large"));
        }
        self.image.resize(start, 0);
        self.image.extend_from_slice(data);
        self.starts.insert(section.index().0, start);
        Ok(())
    }

    fn offset_of(&self, symbol: &ElfSymbol64<'_, '_, LittleEndian>) -> Result<usize, ObjectError> {
        if symbol.is_undefined() && symbol.name()? == context::SYMBOL {
            return Ok(self.image.len());
        }
        let start = symbol.section_index().and_then(|section| self.starts.get(&section.0));
        let offset = start.and_then(|start| start.checked_add(symbol.address().try_into().ok()?));
        let name: String = symbol.name()?.escape_debug().take(40).collect();
        offset.ok_or_else(|| ObjectError(format!("it needs the symbol `{name}`")))
    }

    /// Applies a relocation for the address 0. Returns its offset if it is absolute.
    fn relocate(
        &mut self,
        section: &ElfSection64<'_, '_, LittleEndian>,
        offset: u64,
        relocation: &Relocation,
    ) -> Result<Option<usize>, ObjectError> {
        let unknown = || invalid("it has an unknown kind of relocation");
        let outside = || invalid("a relocation is outside its section or its range");
        let RelocationTarget::Symbol(symbol) = relocation.target() else { return Err(unknown()) };
        let target = self.offset_of(&self.file.symbol_by_index(symbol)?)?;
        let target = target as i128 + i128::from(relocation.addend());
        let start = self.starts[&section.index().0];
        let place = usize::try_from(offset).ok().and_then(|offset| start.checked_add(offset));
        let place = place.ok_or_else(outside)?;
        let bytes = match (relocation.kind(), relocation.size()) {
            (RelocationKind::Absolute, 64) => {
                i64::try_from(target).ok().map(|it| it.to_le_bytes().to_vec())
            }
            (RelocationKind::Relative | RelocationKind::PltRelative, 32) => {
                i32::try_from(target - place as i128).ok().map(|it| it.to_le_bytes().to_vec())
            }
            _ => return Err(unknown()),
        };
        let bytes = bytes.ok_or_else(outside)?;
        let content = &mut self.image[..start + section.data()?.len()];
        let field = content.get_mut(place..).and_then(|rest| rest.get_mut(..bytes.len()));
        field.ok_or_else(outside)?.copy_from_slice(&bytes);
        Ok((relocation.kind() == RelocationKind::Absolute).then_some(place))
    }
}
