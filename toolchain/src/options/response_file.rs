//! Expands `@FILE` arguments, so that the options in them are translated like any others.

use std::ffi::OsString;
use std::fs::File;
use std::io::Read as _;

/// A larger file is left to clang, since its content might not fit on a command line.
const BYTES_MAX: u64 = 512 * 1024;

/// Replaces each readable response file with its contents. Nested response files are left to clang.
#[must_use]
pub fn expanded(args: &[OsString]) -> Vec<OsString> {
    let expand = |argument: &OsString| {
        let file = File::open(argument.to_str()?.strip_prefix('@')?).ok()?;
        let mut text = String::new();
        let bytes = file.take(BYTES_MAX).read_to_string(&mut text).ok()?;
        ((bytes as u64) < BYTES_MAX).then(|| split(&text))
    };
    args.iter().flat_map(|it| expand(it).unwrap_or_else(|| vec![it.clone()])).collect()
}

/// Splits as GCC does: at white space, except within quotes or after a backslash.
fn split(text: &str) -> Vec<OsString> {
    let (mut words, mut word, mut quote) = (Vec::new(), None::<String>, None);
    let mut characters = text.chars();
    while let Some(character) = characters.next() {
        match (character, quote) {
            ('\\', _) => word.get_or_insert_default().extend(characters.next()),
            ('"' | '\'', None) => (quote, word) = (Some(character), word.or(Some(String::new()))),
            _ if quote == Some(character) => quote = None,
            (_, None) if character.is_whitespace() => words.extend(word.take()),
            _ => word.get_or_insert_default().push(character),
        }
    }
    words.into_iter().chain(word).map(OsString::from).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn response_file_is_replaced_by_its_words() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, "-c 'a b.c'\n -DA=\"it's\" c\\ d").unwrap();
        let args = [format!("@{}", file.path().display()).into(), "@missing".into()];
        assert_eq!(expanded(&args), ["-c", "a b.c", "-DA=it's", "c d", "@missing"]);
    }

    #[test]
    fn empty_quoted_argument_is_preserved() {
        assert_eq!(split("-I \"\" a.c ''"), ["-I", "", "a.c", ""]);
    }
}
