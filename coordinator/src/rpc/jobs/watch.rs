//! A job's changes, newest only.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::select_all;
use futures_util::stream::{self, Stream};
use manyhands_core::base::id::JobId;
use manyhands_proto::v1;
use tokio::sync::broadcast::{self, error::RecvError};
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};
use tonic::Status;

use super::{job, view};
use crate::rpc::Shared;

/// The least time between two changes that a watcher is told of; a job may change with every
/// commit. The first change and the job's end are not held back.
const PACE: Duration = Duration::from_millis(200);

/// So often a person is told although no unit has ended: what is to be expected of the job may have changed.
const AT_LEAST_EVERY: Duration = Duration::from_secs(10);

/// Where a watcher is.
enum Step {
    First,
    /// The next message is due no earlier than this, unless the job ends.
    Next(Instant),
    Ended,
}

struct Watcher {
    shared: Arc<Shared>,
    id: JobId,
    /// Of the job, then of the other stages of its workflow.
    changes: Vec<watch::Receiver<()>>,
    ends: broadcast::Receiver<JobId>,
    step: Step,
}

/// The job now, then after changes, until it has ended or the coordinator stops.
pub(super) fn stream(
    shared: Arc<Shared>,
    id: JobId,
    changes: watch::Receiver<()>,
) -> impl Stream<Item = Result<v1::Job, Status>> {
    let ends = shared.hub.ended();
    stream::try_unfold(
        Watcher { shared, id, changes: vec![changes], ends, step: Step::First },
        Watcher::next,
    )
}

impl Watcher {
    async fn next(mut self) -> Result<Option<(v1::Job, Self)>, Status> {
        let pace = match self.step {
            Step::First => Duration::ZERO,
            Step::Next(due) => {
                let changes = self.changes.iter_mut().map(|it| Box::pin(it.changed()));
                tokio::select! {
                    (changed, ..) = select_all(changes) => if changed.is_err() { return Ok(None) },
                    () = tokio::time::sleep(AT_LEAST_EVERY) => {}
                    () = self.shared.draining.cancelled() => return Err(stopping()),
                }
                if due > Instant::now() {
                    timeout_at(due, self.job_end()).await.unwrap_or_default();
                }
                PACE
            }
            Step::Ended => return Ok(None),
        };
        // Marked as seen before it is read, so that a change meanwhile is not missed.
        self.changes.truncate(1);
        self.changes[0].mark_unchanged();
        let job = job(&self.shared, self.id).await?;
        self.changes.extend(job.workflow.stages.iter().map(|stage| self.shared.hub.watch(*stage)));
        let message = view::message(&self.shared, job).await?;
        let has_ended = message.stages.iter().chain([&message]).all(|it| it.ended_at_ms.is_some());
        self.step = if has_ended { Step::Ended } else { Step::Next(Instant::now() + pace) };
        Ok(Some((message, self)))
    }

    /// Waits for the job's end. It may miss it if many jobs end at once.
    async fn job_end(&mut self) {
        loop {
            match self.ends.recv().await {
                Ok(ended) if ended == self.id => return,
                Ok(_) | Err(RecvError::Lagged(_)) => {}
                Err(RecvError::Closed) => return,
            }
        }
    }
}

fn stopping() -> Status {
    Status::unavailable("the coordinator is stopping: watch again when it is back")
}
