//! Deserialises sizes and durations such as `"16 MiB"` and `"30 s"`.

use std::fmt;

use manyhands_core::base::quantity;
use manyhands_core::base::time::Span;
use serde::de::{Deserializer, Error, Visitor};

/// Deserialises an optional size.
pub(super) fn size<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    deserializer
        .deserialize_str(StringVisitor("a size such as \"16 MiB\"", quantity::size))
        .map(Some)
}

/// Deserialises an optional duration.
pub(super) fn span<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Span>, D::Error> {
    deserializer
        .deserialize_str(StringVisitor("a duration such as \"30 s\"", quantity::span))
        .map(Some)
}

/// Parses a string. Holds a description of the expected value, and the parser.
pub(super) struct StringVisitor<F>(pub(super) &'static str, pub(super) F);

impl<T, E: fmt::Display, F: FnOnce(&str) -> Result<T, E>> Visitor<'_> for StringVisitor<F> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0)
    }

    fn visit_str<R: Error>(self, text: &str) -> Result<T, R> {
        (self.1)(text).map_err(R::custom)
    }
}
