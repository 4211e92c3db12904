//! Which hosts may compute a job, and whether other members may learn about it.

use std::str::FromStr;

use crate::base::group::{HostGroup, InvalidGroup};
use crate::base::id::JobId;

/// The restrictions of a submitted job. They never change.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Restrictions {
    /// The group whose hosts alone may compute it.
    pub group: Option<HostGroup>,
    /// Whether only its submitter, operators and the hosts that hold a lease may learn about it.
    pub is_confidential: bool,
}

/// The keys `hosts` and `confidential` of a job file. `None` means that a key is absent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RestrictionKeys {
    /// The hosts that may compute the job.
    pub hosts: Option<HostChoice>,
    /// Whether the job is confidential.
    pub confidential: Option<bool>,
}

/// The value of `hosts`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HostChoice {
    /// `*`: any host.
    Any,
    /// The hosts of a group.
    Group(HostGroup),
}

/// Why a submission conflicts with the restrictions of another job.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RestrictionError {
    /// A job reads the outputs of a group's job, and does not say where they may go.
    #[error(
        "this job reads job {job}, which runs only on the group `{group}`; set `hosts = \
         \"{group}\"`, or `hosts = \"*\"` to let any host read those outputs"
    )]
    SourceInGroup {
        /// The job that is read.
        job: JobId,
        /// Its group.
        group: HostGroup,
    },
    /// A job reads the outputs of a confidential job, and does not say whether it is one too.
    #[error(
        "this job reads job {0}, which is confidential; set `confidential = true`, or \
         `confidential = false` to let other members see those outputs"
    )]
    SourceConfidential(JobId),
    /// The results to reuse do not meet the new job's restrictions.
    #[error("cannot reuse job {0}: it has other values of `hosts` or `confidential`")]
    Reuse(JobId),
    /// A workflow would show its confidential stages through the others.
    #[error("either all stages of a workflow are confidential, or none")]
    MixedStages,
    /// The group has too few volunteers for the job's confidence.
    #[error(
        "the requested confidence needs {needed} different volunteers to compute each of the first \
         units, but the group `{group}` has {present} that can; ask the grid's operator to add \
         hosts to it, or lower the confidence"
    )]
    SmallGroup {
        /// The job's group.
        group: HostGroup,
        /// The number of volunteers required.
        needed: usize,
        /// The number of recently seen volunteers in the group.
        present: usize,
    },
}

impl Restrictions {
    /// Whether any host may compute the job, and any member read it.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Whether a job with these restrictions may take results from one with `source`: they must
    /// come from its group, and must not become less confidential.
    #[must_use]
    pub fn may_reuse(&self, source: &Self) -> bool {
        (self.group.is_none() || self.group == source.group)
            && (self.is_confidential || !source.is_confidential)
    }
}

impl RestrictionKeys {
    /// The restrictions that the keys ask for.
    #[must_use]
    pub fn resolve(&self) -> Restrictions {
        let group = match &self.hosts {
            Some(HostChoice::Group(group)) => Some(group.clone()),
            Some(HostChoice::Any) | None => None,
        };
        Restrictions { group, is_confidential: self.confidential == Some(true) }
    }

    /// Checks that a job which reads `job` does not drop its restrictions by omission.
    ///
    /// # Errors
    /// The source has a restriction whose key is absent here.
    pub fn check_source(&self, job: JobId, source: &Restrictions) -> Result<(), RestrictionError> {
        match source.group.clone().filter(|_| self.hosts.is_none()) {
            Some(group) => Err(RestrictionError::SourceInGroup { job, group }),
            None if source.is_confidential && self.confidential.is_none() => {
                Err(RestrictionError::SourceConfidential(job))
            }
            None => Ok(()),
        }
    }
}

impl From<&Restrictions> for RestrictionKeys {
    /// Sets both keys.
    fn from(restrictions: &Restrictions) -> Self {
        let hosts = restrictions.group.clone().map_or(HostChoice::Any, HostChoice::Group);
        Self { hosts: Some(hosts), confidential: Some(restrictions.is_confidential) }
    }
}

impl HostChoice {
    /// The value as a job file has it.
    #[must_use]
    pub fn as_str(&self) -> &str {
        match self {
            Self::Any => "*",
            Self::Group(group) => group.as_str(),
        }
    }
}

impl FromStr for HostChoice {
    type Err = InvalidGroup;

    fn from_str(text: &str) -> Result<Self, InvalidGroup> {
        if text.trim() == "*" { Ok(Self::Any) } else { text.parse().map(Self::Group) }
    }
}
