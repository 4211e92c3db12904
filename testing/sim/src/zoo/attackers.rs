//! Runs the built-in attack scenarios against each of the engine's verification rules, and
//! summarises each attacker's best strategy.

use std::fmt;

use super::experiment::{Experiment, Trial, is_bad};
use super::goals::{NO_GOAL, RING, RING_RULE};
use super::row::{Row, write_aligned};
use super::scenarios::scenario_error;
use super::{Size, ZooError};
use crate::catalogue::{self, ATTACKS};
use crate::scenario::{Accomplices, ConfidencePlan, Lies, Scenario, Time};

/// A verification rule of the engine. `multiplier` scales a scenario's units, since a rule with a
/// fixed number of audits per identity needs many units to show its effect.
struct Rule {
    name: &'static str,
    quorum: u8,
    confidence: Option<ConfidencePlan>,
    multiplier: u32,
}

const RULES: &[Rule] = &[
    Rule { name: QUORUM, quorum: 2, confidence: None, multiplier: 10 },
    Rule { name: "quorum of 3", quorum: 3, confidence: None, multiplier: 10 },
    Rule { name: RING_RULE, quorum: 2, confidence: Some(RING), multiplier: 25 },
];

/// The rule that most grids use today.
const QUORUM: &str = "quorum of 2";

/// The name of each attack scenario, and the attacker whose strategy it represents.
const ATTACKERS: &[(&str, &str)] = &[
    ("faulty", "faulty host"),
    ("bad-engine", "runtime bug on one ISA"),
    ("independent", "always-lie"),
    ("seldom", "occasional liar"),
    ("pairs", "pairwise collusion"),
    ("ring", "always-lie"),
    ("talkers", "talk-then-lie"),
    ("bursters", "talk-then-lie"),
    ("rack", "ring in one block"),
    ("sybil-rack", "ring in one block"),
    ("tabs", "ring of browser tabs"),
    ("disputed", "repeats its lie in disputes"),
    ("hiding", "silent in disputes"),
    ("contradicting", "contradicts itself in disputes"),
    ("bribed-judges", "judges its accomplices"),
    ("poisoners", "poisoned checkpoints"),
    ("traitors", "earn-then-betray"),
    ("whitewashers", "whitewashing"),
    ("linkers", "links and merges accounts"),
    ("sybils", "sybil burst"),
    (LATE_SYBILS, "late sybil burst"),
    ("adaptive", "adaptive"),
    ("careful", "canary-guesser"),
    ("self-choosers", "self-chooser"),
    ("choosers", "self-chooser"),
    ("hoarders", "lease hoarder"),
    ("withholders", "result withholder"),
    ("inflaters", "credit inflater"),
    ("copycats", "copycat"),
    ("retakers", "drop-and-retake"),
];

/// One experiment for each attack scenario and rule.
pub(super) fn experiments(size: Size) -> Result<Vec<Experiment>, ZooError> {
    let mut experiments = Vec::new();
    for rule in RULES {
        for entry in ATTACKS {
            let scenario = entry.scenario().map_err(scenario_error(entry.name))?;
            experiments.push(rule.experiment(entry.name, scenario, size));
        }
        if rule.confidence.is_some() {
            experiments.push(rule.experiment(LATE_SYBILS, late_sybils()?, size));
        }
    }
    Ok(experiments)
}

/// A Sybil attack after the bootstrap phase. During that phase, few hosts are trusted and the share
/// of identities matters, not the share of work.
fn late_sybils() -> Result<Scenario, ZooError> {
    let text = catalogue::find("sybils").map_or("", |entry| entry.text);
    let mut scenario = Scenario::parse(text).map_err(scenario_error("sybils"))?;
    for population in scenario.hosts.iter_mut().filter(|population| is_bad(population)) {
        population.join_at = LATE_SYBILS_JOIN_AT;
    }
    Ok(scenario)
}

const LATE_SYBILS: &str = "sybils, after 60 h";
const LATE_SYBILS_JOIN_AT: Time = Time::ms(60 * 3_600_000);

impl Rule {
    fn experiment(&self, strategy: &'static str, scenario: Scenario, size: Size) -> Experiment {
        Experiment {
            goal: NO_GOAL,
            rule: self.name,
            attacker: attacker(strategy),
            strategy,
            collusion: collusion(&scenario),
            bad_share: bad_host_share(&scenario),
            grids: 1,
            trial: Trial::Engine(Box::new(self.applied_to(scenario, size))),
        }
    }

    fn applied_to(&self, mut scenario: Scenario, size: Size) -> Scenario {
        for job in &mut scenario.jobs {
            job.quorum = self.quorum;
            job.confidence = self.confidence;
            job.units = (job.units.saturating_mul(self.multiplier) / size.smaller.max(1)).max(1);
        }
        scenario
    }
}

fn attacker(scenario: &'static str) -> &'static str {
    let entry = ATTACKERS.iter().find(|(name, _)| *name == scenario);
    entry.map_or(scenario, |(_, attacker)| attacker)
}

fn bad_host_share(scenario: &Scenario) -> f64 {
    let bad = scenario.hosts.iter().filter(|population| is_bad(population));
    let bad: u32 = bad.map(|population| population.count).sum();
    f64::from(bad) / f64::from(scenario.hosts_total())
}

fn collusion(scenario: &Scenario) -> &'static str {
    let hostile = scenario.hosts.iter().filter(|population| population.is_hostile());
    let attacks = hostile.map(|population| population.attack);
    let labels = attacks.map(|attack| match (attack.accomplices, attack.lies) {
        (Accomplices::None, _) => "none",
        (Accomplices::Pairs, _) => "pairs",
        (Accomplices::All, Lies::OwningQuorum | Lies::Adaptive(_)) => "all, communicating",
        (Accomplices::All, _) => "all",
    });
    labels.max().unwrap_or("none")
}

/// Writes each attacker's best strategy against the engine: the one with the highest error rate or,
/// if no lie is accepted, with the most credit.
pub(super) fn write(rows: &[Row], f: &mut fmt::Formatter<'_>) -> fmt::Result {
    let mut attackers: Vec<&str> = ATTACKERS.iter().map(|(_, attacker)| *attacker).collect();
    attackers.sort_unstable();
    attackers.dedup();
    let mut lines = vec![HEADERS.map(str::to_owned)];
    for attacker in attackers {
        for rule in [QUORUM, RING_RULE] {
            let matching = rows.iter().filter(|Row { experiment, .. }| {
                experiment.is_engine() && experiment.attacker == attacker && experiment.rule == rule
            });
            lines.extend(matching.max_by(|a, b| gain(a).total_cmp(&gain(b))).map(cells));
        }
    }
    if lines.len() > 1 {
        writeln!(f, "Each attacker's best strategy against the real engine:")?;
        write_aligned(&lines, f)?;
    }
    Ok(())
}

const HEADERS: [&str; 7] =
    ["attacker", "rule", "best strategy", "error", "lies/ban", "credit", "replicas"];

/// Ranks strategies by error rate first and by credit second.
fn gain(row: &Row) -> f64 {
    row.error().share * 1e9 + row.credit().unwrap_or(0.0)
}

fn cells(row: &Row) -> [String; 7] {
    let sum = row.sum();
    let lies_per_ban = super::outcome::checked_ratio(sum.wrong, sum.caught);
    let or_dash = |cell: Option<f64>| cell.map_or_else(|| "-".to_owned(), |n| format!("{n:.2}"));
    [
        row.experiment.attacker.to_owned(),
        row.experiment.rule.to_owned(),
        row.experiment.strategy.to_owned(),
        row.error().to_string(),
        or_dash(lies_per_ban),
        or_dash(row.credit()),
        row.replicas().to_string(),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_scenario_has_an_attacker() {
        for entry in ATTACKS {
            assert!(ATTACKERS.iter().any(|(name, _)| *name == entry.name), "{}", entry.name);
        }
    }
}
