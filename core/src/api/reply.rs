//! The engine's replies to commands.

use crate::account::quota::Quota;
use crate::api::refusal::Refusal;
use crate::base::digest::Digest;
use crate::base::id::{HostId, JobId, ReplicaId, UnitId, VolunteerId};
use crate::base::time::{Span, Timestamp};
use crate::host::lease::Replay;
use crate::job::raised_limits::RaisedLimits;
use crate::schedule::forecast::Forecast;
use crate::unit::replica::CheckpointRef;

/// The reply to a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    /// Any command can be refused. It then changes nothing.
    Refused(Refusal),
    /// Reply to `Invite`.
    Invited,
    /// Reply to `Enrol`.
    Enrolled {
        /// The host's id.
        host: HostId,
        /// The host's owner.
        volunteer: VolunteerId,
    },
    /// Reply to `Admit`.
    Admitted,
    /// Reply to `Submit` and `Extend`.
    Submitted {
        /// The job's id.
        job: JobId,
        /// False if the same manifest had been submitted before.
        is_new: bool,
    },
    /// Acknowledges `Come`, `Go`, `Pause`, `MarkExpiry`, `Repair`, `Discard`, `IndexResults`,
    /// `Expand`, `SetCode` and `Merge`.
    Noted,
    /// Reply to `DefineWorkflow`: the job whose id identifies the workflow.
    WorkflowDefined(JobId),
    /// Reply to `Foresee`.
    Foreseen(Forecast),
    /// Reply to `Request`.
    Leased(Leased),
    /// Reply to `Claim`.
    Claimed(Claimed),
    /// Reply to `Renew`: one entry per renewal, in the same order.
    Renewed(Vec<Renewed>),
    /// Reply to `Report`: one entry per report, in the same order.
    Reported(Vec<Reported>),
    /// Reply to `Expire`.
    Expired {
        /// The number of leases that expired.
        leases: usize,
    },
    /// Reply to `Assimilate`: one entry per unit, in the same order.
    Assimilated(Vec<Assimilated>),
    /// Reply to `Cancel`.
    Cancelling {
        /// False if the job had already ended or was already being cancelled.
        is_new: bool,
    },
    /// Reply to `Retry`.
    Retrying {
        /// The number of failed and cancelled units that will be recomputed.
        units: u32,
    },
    /// Reply to `Adjust`.
    Adjusted,
    /// Reply to `CopyResults`.
    Copied,
    /// Reply to `Delete`.
    Deleted,
    /// Reply to `Pardon`.
    Pardoned,
    /// Reply to `Forget`.
    Forgotten {
        /// The erased host.
        host: HostId,
        /// False if the host had already been erased.
        is_new: bool,
    },
    /// Reply to `Allot`: the scientist's new quota.
    Allotted(Quota),
    /// Reply to `Appoint`.
    Appointed,
    /// Reply to `Revoke`.
    Revoked,
    /// Reply to `Roster`.
    Roster(Roster),
}

/// The hosts that are expected to be available for work.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Roster {
    /// All connected hosts.
    pub connected: Vec<HostId>,
    /// The disconnected workers that are most likely to return.
    pub absent: Vec<HostId>,
}

/// The result of a lease request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Leased {
    /// The granted leases, each for a different unit.
    pub leases: Vec<LeaseGrant>,
    /// The manifest digest of each job in `leases`.
    pub manifests: Vec<(JobId, Digest)>,
    /// The reason why `leases` is empty, if it is.
    pub idle: Option<Idle>,
    /// Whether the host's prefetch queue is full. It is notified when it can request more.
    pub is_served: bool,
    /// Whether all of the host's slots have work. It is notified when one becomes free.
    pub is_busy: bool,
}

/// The result of a claim for self-assigned units.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Claimed {
    /// The new leases, and those that an earlier claim for the same results already granted.
    pub leased: Leased,
    /// Units that are leased to others or unavailable. The host should discard their results.
    pub taken: Vec<UnitId>,
}

/// A lease, as sent to its host. The host derives the unit's parameters from the job's manifest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LeaseGrant {
    /// The replica to compute.
    pub replica: ReplicaId,
    /// The time at which the lease expires unless it is renewed.
    pub deadline_at: Timestamp,
    /// The time beyond which the lease cannot be renewed.
    pub hard_deadline_at: Timestamp,
    /// The checkpoint to resume from, if any.
    pub resume_from: Option<CheckpointRef>,
    /// For a dispute question: the step at which to stop and report the state.
    pub replay: Option<Replay>,
    /// Limits that replace the manifest's.
    pub raised: RaisedLimits,
    /// For a dependent unit: the digest of the inputs from its predecessors.
    pub inputs: Option<Digest>,
    /// The CPU time that the unit should take on this host, judging by the job's work counts.
    pub expected_cpu: Option<Span>,
    /// Whether the host may use the optimising tier, if its owner has turned that on.
    pub allows_tier: bool,
}

/// The reason why a host gets no work.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Idle {
    /// The host holds the maximum number of leases.
    #[error("the host already has {held} units assigned, which is the maximum")]
    LeasesFull {
        /// The number of leases that it holds.
        held: usize,
    },
    /// The host has enough work queued for the next few seconds.
    #[error("the host has enough work for now")]
    Served,
    /// The operator has paused the grid.
    #[error("the operator has paused the grid; running units finish, but no new ones start")]
    Paused,
    /// No job is open.
    #[error("no job is open")]
    NoJobs,
    /// Every open job is [paused](crate::job::Job::is_paused).
    #[error("all open jobs are on hold")]
    Held,
    /// The host does not meet the requirements of any open job.
    #[error("no open job can run on the host; for example, one job cannot because {0}")]
    NothingFits(crate::job::requirement::Misfit),
    /// The host is on probation, and hosts on probation already have their share of the work.
    #[error("the host is on probation, and gets little work until more of its results are checked")]
    OnProbation,
    /// The host's reported availability is too low to finish a unit in time.
    #[error(
        "the host is not online long enough to finish a unit by its deadline, or to finish it \
         without a break if the program cannot resume"
    )]
    TooLong,
    /// The host is backing off after errors.
    #[error("the host's last units ended in errors or exceeded its limits, so it waits a while")]
    Backoff,
    /// No remaining unit is available to this host.
    #[error("all remaining units are running, need a different volunteer, or await a retry")]
    NothingLeft,
    /// The scientists of all open jobs have exceeded their storage quota.
    #[error("all open jobs belong to scientists who have exceeded their storage quota")]
    StorageFull,
    /// The scientists have reached their quota of units in progress.
    #[error("the jobs' owners have reached their quota of units in progress; some must finish")]
    Bounded,
    /// The search stopped before it had examined all units. The host should repeat its request,
    /// which examines different ones.
    #[error("no suitable unit was found yet; the search continues with the next request")]
    NotAllSeen,
}

/// The result of one renewal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Renewed {
    /// The lease was extended to this time.
    Until(Timestamp),
    /// The renewal was refused, and the host should discard the replica.
    Lost(Refusal),
}

/// The result of one report.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reported {
    /// The report was recorded.
    Accepted,
    /// The same report was already recorded. The host can delete it.
    Duplicate,
    /// The report was refused permanently. The host can delete it.
    Refused(Refusal),
}

/// The result of assimilating one unit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Assimilated {
    /// The unit is now done.
    Done,
    /// The unit was already done.
    AlreadyDone,
    /// The unit has no canonical replica.
    NotValidated(UnitId),
}
