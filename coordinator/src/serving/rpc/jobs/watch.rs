//! Streams a job's state to a watcher, coalescing rapid changes.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::select_all;
use futures_util::stream::{self, Stream};
use manyhands_core::base::id::JobId;
use manyhands_proto::v1;
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::{broadcast, watch};
use tokio::time::{Instant, timeout_at};
use tonic::Status;

use super::view;
use crate::shared::Shared;

/// The minimum time between two updates, since a job may change with every commit. The first change
/// and the job's end are sent at once.
const INTERVAL_MIN: Duration = Duration::from_millis(200);

/// The maximum time between two updates, since the forecast may change even if no unit ends.
const INTERVAL_MAX: Duration = Duration::from_secs(10);

enum Step {
    First,
    /// The next message is due no earlier than this, unless the job ends.
    Next(Instant),
    Ended,
}

struct Watcher {
    shared: Arc<Shared>,
    id: JobId,
    /// Change notifications for the job, then for the other stages of its workflow.
    changes: Vec<watch::Receiver<()>>,
    /// The stages that the last message had.
    stages: Vec<JobId>,
    ends: broadcast::Receiver<JobId>,
    step: Step,
}

/// Yields the job now and after each change, until it ends or the coordinator stops.
pub(super) fn stream(
    shared: Arc<Shared>,
    id: JobId,
    changes: watch::Receiver<()>,
) -> impl Stream<Item = Result<v1::Job, Status>> {
    let ends = shared.hub.ended();
    let watcher =
        Watcher { shared, id, changes: vec![changes], stages: Vec::new(), ends, step: Step::First };
    stream::try_unfold(watcher, Watcher::next)
}

impl Watcher {
    async fn next(mut self) -> Result<Option<(v1::Job, Self)>, Status> {
        let delay = match self.step {
            Step::First => Duration::ZERO,
            Step::Next(due) => {
                let changes = self.changes.iter_mut().map(|change| Box::pin(change.changed()));
                tokio::select! {
                    (result, ..) = select_all(changes) => if result.is_err() { return Ok(None) },
                    () = tokio::time::sleep(INTERVAL_MAX) => {}
                    () = self.shared.draining.cancelled() => return Err(stopping()),
                }
                if due > Instant::now() {
                    timeout_at(due, self.job_end()).await.unwrap_or_default();
                }
                INTERVAL_MIN
            }
            Step::Ended => return Ok(None),
        };
        // Marked as seen before it is read, so that a change meanwhile is not missed.
        self.changes.truncate(1);
        self.changes[0].mark_unchanged();
        let job = self.shared.job(self.id).await?;
        let stages = job.workflow.stages.iter().chain(&self.stages);
        let watched: BTreeSet<JobId> = stages.copied().collect();
        self.changes.extend(watched.iter().map(|stage| self.shared.hub.watch(*stage)));
        let message = view::message(&self.shared, job).await?;
        self.stages = message.stages.iter().map(|stage| JobId(stage.id)).collect();
        // A new expansion may have changed before it was watched.
        if !self.stages.iter().all(|stage| watched.contains(stage)) {
            self.changes[0].mark_changed();
        }
        let stages = if message.is_header { &[] } else { message.stages.as_slice() };
        let has_ended = stages.iter().chain([&message]).all(|stage| stage.ended_at_ms.is_some());
        self.step = if has_ended { Step::Ended } else { Step::Next(Instant::now() + delay) };
        Ok(Some((message, self)))
    }

    /// Waits for the job's end. The event may be missed if many jobs end at once.
    async fn job_end(&mut self) {
        loop {
            match self.ends.recv().await {
                Ok(id) if id == self.id => return,
                Ok(_) | Err(RecvError::Lagged(_)) => {}
                Err(RecvError::Closed) => return,
            }
        }
    }
}

fn stopping() -> Status {
    Status::unavailable("the coordinator is stopping: watch the job again after the restart")
}
