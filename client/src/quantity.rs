//! Parses sizes and durations with units, such as "64 MiB" and "1 day".

use std::fmt;
use std::str::FromStr;

use manyhands_core::base::quantity;
pub use manyhands_core::base::quantity::{QuantityError, span};

/// A number of bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Size {
    /// The size in bytes.
    pub bytes: u64,
}

impl FromStr for Size {
    type Err = QuantityError;

    fn from_str(text: &str) -> Result<Self, QuantityError> {
        quantity::size(text).map(|bytes| Self { bytes })
    }
}

impl fmt::Display for Size {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        manyhands_core::base::size::Size(self.bytes).fmt(f)
    }
}
