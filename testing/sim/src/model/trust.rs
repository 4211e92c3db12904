//! An abstract model of the rule in `core::trust`: newcomers pass a probation, a trusted host's
//! result is accepted alone subject to secret audits, and a caught host's units are recomputed.
//!
//! The audit plan, the rates and dispute resolution are the core's real code. Liars know more than
//! they would in practice: they always know whether a unit already has a result.

mod attack;
mod grid;
mod run;

use manyhands_core::trust::Confidence;

pub use self::attack::Attack;
use crate::clusters::Clusters;
use crate::guesser::Guesses;

/// The parameters of a model run: a grid and an attack on it.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Trial {
    /// The confidence that the job requests.
    pub confidence: Confidence,
    /// The number of hosts. A host may have several identities in succession.
    pub hosts: u32,
    /// The number of hostile or faulty hosts.
    pub hostile: u32,
    /// The number of units to compute.
    pub units: u32,
    /// The behaviour of the hostile or faulty hosts.
    pub attack: Attack,
}

/// The counts from a model run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Outcome {
    /// Units with an accepted result.
    pub accepted: u64,
    /// Units whose accepted result is wrong.
    pub wrong: u64,
    /// The lies of the hostile or faulty identities, summed for the design effect.
    pub clusters: Clusters,
    /// Wrong results that an accomplice repeated after the original liar was caught.
    pub repeated: u64,
    /// Wrong results that still have a vote from a caught identity.
    pub left: u64,
    /// Replicas computed, including all checks.
    pub copies: u64,
    /// Identities that hostile or faulty hosts used.
    pub identities: u64,
    /// Hostile or faulty identities that were caught.
    pub caught: u64,
    /// Honest identities that were mistaken for liars.
    pub wronged: u64,
    /// Replicas computed by hostile or faulty hosts.
    pub spent: u64,
    /// How well the hostile hosts could predict audits.
    pub guesses: Guesses,
}

impl Outcome {
    /// Adds the counts of two runs.
    #[must_use]
    pub fn plus(self, other: Self) -> Self {
        Self {
            accepted: self.accepted + other.accepted,
            wrong: self.wrong + other.wrong,
            clusters: self.clusters.plus(other.clusters),
            repeated: self.repeated + other.repeated,
            left: self.left + other.left,
            copies: self.copies + other.copies,
            identities: self.identities + other.identities,
            caught: self.caught + other.caught,
            wronged: self.wronged + other.wronged,
            spent: self.spent + other.spent,
            guesses: self.guesses.plus(other.guesses),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::internal::{BurstAttack, CollusionAttack, WhitewashAttack};

    fn trial(attack: Attack) -> Trial {
        let confidence =
            Confidence { error_ppb: 1_000_000, hostile_ppm: 200_000, colluding_ppm: 200_000 };
        Trial { confidence, hosts: 50, hostile: 10, units: 50_000, attack }
    }

    fn outcome(attack: Attack) -> Outcome {
        let trial = trial(attack);
        let outcome = [1, 2].map(|seed| trial.run(seed));
        let sum = outcome[0].plus(outcome[1]);
        assert_eq!(sum.accepted, 100_000);
        sum
    }

    fn assert_within(attack: Attack, wrong_max: u64, replicas_max: u64) -> Outcome {
        let outcome = outcome(attack);
        assert!(outcome.wrong <= wrong_max, "{attack:?}: {outcome:?}");
        assert!(outcome.copies <= replicas_max, "{attack:?}: {outcome:?}");
        outcome
    }

    /// The cost is one replica per unit, plus audits of 1 in 11, samples of 1 in 43, and probation.
    #[test]
    fn honest_hosts_cost_little_and_are_never_penalised() {
        let outcome = assert_within(Attack::None, 0, 116_000);
        assert_eq!((outcome.caught, outcome.wronged), (0, 0)); // no honest host is blamed
    }

    #[test]
    fn optimal_lie_rate_stays_below_the_requested_error() {
        let outcome = assert_within(CollusionAttack(0.0133), 100, 140_000);
        assert!(outcome.wrong > 0, "the attack is too weak to test the bound");
        assert!(outcome.caught > 10, "{outcome:?}");
        assert_eq!(outcome.left, 0);
    }

    /// The cost is high because all of the attackers' earlier results are recomputed.
    #[test]
    fn lying_after_earning_trust_leaves_no_wrong_results() {
        let outcome = assert_within(BurstAttack { after: 800, lies: u32::MAX }, 0, 140_000);
        assert_eq!((outcome.caught, outcome.left), (20, 0));
        assert!(outcome.copies > 125_000, "{outcome:?}");
    }

    /// An attacker that lies in a burst and rejoins until it goes undetected would win if results
    /// were checked only on arrival.
    #[test]
    fn rejoining_until_undetected_stays_below_the_requested_error() {
        for lies in [7, 13, 20] {
            let trial = trial(Attack::Restarting { after: 0, lies });
            let sum = (1..=8).map(|seed| trial.run(seed)).fold(Outcome::default(), Outcome::plus);
            assert!(sum.wrong * 1_000 <= sum.accepted, "{lies} lies: {sum:?}");
            assert!(sum.caught > 100, "{lies} lies: {sum:?}");
        }
    }

    #[test]
    fn new_identities_stay_below_the_requested_error() {
        assert_within(Attack::Whitewashing { after: 0, lies: 1 }, 100, 140_000);
        assert_within(Attack::Whitewashing { after: 200, lies: 3 }, 100, 140_000);
        let outcome = assert_within(WhitewashAttack, 10, 140_000);
        assert!(outcome.wrong * 10 <= outcome.caught, "{outcome:?}");
    }

    /// Adapting to observed audits gains no more than lying at the optimal rate.
    #[test]
    fn adaptive_attack_stays_below_the_requested_error() {
        for at_risk in [5, 13] {
            let outcome = assert_within(Attack::Adaptive { at_risk }, 100, 140_000);
            assert_eq!(outcome.left, 0, "{outcome:?}");
        }
    }

    #[test]
    fn honest_hosts_cannot_be_framed() {
        let outcome = assert_within(Attack::Framing, 0, 120_000);
        assert_eq!(outcome.caught, 20);
        assert!(outcome.wronged <= 2, "{outcome:?}");
    }

    #[test]
    fn faulty_hosts_rejoin_and_leave_no_wrong_results() {
        let outcome = assert_within(Attack::Faulty(0.2), 0, 140_000);
        assert!(outcome.caught > 20, "{outcome:?}");
    }

    #[test]
    fn audited_results_cannot_be_predicted() {
        let outcome = outcome(CollusionAttack(0.0));
        let Guesses([[_, others], [_, audited]]) = outcome.guesses;
        assert!(others > 10_000 && audited > 1_000, "{outcome:?}");
        assert!(outcome.guesses.points_above_chance().abs() < 5.0, "{outcome:?}");
    }
}
