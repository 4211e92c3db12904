//! Counts one host's results in one job, which determine how many audits it needs.

use crate::base::counter;
use crate::base::id::{HostId, JobId};

/// How a unit's result is verified. The coordinator keeps this secret until the result is reported.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Test {
    /// The result of one trusted host is accepted.
    #[default]
    None,
    /// A second host recomputes the unit, because a host on probation contradicted the result, a
    /// vote was lost, or the unit was self-assigned. This does not count as an audit; otherwise
    /// accomplices could use up each other's audits on correct results.
    Second,
    /// The result was randomly chosen for recomputation when it was reported. This catches frequent
    /// liars early. It does not count as an audit, because a liar who is caught early can rejoin
    /// cheaply.
    Sample,
    /// The result was randomly chosen for recomputation after all units had a result.
    Audit,
    /// Too few hosts were trusted, so the result must win a vote.
    Vote,
}

impl Test {
    /// Whether the check was chosen at or before report time. Such results are not drawn for
    /// audits.
    #[must_use]
    pub fn is_immediate(self) -> bool {
        match self {
            Self::None | Self::Second | Self::Audit => false,
            Self::Sample | Self::Vote => true,
        }
    }

    /// Whether the result was chosen for its check at random.
    #[must_use]
    pub fn is_by_chance(self) -> bool {
        match self {
            Self::Sample | Self::Audit => true,
            Self::None | Self::Second | Self::Vote => false,
        }
    }

    /// Whether the result can still be drawn for an audit.
    #[must_use]
    pub fn may_be_audited(self) -> bool {
        match self {
            Self::None | Self::Second => true,
            Self::Sample | Self::Audit | Self::Vote => false,
        }
    }

    /// The check that applies when the first vote is lost and the result passes to another host. An
    /// audit becomes a sample, because it was not drawn from that host's results.
    #[must_use]
    pub fn inherited(self) -> Self {
        match self {
            Self::Audit => Self::Sample,
            Self::None | Self::Second | Self::Sample | Self::Vote => self,
        }
    }
}

/// Counts of the accepted results in one job that are attributed to one host. They are derived from
/// the job's units, and stored to avoid recounting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HostJobStats {
    /// The job.
    pub job: JobId,
    /// The host.
    pub host: HostId,
    /// Units whose result is [attributed](crate::unit::WorkUnit::attributed_host) to the host.
    pub believed: u32,
    /// How many of those units were sampled at report time or voted on.
    pub sampled: u32,
    /// How many of the unsampled units were audited.
    pub audited: u32,
}

impl HostJobStats {
    /// Zero counts.
    #[must_use]
    pub fn new(job: JobId, host: HostId) -> Self {
        Self { job, host, believed: 0, sampled: 0, audited: 0 }
    }

    /// The number of unsampled results, from which audits are drawn.
    #[must_use]
    pub fn unsampled(&self) -> u32 {
        counter::minus(self.accepted(), self.sampled)
    }

    /// Adds a result that was verified by `test`.
    #[must_use]
    pub fn with(self, test: Test) -> Self {
        self.adjust(test, u32::saturating_add)
    }

    /// Removes a result that was verified by `test`.
    #[must_use]
    pub fn without(self, test: Test) -> Self {
        self.adjust(test, counter::minus)
    }

    fn adjust(self, test: Test, operation: impl Fn(u32, u32) -> u32) -> Self {
        Self {
            believed: operation(self.accepted(), 1),
            sampled: operation(self.sampled, u32::from(test.is_immediate())),
            audited: operation(self.audited, u32::from(test == Test::Audit)),
            ..self
        }
    }
}
