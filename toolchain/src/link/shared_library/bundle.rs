//! The file format of a shared library: [`MAGIC`], a line for each entry, an empty line, and the
//! embedded files. A line is `+` for a whole entry or else a space, then a file's size or an
//! argument, which starts with a dash or is an absolute path.

use std::path::PathBuf;
use std::{fs, io};

pub(super) const MAGIC: &str = "!<manyhands shared library>\n";

/// An input of the linker.
#[derive(Debug, PartialEq, Eq)]
pub struct Entry<File> {
    pub(super) input: Input<File>,
    /// Whether it is linked completely, and not only the members that are needed.
    pub(super) is_whole: bool,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Input<File> {
    /// An embedded object or archive.
    File(File),
    /// A library, or a folder of libraries.
    Argument(String),
}

pub(super) fn write(entries: &[Entry<PathBuf>]) -> io::Result<Vec<u8>> {
    let (mut header, mut files) = (MAGIC.to_owned(), Vec::new());
    for Entry { input, is_whole } in entries {
        let text = match input {
            Input::Argument(argument) if argument.contains('\n') => {
                return Err(io::Error::other(format!("{argument:?} contains a line break")));
            }
            Input::Argument(argument) => argument.clone(),
            Input::File(path) => {
                let bytes = fs::read(path)?;
                files.extend(&bytes);
                bytes.len().to_string()
            }
        };
        header.extend([if *is_whole { "+" } else { " " }, &text, "\n"]);
    }
    Ok([header.as_bytes(), b"\n", &files].concat())
}

/// Returns `None` if `library` is malformed or truncated.
#[must_use]
pub fn parse(library: &[u8]) -> Option<Vec<Entry<&[u8]>>> {
    let end = memchr::memmem::find(library, b"\n\n")?;
    let mut files = &library[end + 2..];
    let lines = str::from_utf8(&library[..end]).ok()?.split('\n').skip(1);
    let entry = |line: &str| {
        let (mark, text) = line.split_at_checked(1)?;
        let input = match text.parse() {
            Ok(size) => Input::File(files.split_off(..size)?),
            Err(_) => Input::Argument(text.to_owned()),
        };
        Some(Entry { input, is_whole: mark == "+" })
    };
    lines.map(entry).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_truncation_is_detected() {
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(&file, "a\n\nb").unwrap();
        fn entries<File>(file: File) -> Vec<Entry<File>> {
            let library = Entry { input: Input::Argument("-lm".into()), is_whole: false };
            vec![Entry { input: Input::File(file), is_whole: true }, library]
        }
        let library = write(&entries(file.path().into())).unwrap();
        assert_eq!(parse(&library), Some(entries(&b"a\n\nb"[..])));
        assert!((0..library.len()).all(|end| parse(&library[..end]).is_none()));
    }
}
