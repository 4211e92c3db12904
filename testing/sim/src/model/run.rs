//! Runs a [`Model`] under its rule, and tests each rule's error rate and cost.

use super::{Model, Outcome, Rule, boinc, credibility, voting};
use crate::random::SimRng;

impl Model {
    /// Computes all units with the given seed.
    #[must_use]
    pub fn run(&self, seed: u64) -> Outcome {
        let rng = SimRng::new(seed);
        match self.rule {
            Rule::First(quorum) => voting::run(self, quorum, rng),
            Rule::BoincAdaptive => boinc::run(self, rng),
            Rule::Credibility { error, checks } => credibility::run(self, error, checks, rng),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::internal::{ColludingLiars, IndependentLiars, QuorumLiars, SleeperLiars};
    use crate::model::Lying;

    type Bounds = std::ops::RangeInclusive<f64>;

    fn error_and_replicas(rule: Rule, lying: Lying) -> (f64, f64) {
        let model = Model { hosts: 200, liars: 40, units: 40_000, rule, lying };
        let Outcome { accepted, wrong, copies: replicas, .. } = model.run(1);
        assert_eq!(accepted, 40_000);
        (wrong as f64 / accepted as f64, replicas as f64 / accepted as f64)
    }

    fn assert_in_range(rule: Rule, lying: Lying, error: Bounds, replicas: Bounds) {
        let (actual_error, actual_replicas) = error_and_replicas(rule, lying);
        assert!(error.contains(&actual_error), "{rule:?} {lying:?}: error {actual_error}");
        assert!(
            replicas.contains(&actual_replicas),
            "{rule:?} {lying:?}: replicas {actual_replicas}"
        );
    }

    /// If a fifth of the hosts collude, they hold both replicas of 4 % of the units.
    #[test]
    fn quorum_of_two_fails_when_liars_hold_both_replicas() {
        assert_in_range(Rule::First(2), QuorumLiars, 0.036..=0.043, 2.0..=2.0);
        assert_in_range(Rule::First(2), IndependentLiars(1.0), 0.0..=0.0, 2.3..=2.6);
    }

    /// As Sarmenta derives, a unit costs M / (1 - f) replicas, and the error falls slowly.
    #[test]
    fn larger_quorums_reduce_errors_and_cost_more() {
        assert_in_range(Rule::First(3), ColludingLiars(1.0), 0.05..=0.065, 3.3..=3.8);
        assert_in_range(Rule::First(11), ColludingLiars(1.0), 0.0002..=0.002, 13.5..=14.0);
    }

    /// Against liars who first build a record, the error is higher than with a plain quorum of two.
    #[test]
    fn adaptive_replication_is_exploited_by_earning_trust_first() {
        assert_in_range(Rule::BoincAdaptive, SleeperLiars(10), 0.05..=0.12, 1.0..=2.0);
        assert_in_range(Rule::BoincAdaptive, IndependentLiars(0.0), 0.0..=0.0, 1.0..=1.2);
    }

    #[test]
    fn spot_checks_keep_the_error_near_the_target() {
        let rule = Rule::Credibility { error: 1e-3, checks: 0.1 };
        assert_in_range(rule, IndependentLiars(0.0), 0.0..=0.0, 1.0..=2.5);
        assert_in_range(rule, ColludingLiars(1.0), 0.0..=0.002, 1.0..=4.0);
    }
}
