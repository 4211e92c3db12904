//! A job's forecast: its estimated remaining time, or the reason why it is blocked.

use std::fmt;

use crate::base::group::HostGroup;
use crate::base::id::{HostId, JobId};
use crate::base::plural::counted;
use crate::base::size::Size;
use crate::base::time::Span;
use crate::job::Job;
use crate::job::requirement::Misfit;

/// The forecast for an open job.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Forecast {
    /// The estimated remaining time, if it is known and the job is not blocked.
    pub left: Option<Span>,
    /// The shortest and the longest likely time, if `left` is uncertain.
    pub range: Option<(Span, Span)>,
    /// The reason why the job is blocked, if it is.
    pub waits: Option<Wait>,
}

/// The reason why a job is not making progress.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Wait {
    /// The job is on hold.
    #[error("the job is on hold; running units finish, and `manyhands release {0}` resumes it")]
    Held(JobId),
    /// Results are being copied from this job.
    #[error("the job is copying reused results from job {0}")]
    Reusing(JobId),
    /// The remaining units need results of this job.
    #[error("waiting for results of job {0}")]
    Source(JobId),
    /// The operator has paused the grid.
    #[error("the operator has paused the grid; running units finish, but no new ones start")]
    Paused,
    /// No host has joined.
    #[error("waiting for a host: none has joined yet; create an invite with `manyhands invite`")]
    NoHost,
    /// No host meets the job's requirements.
    #[error("waiting for a host that can run the job: {0}")]
    Misfit(Misfit),
    /// Fewer volunteers have joined than must agree.
    #[error(
        "waiting for more volunteers: {needed} must agree on each result, but only {joined} can \
         run the job"
    )]
    Volunteers {
        /// The number of volunteers that must agree.
        needed: usize,
        /// The number of independent volunteers that can run the job.
        joined: usize,
    },
    /// Enough volunteers have joined, but too many of them share an address block.
    #[error(
        "waiting for a volunteer on another network: {volunteers} volunteers count as {parties} \
         because they share a public address block, as machines behind one NAT do; if that network \
         is yours, add it to the coordinator's `own_networks`"
    )]
    SharedNetwork {
        /// The number of volunteers that can run the job.
        volunteers: usize,
        /// The number of those that are independent of each other.
        parties: usize,
    },
    /// The hosts that the job needs keep reporting errors.
    #[error(
        "waiting for {} to recover from errors (retrying automatically); host {host} reports: \
         {message}",
        counted(*failing, "host")
    )]
    HostErrors {
        /// The number of hosts that have not recovered from an error in this job.
        failing: usize,
        /// The host with the latest error.
        host: HostId,
        /// That host's error message.
        message: String,
    },
    /// There are enough volunteers for the quorum, but none is eligible for the remaining units.
    #[error(
        "waiting for another volunteer: every volunteer who can run the job ({joined} in total) \
         has already computed, or hit a resource limit on, each unit that still needs a result"
    )]
    Newcomer {
        /// The number of independent volunteers that can run the job.
        joined: usize,
    },
    /// The scientist has reached their quota of units in progress.
    #[error("waiting for units to finish: the job's owner has {begun} in progress (quota: {max})")]
    Units {
        /// The number of units in progress.
        begun: u32,
        /// The quota.
        max: u32,
    },
    /// The scientist has exceeded their storage quota.
    #[error(
        "waiting for storage: the scientist uses {}, over the quota of {}; ask the grid's \
         operator for a higher quota",
        Size(*held), Size(*max)
    )]
    Stored {
        /// The bytes stored.
        held: u64,
        /// The quota, in bytes.
        max: u64,
    },
    /// The hosts that could continue the job are paused or disconnected.
    #[error(
        "waiting for hosts to become available: {} can run the job ({resting} paused, \
         {away} disconnected)",
        counted(*able, "host")
    )]
    Away {
        /// The number of hosts that can run the job.
        able: usize,
        /// The number of those that their owners have paused.
        resting: usize,
        /// The number of those that are disconnected.
        away: usize,
    },
    /// Results are being looked up for its units.
    #[error("the job is copying the results of identical units from earlier jobs")]
    Copying,
    /// The job's group has fewer volunteers than must agree.
    #[error("{}", small_group(group, *hosts, *needed, *joined))]
    Group {
        /// The job's group.
        group: HostGroup,
        /// The number of its active hosts.
        hosts: usize,
        /// The number of volunteers that must agree.
        needed: usize,
        /// The number of independent volunteers in it that can run the job.
        joined: usize,
    },
    /// The coordinator has refused a result for lack of disk space.
    #[error(
        "waiting for disk space: the coordinator has no room for a result of {}; delete a job, or \
         ask the grid's operator to free space",
        Size(*.0)
    )]
    DiskFull(u64),
    /// An upload budget of untrusted hosts is used up, with this message.
    #[error("waiting for an upload quota: {0}")]
    UploadQuota(String),
    /// The hosts that could continue the job may not transfer files.
    #[error(
        "waiting for {} whose owner limits data transfers, by a network budget or a rule",
        counted(*.0, "host")
    )]
    DataLimit(usize),
}

fn small_group(group: &HostGroup, hosts: usize, needed: usize, joined: usize) -> String {
    if hosts == 0 {
        return format!(
            "waiting for a host: the group `{group}` has none; check `hosts` in the job file, or \
             ask the grid's operator to add hosts to that group"
        );
    }
    format!(
        "waiting for more volunteers in the group `{group}`: {needed} must agree on each result, \
         but only {joined} can run the job (the hosts of one volunteer have one vote); lower the \
         quorum, or ask the grid's operator to add hosts to that group"
    )
}

impl From<Wait> for Forecast {
    fn from(wait: Wait) -> Self {
        Self { waits: Some(wait), ..Self::default() }
    }
}

impl fmt::Display for Forecast {
    /// Formats a clause to append to a sentence about the job.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&self.waits, self.left, self.range) {
            (Some(wait), ..) => write!(f, "; {wait}"),
            (None, Some(_), Some((min, max))) => write!(f, "; {min} to {max} remaining"),
            (None, Some(remaining), None) => write!(f, "; about {remaining} remaining"),
            (None, None, _) => Ok(()),
        }
    }
}

impl Wait {
    /// The reason why the job is [paused](Job::is_paused), if it is.
    #[must_use]
    pub fn for_paused_job(job: &Job) -> Option<Self> {
        let reusing = job.reusing.map(|cursor| Self::Reusing(cursor.source));
        let copying = job.reuse.is_copying.then_some(Self::Copying);
        let stale = job.workflow.member_of.first().filter(|_| job.workflow.is_stale);
        let stale = stale.map(|deferred| Self::Source(*deferred));
        job.held_at.map(|_| Self::Held(job.id)).or(reusing).or(copying).or(stale)
    }

    /// Whether the job cannot finish until another host joins.
    #[must_use]
    pub fn needs_new_host(&self) -> bool {
        match self {
            Self::NoHost
            | Self::Misfit(_)
            | Self::Volunteers { .. }
            | Self::Group { .. }
            | Self::Newcomer { .. }
            | Self::SharedNetwork { .. } => true,
            Self::Held(_)
            | Self::Reusing(_)
            | Self::Copying
            | Self::Source(_)
            | Self::Paused
            | Self::Away { .. }
            | Self::HostErrors { .. }
            | Self::Units { .. }
            | Self::DiskFull(_)
            | Self::UploadQuota(_)
            | Self::DataLimit(_)
            | Self::Stored { .. } => false,
        }
    }
}
