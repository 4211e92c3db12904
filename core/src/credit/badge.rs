//! Volunteers' badges. They are derived from verified work and not stored, so revoked credit
//! revokes them too.

use crate::credit::MicroCredits;

/// The thresholds for badges, in whole credits and in jobs.
const CREDITS: [u64; 7] = [1, 10, 100, 1_000, 10_000, 100_000, 1_000_000];
const JOBS: [u64; 3] = [10, 100, 1_000];

/// A volunteer's totals, from which badges are derived.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Merits {
    /// Credit that was not revoked.
    pub credit: MicroCredits,
    /// The number of jobs that earned the credit.
    pub jobs: u64,
    /// The number of those jobs that led to a paper.
    pub papers: u64,
}

/// An achievement of a volunteer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Badge {
    /// A result was verified.
    FirstResult,
    /// The volunteer earned this many credits.
    Credits(u64),
    /// The volunteer contributed to this many jobs.
    Jobs(u64),
    /// The volunteer contributed to a paper.
    Paper,
}

impl Merits {
    /// The highest badge of each kind.
    pub fn badges(self) -> impl Iterator<Item = Badge> {
        let highest = |steps: &[u64], count| steps.iter().copied().rfind(|step| *step <= count);
        let badges = [
            (self.credit.0 > 0).then_some(Badge::FirstResult),
            highest(&CREDITS, self.whole_credits()).map(Badge::Credits),
            highest(&JOBS, self.jobs).map(Badge::Jobs),
            (self.papers > 0).then_some(Badge::Paper),
        ];
        badges.into_iter().flatten()
    }

    /// The number of whole credits that the next badge requires.
    #[must_use]
    pub fn next_credits(self) -> Option<u64> {
        CREDITS.into_iter().find(|step| *step > self.whole_credits())
    }

    fn whole_credits(self) -> u64 {
        self.credit.0 / 1_000_000
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn badge_is_awarded_exactly_at_threshold() {
        assert_eq!(Merits::default().badges().next(), None);
        let below = Merits { credit: MicroCredits(99_999_999), jobs: 9, papers: 0 };
        assert!(below.badges().eq([Badge::FirstResult, Badge::Credits(10)]));
        assert_eq!(below.next_credits(), Some(100));
        let exact = Merits { credit: MicroCredits(100_000_000), jobs: 10, papers: 1 };
        assert!(exact.badges().skip(1).eq([Badge::Credits(100), Badge::Jobs(10), Badge::Paper]));
    }
}
