//! Forecasts a job's remaining time, or says what blocks it.

use std::fmt;

use crate::base::id::{HostId, JobId};
use crate::base::plural::counted;
use crate::base::size::Size;
use crate::base::time::Span;
use crate::job::Job;
use crate::job::requirement::Misfit;

/// What is to be expected of an open job.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Forecast {
    /// How long it is likely to take still, if that is known and it waits for nothing.
    pub left: Option<Span>,
    /// What it waits for.
    pub waits: Option<Wait>,
}

/// Why a job does not move, as far as machines are the reason.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Wait {
    /// The job is on hold.
    #[error("it is on hold: running units finish, and the rest wait for `manyhands release {0}`")]
    Held(JobId),
    /// Results are being copied from this job.
    #[error("it is copying the results that it reuses from job {0}")]
    Reusing(JobId),
    /// Its remaining units need results of this job.
    #[error("it waits for results of job {0}")]
    Source(JobId),
    /// The operator gives nothing out for a while.
    #[error("the grid is paused by its operator: what is begun is finished, and the rest waits")]
    Paused,
    /// Nobody has joined.
    #[error("it waits for a first machine: none has joined yet (`manyhands invite`)")]
    NoHost,
    /// Nobody who joined has what it needs.
    #[error("it waits for another kind of machine: none that joined can run it; {0}")]
    Misfit(Misfit),
    /// Fewer volunteers have joined than must agree.
    #[error(
        "it waits for another volunteer: answers of {needed} different ones must agree, and {} that can compute it {} joined",
        counted(*joined, "volunteer"), if *joined == 1 { "has" } else { "have" }
    )]
    Volunteers {
        /// How many must agree.
        needed: usize,
        /// How many there are.
        joined: usize,
    },
    /// Enough volunteers have joined, but they count as fewer parties.
    #[error(
        "it waits for a volunteer on another network: {volunteers} volunteers count as {parties}, \
         because they share a public address block, as machines behind one NAT do; if that network \
         is yours, add it to the coordinator's `own_networks`"
    )]
    SharedNetwork {
        /// How many volunteers can compute it.
        volunteers: usize,
        /// How many parties they are.
        parties: usize,
    },
    /// It needs hosts that report errors.
    #[error(
    "it waits for {} with errors, retrying automatically; host {host} reports: {message}",
    counted(*failing, "machine")
)]
    HostErrors {
        /// How many hosts have not recovered from an error in this job.
        failing: usize,
        /// The one with the latest error.
        host: HostId,
        /// That error.
        message: String,
    },
    /// There are enough for its quorum, but no volunteer has two votes.
    #[error(
        "it waits for another volunteer: all {joined} that can compute it have answered its open \
         units or reached a limit on them, and nobody votes twice"
    )]
    Newcomer {
        /// How many there are.
        joined: usize,
    },
    /// The operator bounds what its scientist has under way.
    #[error(
        "it waits for other units of its scientist to end: {begun} are under way, and there may be {max}"
    )]
    Units {
        /// How many are begun.
        begun: u32,
        /// How many may be.
        max: u32,
    },
    /// The operator bounds what its scientist has stored, and results came to more.
    #[error(
        "no further unit is handed out: its scientist has {} stored and may have {}; ask the coordinator's owner for more",
        Size(*held), Size(*max)
    )]
    Stored {
        /// How much there is.
        held: u64,
        /// How much there may be.
        max: u64,
    },
    /// Those who could compute it do not, for now.
    #[error(
        "it waits for machines that are not there now: of {} that can compute it, {resting} paused by their owners and {away} \
         not connected",
        counted(*able, "machine")
    )]
    Away {
        /// Machines that can compute it.
        able: usize,
        /// Of these, how many rest.
        resting: usize,
        /// How many are not connected.
        away: usize,
    },
}

impl fmt::Display for Forecast {
    /// What may follow a sentence about the job.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&self.waits, self.left) {
            (Some(wait), _) => write!(f, "; {wait}"),
            (None, Some(left)) => write!(f, "; it is likely to take {left} more"),
            (None, None) => Ok(()),
        }
    }
}

impl Wait {
    /// Why the job is [paused](Job::is_paused), if it is.
    #[must_use]
    pub fn of_paused(job: &Job) -> Option<Self> {
        let reusing = job.reusing.map(|cursor| Self::Reusing(cursor.source));
        job.held_at.map(|_| Self::Held(job.id)).or(reusing)
    }

    /// Whether the job can never end as things are: somebody else has to join.
    #[must_use]
    pub fn is_for_good(&self) -> bool {
        match self {
            Self::NoHost
            | Self::Misfit(_)
            | Self::Volunteers { .. }
            | Self::Newcomer { .. }
            | Self::SharedNetwork { .. } => true,
            Self::Held(_)
            | Self::Reusing(_)
            | Self::Source(_)
            | Self::Paused
            | Self::Away { .. }
            | Self::HostErrors { .. }
            | Self::Units { .. }
            | Self::Stored { .. } => false,
        }
    }
}
