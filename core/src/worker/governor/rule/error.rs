//! Errors from parsing a rule.

use crate::worker::governor::reading::Gauge;

/// A parse error with its position.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{line}:{column}: {problem}")]
pub struct RuleError {
    /// Line within the rule's text, starting at 1.
    pub line: usize,
    /// Column in characters, starting at 1.
    pub column: usize,
    /// The cause.
    pub problem: Problem,
}

/// The cause of a [`RuleError`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Problem {
    /// An unexpected token.
    #[error("expected {wanted}, found {found}")]
    Expected {
        /// A description of the actual token.
        found: String,
        /// A description of the expected tokens.
        wanted: &'static str,
    },
    /// A character that starts no token.
    #[error("unexpected character `{0}`")]
    Character(char),
    /// An unterminated quoted name.
    #[error("the quoted name has no closing `\"`")]
    Unclosed,
    /// A word that starts no condition.
    #[error(
        "unknown condition `{0}`; expected a day, a sensor ({sensors}, sensor \"NAME\") or a \
         state (on battery, in use, full screen, in call, metered, program \"NAME\" runs)",
        sensors = gauges()
    )]
    UnknownSensor(String),
    /// A custom sensor that is not configured.
    #[error("unknown sensor \"{0}\"; under [sensors] in the settings, name the file to read")]
    NoSuchSensor(String),
    /// A missing or invalid unit.
    #[error("expected a unit for `{gauge}` ({}), found {found}", units(gauge))]
    Unit {
        /// A description of the actual token.
        found: String,
        /// The gauge being compared.
        gauge: Gauge,
    },
    /// A number that is malformed, too large or too precise.
    #[error("invalid number `{0}`: use at most 9 digits before the point and 3 after it")]
    Number(String),
    /// A threshold outside the gauge's range.
    #[error("`{gauge}` must be from {}", range(gauge))]
    Bounds {
        /// The gauge being compared.
        gauge: Gauge,
    },
    /// A comparison that no value in the gauge's range satisfies.
    #[error("this comparison is never true: `{gauge}` ranges from {}", range(gauge))]
    Never {
        /// The gauge being compared.
        gauge: Gauge,
    },
    /// The `until` value is on the triggering side of the threshold.
    #[error("after `{side} {at}`, write `until {other} {at}`, or `{other}` a value beyond that")]
    WrongSide {
        /// The threshold's comparison operator.
        side: char,
        /// The threshold, in the gauge's base unit.
        at: String,
        /// The operator that `until` needs.
        other: char,
    },
    /// `until` follows this number of comparisons instead of exactly one.
    #[error("`until` needs exactly one comparison before it, found {0}")]
    UntilWhat(usize),
    /// An invalid time of day.
    #[error("`{0}` is not a time of day: write 00:00 to 24:00")]
    Time(String),
    /// A time window whose start equals its end.
    #[error("the time window {0}-{0} is empty; for a whole day, write only the day")]
    EmptyWindow(String),
    /// A core count or percentage that is out of range.
    #[error("{what} must be a whole number from {least} to {most}; use `pause` to stop entirely")]
    Count {
        /// The name of the quantity.
        what: &'static str,
        /// The minimum.
        least: i64,
        /// The maximum.
        most: i64,
    },
    /// An invalid sensor or program name.
    #[error("a name must be 1 to 128 bytes long and contain no control characters")]
    Name,
    /// The rule exceeds this number of bytes.
    #[error("the rule is too long: the limit is {0} bytes")]
    TooLong(usize),
    /// The rule exceeds this number of conditions or time windows.
    #[error("a rule can have at most {0} conditions, each with at most {0} time windows")]
    TooMany(usize),
}

fn range(gauge: &Gauge) -> String {
    let (min, max) = gauge.scale().bounds;
    format!("{min} to {max}")
}

fn gauges() -> String {
    let names: Vec<String> = Gauge::ALL.iter().map(Gauge::to_string).collect();
    names.join(", ")
}

fn units(gauge: &Gauge) -> String {
    let units = gauge.scale().units.iter().map(|(unit, _)| *unit);
    let words: Vec<&str> = units.map(|unit| if unit.is_empty() { "none" } else { unit }).collect();
    words.join(", ")
}
