//! Numbers and addresses on the command line, and what is wrong with them, in plain words.

use std::fmt::Display;
use std::str::FromStr;

use manyhands_os::advice;

/// For `value_parser`.
pub(crate) fn typed<T: FromStr<Err: Display>>(text: &str) -> Result<T, String> {
    text.parse().map_err(|error: T::Err| advice::value(&error.to_string()))
}
