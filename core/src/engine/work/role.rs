//! The role in which a host computes a replica.

/// Determines which units a host gets from a job, and whether its results are votes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    /// A host in a job with a quorum.
    Voter,
    /// A host in a job with a confidence while too few hosts are trusted, so that all of them vote.
    Founder,
    /// A host that has passed probation, and whose result is accepted alone.
    Trusted,
    /// A host on probation. It recomputes units that already have a result, for comparison.
    Newcomer,
    /// A host that recomputes the lost outputs of a done unit.
    Repairer,
}

impl Role {
    pub(crate) fn has_vote(self) -> bool {
        match self {
            Self::Voter | Self::Founder | Self::Trusted => true,
            Self::Newcomer | Self::Repairer => false,
        }
    }
}
