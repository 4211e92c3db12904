//! Volunteers' badges. They are derived from verified work and not stored, so revoked credit
//! revokes them too.

use crate::credit::MicroCredits;

/// Whole credits, and jobs, from which there is a badge.
const CREDITS: [u64; 7] = [1, 10, 100, 1_000, 10_000, 100_000, 1_000_000];
const JOBS: [u64; 3] = [10, 100, 1_000];

/// What a volunteer has done.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Merits {
    /// Credit that stands.
    pub credit: MicroCredits,
    /// Jobs that it is for.
    pub jobs: u64,
    /// Those of them of which a paper came.
    pub papers: u64,
}

/// Something that was reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Badge {
    /// A result was verified.
    FirstResult,
    /// So many credits.
    Credits(u64),
    /// So many jobs.
    Jobs(u64),
    /// A paper rests on their work.
    Paper,
}

impl Merits {
    /// The highest badge of each kind.
    pub fn badges(self) -> impl Iterator<Item = Badge> {
        let reached = |steps: &[u64], count| steps.iter().copied().rfind(|step| *step <= count);
        let badges = [
            (self.credit.0 > 0).then_some(Badge::FirstResult),
            reached(&CREDITS, self.whole_credits()).map(Badge::Credits),
            reached(&JOBS, self.jobs).map(Badge::Jobs),
            (self.papers > 0).then_some(Badge::Paper),
        ];
        badges.into_iter().flatten()
    }

    /// With how many whole credits the next badge comes.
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
    fn a_badge_comes_with_its_step_and_not_before() {
        assert_eq!(Merits::default().badges().next(), None);
        let nearly = Merits { credit: MicroCredits(99_999_999), jobs: 9, papers: 0 };
        assert!(nearly.badges().eq([Badge::FirstResult, Badge::Credits(10)]));
        assert_eq!(nearly.next_credits(), Some(100));
        let there = Merits { credit: MicroCredits(100_000_000), jobs: 10, papers: 1 };
        assert!(there.badges().skip(1).eq([Badge::Credits(100), Badge::Jobs(10), Badge::Paper]));
    }
}
