//! Uploads cached blobs that the coordinator has lost.

use manyhands_core::base::limits::BATCH_MAX;
use manyhands_proto::{convert, v1};

use super::{Done, Task, Turn};
use crate::cache;

impl Turn<'_> {
    /// Ignores the request if it cannot be served now: the coordinator repeats it.
    pub(super) fn on_lost_blobs(&mut self, lost: v1::LostBlobs) {
        let Some(coordinator) = &self.project.coordinator else { return };
        if self.project.tasks.contains(Task::Resupply)
            || self.machine.draining.is_some()
            || self.machine.governing.decision.no_network.is_some()
        {
            return;
        }
        let (channel, cache) = (coordinator.channel.clone(), self.project.cache.clone());
        self.project.tasks.spawn(Task::Resupply, async move {
            for digest in lost.digests.iter().take(BATCH_MAX) {
                let Ok(digest) = convert::digest("digests", digest) else { continue };
                if let Ok(Some(pin)) = cache.get(digest).await
                    && let Err(error) = cache::upload(&channel, &pin).await
                {
                    tracing::debug!(%digest, %error, "cannot upload a lost blob");
                }
            }
            Done::Resupplied
        });
    }
}
