//! Checkpoints a step program between steps, periodically or on request.
//!
//! The guest is normally paused only while its state is copied. Hashing, compressing and writing
//! take several times as long, and run on a background thread. The resulting file is the same as
//! with a synchronous write, which is used for large states and before the run stops.

use std::io;
use std::sync::Arc;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use super::control::{CheckpointPlan, Requests};
use super::events::RunEvent;
use super::instance::GuestInstance;
use crate::checkpoint::{CheckpointError, Checkpointed, Identity, file};
use crate::codec::Encoder;

/// The average rate at which a run's checkpoints may use the disk and the uplink.
const BYTES_PER_SECOND: u64 = 64 << 10;
/// The maximum factor by which large checkpoints lengthen the interval.
const INTERVAL_FACTOR_MAX: u32 = 20;
/// The largest state that is copied. The volunteer's memory budget covers the guest, but not a
/// second copy of arbitrary size.
const COPY_BYTES_MAX: u64 = 256 << 20;
/// An estimate of the state other than memory and files: globals, log and metadata.
const OVERHEAD_BYTES: u64 = 1 << 20;

/// The time to wait after a checkpoint of `size_bytes`.
fn interval_after(configured: Duration, size_bytes: u64) -> Duration {
    let rate_limited = Duration::from_secs(size_bytes / BYTES_PER_SECOND);
    rate_limited.clamp(configured, configured.saturating_mul(INTERVAL_FACTOR_MAX))
}

type WriterThread = JoinHandle<Result<Checkpointed, CheckpointError>>;

/// Writes the checkpoints of one run, one at a time.
pub(super) struct Checkpointer {
    plan: CheckpointPlan,
    requests: Arc<Requests>,
    identity: Identity,
    /// When the last checkpoint started or completed; initially the start of the run.
    saved_at: Instant,
    interval: Duration,
    /// The background write in progress, and how long the guest was paused for it.
    writer: Option<(WriterThread, Duration)>,
}

impl Checkpointer {
    pub(super) fn new(plan: CheckpointPlan, requests: Arc<Requests>, identity: Identity) -> Self {
        let interval = plan.interval;
        Self { plan, requests, identity, saved_at: Instant::now(), interval, writer: None }
    }

    /// Must be called after each step. Returns the final checkpoint if the run was asked to
    /// checkpoint and stop (*drain*).
    pub(super) fn after_step(
        &mut self,
        guest: &mut GuestInstance<'_>,
        step: u64,
    ) -> Result<Option<Checkpointed>, CheckpointError> {
        let must_wait = self.is_due() || self.requests.wants_drain();
        if self.writer.as_ref().is_some_and(|(writer, _)| must_wait || writer.is_finished()) {
            self.join_writer(guest)?;
        }
        if self.requests.wants_drain() {
            return guest.write_checkpoint(&self.plan.folder, &self.identity, step).map(Some);
        }
        // A request that arrives during a write stays pending, so that it gets a newer state.
        if self.writer.is_none() && (self.requests.take_checkpoint() || self.is_due()) {
            self.start(guest, step)?;
        }
        Ok(None)
    }

    fn is_due(&self) -> bool {
        self.saved_at.elapsed() >= self.interval
    }

    fn start(&mut self, guest: &mut GuestInstance<'_>, step: u64) -> Result<(), CheckpointError> {
        let paused_at = Instant::now();
        self.saved_at = paused_at;
        let (folder, identity) = (self.plan.folder.clone(), self.identity);
        let io_error = |error| CheckpointError::File { path: self.plan.folder.clone(), error };
        if let Some(state) = copy_state(guest, step).map_err(io_error)? {
            let write = move || file::write(&folder, &identity, step, |w| w.0.write_all(&state));
            let writer = thread::Builder::new().name("checkpoint".to_owned()).spawn(write);
            self.writer = Some((writer.map_err(io_error)?, paused_at.elapsed()));
        } else {
            let checkpoint = guest.write_checkpoint(&folder, &identity, step)?;
            self.complete(guest, checkpoint, paused_at.elapsed());
        }
        Ok(())
    }

    /// Waits for the background write, if any, and reports its checkpoint.
    pub(super) fn join_writer(
        &mut self,
        guest: &mut GuestInstance<'_>,
    ) -> Result<(), CheckpointError> {
        let Some((writer, pause)) = self.writer.take() else { return Ok(()) };
        let paused_at = Instant::now();
        let (path, error) = (self.plan.folder.clone(), io::Error::other("the writer panicked"));
        let checkpoint =
            writer.join().map_err(|_panic| CheckpointError::File { path, error })??;
        self.complete(guest, checkpoint, pause + paused_at.elapsed());
        Ok(())
    }

    fn complete(&mut self, guest: &mut GuestInstance<'_>, file: Checkpointed, pause: Duration) {
        // The interval starts now, so that a slow disk cannot starve the guest.
        self.saved_at = Instant::now();
        self.interval = interval_after(self.plan.interval, file.size_bytes);
        guest.store.data_mut().events.emit(RunEvent::Checkpointed { checkpointed: file, pause });
    }
}

/// Copies the canonical state. Returns `None` if it is too large, or cannot be allocated.
fn copy_state(guest: &mut GuestInstance<'_>, step: u64) -> io::Result<Option<Vec<u8>>> {
    let memory_bytes = guest.memory.data_size(&guest.store) as u64;
    let size = memory_bytes + guest.store.data().host.files.stored_bytes;
    let mut state = Vec::new();
    // The OS commits only the pages that are written, so zeroed guest memory costs nothing.
    let capacity = usize::try_from(size + OVERHEAD_BYTES).unwrap_or(usize::MAX);
    if size > COPY_BYTES_MAX || state.try_reserve_exact(capacity).is_err() {
        return Ok(None);
    }
    guest.encode(&mut Encoder(&mut state), step)?;
    Ok(Some(state))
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
