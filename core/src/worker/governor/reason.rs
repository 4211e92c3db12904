//! Reasons for pausing or limiting the worker, each with a stable code and a label for users.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use super::reading::Name;
use super::rule::Rule;

/// Why the worker is idle or limited.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reason {
    /// The owner paused the worker.
    Paused,
    /// The owner paused the worker for a set time.
    Snoozed,
    /// The rule with this name is active.
    Rule(Name),
    /// The machine is in use.
    InUse,
    /// User activity cannot be detected, so the machine counts as in use.
    Untold,
    /// Other programs need the cores.
    Load,
    /// The owner's limits are too low for a single program.
    Limits,
    /// The daily network budget is used up.
    NetworkBudget,
    /// The daily disk write budget is used up.
    DiskBudget,
    /// The coordinator has no lease for this host.
    NoWork,
    /// The coordinator cannot be reached.
    Away,
    /// The coordinator has suspended this host.
    Refused,
    /// The next unit's inputs are being downloaded.
    Fetching,
    /// The worker is finishing its units before it shuts down.
    Finishing,
    /// The machine was asleep, or too overloaded to run the governor.
    Asleep,
    /// The monthly network budget is used up.
    MonthlyNetworkBudget,
}

const RULE_PREFIX: &str = "rule:";

/// All reasons except rules.
const FIXED: [Reason; 15] = [
    Reason::Paused,
    Reason::Snoozed,
    Reason::InUse,
    Reason::ACTIVITY_UNKNOWN,
    Reason::Load,
    Reason::Limits,
    Reason::NetworkBudget,
    Reason::DiskBudget,
    Reason::NoWork,
    Reason::COORDINATOR_UNREACHABLE,
    Reason::Refused,
    Reason::Fetching,
    Reason::Finishing,
    Reason::Asleep,
    Reason::MonthlyNetworkBudget,
];

impl Reason {
    #[must_use]
    pub(super) fn from_rule(rule: &Rule) -> Self {
        Self::Rule(Arc::clone(rule.name()))
    }

    /// A noun phrase that completes "waiting for …", or a rule's name.
    #[must_use]
    pub fn words(&self) -> &str {
        self.code_and_label().1
    }

    /// For a rule, the code is only the prefix.
    fn code_and_label(&self) -> (&'static str, &str) {
        match self {
            Self::Paused => ("paused", "you to resume the worker"),
            Self::Snoozed => ("snoozed", "your timed pause to end"),
            Self::Rule(name) => (RULE_PREFIX, name),
            Self::InUse => ("in-use", "the machine to become idle"),
            Self::Untold => ("untold", "a way to detect whether the machine is idle"),
            Self::Load => ("load", "other programs to free the CPU"),
            Self::Limits => ("limits", "higher core or memory limits"),
            Self::NetworkBudget => ("network-budget", "the daily network budget to reset"),
            Self::MonthlyNetworkBudget => {
                ("monthly-network-budget", "the monthly network budget to reset")
            }
            Self::DiskBudget => ("disk-budget", "the daily disk write budget to reset"),
            Self::NoWork => ("no-work", "work"),
            Self::Away => ("coordinator-away", "the coordinator"),
            Self::Refused => ("refused", "the project to admit this host"),
            Self::Fetching => ("fetching", "downloads"),
            Self::Finishing => ("finishing", "the worker to shut down"),
            Self::Asleep => ("asleep", "the machine to wake up"),
        }
    }
}

impl fmt::Display for Reason {
    /// Writes the stable code.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.code_and_label().0)?;
        if let Self::Rule(name) = self { f.write_str(name) } else { Ok(()) }
    }
}

/// A reason code could not be parsed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{0}` is not a known pause reason")]
pub struct UnknownReason(String);

impl FromStr for Reason {
    type Err = UnknownReason;

    fn from_str(code: &str) -> Result<Self, UnknownReason> {
        if let Some(name) = code.strip_prefix(RULE_PREFIX).filter(|name| !name.is_empty()) {
            return Ok(Self::Rule(Arc::from(name)));
        }
        let fixed = FIXED.iter().find(|reason| reason.code_and_label().0 == code);
        fixed.cloned().ok_or_else(|| UnknownReason(code.to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reason_codes_round_trip() {
        let rule = Reason::Rule(Arc::from("heat"));
        for reason in FIXED.iter().chain([&rule]) {
            assert_eq!(reason.to_string().parse().as_ref(), Ok(reason));
            assert!(!reason.words().is_empty());
        }
        for code in ["", "rule:", "Paused", "tired"] {
            assert_eq!(code.parse::<Reason>(), Err(UnknownReason(code.to_owned())));
        }
    }
}
