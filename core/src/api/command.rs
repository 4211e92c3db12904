//! All commands of the engine. One `match` over [`Command`] shows what the system can do.

use crate::account::invite::Invite;
use crate::account::quota::Change;
use crate::account::rank::Rank;
use crate::base::address_block::AddressBlock;
use crate::base::digest::Digest;
use crate::base::id::{HostId, JobId, ReplicaId, UnitId};
use crate::base::key::{Key, Signature};
use crate::base::time::{Span, Timestamp};
use crate::host::availability::AvailabilityForecast;
use crate::job::machine_limit::MachineLimit;
use crate::job::manifest::Manifest;
use crate::job::raised_limits::RaisedLimits;
use crate::job::requirement::Capabilities;
pub use crate::job::reuse::CopyResults;
pub use crate::job::workflow::DefineWorkflow;
use crate::schedule::host_tracker::Presence;
use crate::trust::commitment::Salt;
use crate::trust::statement::{Class, Proof};
use crate::unit::replica::{CheckpointRef, Output, Usage, answer};

/// Something to decide. Each has its file in [`engine`](crate::engine).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// Lets somebody join.
    Invite(Invite),
    /// A host joins, or says hello again.
    Enrol(Enrol),
    /// A scientist joins.
    Admit(Admit),
    /// A scientist hands in a job.
    Submit(Box<Submit>),
    /// Submits a job that reuses the results of an earlier one.
    Extend(Box<Extend>),
    /// Copies the next batch of reused results.
    CopyResults(CopyResults),
    /// Makes one workflow of submitted jobs.
    DefineWorkflow(DefineWorkflow),
    /// Discards a job's temporary outputs, if it and its readers are complete.
    Discard(JobId),
    /// Holds or releases a job, or changes its priority or deadline.
    Adjust(Adjust),
    /// A host is connected, or computes more or less than it did. Nothing of it is stored.
    Come(Presence),
    /// A host is not connected any more.
    Go(HostId),
    /// Somebody asks what is to be expected of a job. Nothing is changed.
    Foresee(JobId),
    /// A host asks for work.
    Request(Request),
    /// A host asks for units that it chose itself while there was no coordinator.
    Claim(Claim),
    /// A host is still computing.
    Renew(Renew),
    /// A host ends leases.
    Report(Report),
    /// Does what is due by now: expires leases, takes units of cancelled jobs back, tells of units
    /// whose pause is over.
    Expire,
    /// The outputs of these units are in the job's hands. At most
    /// [`BATCH_MAX`](crate::base::limits::BATCH_MAX) units.
    Assimilate(Vec<UnitId>),
    /// A scientist takes a job back.
    Cancel(Cancel),
    /// A scientist has those units computed again that have no outputs.
    Retry(Retry),
    /// A scientist deletes a job that has ended.
    Delete(Delete),
    /// Records what retention needs to know about a job.
    MarkExpiry(JobId, ExpiryMark),
    /// These done units have lost outputs and are to be recomputed. Replaces the last list, is not
    /// stored, and has at most [`REPAIR_BATCH`](crate::base::limits::REPAIR_BATCH) units.
    Repair(Vec<UnitId>),
    /// The operator lets a suspended host on again.
    Pardon(Pardon),
    /// A host wants to be forgotten.
    Forget(Forget),
    /// The operator says what a scientist may have.
    Allot(Allot),
    /// The owner says who helps to run the grid.
    Appoint(Appoint),
    /// Whoever runs the grid takes a right back.
    Revoke(Revoke),
    /// The operator lets hosts finish, and gives out no more work, or gives it out again. Nothing of it is stored.
    Pause(bool),
    /// Any of those that are for whoever runs the grid, in somebody's name: it is written down.
    Administer(Box<Administer>),
    /// Lists the hosts that jobs can count on. Nothing is changed.
    Roster,
}

/// A change of a job's [`Expiry`](crate::job::Expiry).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExpiryMark {
    /// All results were fetched of the job that ended at this time.
    Fetched(Timestamp),
    /// Its deletion is announced for this time, or no longer.
    Announced(Option<Timestamp>),
}

/// A host joins, or says hello again: the same key is always the same host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Enrol {
    /// The key that it proved to have.
    pub key: Key,
    /// What it calls itself.
    pub nickname: String,
    /// From which public block it says so; none on the operator's own networks.
    pub block: Option<AddressBlock>,
    /// What it has to offer now.
    pub capabilities: Capabilities,
    /// The digest of its invite's secret; not needed by a host that is already enrolled.
    pub token: Option<Digest>,
    /// The host whose folder was copied to this machine, as that one's key says: it vouches for a host of the same volunteer.
    pub copied_from: Option<Key>,
}

/// A scientist joins. The same key again uses no invite up, and changes the name at most.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Admit {
    /// The key that they proved to have.
    pub key: Key,
    /// What they call themselves.
    pub name: String,
    /// The digest of the invite's secret.
    pub token: Digest,
}

/// A scientist hands in a job. The same manifest again finds the job that it became.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Submit {
    /// The description.
    pub manifest: Manifest,
    /// The digest of its encoding.
    pub digest: Digest,
    /// Who hands it in.
    pub submitter: Key,
    /// Their signature, which the shell has verified.
    pub signature: Signature,
    /// How many bytes the manifest has, with the blobs that it names, each once. The shell has measured them.
    pub stored_bytes: u64,
}

/// A host asks for work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Request {
    /// Who asks.
    pub host: HostId,
    /// For how many leases, 1 to [`BATCH_MAX`](crate::base::limits::BATCH_MAX).
    pub count: u16,
    /// From which public block it asks; none on the operator's own networks.
    pub block: Option<AddressBlock>,
    /// What it expects of itself: it gets units that it is likely to end in time.
    pub outlook: AvailabilityForecast,
}

/// A host asks for units that it chose itself, and has computed, while there was no coordinator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Claim {
    /// Who asks.
    pub host: HostId,
    /// From which public block; none on the operator's own networks.
    pub block: Option<AddressBlock>,
    /// Of which job.
    pub job: JobId,
    /// Which units, each with its answer, sealed. At most [`BATCH_MAX`](crate::base::limits::BATCH_MAX).
    pub units: Vec<(u32, Digest)>,
}

/// A host is still computing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Renew {
    /// Who says so.
    pub host: HostId,
    /// What it computes, at most [`BATCH_MAX`](crate::base::limits::BATCH_MAX).
    pub renewals: Vec<Renewal>,
}

/// One lease to be renewed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Renewal {
    /// What is computed.
    pub replica: ReplicaId,
    /// How far it is, in millionths.
    pub progress_ppm: u32,
    /// A new checkpoint, if there is one and its blob has been uploaded.
    pub checkpoint: Option<CheckpointRef>,
}

/// A host ends leases.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// Who reports.
    pub host: HostId,
    /// What became of them, at most [`BATCH_MAX`](crate::base::limits::BATCH_MAX).
    pub reports: Vec<ReplicaReport>,
}

/// What became of one replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicaReport {
    /// Which one.
    pub replica: ReplicaId,
    /// How it ended.
    pub outcome: Outcome,
    /// That the host signed its answer; the shell has verified it. Where identities are not at stake,
    /// as in a simulation, nobody signs.
    pub signed: Option<Box<Signed>>,
    /// Opens what was [sealed](crate::unit::replica::Replica::sealed), if the host chose the unit itself.
    pub salt: Option<Box<Salt>>,
}

/// That a host signed its answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Signed {
    /// The [question](crate::job::manifest::dependency::question) that it says it answered.
    pub manifest: Digest,
    /// The signature, and the way from the statement to it.
    pub proof: Proof,
}

impl ReplicaReport {
    /// A report that nobody signed.
    #[must_use]
    pub fn unsigned(replica: ReplicaId, outcome: Outcome) -> Self {
        Self { replica, outcome, signed: None, salt: None }
    }
}

/// How a replica ended, as its host tells it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The program ended well.
    Success {
        /// What it wrote, in any order.
        outputs: Vec<Output>,
        /// What it took.
        usage: Usage,
    },
    /// The program failed, and would fail anywhere.
    AppError {
        /// The digest of how it failed, equal on every machine.
        error: Digest,
        /// How it failed, in the program's own words.
        message: String,
        /// What it took.
        usage: Usage,
    },
    /// The machine failed; another one may not.
    HostError {
        /// How it failed.
        message: String,
    },
    /// The host gave it up.
    Aborted,
    /// The host gave it back before it had begun it: it may get the unit again.
    Returned,
    /// To a lease with a [`Replay`](crate::host::lease::Replay): the run goes on after so many steps. A run
    /// that ended there or before is told as what it ended with.
    Replayed {
        /// The hash of its state.
        state_hash: Digest,
        /// The state, if it was wanted and its blob has been uploaded.
        state: Option<CheckpointRef>,
    },
}

impl Outcome {
    /// The machine-dependent limit that the program reached, if it did. Such an outcome is no vote.
    #[must_use]
    pub fn machine_limit(&self) -> Option<MachineLimit> {
        if let Self::AppError { error, .. } = self { MachineLimit::of(error) } else { None }
    }

    /// What it says, if it is an answer.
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

/// A scientist takes a job back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cancel {
    /// Which one.
    pub job: JobId,
    /// Who asks: only the submitter may.
    pub by: Key,
}

/// A scientist has the units of a job computed again that failed or were cancelled; the others stay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Retry {
    /// Which job.
    pub job: JobId,
    /// Who asks: only the submitter may.
    pub by: Key,
    /// Higher limits for the failed units, which the shell has checked against the manifest.
    pub raised: RaisedLimits,
}

/// A scientist deletes a job that has ended, with its results.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Delete {
    /// Which job.
    pub job: JobId,
    /// Who asks: only the submitter may.
    pub by: Key,
}

/// The operator lets a suspended host on again. That it is the operator who asks, the shell has checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pardon {
    /// Whom.
    pub host: HostId,
    /// Why, 1 to [`REASON_BYTES_MAX`](crate::base::limits::REASON_BYTES_MAX) bytes without control
    /// characters.
    pub reason: String,
}

/// A host wants to be forgotten, for good. Again changes nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Forget {
    /// The key that it proved to have.
    pub key: Key,
}

/// The operator says what a scientist may have. That it is the operator who asks, the shell has checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Allot {
    /// Who.
    pub scientist: Key,
    /// What is different from now on, 1 to [`BATCH_MAX`](crate::base::limits::BATCH_MAX) changes; the rest stays.
    pub changes: Vec<Change>,
}

/// The owner says who helps to run the grid. That it is the owner who asks, the shell has checked; so it has of the
/// following.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Appoint {
    /// Who.
    pub scientist: Key,
    /// What they may do from now on; nothing if `None`.
    pub rank: Option<Rank>,
}

/// Whoever runs the grid takes a right back. Again changes nothing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Revoke {
    /// Nobody joins any more by the invite whose secret has this digest.
    Invite(Digest),
    /// The scientist submits no more jobs, and does not help to run the grid. Their jobs go on. Another invite lets them join
    /// again.
    Scientist(Key),
    /// The host gets no more work, until it is pardoned.
    Host {
        /// Which one.
        host: HostId,
        /// Why, as for [`Pardon::reason`].
        reason: String,
    },
}

/// Somebody who helps to run the grid decides something.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Administer {
    /// Who.
    pub by: Key,
    /// What.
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

/// Changes how a job is scheduled. `None` leaves a setting as it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Adjust {
    /// Which job.
    pub job: JobId,
    /// Who asks: only the submitter may.
    pub by: Key,
    /// Whether the job is on hold.
    pub is_held: Option<bool>,
    /// The new priority.
    pub priority: Option<u8>,
    /// The new time from lease to report.
    pub deadline_ms: Option<Span>,
}
