//! The events that a run reports to its caller.

use std::time::{Duration, Instant};

use crate::checkpoint::Checkpointed;
use crate::preview::Preview;

/// The minimum time between progress events, and between previews.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

/// An event during a run.
#[derive(Debug, Clone)]
pub enum RunEvent {
    /// The guest is about to be called for the first time.
    Started {
        /// The number of steps that were completed before, if the run was resumed.
        step: u64,
    },
    /// The guest has made progress. Sent at most once a second.
    Progress {
        /// The progress that the guest last reported, in parts per million.
        ppm: u32,
        /// The number of completed steps.
        step: u64,
    },
    /// The guest has offered a picture of its state. Sent at most once a second.
    Preview(Preview),
    /// A checkpoint has been synced to disk.
    Checkpointed {
        /// The new checkpoint.
        checkpointed: Checkpointed,
        /// How long the guest was paused for the checkpoint.
        pause: Duration,
    },
}

/// Forwards events to the caller's callback, and rate-limits progress and previews.
pub(super) struct EventSink {
    on_event: Option<Box<dyn FnMut(RunEvent) + Send>>,
    last_progress_at: Instant,
    last_preview_at: Option<Instant>,
    /// The number of completed steps.
    pub(super) step: u64,
}

impl EventSink {
    pub(super) fn new(on_event: Option<Box<dyn FnMut(RunEvent) + Send>>) -> Self {
        Self { on_event, last_progress_at: Instant::now(), last_preview_at: None, step: 0 }
    }

    pub(super) fn emit(&mut self, event: RunEvent) {
        if let Some(on_event) = &mut self.on_event {
            on_event(event);
        }
    }

    pub(super) fn emit_preview(&mut self, preview: Preview) {
        if self.last_preview_at.is_none_or(|at| at.elapsed() >= PROGRESS_INTERVAL) {
            self.last_preview_at = Some(Instant::now());
            self.emit(RunEvent::Preview(preview));
        }
    }

    pub(super) fn emit_progress(&mut self, ppm: u32) {
        if self.last_progress_at.elapsed() >= PROGRESS_INTERVAL {
            self.last_progress_at = Instant::now();
            self.emit(RunEvent::Progress { ppm, step: self.step });
        }
    }
}
