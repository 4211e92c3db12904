//! Counts of one host's answers in one job, from which its audits follow.

use crate::base::counter;
use crate::base::id::{HostId, JobId};

/// How the answer to a unit is tested. It is the coordinator's secret until the answer is given.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Test {
    /// One host of standing is believed.
    #[default]
    None,
    /// A newcomer denied the answer, a voice for it was lost, or the host had chosen the unit itself: a second
    /// host is asked. It is no
    /// audit, or accomplices could use up each other's audits on true answers.
    Second,
    /// Chance has chosen it as soon as it was there: a second host is asked. It is found early who lies
    /// much, but whoever is caught at once may begin anew at little cost, so it is no audit either.
    Sample,
    /// It is one of those that the host owed when all units had an answer: a second host is asked.
    Audit,
    /// Nobody had standing yet: an answer must lead each other one.
    Vote,
}

impl Test {
    /// Whether it was decided on as soon as the answer was there, or before. Of such answers no audits are drawn.
    #[must_use]
    pub fn is_at_once(self) -> bool {
        match self {
            Self::None | Self::Second | Self::Audit => false,
            Self::Sample | Self::Vote => true,
        }
    }

    /// Whether chance has chosen the answer.
    #[must_use]
    pub fn is_by_chance(self) -> bool {
        match self {
            Self::Sample | Self::Audit => true,
            Self::None | Self::Second | Self::Vote => false,
        }
    }

    /// Whether the answer is among those of which audits are still to be drawn.
    #[must_use]
    pub fn may_be_audited(self) -> bool {
        match self {
            Self::None | Self::Second => true,
            Self::Sample | Self::Audit | Self::Vote => false,
        }
    }

    /// What is left of it for whoever is believed next, because the first word for the answer was lost. An audit was
    /// not drawn among *their* answers.
    #[must_use]
    pub fn inherited(self) -> Self {
        match self {
            Self::Audit => Self::Sample,
            Self::None | Self::Second | Self::Sample | Self::Vote => self,
        }
    }
}

/// Counts of the answers in one job that rest on one host. They are derived from the job's units,
/// and stored to avoid recounting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HostJobStats {
    /// The job.
    pub job: JobId,
    /// The host.
    pub host: HostId,
    /// Units whose answer [rests](crate::unit::WorkUnit::believed) on its word.
    pub believed: u32,
    /// Of those, units that chance had chosen as soon as they had an answer, or that were voted on.
    pub sampled: u32,
    /// Of the others, units that are among the audits which were owed.
    pub audited: u32,
}

impl HostJobStats {
    /// Of a host that has not answered yet.
    #[must_use]
    pub fn new(job: JobId, host: HostId) -> Self {
        Self { job, host, believed: 0, sampled: 0, audited: 0 }
    }

    /// Answers of which audits are drawn, or were.
    #[must_use]
    pub fn alone(&self) -> u32 {
        counter::minus(self.believed, self.sampled)
    }

    /// The same with one more answer, which was tested so.
    #[must_use]
    pub fn with(self, test: Test) -> Self {
        self.counted(test, u32::saturating_add)
    }

    /// The same without one that was tested so.
    #[must_use]
    pub fn without(self, test: Test) -> Self {
        self.counted(test, counter::minus)
    }

    fn counted(self, test: Test, count: impl Fn(u32, u32) -> u32) -> Self {
        Self {
            believed: count(self.believed, 1),
            sampled: count(self.sampled, u32::from(test.is_at_once())),
            audited: count(self.audited, u32::from(test == Test::Audit)),
            ..self
        }
    }
}
