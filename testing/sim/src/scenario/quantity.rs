//! Durations such as `"90s"` or `"8h"`, and shares from 0 to 1, as written in scenario files.

use manyhands_core::base::time::Span;
use serde::Deserialize;

/// A duration, written as an integer and a unit: `ms`, `s`, `m`, `h` or `d`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub struct Time(u64);

impl Time {
    /// Converts the duration to a `Span`.
    #[must_use]
    pub fn span(self) -> Span {
        Span(self.0)
    }

    /// Creates a duration from milliseconds.
    #[must_use]
    pub const fn ms(ms: u64) -> Self {
        Self(ms)
    }
}

impl TryFrom<String> for Time {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let invalid = || format!("invalid duration {text:?}: use an integer and ms, s, m, h or d");
        let unit_at = text.find(|c: char| !c.is_ascii_digit()).ok_or_else(invalid)?;
        let (number, unit) = text.split_at(unit_at);
        let unit_ms = match unit {
            "ms" => 1,
            "s" => 1_000,
            "m" => 60_000,
            "h" => 3_600_000,
            "d" => 86_400_000,
            _ => return Err(invalid()),
        };
        let number: u64 = number.parse().map_err(|_not_a_number| invalid())?;
        number.checked_mul(unit_ms).map(Self).ok_or_else(invalid)
    }
}

/// A share or a probability, from 0 to 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Deserialize)]
#[serde(try_from = "f64")]
pub struct Share(f64);

impl Share {
    /// The value, from 0 to 1.
    #[must_use]
    pub fn get(self) -> f64 {
        self.0
    }
}

impl TryFrom<f64> for Share {
    type Error = String;

    fn try_from(share: f64) -> Result<Self, String> {
        if (0.0..=1.0).contains(&share) {
            return Ok(Self(share));
        }
        Err(format!("invalid share {share}: must be between 0 and 1"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn time(text: &str) -> Result<Span, String> {
        Time::try_from(text.to_owned()).map(Time::span)
    }

    #[test]
    fn durations_are_parsed_with_their_units() {
        assert_eq!(time("50ms"), Ok(Span(50)));
        assert_eq!(time("90s"), Ok(Span::seconds(90)));
        assert_eq!(time("10m"), Ok(Span::minutes(10)));
        assert_eq!(time("2d"), Ok(Span::hours(48)));
    }

    #[test]
    fn invalid_durations_and_shares_are_rejected() {
        for text in ["", "10", "h", "1.5h", "10 m", "-1s", "99999999999999999999d"] {
            assert!(time(text).is_err(), "{text}");
        }
        assert!(Share::try_from(1.5).is_err());
        assert!(Share::try_from(f64::NAN).is_err());
    }
}
