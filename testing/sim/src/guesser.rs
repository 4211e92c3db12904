//! An attacker that tries to predict which of its results will be audited.
//!
//! Audits are meant to be unpredictable, so it should do no better than chance. A *first result* is
//! the earliest result for a unit, which is accepted alone unless it is audited.

use std::collections::BTreeMap;

/// The number of buckets for each of the two features: the identity's number of first results, and
/// the number since the last audit that it observed.
const BUCKETS: usize = 32;

/// Counts of `[correct, total]` guesses, first for unaudited results and then for audited ones.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Guesses(pub [[u64; 2]; 2]);

impl Guesses {
    /// The balanced accuracy (the mean accuracy over both kinds of result) minus 50 %, in
    /// percentage points.
    #[must_use]
    pub fn points_above_chance(self) -> f64 {
        let correct = self.0.map(|[correct, total]| correct as f64 / total.max(1) as f64);
        100.0 * ((correct[0] + correct[1]) / 2.0 - 0.5)
    }

    /// Adds two sets of counts.
    #[must_use]
    pub fn plus(self, other: Self) -> Self {
        Self([0, 1].map(|kind| [0, 1].map(|n| self.0[kind][n] + other.0[kind][n])))
    }
}

/// A first result of an attacker.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FirstResult {
    pub(crate) identity: u64,
    /// Whether the result was drawn for a check, on arrival or at the end of the job.
    pub(crate) is_audited: bool,
    /// Whether an accomplice also received the unit, which reveals the check.
    pub(crate) is_observed: bool,
}

/// Trains and scores a guesser on results in chronological order.
pub(crate) fn score_guesses(results: impl IntoIterator<Item = FirstResult>) -> Guesses {
    let mut guesser = Guesser::new();
    let mut histories: BTreeMap<u64, History> = BTreeMap::new();
    for FirstResult { identity, is_audited, is_observed } in results {
        let History { first_results, since_audit } = histories.entry(identity).or_default();
        guesser.guess(*first_results, *since_audit, is_audited);
        *first_results += 1;
        *since_audit = if is_audited && is_observed { 0 } else { *since_audit + 1 };
    }
    guesser.guesses
}

/// The features that an attacker knows about one identity.
#[derive(Clone, Copy, Debug, Default)]
struct History {
    first_results: u32,
    since_audit: u32,
}

/// An online classifier. It is given the true label after each guess, which is more than a real
/// attacker learns.
#[derive(Clone, Debug)]
struct Guesser {
    /// Counts of `[audited, total]` results for each pair of buckets.
    counts: Vec<[u64; 2]>,
    guesses: Guesses,
}

impl Guesser {
    fn new() -> Self {
        Self { counts: vec![[0, 0]; BUCKETS * BUCKETS], guesses: Guesses::default() }
    }

    /// Predicts whether a result is audited, then learns from the true label.
    fn guess(&mut self, first_results: u32, since_audit: u32, is_audited: bool) {
        let cell = bucket(first_results / 32) * BUCKETS + bucket(since_audit);
        let total =
            self.counts.iter().fold([0, 0], |sum, counts| [sum[0] + counts[0], sum[1] + counts[1]]);
        let in_cell = &mut self.counts[cell];
        // Predict an audit if this cell's audit rate is above the overall rate.
        let guess = in_cell[0] * total[1] > total[0] * in_cell[1];
        let [correct, attempts] = &mut self.guesses.0[usize::from(is_audited)];
        *attempts += 1;
        *correct += u64::from(guess == is_audited);
        in_cell[0] += u64::from(is_audited);
        in_cell[1] += 1;
    }
}

fn bucket(value: u32) -> usize {
    (value as usize).min(BUCKETS - 1)
}
