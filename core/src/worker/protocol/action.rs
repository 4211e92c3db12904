//! The actions and tasks that the protocol state machine gives its driver to perform.

use std::collections::{BTreeSet, VecDeque};

use super::message::{Grant, JobDescription, Report};
use super::resources::Resources;
use crate::base::digest::Digest;
use crate::base::id::{JobId, ReplicaId};
use crate::internal::ReuploadTask;
use crate::unit::replica::{CheckpointRef, Output};
use crate::worker::retained::{Retained, UnitKey};
use crate::worker::self_assign::Commitment;

/// One step for the driver. A driver performs actions in their order.
#[derive(Debug)]
pub enum Action<R: Resources> {
    /// Append to the spool. Changes are numbered from 1 in each process.
    Persist(Change),
    /// Start a task, and deliver its output as an event.
    Spawn(TaskId, Task<R>),
    /// Stop a task. Its output is ignored.
    Cancel(TaskId),
    /// Free the slot of a replica, and deliver no more events of its run.
    Kill(ReplicaId),
    /// Delete a blob that the spool no longer references, unless it is pinned elsewhere.
    Delete(R::Blob),
    /// The disk is full: evict all unpinned blobs except these.
    Evict(Vec<Digest>),
    /// A file was damaged: hash each cached blob again before its next use.
    VerifyCache,
    /// Exchange commitments with peers for the jobs of these manifests only.
    Subscribe(BTreeSet<Digest>),
    /// Publish the commitment to a self-assigned unit's result.
    Publish(Commitment),
    /// Show a failure of this machine to its owner.
    ShowError(String),
    /// Log a message about a replica.
    Log(ReplicaId, &'static str),
}

/// A change to the spool, which is the state that outlives the process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Change {
    /// Stores the coordinator's name and the host id that it assigned.
    Enrolled(String, u64),
    /// Stores the job of the leases that follow.
    Job(JobDescription),
    /// Removes a job that has no leases left.
    JobLeft(JobId),
    /// Stores a lease.
    Leased(Grant),
    /// Sets a lease's newest checkpoint.
    Checkpointed(ReplicaId, CheckpointRef),
    /// Replaces a lease with its report.
    Finished(Report),
    /// Removes a lease or its report.
    Settled(ReplicaId),
    /// Stores a checkpoint that outlives its lease.
    Retained(Retained),
    /// Removes a unit's retained checkpoint.
    RetainedDropped(UnitKey),
}

/// Identifies a task. Unlike job and replica numbers, task ids are never reused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TaskId(u64);

/// Disk or network I/O that may take a long time.
#[derive(Debug)]
pub enum Task<R: Resources> {
    /// Download, verify and compile a job.
    LoadJob(JobDescription),
    /// Download the inputs of a unit.
    FetchInputs(Fetch<R>),
    /// Move a checkpoint into the cache.
    StoreCheckpoint(ReplicaId, R::RawCheckpoint),
    /// Upload a checkpoint.
    UploadCheckpoint(ReplicaId, CheckpointRef, R::Blob),
    /// Move the results of a run into the cache, build the report, and free the slot.
    StoreOutputs(ReplicaId, R::Job, R::RawOutputs),
    /// Upload the blobs of a report.
    UploadOutputs(ReplicaId, Vec<R::Blob>),
    /// Upload whichever of these blobs are cached, because the coordinator has lost them.
    Resupply(Vec<Digest>),
}

/// The inputs to download for a lease.
#[derive(Debug)]
pub struct Fetch<R: Resources> {
    /// The lease.
    pub replica: ReplicaId,
    /// The lease's job.
    pub job: R::Job,
    /// For a dependent unit, the digest of the inputs from its predecessors.
    pub inputs_digest: Option<Digest>,
    /// The predecessors' outputs, if they were included in the lease.
    pub inputs: Option<Vec<Output>>,
    /// The checkpoint to resume from.
    pub resume: Option<CheckpointRef>,
    /// A more advanced checkpoint from an earlier lease, preferred if it is still cached.
    pub retained: Option<CheckpointRef>,
}

/// The kind and subject of a pending task, without its data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Pending {
    LoadJob(JobId),
    FetchInputs(ReplicaId),
    StoreCheckpoint(ReplicaId),
    UploadCheckpoint(ReplicaId, CheckpointRef),
    StoreOutputs(ReplicaId),
    UploadOutputs(ReplicaId),
    Resupply,
}

impl Pending {
    pub(super) fn replica(self) -> Option<ReplicaId> {
        match self {
            Self::LoadJob(_) | Self::Resupply => None,
            Self::FetchInputs(replica)
            | Self::StoreCheckpoint(replica)
            | Self::UploadCheckpoint(replica, _)
            | Self::StoreOutputs(replica)
            | Self::UploadOutputs(replica) => Some(replica),
        }
    }

    pub(super) fn is_download(self) -> bool {
        matches!(self, Self::LoadJob(_) | Self::FetchInputs(_))
    }

    pub(super) fn saves_checkpoint_of(self, replica: ReplicaId) -> bool {
        matches!(self, Self::StoreCheckpoint(id) | Self::UploadCheckpoint(id, _) if id == replica)
    }
}

/// The actions that the driver has not taken yet, and the tasks that it has not finished.
#[derive(Debug)]
pub(super) struct ActionQueue<R: Resources> {
    queue: VecDeque<Action<R>>,
    pending: Vec<(TaskId, Pending)>,
    spawned: u64,
    persisted: u64,
}

impl<R: Resources> ActionQueue<R> {
    pub(super) fn new() -> Self {
        Self { queue: VecDeque::new(), pending: Vec::new(), spawned: 0, persisted: 0 }
    }

    pub(super) fn push(&mut self, action: Action<R>) {
        self.queue.push_back(action);
    }

    pub(super) fn pop(&mut self) -> Option<Action<R>> {
        self.queue.pop_front()
    }

    pub(super) fn persist(&mut self, change: Change) {
        self.persisted += 1;
        self.push(Action::Persist(change));
    }

    /// The number of the last change to the spool.
    pub(super) fn persisted(&self) -> u64 {
        self.persisted
    }

    pub(super) fn spawn(&mut self, task: Task<R>) {
        let pending = match &task {
            Task::LoadJob(job) => Pending::LoadJob(job.id),
            Task::FetchInputs(fetch) => Pending::FetchInputs(fetch.replica),
            Task::StoreCheckpoint(replica, _) => Pending::StoreCheckpoint(*replica),
            Task::UploadCheckpoint(replica, at, _) => Pending::UploadCheckpoint(*replica, *at),
            Task::StoreOutputs(replica, ..) => Pending::StoreOutputs(*replica),
            Task::UploadOutputs(replica, _) => Pending::UploadOutputs(*replica),
            ReuploadTask(_) => Pending::Resupply,
        };
        self.spawned += 1;
        self.pending.push((TaskId(self.spawned), pending));
        self.push(Action::Spawn(TaskId(self.spawned), task));
    }

    /// Removes a task that has finished; `None` if it was cancelled.
    pub(super) fn finish(&mut self, id: TaskId) -> Option<Pending> {
        let at = self.pending.iter().position(|(pending, _)| *pending == id)?;
        Some(self.pending.remove(at).1)
    }

    pub(super) fn cancel(&mut self, matches: impl Fn(Pending) -> bool) {
        let cancelled = self.pending.extract_if(.., |(_, task)| matches(*task));
        self.queue.extend(cancelled.map(|(id, _)| Action::Cancel(id)));
    }

    pub(super) fn count_pending(&self, matches: impl Fn(Pending) -> bool) -> usize {
        self.pending.iter().filter(|(_, task)| matches(*task)).count()
    }
}
