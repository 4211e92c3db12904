//! The commands that the engine accepts. Signatures and administrative rights are checked by the
//! engine's driver (the coordinator) before it sends a command.

use crate::account::invite::Invite;
use crate::account::quota::Change;
use crate::api::account_change::ChangeAccount;
use crate::api::blob_access::BlobAccess;
pub use crate::api::linking::{Merge, SetCode};
pub use crate::api::submit::{Expand, Expansion, ReuseMode, Submit, SubmitOptions};
use crate::base::address_block::AddressBlock;
use crate::base::digest::Digest;
use crate::base::group::SetGroup;
use crate::base::id::{HostId, JobId, ReplicaId, UnitId};
use crate::base::key::Key;
use crate::base::time::{Span, Timestamp};
use crate::base::uptime::Uptime;
use crate::host::availability::AvailabilityForecast;
use crate::internal::AdminRole;
use crate::job::machine_limit::MachineLimit;
use crate::job::raised_limits::RaisedLimits;
use crate::job::requirement::Capabilities;
pub use crate::job::result_index::IndexResults;
pub use crate::job::reuse::CopyResults;
pub use crate::job::workflow::DefineWorkflow;
use crate::schedule::host_tracker::Presence;
use crate::trust::commitment::Salt;
use crate::trust::statement::{Class, Proof};
use crate::unit::logs::Logs;
use crate::unit::replica::{CheckpointRef, Output, Usage, answer};

/// A request to the [`engine`](crate::engine).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// Creates an invite.
    Invite(Invite),
    /// Registers a host, or updates a registered one when it reconnects.
    Enrol(Enrol),
    /// Registers a scientist.
    Admit(Admit),
    /// Submits a job.
    Submit(Box<Submit>),
    /// Submits a job that reuses the results of an earlier one.
    Extend(Box<Extend>),
    /// Copies the next batch of reused results.
    CopyResults(CopyResults),
    /// Groups submitted jobs into a workflow.
    DefineWorkflow(DefineWorkflow),
    /// Discards a job's temporary outputs, if it and its readers are complete.
    Discard(JobId),
    /// Holds or releases a job, or changes its priority or deadline.
    Adjust(Adjust),
    /// Announces that a host has connected, or that its number of slots has changed. Not stored.
    Come(Presence),
    /// Announces that a host has disconnected.
    Go(HostId),
    /// Forecasts a job's remaining time. Read-only.
    Foresee(JobId),
    /// Requests leases for a host.
    Request(Request),
    /// Requests leases for units that a host assigned to itself during a coordinator outage.
    Claim(Claim),
    /// Extends a host's leases.
    Renew(Renew),
    /// Reports replicas that have ended.
    Report(Report),
    /// Runs the timed work that is due, such as expiring leases, cancelling the units of cancelled
    /// jobs, and announcing units whose backoff has ended.
    Expire,
    /// Marks validated units as done, once their job has their outputs. Takes at most
    /// [`BATCH_MAX`](crate::base::limits::BATCH_MAX) units.
    Assimilate(Vec<UnitId>),
    /// Cancels a job.
    Cancel(Cancel),
    /// Retries a job's failed and cancelled units.
    Retry(Retry),
    /// Deletes a job that has ended.
    Delete(Delete),
    /// Updates a job's retention state.
    MarkExpiry(JobId, ExpiryMark),
    /// Sets the list of done units to recompute because their outputs were lost. The list is not
    /// stored, and has at most [`REPAIR_BATCH`](crate::base::limits::REPAIR_BATCH) units.
    Repair(Vec<UnitId>),
    /// Reinstates a suspended or revoked host.
    Pardon(Pardon),
    /// Erases a host's personal data.
    Forget(Forget),
    /// Changes a scientist's quota.
    Allot(Allot),
    /// Grants or removes a scientist's administrative role.
    Appoint(Appoint),
    /// Revokes an invite, a scientist or a host.
    Revoke(Revoke),
    /// Pauses (`true`) or resumes the grid. While paused, it grants no new leases. Not stored.
    Pause(bool),
    /// Runs an administrative command and records it in the audit log.
    Administer(Box<Administer>),
    /// Lists the connected hosts and those that are likely to return. Read-only.
    Roster,
    /// Adds a batch of a job's results to the index of results.
    IndexResults(IndexResults),
    /// Gives a deferred stage its units.
    Expand(Box<Expand>),
    /// Creates or revokes a code of a volunteer's account.
    SetCode(SetCode),
    /// Merges two accounts of one person.
    Merge(Merge),
    /// Changes a volunteer's account. Unlike the two before, it can give the recovery code.
    ChangeAccount(ChangeAccount),
    /// Performs the merge that this host asked for, if it is due.
    CompleteMerge(HostId),
    /// Admits a host that awaits approval. Reserved for the operator.
    Approve(HostId),
    /// Moves a host to another group. Reserved for the operator.
    SetGroup(SetGroup),
    /// Changes who may read blobs.
    SetBlobAccess(BlobAccess),
    /// Stores the time that the coordinator has seen pass.
    SetUptime(Uptime),
}

/// A change of a job's [`Expiry`](crate::job::Expiry).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExpiryMark {
    /// All results were fetched. Holds the time at which the job ended.
    Fetched(Timestamp),
    /// The job's deletion was announced for this time. `None` withdraws the announcement.
    Announced(Option<Timestamp>),
}

/// Registers a host, or updates the host that already has this key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Enrol {
    /// The host's authenticated key.
    pub key: Key,
    /// The name that the host chose.
    pub nickname: String,
    /// The public address block of the connection; `None` on the operator's own networks.
    pub block: Option<AddressBlock>,
    /// The host's current capabilities.
    pub capabilities: Capabilities,
    /// The digest of its invite's secret, or of an account's code. An enrolled host needs none.
    pub token: Option<Digest>,
    /// The key of the host whose data folder was copied to this machine. That key vouches for the
    /// new host, which joins under the same volunteer.
    pub copied_from: Option<Key>,
}

/// Registers a scientist. If the key is already registered, only the name is updated, and the
/// invite is not used.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Admit {
    /// The scientist's authenticated key.
    pub key: Key,
    /// The name that the scientist chose.
    pub name: String,
    /// The digest of the invite's secret.
    pub token: Digest,
}

/// Requests leases for a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Request {
    /// The requesting host.
    pub host: HostId,
    /// The number of leases requested, from 1 to [`BATCH_MAX`](crate::base::limits::BATCH_MAX).
    pub count: u16,
    /// The public address block of the connection; `None` on the operator's own networks.
    pub block: Option<AddressBlock>,
    /// The host's expected availability, used to choose units that it can finish in time.
    pub outlook: AvailabilityForecast,
}

/// Requests leases for self-assigned units that a host computed during a coordinator outage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Claim {
    /// The claiming host.
    pub host: HostId,
    /// The public address block of the connection; `None` on the operator's own networks.
    pub block: Option<AddressBlock>,
    /// The job that the units belong to.
    pub job: JobId,
    /// Each unit's index and the commitment to its result. At most
    /// [`BATCH_MAX`](crate::base::limits::BATCH_MAX) entries.
    pub units: Vec<(u32, Digest)>,
}

/// Extends a host's leases.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Renew {
    /// The host that holds the leases.
    pub host: HostId,
    /// The leases to renew, at most [`BATCH_MAX`](crate::base::limits::BATCH_MAX).
    pub renewals: Vec<Renewal>,
}

/// One lease to be renewed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Renewal {
    /// The leased replica.
    pub replica: ReplicaId,
    /// The replica's progress, in parts per million.
    pub progress_ppm: u32,
    /// A new checkpoint, if there is one and its blob has been uploaded.
    pub checkpoint: Option<CheckpointRef>,
}

/// Reports replicas that have ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// The reporting host.
    pub host: HostId,
    /// One report per replica, at most [`BATCH_MAX`](crate::base::limits::BATCH_MAX).
    pub reports: Vec<ReplicaReport>,
}

/// The report of one replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicaReport {
    /// The replica that ended.
    pub replica: ReplicaId,
    /// How the replica ended.
    pub outcome: Outcome,
    /// The host's signature on the result, already verified by the driver. Simulations omit it.
    pub signed: Option<Box<Signed>>,
    /// For a self-assigned unit, the salt that opens the host's
    /// [commitment](crate::unit::replica::Replica::sealed).
    pub salt: Option<Box<Salt>>,
    /// What the program printed.
    pub logs: Option<Box<Logs>>,
}

/// A host's signature on a result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Signed {
    /// The signed [digest of the manifest and inputs](crate::job::manifest::dependency::question).
    pub manifest: Digest,
    /// The signature, and the proof that it covers this result.
    pub proof: Proof,
}

impl ReplicaReport {
    /// Creates a report without a signature.
    #[must_use]
    pub fn unsigned(replica: ReplicaId, outcome: Outcome) -> Self {
        Self { replica, outcome, signed: None, salt: None, logs: None }
    }
}

/// How a replica ended, according to its host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The program succeeded.
    Success {
        /// The program's outputs, in any order.
        outputs: Vec<Output>,
        /// The resources used.
        usage: Usage,
    },
    /// The program failed, and would fail on any host.
    AppError {
        /// The digest of the failure, equal on every host.
        error: Digest,
        /// The program's error message.
        message: String,
        /// The resources used.
        usage: Usage,
    },
    /// The host failed. The unit may succeed on another host.
    HostError {
        /// The host's error message.
        message: String,
    },
    /// The host abandoned the replica.
    Aborted,
    /// The host returned the replica without starting it, and may get the unit again.
    Returned,
    /// For a lease with a [`Replay`](crate::host::lease::Replay): the program was still running at
    /// the requested step. If it had ended by then, the host reports that outcome instead.
    Replayed {
        /// The hash of the program's state at that step.
        state_hash: Digest,
        /// The state itself, if it was requested and its blob has been uploaded.
        state: Option<CheckpointRef>,
    },
}

impl Outcome {
    /// The machine-dependent limit that the program reached, if any. Such an outcome is not a vote.
    #[must_use]
    pub fn machine_limit(&self) -> Option<MachineLimit> {
        if let Self::AppError { error, .. } = self { MachineLimit::of(error) } else { None }
    }

    /// The value by which results are compared, or `None` if this outcome has no result.
    #[must_use]
    pub fn class(&self) -> Option<Class> {
        match self {
            Self::Success { outputs, usage } => {
                Some(Class::Outputs { answer: answer(outputs), work: usage.work })
            }
            Self::AppError { error, usage, .. } => {
                Some(Class::Error { error: *error, work: usage.work })
            }
            Self::HostError { .. } | Self::Aborted | Self::Returned | Self::Replayed { .. } => None,
        }
    }
}

/// Cancels a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cancel {
    /// The job to cancel.
    pub job: JobId,
    /// The caller, who must be the job's submitter.
    pub by: Key,
}

/// Retries a job's failed and cancelled units. Other units keep their results.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Retry {
    /// The job to retry.
    pub job: JobId,
    /// The caller, who must be the job's submitter.
    pub by: Key,
    /// Higher limits for the failed units, already checked against the manifest by the driver.
    pub raised: RaisedLimits,
}

/// Deletes a job that has ended, with its results.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Delete {
    /// The job to delete.
    pub job: JobId,
    /// The caller, who must be the job's submitter.
    pub by: Key,
}

/// Reinstates a suspended or revoked host. Reserved for the operator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pardon {
    /// The host to reinstate.
    pub host: HostId,
    /// The reason: 1 to [`REASON_BYTES_MAX`](crate::base::limits::REASON_BYTES_MAX) bytes, without
    /// control characters.
    pub reason: String,
}

/// Permanently erases a host's personal data, at its own request. Idempotent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Forget {
    /// The host's authenticated key.
    pub key: Key,
}

/// Changes a scientist's quota. Reserved for the operator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Allot {
    /// The scientist's key.
    pub scientist: Key,
    /// From 1 to [`BATCH_MAX`](crate::base::limits::BATCH_MAX) changes. Other limits are unchanged.
    pub changes: Vec<Change>,
}

/// Grants or removes a scientist's administrative role. Reserved for the grid's owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Appoint {
    /// The scientist's key.
    pub scientist: Key,
    /// The new role, or `None` to remove it.
    pub rank: Option<AdminRole>,
}

/// Revokes an invite, a scientist or a host. Reserved for administrators, and idempotent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Revoke {
    /// Invalidates the invite whose secret has this digest.
    Invite(Digest),
    /// Removes a scientist's administrative role and right to submit jobs. Their existing jobs
    /// continue, and a new invite lets them rejoin.
    Scientist(Key),
    /// Denies a host further work until it is pardoned.
    Host {
        /// The host to revoke.
        host: HostId,
        /// The reason, with the same limits as [`Pardon::reason`].
        reason: String,
    },
}

/// An administrative command, with its author for the audit log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Administer {
    /// The administrator's key.
    pub by: Key,
    /// The command to run.
    pub command: Command,
}

/// Submits a job that reuses the results of an earlier one. If the job exists and is open, it
/// reuses them for the units that have not started.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Extend {
    /// The new job.
    pub submit: Submit,
    /// A job of the same submitter.
    pub source: JobId,
}

/// Changes how a job is scheduled. `None` leaves a setting unchanged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Adjust {
    /// The job to change.
    pub job: JobId,
    /// The caller, who must be the job's submitter.
    pub by: Key,
    /// Whether the job is on hold.
    pub is_held: Option<bool>,
    /// The new priority.
    pub priority: Option<u8>,
    /// The new time from lease to report.
    pub deadline_ms: Option<Span>,
}
