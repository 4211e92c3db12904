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
    let stated = header.split_once(CHECKSUM).map(|it| it.1).filter(|it| it.len() == 16)?;
    let step = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3);
    let hash = encode(body).into_iter().fold(0xcbf2_9ce4_8422_2325, step);
    Some((stated.to_owned(), format!("{hash:016x}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    const CONVERSIONS: &str = "!mod$ v1 sum:1111111111111111
real(4)::f(1_8:int(size(a,dim=1,kind=4)+int(n,kind=4),kind=8))\n";

    fn corrected<const N: usize>(texts: [&str; N]) -> [String; N] {
        let mut files = texts.map(encode);
        correct(&mut files);
        files.map(|it| decode(&it))
    }

    #[test]
    fn file_without_a_name_int_is_unchanged() {
        let text = format!("{CONVERSIONS}integer(4)::point,int_2\n");
        assert_eq!(corrected([&text]), [text]);
    }

    #[test]
    fn conversions_become_sums_and_users_get_the_new_checksum() {
        let inner = format!("{CONVERSIONS}integer(4)::int\n");
        let outer = "!mod$ v1 sum:2222222222222222
!need$ 1111111111111111 n inner
character(9,1),parameter::s=\"int(n,kind=8)\"\n";
        let expected = [
            "!mod$ v1 sum:7fca01d0ed3dc18c
!need$ 1b8f6a26564a2b5a n inner
character(9,1),parameter::s=\"int(n,kind=8)\"\n",
            "!mod$ v1 sum:1b8f6a26564a2b5a
real(4)::f(1_8:(size(a,dim=1,kind=4)+(n+0_4)+0_8))
integer(4)::int\n",
        ];
        assert_eq!(corrected([outer, &inner]), expected);
    }
}
