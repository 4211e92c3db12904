//! Finds the lines of a source that flang gets in an edited form.

use std::collections::{BTreeMap, BTreeSet};

use super::lines::BYTE_ORDER_MARK;
use super::statements::Statement;

/// The numbers of the edited lines, for each file.
#[derive(Debug, Default)]
pub struct Edits(BTreeMap<String, BTreeSet<usize>>);

impl Edits {
    /// Adds a line if normalising has changed more than its white space.
    pub(super) fn add_normalised(&mut self, file: &str, line: u32, [old, new]: [&str; 2]) {
        let visible = |text: &str| text.replace(char::is_whitespace, "");
        let old = old.trim_start_matches(BYTE_ORDER_MARK);
        let is_marker =
            old.strip_prefix('#').is_some_and(|it| it.trim_start().starts_with(char::is_numeric));
        if old != new && !is_marker && visible(old) != visible(new) {
            self.add(file, line);
        }
    }

    /// Adds the lines whose statements were changed or removed.
    pub fn add_corrected(&mut self, original: &[Statement], corrected: &[Statement]) {
        let kept: BTreeSet<_> = corrected.iter().map(|it| (&it.file, it.line, &it.text)).collect();
        for edited in original.iter().filter(|it| !kept.contains(&(&it.file, it.line, &it.text))) {
            self.add(&edited.file, edited.line);
        }
    }

    /// Each file with its lines, in order.
    pub fn files(&self) -> impl Iterator<Item = (&str, Vec<usize>)> {
        self.0.iter().map(|(file, lines)| (file.as_str(), lines.iter().copied().collect()))
    }

    fn add(&mut self, file: &str, line: u32) {
        self.0.entry(file.to_owned()).or_default().insert(line as usize);
    }
}
