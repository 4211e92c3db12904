//! A project's background tasks, each tied to the job or replica that it works for.
//!
//! A cancelled task never delivers its result, even if it had finished already. So a result cannot
//! reach a later job or replica that reuses the number.

use std::collections::BTreeMap;

use manyhands_core::base::id::{JobId, ReplicaId};
use tokio::task::{AbortHandle, JoinSet};

use super::Done;

/// What a task does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Task {
    LoadJob(JobId),
    FetchInputs(ReplicaId),
    /// Stores or uploads a checkpoint.
    Checkpoint(ReplicaId),
    StoreOutputs(ReplicaId),
    UploadOutputs(ReplicaId),
    /// Uploads blobs that the coordinator has lost.
    Resupply,
}

impl Task {
    pub(super) fn replica(self) -> Option<ReplicaId> {
        match self {
            Self::LoadJob(_) | Self::Resupply => None,
            Self::FetchInputs(replica)
            | Self::Checkpoint(replica)
            | Self::StoreOutputs(replica)
            | Self::UploadOutputs(replica) => Some(replica),
        }
    }

    pub(super) fn is_download(self) -> bool {
        matches!(self, Self::LoadJob(_) | Self::FetchInputs(_))
    }

    pub(super) fn is_upload(self) -> bool {
        matches!(self, Self::UploadOutputs(_))
    }
}

#[derive(Debug, Default)]
pub(super) struct Tasks {
    set: JoinSet<(u64, Done)>,
    pending: BTreeMap<u64, (Task, AbortHandle)>,
    spawned: u64,
}

impl Tasks {
    pub(super) fn spawn(&mut self, task: Task, work: impl Future<Output = Done> + Send + 'static) {
        self.spawned += 1;
        let (number, work) = (self.spawned, Box::pin(work));
        let handle = self.set.spawn(async move { (number, work.await) });
        self.pending.insert(number, (task, handle));
    }

    pub(super) fn cancel(&mut self, matches: impl Fn(Task) -> bool) {
        for (_, (_, handle)) in self.pending.extract_if(.., |_, (task, _)| matches(*task)) {
            handle.abort();
        }
    }

    pub(super) fn count(&self, matches: impl Fn(Task) -> bool) -> usize {
        self.pending.values().filter(|(task, _)| matches(*task)).count()
    }

    pub(super) fn contains(&self, wanted: Task) -> bool {
        self.count(|task| task == wanted) > 0
    }

    pub(super) fn is_empty(&self) -> bool {
        self.pending.is_empty()
    }

    /// The next result; `None` if no task is left. Cancel-safe.
    pub(super) async fn next(&mut self) -> Option<Done> {
        loop {
            match self.set.join_next().await? {
                Ok((number, done)) if self.pending.remove(&number).is_some() => return Some(done),
                Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
                Ok(_) | Err(_) => {}
            }
        }
    }

    pub(super) async fn shutdown(&mut self) {
        self.set.shutdown().await;
    }
}
