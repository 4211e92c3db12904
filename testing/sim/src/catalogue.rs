//! The built-in scenarios, which can be looked up by name.

use crate::scenario::{Scenario, ScenarioError};

/// A built-in scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The file name, without the extension.
    pub name: &'static str,
    /// The TOML source.
    pub text: &'static str,
}

macro_rules! entries {
    ($folder:literal: $($name:literal)*) => {
        &[$(Entry {
            name: $name,
            text: include_str!(concat!("../scenarios/", $folder, "/", $name, ".toml")),
        }),*]
    };
}

/// Scenarios with accidental faults.
pub const FAULTS: &[Entry] = entries!("fault": "bad-network" "calm" "churn" "crashes" "everything");

/// Scenarios with deliberate attacks, or with faulty hosts that resemble attackers.
pub const ATTACKS: &[Entry] = entries!(
    "attack":
    "faulty" "bad-engine"
    "independent" "seldom" "pairs" "ring" "talkers" "bursters" "poisoners" "traitors"
    "whitewashers" "linkers" "sybils" "adaptive" "careful"
    "rack" "sybil-rack" "tabs"
    "disputed" "hiding" "contradicting" "bribed-judges"
    "self-choosers" "choosers"
    "hoarders" "withholders" "inflaters" "copycats" "retakers"
);

impl Entry {
    /// Parses the scenario.
    ///
    /// # Errors
    /// If the scenario is invalid.
    pub fn scenario(&self) -> Result<Scenario, ScenarioError> {
        Scenario::parse(self.text)
    }
}

/// Looks up a built-in scenario by name.
#[must_use]
pub fn find(name: &str) -> Option<Entry> {
    FAULTS.iter().chain(ATTACKS).find(|entry| entry.name == name).copied()
}
