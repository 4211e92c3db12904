//! The language in which owners restrict computing: `when temperature > 80 pause until < 70`.
//!
//! ```text
//! rule      = "when" condition { "and" condition } action [ "until" side quantity ]
//! condition = test [ "or unknown" ]
//! test      = gauge side quantity | [ "not" ] fact | [ "not" ] hours
//! gauge     = "temperature" | "fan" | "battery" | "load of others" | "cpu pressure"
//!           | "memory pressure" | "disk pressure" | "free memory" | "free disk" | "power"
//!           | "idle" | "sensor" name
//! fact      = "on battery" | "in use" | "full screen" | "in call" | "metered"
//!           | "program" name "runs"
//! hours     = window { "," window }                        mon-fri 22:00-06:00, sat sun
//! window    = days [ time "-" time ] | time "-" time       may wrap past midnight
//! days      = day [ "-" day ] { day [ "-" day ] }
//! action    = "pause" | "use" count "cores" | "use" percent "% of cores"
//!           | "use" percent "% of cpu" | "no network"
//! side      = ">" | "<"
//! quantity  = [ "-" ] number [ unit ]
//! name      = '"' text '"'
//! ```
//!
//! Rules only restrict, so their order is irrelevant and the strictest one wins. `until` sets the
//! value at which a rule releases; the default is the gauge's margin ([`Gauge::scale`]).

mod error;
mod parse;
#[cfg(test)]
mod tests;
mod token;
mod watch;

use std::fmt;

pub use self::error::{Problem, RuleError};
pub(super) use self::parse::format_value;
pub use self::token::RULE_BYTES_MAX;
pub(super) use self::watch::SILENCE_MAX;
pub use self::watch::Watch;
use super::hours::{Hours, LocalTime};
use super::limits::Cores;
use super::reading::{Fact, Gauge, Name, Readings};

/// Maximum number of rules.
pub const RULES_MAX: usize = 256;

/// Maximum conditions per rule, and maximum time windows per condition.
pub const CONDITIONS_MAX: usize = 32;

/// A parsed and validated rule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rule {
    name: Name,
    text: String,
    conditions: Vec<Condition>,
    action: Action,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Condition {
    test: Test,
    /// Whether the condition is true while its sensor value is unknown.
    or_unknown: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Test {
    Threshold(Threshold),
    Fact { fact: Fact, negated: bool },
    During { hours: Hours, negated: bool },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Side {
    Above,
    Below,
}

/// A comparison with hysteresis: it becomes true beyond `at`, and false again on reaching
/// `release_at`. Both are in thousandths of the gauge's base unit.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Threshold {
    gauge: Gauge,
    side: Side,
    at: i64,
    release_at: i64,
}

/// The restriction that an active rule imposes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Stop computing.
    Pause,
    /// Limit the cores.
    Use(Cores),
    /// Limit the duty cycle, in percent.
    CpuPercent(u8),
    /// Forbid blob transfers.
    NoNetwork,
}

impl Rule {
    /// The rule's name.
    #[must_use]
    pub const fn name(&self) -> &Name {
        &self.name
    }

    /// The restriction imposed while the rule is active.
    #[must_use]
    pub const fn action(&self) -> Action {
        self.action
    }

    /// The gauges that the rule reads.
    pub fn gauges(&self) -> impl Iterator<Item = &Gauge> {
        self.conditions.iter().filter_map(|condition| match &condition.test {
            Test::Threshold(threshold) => Some(&threshold.gauge),
            Test::Fact { .. } | Test::During { .. } => None,
        })
    }

    /// The facts that the rule reads.
    pub fn facts(&self) -> impl Iterator<Item = &Fact> {
        self.conditions.iter().filter_map(|condition| match &condition.test {
            Test::Fact { fact, .. } => Some(fact),
            Test::Threshold(_) | Test::During { .. } => None,
        })
    }

    /// Whether our own programs can trigger the rule, for example through heat.
    pub(super) fn is_self_induced(&self) -> bool {
        self.gauges().any(|gauge| !matches!(gauge, Gauge::Idle | Gauge::Sensor(_)))
    }

    /// Whether the rule indicates a memory shortage.
    pub(super) fn needs_memory(&self) -> bool {
        self.gauges().any(|gauge| matches!(gauge, Gauge::MemoryPressure | Gauge::FreeMemory))
    }

    /// Whether programs may checkpoint before stopping, because no condition implies a disturbed
    /// user.
    pub(super) fn allows_checkpoint(&self) -> bool {
        self.conditions.iter().all(|condition| match &condition.test {
            Test::During { .. } => true,
            Test::Fact { fact, .. } => matches!(fact, Fact::OnBattery | Fact::Metered),
            Test::Threshold(Threshold { gauge, .. }) => {
                matches!(gauge, Gauge::Battery | Gauge::FreeDisk | Gauge::Sensor(_))
            }
        })
    }
}

impl fmt::Display for Rule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl Threshold {
    /// Evaluates the comparison. `before` is its previous result.
    const fn holds(&self, value: i64, before: bool) -> bool {
        match (self.side, before) {
            (Side::Above, false) => value > self.at,
            (Side::Above, true) => value > self.release_at,
            (Side::Below, false) => value < self.at,
            (Side::Below, true) => value < self.release_at,
        }
    }
}

impl Test {
    /// Evaluates the test; `None` if its sensor value is unknown. `before` is its previous result.
    fn holds(&self, before: bool, readings: &Readings, now: LocalTime) -> Option<bool> {
        match self {
            Self::Threshold(threshold) => {
                Some(threshold.holds(readings.gauge(&threshold.gauge)?, before))
            }
            Self::Fact { fact, negated } => Some(readings.fact(fact)? != *negated),
            Self::During { hours, negated } => Some(hours.have(now) != *negated),
        }
    }
}
