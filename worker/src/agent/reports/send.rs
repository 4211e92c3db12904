//! From disk to coordinator: first a report's blobs, then the report, until it is acknowledged.

use manyhands_core::base::id::ReplicaId;
use manyhands_proto::v1::worker_message::Message;
use manyhands_proto::{statement, v1};

use super::build::{self, Ending};
use crate::WorkerError;
use crate::agent::{Done, Task, Turn};
use crate::cache::{self, UploadError};

/// Reports and checkpoints whose blobs are uploaded at the same time.
const UPLOADS_MAX: usize = 2;

impl Turn<'_> {
    pub(in crate::agent) fn start_uploads(&mut self) {
        let Some(coordinator) = &self.project.coordinator else { return };
        if self.machine.governing.decision.no_network.is_some() {
            return;
        }
        while self.project.tasks.count(Task::is_upload) < UPLOADS_MAX
            && self.project.upload_pause.is_over()
            && let Some((replica, ending)) = self.project.uploads.pop_front()
        {
            let channel = coordinator.channel.clone();
            self.project.tasks.spawn(Task::UploadOutputs(replica), async move {
                let uploaded = cache::upload_all(&channel, &ending.blobs).await;
                Done::Uploaded(replica, ending, uploaded)
            });
        }
    }

    pub(in crate::agent) fn on_uploaded(
        &mut self,
        replica: ReplicaId,
        ending: Ending,
        uploaded: Result<(), UploadError>,
    ) {
        match uploaded {
            Ok(()) => {
                self.project.upload_pause.end();
                self.project.outbox.push(replica, ending.report);
            }
            Err(UploadError::Interrupted) => {
                self.project.upload_pause.begin();
                self.project.uploads.push_back((replica, ending));
            }
            Err(error @ (UploadError::Refused(_) | UploadError::Unreadable(_))) => {
                self.project.cache.invalidate();
                let message = format!("cannot upload an output: {error}");
                self.machine.record_error(&message);
                self.project.outbox.push(replica, build::host_error(replica, message));
            }
        }
    }

    pub(in crate::agent) fn send_reports(&mut self) {
        while self.can_say() {
            let Some(mut reports) = self.project.outbox.next() else { return };
            statement::sign(&self.project.identity, &mut reports);
            self.say(Message::Reports(reports));
        }
    }

    pub(in crate::agent) async fn on_acknowledged(
        &mut self,
        acknowledged: v1::Acknowledged,
    ) -> Result<(), WorkerError> {
        let mut still_leased = Vec::new();
        for refused in acknowledged.refused {
            let replica = refused.replica.and_then(|replica| ReplicaId::try_from(replica).ok());
            tracing::warn!(?replica, reason = refused.reason, "a report was refused");
            still_leased
                .extend(replica.filter(|replica| self.project.board.is_confirmed(*replica)));
        }
        let settled = self.project.outbox.acknowledged(acknowledged.batch);
        self.tell_acknowledged(settled.len(), acknowledged.credit_micro);
        for replica in settled {
            self.settle(replica).await?;
            // A restore lost the report's outputs or its job. The unit need not wait for expiry.
            if still_leased.contains(&replica) {
                self.return_unheld(replica);
            }
        }
        self.project.cache.trim();
        Ok(())
    }
}
