//! Parses and prints sizes and durations for job files, settings and the command line.
//!
//! A quantity is a number and a unit, with an optional space: `64 MiB`, `1.5 GB`, `90min`.
//! Durations may have several parts: `1 h 30 min`. Size units ignore case; those with `i` are
//! powers of 1,024.

use crate::base::time::Span;

/// The maximum number of decimal places.
const DECIMALS_MAX: usize = 9;

/// Why a quantity cannot be parsed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum QuantityError {
    /// The number is missing or malformed.
    #[error("`{0}` is not {1}: write a number and a unit, such as {2}")]
    Number(String, &'static str, &'static str),
    /// An unknown or missing unit.
    #[error("`{0}` has a missing or unknown unit: use one of {1}")]
    Unit(String, &'static str),
    /// The value overflows.
    #[error("`{0}` is too large")]
    TooLarge(String),
}

/// A kind of quantity: its description for error messages, and the factor of each unit.
struct Kind {
    name: &'static str,
    example: &'static str,
    units: &'static str,
    factor: fn(&str) -> Option<u64>,
}

const SIZE: Kind = Kind {
    name: "a size",
    example: "\"64 MiB\"",
    units: "B, kB, MB, GB, TB, KiB, MiB, GiB, TiB",
    factor: |unit| {
        Some(match &*unit.to_ascii_lowercase() {
            "b" | "byte" | "bytes" => 1,
            "kb" => 1_000,
            "mb" => 1_000_000,
            "gb" => 1_000_000_000,
            "tb" => 1_000_000_000_000,
            "kib" => 1 << 10,
            "mib" => 1 << 20,
            "gib" => 1 << 30,
            "tib" => 1 << 40,
            _ => return None,
        })
    },
};

const SPAN: Kind = Kind {
    name: "a duration",
    example: "\"30 s\" or \"1 day\"",
    units: "ms, s, min, h, days, weeks",
    factor: |unit| {
        Some(match unit {
            "ms" => 1,
            "s" | "sec" | "secs" | "second" | "seconds" => 1_000,
            "m" | "min" | "mins" | "minute" | "minutes" => 60_000,
            "h" | "hour" | "hours" => 3_600_000,
            "d" | "day" | "days" => 86_400_000,
            "w" | "week" | "weeks" => 604_800_000,
            _ => return None,
        })
    },
};

/// Parses a size, such as `64 MiB`.
///
/// # Errors
/// The text is malformed, or the value overflows.
pub fn size(text: &str) -> Result<u64, QuantityError> {
    let (bytes, rest) = SIZE.parse_term(text, text.trim())?;
    if rest.is_empty() { Ok(bytes) } else { Err(SIZE.unknown_unit(text)) }
}

/// Parses a duration, such as `30 s`, `1 day` or `1 h 30 min`.
///
/// # Errors
/// The text is malformed, or the value overflows.
pub fn span(text: &str) -> Result<Span, QuantityError> {
    let (mut sum, mut rest) = SPAN.parse_term(text, text.trim())?;
    while !rest.is_empty() {
        let (more, after) = SPAN.parse_term(text, rest)?;
        sum = sum.checked_add(more).ok_or_else(|| QuantityError::TooLarge(text.to_owned()))?;
        rest = after;
    }
    Ok(Span(sum))
}

/// Formats a size without rounding, so that a value just above a bound differs from the bound.
#[must_use]
pub fn exact_size(bytes: u64) -> String {
    SIZE.exact(bytes, &["TiB", "TB", "GiB", "GB", "MiB", "MB", "KiB", "kB"], "B")
}

/// Formats a duration without rounding.
#[must_use]
pub fn exact_span(span: Span) -> String {
    let days = if span == Span::hours(24) { "day" } else { "days" };
    SPAN.exact(span.0, &[days, "h", "min", "s"], "ms")
}

impl Kind {
    /// `value` in the first of `units` that divides it, or else in the `base` unit.
    fn exact(&self, value: u64, units: &[&str], base: &str) -> String {
        let (unit, factor) = units
            .iter()
            .filter_map(|unit| Some((*unit, (self.factor)(unit)?)))
            .find(|(_, factor)| value > 0 && value.is_multiple_of(*factor))
            .unwrap_or((base, 1));
        format!("{} {unit}", value / factor)
    }

    /// Parses one number and unit from `rest`, and returns the remainder. Errors quote all of
    /// `text`.
    fn parse_term<'a>(&self, text: &str, rest: &'a str) -> Result<(u64, &'a str), QuantityError> {
        let is_number = |c: char| c.is_ascii_digit() || c == '.';
        let (number, rest) = rest.split_at(rest.find(|c| !is_number(c)).unwrap_or(rest.len()));
        let (whole, part) = number.split_once('.').unwrap_or((number, ""));
        let is_digits =
            |digits: &str| !digits.is_empty() && digits.bytes().all(|b| b.is_ascii_digit());
        let is_decimal = !number.contains('.') || is_digits(part) && part.len() <= DECIMALS_MAX;
        if !is_digits(whole) || !is_decimal {
            return Err(QuantityError::Number(text.to_owned(), self.name, self.example));
        }
        let rest = rest.trim_start();
        let (unit, rest) =
            rest.split_at(rest.find(|c: char| !c.is_alphabetic()).unwrap_or(rest.len()));
        let factor = (self.factor)(unit).ok_or_else(|| self.unknown_unit(text))?;
        let too_large = || QuantityError::TooLarge(text.to_owned());
        let whole: u64 = whole.parse().ok().ok_or_else(too_large)?;
        // The fraction has at most `DECIMALS_MAX` digits, so this cannot overflow.
        let part =
            part.parse::<u128>().unwrap_or(0) * u128::from(factor) / 10_u128.pow(digits(part));
        let all = u128::from(whole) * u128::from(factor) + part;
        Ok((u64::try_from(all).ok().ok_or_else(too_large)?, rest.trim_start()))
    }

    fn unknown_unit(&self, text: &str) -> QuantityError {
        QuantityError::Unit(text.to_owned(), self.units)
    }
}

fn digits(part: &str) -> u32 {
    u32::try_from(part.len()).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_sizes() {
        for (text, bytes) in [
            ("0 B", 0),
            ("1023B", 1_023),
            ("64 MiB", 64 << 20),
            ("64mib", 64 << 20),
            (" 2 kB ", 2_000),
            ("512 MB", 512_000_000),
            ("0.5 GiB", 512 << 20),
            ("1.000000001 GB", 1_000_000_001),
            ("3\u{a0}TiB", 3 << 40),
        ] {
            assert_eq!(size(text), Ok(bytes), "{text}");
        }
    }

    #[test]
    fn parses_durations() {
        for (text, ms) in [
            ("250 ms", 250),
            ("30 s", 30_000),
            ("90min", 5_400_000),
            ("90 minutes", 5_400_000),
            ("1.5 h", 5_400_000),
            ("1h30m", 5_400_000),
            ("1 h 30 min", 5_400_000),
            ("1 day", 86_400_000),
            ("2 weeks", 1_209_600_000),
        ] {
            assert_eq!(span(text), Ok(Span(ms)), "{text}");
        }
    }

    #[test]
    fn errors_explain_expected_format() {
        for (text, part) in [
            ("", "not a size: write a number and a unit, such as \"64 MiB\""),
            ("MiB", "not a size"),
            ("-1 B", "not a size"),
            ("1,5 GiB", "one of B, kB"),
            ("1.2.3 GiB", "not a size"),
            (".5 GiB", "not a size"),
            ("1. GiB", "not a size"),
            ("64", "one of B, kB"),
            ("64 M", "one of B, kB"),
            ("1 GiB 2 MiB", "one of B, kB"),
            ("99999999999999999999 B", "too large"),
            ("99999999999 TiB", "too large"),
        ] {
            let error = size(text).unwrap_err().to_string();
            assert!(error.contains(part), "{text}: {error}");
        }
        for (text, part) in [
            ("3 fortnights", "ms, s, min, h, days, weeks"),
            ("1 h and a half", "not a duration"),
            ("soon", "not a duration"),
            ("99999999999999 weeks 1 s", "too large"),
        ] {
            let error = span(text).unwrap_err().to_string();
            assert!(error.contains(part), "{text}: {error}");
        }
    }
}
