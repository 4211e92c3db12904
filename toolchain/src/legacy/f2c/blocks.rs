//! Resolves the sizes of `COMMON` blocks. Sources may declare a block with different sizes, and the
//! program needs the largest, but the WebAssembly linker takes the first.
//!
//! Each object therefore records its sizes in notes. If they differ, the program is linked again
//! with the largest definitions first.

use std::collections::BTreeMap;

use memchr::memmem;

/// A note consists of this prefix, the block's name, a space, and its size in [`DIGITS`] digits.
const NOTE: &str = "manyhands common ";
const DIGITS: u32 = 10;

/// Makes the blocks in the output of `f2c -E` weak symbols, and appends a size note for each.
pub(super) fn annotate(c: &[u8]) -> Vec<u8> {
    let text = String::from_utf8_lossy(c);
    let declarations = text.split("\nExtern ").skip(1);
    let names = declarations.filter_map(|it| Some(it.split_once("\n} ")?.1.split_once(';')?.0));
    let notes: String = names.map(note).collect();
    [b"#define Extern __attribute__((weak, aligned(16)))\n", c, notes.as_bytes()].concat()
}

fn note(name: &str) -> String {
    let prefix = format!("{NOTE}{name} ").into_bytes().into_iter().map(|byte| byte.to_string());
    let digit = |power| format!("'0' + sizeof {name} / {} % 10", 10_u32.pow(power));
    let bytes = prefix.chain((0..DIGITS).rev().map(digit)).collect::<Vec<_>>().join(",");
    format!("__attribute__((used, retain)) static const char Note_{name}[] = {{{bytes}}};\n")
}

/// Returns C source that defines each block with conflicting sizes at its largest size, or `None`
/// if the linked `program` has no conflicts.
#[must_use]
pub fn widest(program: &[u8]) -> Option<String> {
    let mut sizes: BTreeMap<&str, (u32, u32)> = BTreeMap::new();
    let notes = memmem::find_iter(program, NOTE).filter_map(|at| read(&program[at + NOTE.len()..]));
    for (name, bytes) in notes {
        let (min, max) = sizes.entry(name).or_insert((bytes, bytes));
        (*min, *max) = (bytes.min(*min), bytes.max(*max));
    }
    sizes.retain(|_, (min, max)| min != max);
    let line =
        |(name, (_, max))| format!("__attribute__((weak, aligned(16))) char {name}[{max}];\n");
    (!sizes.is_empty()).then(|| sizes.into_iter().map(line).collect())
}

fn read(note: &[u8]) -> Option<(&str, u32)> {
    let end = note.iter().position(|byte| !byte.is_ascii_alphanumeric() && *byte != b'_')?;
    let digits = note[end..].strip_prefix(b" ")?.get(..DIGITS as usize)?;
    Some((str::from_utf8(&note[..end]).ok()?, str::from_utf8(digits).ok()?.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_blocks_with_conflicting_sizes_are_redefined() {
        let equal =
            format!("\0{NOTE}a_ 0000000008{NOTE}b_ 0000000004\0{NOTE}a_ 0000000008{NOTE}b_ 1");
        assert_eq!(widest(equal.as_bytes()), None);
        let widest = widest(format!("{NOTE}b_ 0000008000{equal}").as_bytes());
        assert_eq!(widest.unwrap(), "__attribute__((weak, aligned(16))) char b_[8000];\n");
    }
}
