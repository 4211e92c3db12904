//! The reasons for which a job's verified results may change, or mean less than they did.

use crate::base::id::JobId;

/// Why verified results were withdrawn, or could not be restored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum WithdrawalCause {
    /// A host that had confirmed them was caught with a wrong result.
    Suspension,
    /// The volunteers who had confirmed them merged their accounts.
    Merge,
    /// The same, but no other volunteer could check them, so they stay.
    UncheckedMerge,
    /// A later result disagreed with an unchecked one.
    Disagreement,
    /// The results that they were computed from have changed.
    Inputs,
    /// Recomputing removed or lost outputs gave other bytes.
    Irreproducible,
}

/// A set of causes. The bits are stored, so their order must not change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Withdrawals(pub u32);

impl WithdrawalCause {
    const ALL: [Self; 6] = [
        Self::Suspension,
        Self::Merge,
        Self::UncheckedMerge,
        Self::Disagreement,
        Self::Inputs,
        Self::Irreproducible,
    ];

    fn bit(self) -> u32 {
        1 << self as u32
    }

    fn warning(self, id: JobId, is_ended: bool) -> String {
        let reason = match self {
            Self::Suspension => "a host that had confirmed them was caught with a wrong result",
            Self::Merge => "the accounts that had confirmed them were merged into one",
            Self::Disagreement => "another host returned a different result",
            Self::Inputs => "the results that they were computed from changed",
            Self::UncheckedMerge => {
                return format!(
                    "accounts that had confirmed results of job {id} were merged into one, and no \
                     other volunteer could check those; a new receipt states the lower quorum"
                );
            }
            Self::Irreproducible => {
                return format!(
                    "removed or lost outputs of job {id} were computed again with other bytes, and \
                     were not used; its results are unchanged"
                );
            }
        };
        let next = match is_ended {
            true => "fetch it again, and get a new receipt",
            false => "until they are verified, `fetch` gets the earlier ones, marked `withdrawn`",
        };
        format!("results of job {id} were reopened, because {reason}; {next}")
    }
}

impl Withdrawals {
    pub(crate) fn insert(&mut self, cause: WithdrawalCause) {
        self.0 |= cause.bit();
    }

    pub(crate) fn contains(self, cause: WithdrawalCause) -> bool {
        self.0 & cause.bit() != 0
    }

    /// Whether any results were withdrawn. Some causes leave them in place.
    #[must_use]
    pub fn has_reopened(self) -> bool {
        let kept = WithdrawalCause::UncheckedMerge.bit() | WithdrawalCause::Irreproducible.bit();
        self.0 & !kept != 0
    }

    /// One sentence for each cause.
    pub(crate) fn warnings(self, job: JobId, is_ended: bool) -> impl Iterator<Item = String> {
        let causes = WithdrawalCause::ALL.into_iter();
        causes.filter(move |it| self.contains(*it)).map(move |it| it.warning(job, is_ended))
    }
}
