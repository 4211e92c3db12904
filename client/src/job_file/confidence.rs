//! Parses the `confidence` key, such as `1e-3 against 20 % colluding`.
//!
//! ```text
//! confidence = error "against" hostile
//! hostile    = share "colluding"                         all return the same wrong results
//!            | share "lying"                             independent wrong results
//!            | share "lying," share "colluding"          the second share is part of the first
//! error      = number | number "%"                       1e-3, 0.001 and 0.1 % are the same
//! share      = number "%"                                a share of all work
//! number     = digits [ "." digits ] [ "e" [ "-" ] digits ]
//! ```
//!
//! Numbers are parsed exactly: the error in parts per billion, shares in parts per million. More
//! precise values are rejected, not rounded.

use manyhands_core::trust::{Confidence, ConfidenceError, scientific};
use thiserror::Error;

/// An error in the text of a confidence.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum ConfidenceTextError {
    /// The text does not match the grammar.
    #[error(
        "`{0}` is not a valid confidence; examples are \"1e-3 against 20 % colluding\", \
         \"1e-3 against 20 % lying\" and \"1e-3 against 20 % lying, 5 % colluding\""
    )]
    Form(String),
    /// A number is malformed.
    #[error("`{0}` is not a number; examples are 0.001, 1e-3 and 0.1 %")]
    Number(String),
    /// A number has more precision than is supported.
    #[error("`{text}` is too precise; it must be a multiple of {step}")]
    Fine {
        /// The number as written.
        text: String,
        /// The smallest supported step.
        step: &'static str,
    },
    /// A number is out of range.
    #[error("{what} must be from {min} to {max}")]
    Bounds {
        /// The name of the number.
        what: &'static str,
        /// The formatted minimum.
        min: String,
        /// The formatted maximum.
        max: String,
    },
}

use ConfidenceTextError as TextError;

/// Maximum number of digits in a mantissa. No valid confidence needs more.
const DIGITS_MAX: usize = 20;

/// Parses a confidence, and checks it with [`Confidence::check`].
pub(super) fn parse(text: &str) -> Result<Confidence, ConfidenceTextError> {
    let syntax_error = || TextError::Form(text.trim().to_owned());
    let (error, hostile) = text.split_once("against").ok_or_else(syntax_error)?;
    let (hostile_ppm, colluding_ppm) = match hostile.split_once(',') {
        Some((lying, colluding)) => {
            (share(lying, "lying").ok_or_else(syntax_error)??, share(colluding, "colluding"))
        }
        None => match share(hostile, "lying") {
            Some(lying) => (lying?, Some(Ok(0))),
            None => {
                let colluding = share(hostile, "colluding").ok_or_else(syntax_error)??;
                (colluding, Some(Ok(colluding)))
            }
        },
    };
    let confidence = Confidence {
        error_ppb: error_ppb(error.trim())?,
        hostile_ppm,
        colluding_ppm: colluding_ppm.ok_or_else(syntax_error)??,
    };
    confidence.check().map_err(|error| bounds_error(&error))?;
    Ok(confidence)
}

fn error_ppb(text: &str) -> Result<u32, ConfidenceTextError> {
    match text.strip_suffix('%') {
        Some(percent) => parse_scaled(percent.trim(), 7, "1e-9"),
        None => parse_scaled(text, 9, "1e-9"),
    }
}

/// Parses `N % word` into parts per million. Returns `None` if the text has another form.
fn share(text: &str, word: &str) -> Option<Result<u32, ConfidenceTextError>> {
    let percent = text.trim().strip_suffix(word)?.trim().strip_suffix('%')?;
    Some(parse_scaled(percent.trim(), 4, "0.0001 %"))
}

/// Parses a number and multiplies it by 10^`shift`, without rounding.
fn parse_scaled(text: &str, shift: i32, step: &'static str) -> Result<u32, ConfidenceTextError> {
    let invalid = || TextError::Number(text.to_owned());
    let (mantissa, exponent) = match text.split_once(['e', 'E']) {
        Some((mantissa, exponent)) => (mantissa, exponent.parse::<i8>().ok().ok_or_else(invalid)?),
        None => (text, 0),
    };
    let (integer, fraction) = mantissa.split_once('.').unwrap_or((mantissa, "0"));
    let digits = [integer, fraction].concat();
    let is_number = [integer, fraction]
        .iter()
        .all(|part| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit()));
    if !is_number || digits.len() > DIGITS_MAX {
        return Err(invalid());
    }
    let digits: u128 = digits.parse().ok().ok_or_else(invalid)?;
    let places = i32::try_from(fraction.len()).ok().ok_or_else(invalid)?;
    let power = i32::from(exponent) + shift - places;
    // Saturating is safe: beyond 10^38, any 20-digit number is too small or too large anyway.
    let factor = 10_u128.checked_pow(power.unsigned_abs()).unwrap_or(u128::MAX);
    let scaled = if power >= 0 {
        digits.saturating_mul(factor)
    } else if digits.is_multiple_of(factor) {
        digits / factor
    } else {
        return Err(TextError::Fine { text: text.to_owned(), step }); // too many decimals
    };
    Ok(u32::try_from(scaled).unwrap_or(u32::MAX))
}

/// Restates a range error in the notation of job files.
fn bounds_error(error: &ConfidenceError) -> ConfidenceTextError {
    let ConfidenceError { field, min, max, .. } = *error;
    let percent = Confidence::percent;
    match field {
        "confidence.error_ppb" => {
            let [min, max] = [min, max].map(|ppb| scientific(ppb.into()));
            TextError::Bounds { what: "the error", min, max }
        }
        "confidence.hostile_ppm" => {
            TextError::Bounds { what: "the hostile share", min: percent(min), max: percent(max) }
        }
        _ => {
            TextError::Bounds { what: "the colluding share", min: percent(min), max: percent(max) }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(text: &str, error_ppb: u32, hostile_ppm: u32, colluding_ppm: u32) {
        let expected = Confidence { error_ppb, hostile_ppm, colluding_ppm };
        assert_eq!(parse(text), Ok(expected), "{text}");
        assert_eq!(parse(&expected.to_string()), Ok(expected), "{expected}");
    }

    #[test]
    fn valid_confidences_parse_and_round_trip() {
        check("1e-3 against 20 % colluding", 1_000_000, 200_000, 200_000);
        check(" 0.1%against 20% colluding ", 1_000_000, 200_000, 200_000);
        check("1e-4 against 20 % lying", 100_000, 200_000, 0);
        check("0.001 against 20 % lying, 5 % colluding", 1_000_000, 200_000, 50_000);
        check("1e-6 against 0.1 % lying", 1_000, 1_000, 0);
        check("1.2345678e-2 against 12.3456 % lying", 12_345_678, 123_456, 0);
        check("1E-9 against 45 % lying, 35 % colluding", 1, 450_000, 350_000);
        check("10 % against 0.0001 % lying", 100_000_000, 1, 0);
    }

    fn check_error(text: &str, expected: &str) {
        let message = parse(text).unwrap_err().to_string();
        assert!(message.contains(expected), "{text}: {message}");
    }

    #[test]
    fn syntax_errors_show_the_expected_form() {
        for text in [
            "",
            "1e-3",
            "high",
            "1e-3 against",
            "1e-3 against 20 %",
            "1e-3 against 20 colluding",
            "1e-3 against 20 % colluding, 5 % lying",
            "1e-3 against 20 % lying, 5 % lying",
            "1e-3 against 20 % lying, 5 % colluding, 1 % asleep",
        ] {
            check_error(text, "20 % colluding");
        }
        for text in ["x", "-1", "+1", "1.", ".5", "1e", "1e-1000", "0x1", "1 2", "1e3.5", ""] {
            check_error(&format!("{text} against 20 % lying"), "is not a number");
            check_error(&format!("1e-3 against {text} % lying"), "is not a number");
        }
    }

    #[test]
    fn excess_precision_is_rejected() {
        check_error("1.5e-9 against 20 % lying", "`1.5e-9` is too precise");
        check_error("1e-100 against 20 % lying", "a multiple of 1e-9");
        check_error("1e-3 against 0.00001 % lying", "a multiple of 0.0001 %");
    }

    #[test]
    fn out_of_range_errors_show_the_bounds() {
        check_error("0 against 20 % lying", "the error must be from 1e-9 to 1e-1");
        check_error("0.2 against 20 % lying", "the error must be from 1e-9 to 1e-1");
        check_error("1e100 against 20 % lying", "the error must be from 1e-9 to 1e-1");
        check_error("1e-3 against 46 % lying", "the hostile share must be from 0.0001 % to 45 %");
        check_error(
            "1e-3 against 0 % colluding",
            "the hostile share must be from 0.0001 % to 45 %",
        );
        check_error("1e-3 against 40 % colluding", "the colluding share must be from 0 % to 35 %");
        check_error(
            "1e-3 against 5 % lying, 6 % colluding",
            "the colluding share must be from 0 % to 5 %",
        );
    }
}
