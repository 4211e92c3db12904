//! Gives each `COMMON` block the largest size that any file declares, as an ELF linker does.
//!
//! WebAssembly has no common symbols. So objects only declare a block, and record its size in the
//! name of another symbol. The link searches its inputs for those names, and defines the blocks.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use memchr::memmem;

use super::common_symbols;
use crate::llvm::layout::Types;
use crate::llvm::{TARGET, is_fortran_name, type_of};

/// The start of a note's name. `BLOCK.BYTES.KIND.` follows.
const NOTE: &str = "manyhands.common.";
const NOTE_BYTES_MAX: usize = 1024;
const INITIALISED: &str = "data";

/// Replaces the common symbols in C's `ir` that have a Fortran name.
#[must_use]
pub fn declare_in_c(ir: &str) -> String {
    if !ir.contains("_ = common ") {
        return ir.to_owned();
    }
    declare(ir, |name, is_common| is_common && is_fortran_name(name))
}

/// Replaces the blocks in flang's `ir`, and records the sizes of those that `DATA` initialises.
#[must_use]
pub fn declare_in_fortran(ir: &str) -> String {
    declare(ir, |name, is_common| is_common || is_fortran_name(name) || name == "@__BLNK__")
}

/// Whether `line` still defines a block as a common symbol.
pub(super) fn is_missed(line: &str) -> bool {
    let symbol = line.split(' ').next().unwrap_or_default();
    common_symbols::is_missed(line) && is_fortran_name(symbol) && !symbol.contains('.')
}

fn declare(ir: &str, is_block: fn(&str, bool) -> bool) -> String {
    let types = Types::read(ir);
    let edit = |line: &str| {
        let (symbol, rest) = line.split_once(" = ").filter(|it| !it.0.contains(['.', '"']))?;
        let (name, (linkage, rest)) = (symbol.strip_prefix('@')?, rest.split_once("global ")?);
        let is_common = linkage.starts_with("common ");
        if !(is_common || linkage.is_empty()) || !is_block(symbol, is_common) {
            return None;
        }
        let ty = type_of(rest);
        let (block, kind) = if is_common {
            (format!("{symbol} = external global {ty}, align 8"), "empty")
        } else {
            (format!("{line}, section \"{NOTE}{name}\""), INITIALISED)
        };
        let bytes = types.layout(ty).bytes;
        Some(format!("{block}\n@{NOTE}{name}.{bytes}.{kind}. = weak constant i8 0"))
    };
    ir.lines().map(|line| edit(line).unwrap_or_else(|| line.to_owned()) + "\n").collect()
}

/// The blocks of a link.
#[derive(Debug, Default)]
pub struct Blocks(BTreeMap<String, Sizes>);

#[derive(Debug, Default)]
struct Sizes {
    largest: u64,
    initialised: Option<u64>,
}

impl Blocks {
    /// Adds the notes in an object file or an archive.
    pub fn scan(&mut self, file: &[u8]) {
        let note = |start: usize| {
            let text = &file[start + NOTE.len()..file.len().min(start + NOTE_BYTES_MAX)];
            let mut parts = text.split(|it| *it == b'.').map(|it| str::from_utf8(it).ok());
            let is_name = |it: char| it.is_ascii_alphanumeric() || matches!(it, '_' | '$');
            let name = parts.next()?.filter(|it| !it.is_empty() && it.chars().all(is_name))?;
            Some((name, parts.next()??.parse::<u64>().ok()?, parts.next()??))
        };
        for (name, bytes, kind) in memmem::find_iter(file, NOTE).filter_map(note) {
            let sizes = self.0.entry(name.to_owned()).or_default();
            sizes.largest = sizes.largest.max(bytes);
            if kind == INITIALISED {
                sizes.initialised = Some(sizes.initialised.map_or(bytes, |it| it.min(bytes)));
            }
        }
    }

    /// LLVM IR that defines the blocks, if there are any. It must be the link's last input, so that
    /// the linker takes `BLOCK DATA` from an archive, and puts our padding after it.
    #[must_use]
    pub fn definitions(&self) -> Option<String> {
        let (mut ir, mut paddings) = (TARGET.to_owned(), Vec::new());
        for (name, Sizes { largest, initialised }) in &self.0 {
            _ = writeln!(ir, "@{name} = weak global [{largest} x i8] zeroinitializer, align 16");
            if let Some(bytes @ 1..) = initialised.map(|it| largest - it) {
                let zeros = format!("[{bytes} x i8] zeroinitializer, section \"{NOTE}{name}\"");
                _ = writeln!(ir, "@{name}.padding = global {zeros}");
                paddings.push(format!("ptr @{name}, ptr @{name}.padding"));
            }
        }
        if !paddings.is_empty() {
            let list = format!("[{} x ptr] [{}]", 2 * paddings.len(), paddings.join(", "));
            _ = writeln!(ir, "@llvm.used = appending global {list}, section \"llvm.metadata\"");
        }
        (!self.0.is_empty()).then_some(ir)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn link(files: &[&str]) -> Option<String> {
        let mut blocks = Blocks::default();
        files.iter().for_each(|it| blocks.scan(declare_in_fortran(it).as_bytes()));
        blocks.definitions()
    }

    #[test]
    fn largest_declaration_wins_and_smaller_data_is_padded() {
        let common = |bytes| format!("@a_ = common global [{bytes} x i8] zeroinitializer");
        let ir = link(&[&common(8), &common(40), "@a_ = global { i32 } { i32 1 }"]).unwrap();
        assert!(ir.contains("@a_ = weak global [40 x i8]"), "{ir}");
        assert!(ir.contains("@a_.padding = global [36 x i8]"), "{ir}");
    }

    #[test]
    fn other_variables_are_not_blocks() {
        let others = ["@__m_MOD_a_ = global i32 1", "@.lock = common global i8 0", NOTE];
        assert_eq!(link(&others), None);
    }
}
