//! Model experiments for the verification rules of other systems, as baselines for comparison.

use super::Size;
use super::experiment::{Experiment, Trial};
use super::goals::NO_GOAL;
use crate::internal::{ColludingLiars, IndependentLiars, QuorumLiars, SleeperLiars};
use crate::model::{Lying, Model, Rule};

const HOSTS: u32 = 100;

const LIARS: u32 = 20;

/// The number of units per run, which gives each identity at least a thousand.
const UNITS: u32 = 100_000;

/// The labels for the attacker, strategy and collusion columns, and the liars' behaviour.
type Attack = (&'static str, &'static str, &'static str, Lying);

const INDEPENDENT: Attack = ("always-lie", "independently", "none", IndependentLiars(1.0));
const COLLUDING: Attack = ("always-lie", "the same wrong result", "all", ColludingLiars(1.0));
const HOLDING_QUORUM: Attack =
    ("talk-then-lie", "when it holds the quorum", "all, communicating", QuorumLiars);

const VOTING_ATTACKS: &[Attack] = &[INDEPENDENT, COLLUDING, HOLDING_QUORUM];

const REPUTATION_ATTACKS: &[Attack] = &[
    INDEPENDENT,
    COLLUDING,
    HOLDING_QUORUM,
    ("occasional liar", "lies on 1 in 4", "all", ColludingLiars(0.25)),
    ("occasional liar", "lies on 1 in 20", "all", ColludingLiars(0.05)),
    ("occasional liar", "lies on 1 in 100", "all", ColludingLiars(0.01)),
    ("occasional liar", "lies on 1 in 500", "all", ColludingLiars(0.002)),
    ("earn-then-betray", "after 10 results", "all, communicating", SleeperLiars(10)),
    ("earn-then-betray", "after 20 results", "all, communicating", SleeperLiars(20)),
    ("earn-then-betray", "after 50 results", "all, communicating", SleeperLiars(50)),
    ("earn-then-betray", "after 100 results", "all, communicating", SleeperLiars(100)),
];

const RULES: &[(&str, Rule, &[Attack])] = &[
    ("quorum of 2", Rule::First(2), VOTING_ATTACKS),
    ("quorum of 3", Rule::First(3), VOTING_ATTACKS),
    ("M-first 11", Rule::First(11), VOTING_ATTACKS),
    ("BOINC adaptive", Rule::BoincAdaptive, REPUTATION_ATTACKS),
    ("credibility 1e-3", Rule::Credibility { error: 1e-3, checks: 0.1 }, REPUTATION_ATTACKS),
];

/// The names of all baseline rules.
pub(super) fn names() -> impl Iterator<Item = &'static str> {
    RULES.iter().map(|(name, ..)| *name)
}

/// One experiment for each rule and each of its attacks.
pub(super) fn experiments(size: Size) -> Vec<Experiment> {
    let units = (UNITS / size.smaller.max(1)).max(1);
    let mut experiments = Vec::new();
    for &(name, rule, attacks) in RULES {
        for &(attacker, strategy, collusion, lying) in attacks {
            experiments.push(Experiment {
                goal: NO_GOAL,
                rule: name,
                attacker,
                strategy,
                collusion,
                bad_share: f64::from(LIARS) / f64::from(HOSTS),
                grids: 1,
                trial: Trial::Rule(Model { hosts: HOSTS, liars: LIARS, units, rule, lying }),
            });
        }
    }
    experiments
}
