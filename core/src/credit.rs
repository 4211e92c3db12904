//! Credit for computed replicas, the [`ledger`] that records it, and each volunteer's [`badge`]s.

pub mod badge;
pub mod ledger;

use std::fmt;

/// The work count per micro-credit; one credit is 10^12. In seven measured kernels, an ordinary
/// core does 4 to 11 times this much per millisecond, so one credit takes a few minutes.
pub const WORK_PER_MICRO_CREDIT: u64 = 1_000_000;

/// More micro-credits than any core earns per millisecond. With the job's CPU time limit, this caps
/// the claim of a result that no quorum checks.
pub const MICRO_CREDITS_PER_MS_MAX: u64 = 50;

/// Credit in millionths. It is granted for the verified work count, regardless of run time: see
/// [`WORK_PER_MICRO_CREDIT`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MicroCredits(pub u64);

/// The credit for a replica with this work count and CPU time limit, rounded up so that all work
/// earns something. Agreeing replicas have the same work count, so each gets the same credit.
#[must_use]
pub fn claim(work: u64, cpu_ms_max: u64) -> MicroCredits {
    let credit_max = cpu_ms_max.saturating_mul(MICRO_CREDITS_PER_MS_MAX);
    MicroCredits(work.div_ceil(WORK_PER_MICRO_CREDIT).min(credit_max))
}

impl MicroCredits {
    /// Adds `other`, saturating on overflow.
    #[must_use]
    pub fn plus(self, other: Self) -> Self {
        Self(self.0.saturating_add(other.0))
    }

    /// Subtracts `other`, saturating at zero.
    #[must_use]
    pub fn minus(self, other: Self) -> Self {
        Self(self.0.saturating_sub(other.0))
    }
}

impl fmt::Display for MicroCredits {
    /// In credits with six decimals: `0.004200`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{:06}", self.0 / 1_000_000, self.0 % 1_000_000)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn work_is_claimed_in_whole_micro_credits() {
        let claims = [0, 1, 1_000_000, 1_000_001, u64::MAX].map(|work| claim(work, 1_000).0);
        assert_eq!(claims, [0, 1, 1, 2, 50_000]);
        assert_eq!(claim(u64::MAX, u64::MAX), MicroCredits(18_446_744_073_710));
    }

    #[test]
    fn amounts_are_shown_in_credits() {
        assert_eq!(MicroCredits(12_004_200).to_string(), "12.004200");
    }
}
