//! Corrects flang's module files. It writes conversions as `int(n,kind=8)`, which it cannot read
//! again if the program has a variable named `int`.

use super::statements::{code, decode, encode, is_name, outermost};

/// Precedes the checksum in a file's first line.
const CHECKSUM: &str = " sum:";

/// Corrects the module files of one source, if any of them needs that.
pub fn correct(files: &mut [Vec<u8>]) {
    let mut texts: Vec<String> = files.iter().map(|it| decode(it)).collect();
    if !texts.iter().any(|it| names_int(it).any(|(_, kind)| kind.is_none())) {
        return;
    }
    for text in &mut texts {
        *text = text.split_inclusive('\n').map(without_conversions).collect();
    }
    // A file has the checksums of those that it uses, so one change leads to the next.
    for _ in 0..texts.len() {
        for index in 0..texts.len() {
            let Some((old, new)) = checksums(&texts[index]) else { continue };
            texts.iter_mut().for_each(|text| *text = text.replace(&old, &new));
        }
    }
    files.iter_mut().zip(&texts).for_each(|(file, text)| *file = encode(text));
}

/// The offset of each name `int`. For a conversion, also that of its `,kind=`.
fn names_int(text: &str) -> impl Iterator<Item = (usize, Option<usize>)> {
    let code = code(text);
    let is_whole =
        |at: &usize| !code[..*at].ends_with(is_name) && !code[at + 3..].starts_with(is_name);
    let kind = |at: usize| {
        let arguments = code[at..].strip_prefix("int(")?;
        let comma = *outermost(arguments, ',').first()?;
        arguments[comma..].starts_with(",kind=").then_some(at + "int(".len() + comma)
    };
    let offsets = code.match_indices("int").map(|(at, _)| at).filter(is_whole);
    offsets.map(|at| (at, kind(at))).collect::<Vec<_>>().into_iter()
}

/// Turns each `int(n,kind=8)` into `(n+0_8)`.
fn without_conversions(line: &str) -> String {
    let mut line = line.to_owned();
    loop {
        let next = names_int(&line).find_map(|(start, kind)| Some((start, kind?)));
        let Some((start, kind)) = next else { return line };
        line.replace_range(kind..kind + ",kind=".len(), "+0_");
        line.replace_range(start..start + "int".len(), "");
    }
}

/// The checksum that a file states, and the true one: the 64-bit FNV-1a of its other lines.
fn checksums(text: &str) -> Option<(String, String)> {
    let (header, body) = text.split_once('\n')?;
    let step = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3);
    let hash = encode(body).into_iter().fold(0xcbf2_9ce4_8422_2325, step);
    Some((header.split_once(CHECKSUM)?.1.to_owned(), format!("{hash:016x}")))
}
