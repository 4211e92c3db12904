//! Finds the comments of a table: lines that start with `#`, other than the header.

use std::borrow::Cow;

use super::header::Candidate;

/// The candidates without the comments. A line such as `#CHROM POS` stays if it has more of the
/// placeholders than any other, or if none has any and no space follows its `#`.
pub(super) fn uncommented<'a>(candidates: &[Candidate<'a>]) -> Vec<Candidate<'a>> {
    let comment = |line: &Candidate<'a>| line.text.trim_start_matches(' ').strip_prefix('#');
    let plain = candidates.iter().filter(|line| comment(line).is_none());
    let best = plain.map(|line| line.matches).max().unwrap_or(0);
    let may_be_header = |line: &Candidate<'a>| {
        comment(line)
            .is_none_or(|text| line.matches > best || best == 0 && !text.starts_with([' ', '#']))
    };
    candidates.iter().copied().filter(may_be_header).collect()
}

/// Returns the table with empty lines in place of its comments, and their line numbers.
pub(super) fn strip(header: Candidate<'_>) -> (Cow<'_, str>, Vec<u64>) {
    if !header.text.contains('#') {
        return (Cow::Borrowed(header.text), Vec::new());
    }
    let (mut text, mut comments, mut is_quoted) = (String::new(), Vec::new(), false);
    for (number, line) in (header.line..).zip(header.text.split_inclusive('\n')) {
        if number > header.line && !is_quoted && line.trim_start_matches(' ').starts_with('#') {
            comments.push(number);
            text.push('\n');
        } else {
            is_quoted = header.separator.is_some_and(|it| ends_quoted(line, it, is_quoted));
            text.push_str(line);
        }
    }
    (Cow::Owned(text), comments)
}

/// Whether a line ends inside a quoted cell. A quote in the middle of a cell is ordinary text.
fn ends_quoted(line: &str, separator: u8, mut is_quoted: bool) -> bool {
    let mut may_open = true;
    for byte in line.bytes() {
        let is_delimiter = byte == b'"' && (is_quoted || may_open);
        is_quoted ^= is_delimiter;
        may_open = is_delimiter || byte == separator;
    }
    is_quoted
}
