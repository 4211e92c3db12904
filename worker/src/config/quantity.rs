//! Sizes and spans in the settings: `"16 MiB"`, `"30 s"`.

use std::fmt;

use manyhands_core::base::quantity;
use manyhands_core::base::time::Span;
use serde::de::{Deserializer, Error, Visitor};

/// For serde: a size that may be left out.
pub(super) fn size<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    deserializer.deserialize_str(Text("a size such as \"16 MiB\"", quantity::size)).map(Some)
}

/// For serde: a span that may be left out.
pub(super) fn span<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Span>, D::Error> {
    deserializer.deserialize_str(Text("a span of time such as \"30 s\"", quantity::span)).map(Some)
}

/// Visits a string: what is expected, and what makes a value of it.
pub(super) struct Text<F>(pub(super) &'static str, pub(super) F);

impl<T, E: fmt::Display, F: FnOnce(&str) -> Result<T, E>> Visitor<'_> for Text<F> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0)
    }

    fn visit_str<R: Error>(self, text: &str) -> Result<T, R> {
        (self.1)(text).map_err(R::custom)
    }
}
