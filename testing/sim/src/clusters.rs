//! Corrects confidence intervals for clustering: one undetected liar leaves several wrong results.
//!
//! An *identity* is one epoch of a host. Its wrong results are all detected or all missed
//! together, so the independent trials are identities and not units. The *design effect* (Kish,
//! *Survey Sampling*, 1965) is the factor by which this inflates the variance of a count. Dividing
//! the trials by it gives the effective sample size, which [`Interval`](crate::interval::Interval)
//! uses in Wilson's formula.
//!
//! See Korn and Graubard, *Confidence intervals for proportions with small expected number of
//! positive counts estimated from survey data*, Survey Methodology 24, 1998. Franco, Little, Louis
//! and Slud compare the method with others in *Comparative study of confidence intervals for
//! proportions in complex sample surveys*, 2019.

use std::iter::Sum;

/// Sums of lies (wrong results) over hostile or faulty identities. Each identity is one cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Clusters {
    /// The number of identities.
    pub identities: u64,
    /// The number of lies that they reported.
    pub told: u64,
    /// The number of lies that were accepted in the end.
    pub stand: u64,
    /// The sum of the squares of each identity's accepted lies.
    pub squares: u64,
}

impl Clusters {
    /// The sums for a single identity with the given reported and accepted lies.
    #[must_use]
    pub fn identity(lies: u64, accepted: u64) -> Self {
        let squares = accepted.saturating_mul(accepted);
        Self { identities: 1, told: lies, stand: accepted, squares }
    }

    /// Adds two sets of identities.
    #[must_use]
    pub fn plus(self, other: Self) -> Self {
        Self {
            identities: self.identities + other.identities,
            told: self.told + other.told,
            stand: self.stand + other.stand,
            squares: self.squares + other.squares,
        }
    }

    /// The variance of accepted lies between identities, relative to that of independent lies; at
    /// least 1. If no lie was accepted, assumes that an undetected identity would have left the
    /// mean number of lies that an identity reported.
    #[must_use]
    pub fn design_effect(&self) -> f64 {
        let Self { identities, told: lies, stand: accepted, squares } = *self;
        let n = identities as f64;
        if accepted == 0 {
            return (lies as f64 / n.max(1.0)).max(1.0);
        }
        if identities < 2 {
            return (squares as f64 / accepted as f64).max(1.0);
        }
        let squared_deviations = squares as f64 - (accepted as f64).powi(2) / n;
        (squared_deviations * n / (n - 1.0) / accepted as f64).max(1.0)
    }
}

impl Sum for Clusters {
    fn sum<I: Iterator<Item = Self>>(clusters: I) -> Self {
        clusters.fold(Self::default(), Self::plus)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn design_effect(identities: &[(u64, u64)]) -> f64 {
        let clusters =
            identities.iter().map(|(lies, accepted)| Clusters::identity(*lies, *accepted));
        clusters.sum::<Clusters>().design_effect()
    }

    fn assert_near(actual: f64, expected: f64) {
        assert!((actual - expected).abs() < 1e-9, "{actual}, not {expected}");
    }

    /// Two of 40 identities leave 15 lies each, which gives a design effect of about 14.
    #[test]
    fn clustered_lies_reduce_the_effective_sample_size() {
        let mut identities = vec![(1, 0); 38];
        identities.extend([(15, 15), (15, 15)]);
        assert_near(design_effect(&identities), (450.0 - 900.0 / 40.0) * 40.0 / 39.0 / 30.0);
    }

    #[test]
    fn isolated_lies_have_a_design_effect_of_one() {
        let mut identities = vec![(1, 0); 990];
        identities.extend([(1, 1); 10]);
        assert_near(design_effect(&identities), 1.0);
    }

    /// If all liars leave the same number of lies, there is no variance between identities.
    #[test]
    fn identical_identities_have_a_design_effect_of_one() {
        assert_near(design_effect(&[(200, 10), (200, 10), (200, 10)]), 1.0);
    }

    #[test]
    fn design_effect_falls_back_to_lies_per_identity() {
        assert_near(design_effect(&[(12, 0), (8, 0)]), 10.0);
        assert_near(design_effect(&[]), 1.0);
        assert_near(design_effect(&[(7, 7)]), 7.0);
    }
}
