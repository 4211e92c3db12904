//! Finds the header of a table, which may follow a title or comments.
//!
//! A title above the header looks like a header above a row of measurement units. So the header is
//! taken to be the line that contains most of the job file's placeholders.

use std::collections::BTreeSet;

const SEPARATORS: [u8; 4] = *b",;\t|";

/// The header must be among this many non-empty lines.
const SEARCH_LINES_MAX: usize = 100;

/// A candidate for the header line.
#[derive(Clone, Copy)]
pub(super) struct Candidate<'a> {
    /// The line number, from 1.
    pub(super) line: u64,
    /// This line and all that follow.
    pub(super) text: &'a str,
    /// `None` means whitespace.
    pub(super) separator: Option<u8>,
    /// The number of placeholders that the line contains.
    pub(super) matches: usize,
}

/// Returns the first non-empty lines as header candidates. `placeholders` are in lower case.
pub(super) fn scan<'a>(mut text: &'a str, placeholders: &BTreeSet<String>) -> Vec<Candidate<'a>> {
    let (mut candidates, mut seen, mut declared) = (Vec::new(), BTreeSet::new(), None);
    for (line, raw) in (1..).zip(text.split_inclusive('\n')) {
        let content = raw.trim();
        if candidates.is_empty()
            && let [b's' | b'S', b'e' | b'E', b'p' | b'P', b'=', separator] = content.as_bytes()
        {
            declared = Some(*separator);
        } else if !content.is_empty() {
            let separator = declared.or_else(|| separator(raw));
            // A repeated header must not turn the rows above it into a title.
            let is_new = seen.insert(content);
            let matches = if is_new { count_matches(raw, separator, placeholders) } else { 0 };
            candidates.push(Candidate { line, text, separator, matches });
        }
        if candidates.len() == SEARCH_LINES_MAX {
            break;
        }
        text = &text[raw.len()..];
    }
    candidates
}

fn count_matches(line: &str, separator: Option<u8>, placeholders: &BTreeSet<String>) -> usize {
    let mut is_quoted = false;
    let cells = line.split(|it: char| {
        is_quoted ^= it == '"';
        separator.map_or_else(|| it.is_whitespace(), |byte| !is_quoted && it == char::from(byte))
    });
    let names = cells.map(|cell| cell.trim().trim_matches('"').trim_start_matches('#').trim());
    let used = names.map(str::to_lowercase).filter(|name| placeholders.contains(name));
    used.collect::<BTreeSet<_>>().len()
}

/// The most frequent separator outside quotation marks.
fn separator(line: &str) -> Option<u8> {
    let outside: Vec<u8> = line.split('"').step_by(2).flat_map(str::bytes).collect();
    let count = |separator: u8| outside.iter().filter(|byte| **byte == separator).count();
    let best = SEPARATORS.into_iter().rev().max_by_key(|separator| count(*separator));
    let best = best.filter(|separator| count(*separator) > 0);
    let is_single_column = line.trim_start_matches('#').split_whitespace().count() < 2;
    best.or_else(|| is_single_column.then_some(b','))
}
