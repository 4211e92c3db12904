//! The events and settings that a driver passes to the protocol.

use super::action::TaskId;
use super::message::{Grant, Inbound, JobDescription, Report, Welcome};
use super::resources::Resources;
use crate::api::command::Outcome;
use crate::base::digest::Digest;
use crate::base::id::ReplicaId;
use crate::base::key::Key;
use crate::base::time::Span;
use crate::host::availability::AvailabilityForecast;
use crate::host::errors::DECLINED;
use crate::unit::replica::{CheckpointRef, Usage};
use crate::worker::retained::Retained;

/// An input from the driver.
#[derive(Debug)]
pub enum Event<R: Resources> {
    /// The host has enrolled: the coordinator's name and the host id that it assigned.
    Enrolled(String, u64),
    /// A stream is open. It delivers messages in order until it breaks.
    Connected(Welcome),
    /// The stream has broken.
    Disconnected,
    /// A message has arrived.
    Received(Inbound),
    /// The spool has synced all changes up to this number.
    Synced(u64),
    /// The spool cannot be written, for this reason. The driver keeps retrying.
    SyncFailed(String),
    /// A task has finished.
    Finished(TaskId, Result<TaskOutput<R>, Failure>),
    /// An event from a replica's slot.
    Run(ReplicaId, RunEvent<R>),
    /// The worker is shutting down: return every lease once its run has stopped.
    Drain,
}

/// The output of a successful task.
#[derive(Debug)]
pub enum TaskOutput<R: Resources> {
    /// The output of `LoadJob`.
    Job(R::Job),
    /// The output of `FetchInputs`.
    Inputs {
        /// The inputs.
        inputs: R::Inputs,
        /// Whether the inputs include a checkpoint.
        resumes: bool,
    },
    /// The output of `StoreCheckpoint`.
    Checkpoint(CheckpointRef, R::Blob),
    /// The output of `StoreOutputs`: the report and its blobs. A self-assigned unit's report needs
    /// a salt.
    Report(Report, Vec<R::Blob>),
    /// An upload succeeded.
    Uploaded,
}

/// An event from a slot.
#[derive(Debug)]
pub enum RunEvent<R: Resources> {
    /// The slot has read the inputs.
    Started,
    /// The program's progress in millionths, and its CPU time.
    Progress(u32, Span),
    /// The program's state was saved.
    Checkpointed(R::RawCheckpoint),
    /// The wall-clock time of a run that has ended. `Finished`, `Failed` or `Stopped` follows.
    Took(Span),
    /// The program ended.
    Finished(R::RawOutputs),
    /// The machine failed.
    Failed(Failure),
    /// The driver stopped the run, to free its memory or to shut down.
    Stopped,
}

/// Why a task or a run failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    /// Determines how the protocol recovers.
    pub kind: FailureKind,
    /// The error message, which is reported to the coordinator and shown to the machine's owner.
    pub message: String,
}

/// The kinds of failure that the protocol distinguishes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FailureKind {
    /// A connection failed. A retry may succeed.
    Transient,
    /// Pinned blobs fill the cache.
    CacheFull,
    /// The disk is full.
    DiskFull,
    /// A cached file is damaged or missing.
    CacheCorrupt,
    /// The checkpoint cannot be resumed.
    BadCheckpoint,
    /// The lease's inputs have been withdrawn. Neither the host nor the program is at fault.
    Outdated,
    /// The optimising tier may have caused the program to fail, so wasmtime must repeat the unit.
    Optimised,
    /// Any other fault of this machine.
    Host,
    /// Every host would fail in the same way. The message must not depend on the machine.
    Program,
    /// The unit does not fit the limits that the machine's owner has set.
    Declined,
}

impl Failure {
    /// A failure with the text of an error.
    pub fn new(kind: FailureKind, error: &impl ToString) -> Self {
        Self { kind, message: error.to_string() }
    }

    /// Builds the report for a replica that ended with this failure.
    pub(super) fn report(&self, replica: ReplicaId) -> Report {
        if self.kind == FailureKind::Outdated {
            return Report::new(replica, Outcome::Aborted);
        }
        if matches!(self.kind, FailureKind::Declined | FailureKind::CacheFull) {
            return Report::host_error(replica, &format!("{DECLINED}{}", self.message));
        }
        let mut report = Report::host_error(replica, &self.message);
        if let (FailureKind::Program, Outcome::HostError { message }) = (self.kind, &report.outcome)
        {
            let (error, message) = (Digest::of(message.as_bytes()), message.clone());
            report.outcome = Outcome::AppError { error, message, usage: Usage::default() };
        }
        report
    }
}

/// Settings that are fixed for the lifetime of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Config {
    /// The host's key.
    pub key: Key,
    /// The machine's slots.
    pub slots: u32,
    /// Larger checkpoints are not uploaded.
    pub checkpoint_upload_bytes_max: u64,
    /// The outage length after which the worker self-assigns units; `None` disables that.
    pub choose_after: Option<Span>,
    /// Seeds the jitter of retries.
    pub seed: u64,
}

/// The resources that the governor and the other projects currently leave to this project.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Conditions {
    /// The project's share of the slots; `None` before the governor's first decision.
    pub slots: Option<u32>,
    /// The slots that self-assigned units may fill.
    pub offline_slots: u32,
    /// Whether the worker may request leases for this project.
    pub requests_leases: bool,
    /// Whether to return unstarted leases, because they would wait too long on this host.
    pub returns_queue: bool,
    /// Which transfers of blobs are allowed.
    pub network: Network,
    /// The machine's expected availability.
    pub outlook: AvailabilityForecast,
}

impl Conditions {
    /// The conditions before the governor's first decision.
    pub const UNKNOWN: Self = Self {
        slots: None,
        offline_slots: 0,
        requests_leases: false,
        returns_queue: false,
        network: Network::Forbidden,
        outlook: AvailabilityForecast::ALWAYS,
    };
}

/// Which transfers of blobs are allowed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Network {
    /// Uploads and downloads.
    Allowed,
    /// No downloads.
    UploadOnly,
    /// No transfers.
    Forbidden,
}

/// The state that an earlier process left in the spool, with its blobs pinned.
#[derive(Debug)]
pub struct Recovered<R: Resources> {
    /// The jobs of the leases.
    pub jobs: Vec<JobDescription>,
    /// Leases without a report, in the order of replicas.
    pub leases: Vec<Grant>,
    /// The newest checkpoints of those leases, if they are still cached.
    pub checkpoints: Vec<(ReplicaId, CheckpointRef, R::Blob)>,
    /// Unacknowledged reports, oldest first, each with its blobs that are still cached.
    pub reports: Vec<(Report, Vec<R::Blob>)>,
    /// Checkpoints of ended leases, oldest first.
    pub retained: Vec<Retained>,
}

impl<R: Resources> Default for Recovered<R> {
    fn default() -> Self {
        let (jobs, leases, checkpoints, reports, retained) = Default::default();
        Self { jobs, leases, checkpoints, reports, retained }
    }
}
