//! `COMMON` blocks. Each source may give one another size, and the program needs the largest; WebAssembly's linker takes the first.
//!
//! So each object notes the sizes that it knows. If those in a program differ, it is linked again, with the largest in front.

use std::collections::BTreeMap;

use memchr::memmem;

/// A note is this, the block's name, a blank, and its size in [`DIGITS`] decimal digits.
const NOTE: &str = "manyhands common ";
const DIGITS: u32 = 10;

/// What `f2c -E` wrote, with blocks that several objects may have, and a note for each.
pub(super) fn measured(c: &[u8]) -> Vec<u8> {
    let text = String::from_utf8_lossy(c);
    let declarations = text.split("\nExtern ").skip(1);
    let names = declarations.filter_map(|it| Some(it.split_once("\n} ")?.1.split_once(';')?.0));
    let notes: String = names.map(note).collect();
    [b"#define Extern __attribute__((weak, aligned(16)))\n", c, notes.as_bytes()].concat()
}

fn note(name: &str) -> String {
    let letters = format!("{NOTE}{name} ").into_bytes().into_iter().map(|byte| byte.to_string());
    let digit = |place| format!("'0' + sizeof {name} / {} % 10", 10_u32.pow(place));
    let all: Vec<String> = letters.chain((0..DIGITS).rev().map(digit)).collect();
    format!(
        "__attribute__((used, retain)) static const char Note_{name}[] = {{{}}};\n",
        all.join(",")
    )
}

/// A source in C with those blocks of a linked program that have several sizes, each as large as the largest; none if there is none.
#[must_use]
pub fn widest(program: &[u8]) -> Option<String> {
    let mut sizes: BTreeMap<&str, (u32, u32)> = BTreeMap::new();
    let notes = memmem::find_iter(program, NOTE).filter_map(|at| read(&program[at + NOTE.len()..]));
    for (name, bytes) in notes {
        let (least, most) = sizes.entry(name).or_insert((bytes, bytes));
        (*least, *most) = (bytes.min(*least), bytes.max(*most));
    }
    sizes.retain(|_, (least, most)| least != most);
    let line =
        |(name, (_, most))| format!("__attribute__((weak, aligned(16))) char {name}[{most}];\n");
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
    fn only_blocks_of_several_sizes_are_made_anew() {
        let equal =
            format!("\0{NOTE}a_ 0000000008{NOTE}b_ 0000000004\0{NOTE}a_ 0000000008{NOTE}b_ 1");
        assert_eq!(widest(equal.as_bytes()), None);
        let widest = widest(format!("{NOTE}b_ 0000008000{equal}").as_bytes());
        assert_eq!(widest.unwrap(), "__attribute__((weak, aligned(16))) char b_[8000];\n");
    }
}
