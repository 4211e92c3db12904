//! When a step program is saved: between two steps, if it is time or someone asks.

use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::checkpoint::{self, CheckpointError, Checkpointed, Identity, Writing};
use crate::control::{CheckpointPlan, Requests, RunEvent};
use crate::instance::Running;
use crate::program::Program;

/// The average rate at which a run's checkpoints may fill the disk and the uplink.
const BYTES_PER_SECOND: u64 = 64 << 10;

/// However large checkpoints are, the interval grows by at most this factor.
const STRETCH_MAX: u32 = 20;

/// The time to wait after a checkpoint of `size_bytes`, if the owner asked for `configured`.
fn interval_after(configured: Duration, size_bytes: u64) -> Duration {
    let paced = Duration::from_secs(size_bytes / BYTES_PER_SECOND);
    paced.clamp(configured, configured.saturating_mul(STRETCH_MAX))
}

/// Saves one run. At most one checkpoint is being written at a time.
pub(super) struct Saver {
    plan: CheckpointPlan,
    requests: Arc<Requests>,
    identity: Identity,
    /// When the last checkpoint was begun or was on disk, or the run began.
    saved_at: Instant,
    interval: Duration,
    writing: Option<(Writing, Duration)>,
}

impl Saver {
    pub(super) fn new(plan: CheckpointPlan, requests: Arc<Requests>, identity: Identity) -> Self {
        let interval = plan.interval;
        Self { plan, requests, identity, saved_at: Instant::now(), interval, writing: None }
    }

    /// To be called after each step. Returns the checkpoint with which the run is to stop.
    pub(super) fn after_step(
        &mut self,
        program: &Program,
        running: &mut Running,
        step: u64,
    ) -> Result<Option<Checkpointed>, CheckpointError> {
        let is_waited_for = self.is_due() || self.requests.wants_drain();
        if self.writing.as_ref().is_some_and(|(writing, _)| is_waited_for || writing.is_finished())
        {
            self.finish(running)?;
        }
        if self.requests.wants_drain() {
            let folder = &self.plan.folder;
            return checkpoint::write(folder, &self.identity, program, running, step).map(Some);
        }
        // What was asked for during a write is a checkpoint of what came after it.
        if self.writing.is_none() && (self.requests.take_checkpoint() || self.is_due()) {
            self.begin(program, running, step)?;
        }
        Ok(None)
    }

    fn is_due(&self) -> bool {
        self.saved_at.elapsed() >= self.interval
    }

    fn begin(
        &mut self,
        program: &Program,
        running: &mut Running,
        step: u64,
    ) -> Result<(), CheckpointError> {
        let paused_at = Instant::now();
        self.saved_at = paused_at;
        let folder = self.plan.folder.clone();
        let failed = |error| CheckpointError::File { path: self.plan.folder.clone(), error };
        if let Some(copied) = checkpoint::copy(program, running, step).map_err(failed)? {
            let writing = Writing::begin(folder, self.identity, copied).map_err(failed)?;
            self.writing = Some((writing, paused_at.elapsed()));
            return Ok(());
        }
        let checkpointed = checkpoint::write(&folder, &self.identity, program, running, step)?;
        self.tell(running, checkpointed, paused_at.elapsed());
        Ok(())
    }

    /// Waits for the checkpoint that is being written, if there is one, and tells of it.
    pub(super) fn finish(&mut self, running: &mut Running) -> Result<(), CheckpointError> {
        let Some((writing, pause)) = self.writing.take() else { return Ok(()) };
        let paused_at = Instant::now();
        let checkpointed = writing.wait()?;
        self.tell(running, checkpointed, pause + paused_at.elapsed());
        Ok(())
    }

    fn tell(&mut self, running: &mut Running, checkpointed: Checkpointed, pause: Duration) {
        // Counted from the end, so that a slow disk does not take all the time there is.
        self.saved_at = Instant::now();
        self.interval = interval_after(self.plan.interval, checkpointed.size_bytes);
        let teller = running.store.data_mut().teller();
        teller.tell(RunEvent::Checkpointed { checkpointed, pause });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn interval_grows_with_checkpoint_size_up_to_a_bound() {
        let seconds = |bytes| interval_after(Duration::from_secs(30), bytes).as_secs();
        assert_eq!([0, 1 << 20, 16 << 20, 4 << 30].map(seconds), [30, 30, 256, 600]);
    }
}
