//! Parses numbers and addresses on the command line, with readable error messages.

use std::fmt::Display;
use std::str::FromStr;

use manyhands_os::advice;

/// A `value_parser` for clap that rewords the standard library's parse errors.
pub(crate) fn parse_value<T: FromStr<Err: Display>>(text: &str) -> Result<T, String> {
    text.parse().map_err(|error: T::Err| advice::value(&error.to_string()))
}
