//! Formats counts with singular or plural nouns.

use std::fmt::Display;

/// Such as `1 unit` or `3 units`.
pub(crate) fn counted(number: impl Display, noun: &str) -> String {
    let ending = if number.to_string() == "1" { "" } else { "s" };
    format!("{number} {noun}{ending}")
}

/// The counts that are not zero, each followed by its label, as in `3 skipped`.
pub(crate) fn labelled(counts: &[(u64, &str)]) -> Vec<String> {
    let counts = counts.iter().filter(|(count, _)| *count > 0);
    counts.map(|(count, label)| format!("{count} {label}")).collect()
}
