//! Formats counts with singular or plural nouns.

use std::fmt::Display;

/// Such as `1 unit` or `3 units`.
pub(crate) fn counted(number: impl Display, noun: &str) -> String {
    let ending = if number.to_string() == "1" { "" } else { "s" };
    format!("{number} {noun}{ending}")
}
