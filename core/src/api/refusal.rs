//! Reasons for refusing a command, or one item of a batch.

use crate::account::invite::Role;
pub use crate::account::quota::Reached;
use crate::api::account_change::AccountError;
use crate::base::digest::Digest;
use crate::base::id::{HostId, JobId, ReplicaId, UnitId};
use crate::base::key::Key;
use crate::base::plural::units;
use crate::base::time::{Span, Timestamp};
use crate::host::linked::LINKED_MAX;
use crate::host::{Host, HostState};
use crate::job::requirement::{Kind, Misfit};
use crate::job::restrictions::RestrictionError;
use crate::unit::replica::OutputError;

/// The reason why a command was refused. The message is shown to the caller.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// No host has this id.
    #[error("host {0} does not exist")]
    UnknownHost(HostId),
    /// No job has this id.
    #[error("job {0} does not exist")]
    UnknownJob(JobId),
    /// The job was deleted.
    #[error("job {0} and its results were deleted")]
    Deleted(JobId),
    /// The job is still running.
    #[error("job {0} is still running; cancel it first")]
    NotEnded(JobId),
    /// The job has nothing left to schedule.
    #[error("job {0} has ended: it has no units left to schedule")]
    Ended(JobId),
    /// A job is still copying the results that it reuses.
    #[error("job {job} is still copying results from job {from}; try again when that is done")]
    StillCopying {
        /// The receiving job.
        job: JobId,
        /// The source job.
        from: JobId,
    },
    /// The results of a job with a confidence are audited when it finishes.
    #[error("the results of job {0} are not audited yet; wait until it finishes to reuse them")]
    NotAudited(JobId),
    /// A manifest reads a job that does not exist.
    #[error(
        "this job reads the outputs of a job that was deleted or never submitted (the checksum of \
         its description is {0}); submit that job first"
    )]
    UnknownSource(Digest),
    /// A manifest assumes the wrong number of units for a job that it reads.
    #[error("this job expects job {job} to have {}, but it has {units_total}", units(*assumed))]
    SourceUnits {
        /// The job that is read.
        job: JobId,
        /// The number of units that the dependency assumes.
        assumed: u32,
        /// The actual number of units.
        units_total: u32,
    },
    /// The inputs of a dependent unit are unknown when it is submitted.
    #[error("results cannot be reused if either job uses other units' outputs as inputs")]
    DependentReuse,
    /// Another job needs this one.
    #[error("job {job} is an input or a stage of job {by}; delete job {by} first")]
    Needed {
        /// The job that was to be deleted.
        job: JobId,
        /// The job that needs it.
        by: JobId,
    },
    /// The job has no such unit.
    #[error("unit {unit} does not exist: the job has {}, numbered from 0", units(*units_total))]
    UnknownUnit {
        /// The requested unit.
        unit: UnitId,
        /// The number of units in the job.
        units_total: u32,
    },
    /// The replica was never leased.
    #[error("replica {0} was never assigned to a host")]
    UnknownLease(ReplicaId),
    /// The replica belongs to another host.
    #[error("replica {replica} was not assigned to host {host}")]
    WrongHost {
        /// The replica.
        replica: ReplicaId,
        /// The host that sent the command.
        host: HostId,
    },
    /// The lease has ended and cannot be restored.
    #[error("replica {0} is no longer assigned to this host, so its result is not accepted")]
    LeaseExpired(ReplicaId),
    /// The replica was already reported with a different outcome.
    #[error("replica {0} was already reported with a different outcome; the first report counts")]
    ReportedDifferently(ReplicaId),
    /// An intermediate state was reported for a lease that requires a full run.
    #[error("replica {0} must run to its end, but the host reported only a partial run")]
    NoReplay(ReplicaId),
    /// The uploaded state does not match the requested step or the reported hash.
    #[error("the checkpoint uploaded for replica {0} is damaged or was saved at the wrong step")]
    OtherState(ReplicaId),
    /// The result of a self-assigned unit does not match the host's commitment.
    #[error("the result of replica {0} differs from the one that its host announced earlier")]
    NotAsSealed(ReplicaId),
    /// The job does not allow self-assigned units.
    #[error(
        "job {0} does not set `confidence`, so it does not accept units that hosts started on \
         their own while the coordinator was unreachable"
    )]
    NotSelfChosen(JobId),
    /// The host may not assign units to itself: it is not trusted, or too few other hosts are.
    #[error(
        "job {job} does not accept the units that host {host} started while the coordinator was \
         unreachable: the host is on probation, or the grid has too few trusted hosts"
    )]
    NoStanding {
        /// The claiming host.
        host: HostId,
        /// The job.
        job: JobId,
    },
    /// The host does not meet the job's requirements.
    #[error("job {job} cannot run on this host: {misfit}")]
    Misfit {
        /// The job.
        job: JobId,
        /// The unmet requirement.
        misfit: Misfit,
    },
    /// The result was signed for a different manifest.
    #[error("replica {replica} was computed for another job (description checksum {manifest})")]
    OtherManifest {
        /// The replica.
        replica: ReplicaId,
        /// The manifest that its host signed.
        manifest: Digest,
    },
    /// The host is suspended for reporting wrong results.
    #[error(
        "host {host} is suspended because {invalid} of its results disagreed with other hosts; {}",
        suspension_length(*.rest)
    )]
    HostSuspended {
        /// The host.
        host: HostId,
        /// The number of its invalid results.
        invalid: u32,
        /// The remaining time of the suspension, or `None` if it is permanent.
        rest: Option<Span>,
    },
    /// The operator has revoked the host.
    #[error("host {host} was revoked by the grid's operator: {reason}")]
    HostRevoked {
        /// The host.
        host: HostId,
        /// The operator's reason.
        reason: String,
    },
    /// The host's data was erased.
    #[error(
        "host {0} was erased at its owner's request; to join again, this machine needs a new key \
         and an invite: run `manyhands worker erase` first, with `--project` if it has several"
    )]
    HostForgotten(HostId),
    /// No host has this key.
    #[error("no host with the key {0} has joined this grid, so no data is stored about it")]
    NeverEnrolled(Key),
    /// The host is active, so it cannot be pardoned.
    #[error("host {0} is neither suspended nor revoked, so it needs no pardon")]
    NotSuspended(HostId),
    /// A batch is empty or too large.
    #[error("{what} has {count} items; it must have between 1 and {max}")]
    BatchSize {
        /// The name of the batch.
        what: &'static str,
        /// The actual number of items.
        count: usize,
        /// The maximum number of items.
        max: usize,
    },
    /// A text field is empty, too long or contains control characters.
    #[error("{field} must be 1 to {max} bytes long and contain no control characters")]
    Text {
        /// The name of the field.
        field: &'static str,
        /// The maximum length, in bytes.
        max: usize,
    },
    /// A number is out of range.
    #[error("{field} is {value}; it must be between {min} and {max}")]
    OutOfBounds {
        /// The name of the field.
        field: &'static str,
        /// The rejected value.
        value: u64,
        /// The smallest allowed value.
        min: u64,
        /// The largest allowed value.
        max: u64,
    },
    /// An output is invalid.
    #[error("invalid output {name:?} of replica {replica}: {error}")]
    Output {
        /// The replica.
        replica: ReplicaId,
        /// The output's name.
        name: String,
        /// The reason why it is invalid.
        error: OutputError,
    },
    /// Two outputs of a replica have the same name.
    #[error("replica {replica} reports output {name:?} twice")]
    OutputTwice {
        /// The replica.
        replica: ReplicaId,
        /// The duplicate name.
        name: String,
    },
    /// A checkpoint was reported for a program that does not support them.
    #[error("replica {replica} runs a {kind} program, which does not support checkpoints")]
    NoCheckpoints {
        /// The replica.
        replica: ReplicaId,
        /// The program's kind.
        kind: Kind,
    },
    /// The host has no invite, and enrolment is not open.
    #[error("an invite is needed to join; ask the grid's operator for one")]
    InviteNeeded,
    /// No invite has this token.
    #[error("the coordinator does not recognise this invite; it may be used up or revoked")]
    UnknownInvite,
    /// The invite has expired.
    #[error("this invite has expired; ask for a new one")]
    InviteExpired,
    /// The invite has no uses left.
    #[error("this invite has no uses left; ask for a new one")]
    InviteUsedUp,
    /// The invite is for a different role.
    #[error("wrong kind of invite: this invite is for a {0}")]
    InviteForOther(Role),
    /// The submitter is not a registered scientist, or was revoked.
    #[error("key {0} may not submit jobs; ask for a scientist's invite")]
    NotAdmitted(Key),
    /// The caller did not submit the job.
    #[error("job {0} belongs to another scientist")]
    NotSubmitter(JobId),
    /// The job's confidence requires more volunteers than are available.
    #[error(
        "the requested confidence needs {needed} different volunteers to compute each of the first \
         units, but the grid has {present}{}; invite more volunteers, or lower the confidence",
        shared_block_note(*.present, *.volunteers)
    )]
    TooFewVolunteers {
        /// The number of volunteers required.
        needed: usize,
        /// The number of recently seen volunteers, counting each address block only once.
        present: usize,
        /// The number of recently seen volunteers, regardless of address blocks.
        volunteers: usize,
    },
    /// No scientist has this key.
    #[error("no scientist has the key {0}; run `manyhands scientists` to list them")]
    UnknownScientist(Key),
    /// The scientist has reached a quota.
    #[error("{0}")]
    Reached(Reached),
    /// Too many jobs are open.
    #[error("the grid has reached its limit of {max} open jobs; wait until one ends")]
    TooManyJobs {
        /// The maximum number of open jobs.
        max: usize,
    },
    /// A host cannot be linked, or two accounts cannot be merged.
    #[error("{0}")]
    Link(LinkError),
    /// A host's ban extends to the other hosts of its account.
    #[error(
        "host {host} gets no work, because host {banned} of the same account is banned for \
         wrong results; ask the grid's operator"
    )]
    AccountBanned {
        /// The host that gets no work.
        host: HostId,
        /// The host that was banned.
        banned: HostId,
    },
    /// An account cannot be changed, or one of its hosts gets no work.
    #[error("{0}")]
    Account(AccountError),
    /// A submission conflicts with the restrictions of another job.
    #[error("{0}")]
    Restriction(RestrictionError),
}

impl Refusal {
    /// Why a host gets no work, unless it is [active](Host::is_active).
    pub(crate) fn of_host(host: &Host, now: Timestamp) -> Option<Self> {
        if host.is_forgotten() {
            return Some(Self::HostForgotten(host.id));
        }
        if let Some(revoked) = &host.revoked {
            return Some(Self::HostRevoked { host: host.id, reason: revoked.reason.clone() });
        }
        if let Some(removal) = host.pending().filter(|_| host.is_removed()) {
            let left = removal.due_at.since(now);
            return Some(Self::Account(AccountError::Removed { host: host.id, left }));
        }
        if host.awaits_approval() {
            return Some(Self::Account(AccountError::AwaitsApproval(host.id)));
        }
        match host.state {
            HostState::Active => {
                host.banned_sibling().map(|banned| Self::AccountBanned { host: host.id, banned })
            }
            HostState::Suspended { until, .. } => {
                let rest = until.map(|until| until.since(now));
                Some(Self::HostSuspended { host: host.id, invalid: host.counters.invalid, rest })
            }
        }
    }
}

/// The reason why an account cannot grow.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LinkError {
    /// No account has this code.
    #[error("this link or recovery code is not valid: it was used, replaced or revoked")]
    UnknownCode,
    /// The link is too old.
    #[error("this link has expired; create a new one on your page of the project's website")]
    Expired,
    /// A host of the account is, or was until it was erased, suspended.
    #[error(
        "no computer can be added or merged while one in the account is suspended; ask the \
         grid's operator"
    )]
    Blocked,
    /// The account has too many hosts.
    #[error("an account can have at most {LINKED_MAX} computers; remove some first")]
    Full,
    /// Too many hosts were added recently.
    #[error("too many computers were added to this account within an hour; try again later")]
    TooFast,
    /// The code belongs to the caller's own account.
    #[error("this code belongs to the account that you are signed in to")]
    SameAccount,
    /// A dispute counts the accounts as independent.
    #[error("one of these computers is checking a disputed result; try again in a few minutes")]
    InDispute,
}

/// Explains why fewer volunteers count than have joined, if that is the case.
fn shared_block_note(present: usize, volunteers: usize) -> String {
    if volunteers <= present {
        return String::new();
    }
    format!(
        " ({volunteers} volunteers share public address blocks, and each block counts once unless \
         it is listed in the coordinator's `own_networks`)"
    )
}

fn suspension_length(remaining: Option<Span>) -> String {
    remaining.map_or_else(
        || "the suspension is permanent".to_owned(),
        |remaining| format!("the host may be faulty, and can try again in {remaining}"),
    )
}
