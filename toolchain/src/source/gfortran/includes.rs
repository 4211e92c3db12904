//! Expands `INCLUDE` lines. If flang did that, the files would not be normalised, and their runtime
//! errors would lack the file and the line.

use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

use super::edits::Edits;
use super::lines::{marked_file, normalise};
use super::statements::{decode, encode};
use super::{Request, Source};

/// Returns the normalised `text` of `source` and of the files that it includes, with line markers.
#[must_use]
pub fn expand(request: &Request, source: &Source, text: &str) -> String {
    expand_with_edits(request, source, text).0
}

/// Like [`expand`], with the lines that it has edited.
pub(crate) fn expand_with_edits(request: &Request, source: &Source, text: &str) -> (String, Edits) {
    let (open, output, edits) = Default::default();
    let mut expansion = Expansion { request, source, open, output, edits };
    expansion.append(&source.path, text);
    (expansion.output, expansion.edits)
}

struct Expansion<'a> {
    request: &'a Request,
    source: &'a Source,
    /// The canonical paths of the files that are being included.
    open: Vec<PathBuf>,
    output: String,
    edits: Edits,
}

impl Expansion<'_> {
    fn append(&mut self, path: &Path, text: &str) {
        let (mut file, mut next) = (decode(path.as_os_str().as_encoded_bytes()), 1_u32);
        _ = writeln!(self.output, "#line 1 \"{file}\"");
        let normalised = normalise(text, self.request.layout(self.source));
        for (line, original) in normalised.lines().zip(text.lines().chain([""])) {
            self.edits.add_normalised(&file, next, [original, line]);
            next = next.saturating_add(1);
            if let Some(marked) = marked_file(line) {
                marked.clone_into(&mut file);
                next = line.split([' ', '#']).find_map(|it| it.parse().ok()).unwrap_or(next);
            }
            _ = match included_file(line).and_then(|name| self.include(name, path)) {
                Some(()) => writeln!(self.output, "#line {next} \"{file}\""),
                None => writeln!(self.output, "{line}"),
            };
        }
    }

    /// `None` leaves the line to flang, which reports a missing or recursive file.
    fn include(&mut self, name: &str, parent: &Path) -> Option<()> {
        let name = String::from_utf8(encode(name)).ok()?;
        let sibling = || Some(parent.with_file_name(&name)).filter(|it| it.is_file());
        let path = self.request.find(self.source, &name).or_else(sibling)?;
        let text = decode(&fs::read(&path).ok()?);
        self.open.push(path.canonicalize().ok().filter(|it| !self.open.contains(it))?);
        self.append(path.strip_prefix(".").unwrap_or(&path), &text);
        self.open.pop();
        Some(())
    }
}

fn included_file(line: &str) -> Option<&str> {
    let (keyword, rest) = line.trim_start().split_at_checked("include".len())?;
    let (quote, rest) = rest.trim_start().split_at_checked(1)?;
    let is_include = keyword.eq_ignore_ascii_case("include") && matches!(quote, "'" | "\"");
    Some(rest.split_once(quote).filter(|_| is_include)?.0)
}
