//! Finds the lines that the corrections have edited.

use std::collections::{BTreeMap, BTreeSet};

use super::statements::Statement;

/// The numbers of the lines whose statements were changed or removed, for each file.
#[must_use]
pub fn edited_lines<'a>(
    original: &'a [Statement],
    corrected: &[Statement],
) -> BTreeMap<&'a str, Vec<usize>> {
    let kept: BTreeSet<_> = corrected.iter().map(|it| (&it.file, it.line, &it.text)).collect();
    let mut files = BTreeMap::<_, Vec<_>>::new();
    for edited in original.iter().filter(|it| !kept.contains(&(&it.file, it.line, &it.text))) {
        files.entry(edited.file.as_str()).or_default().push(edited.line as usize);
    }
    files.values_mut().for_each(Vec::dedup);
    files
}
