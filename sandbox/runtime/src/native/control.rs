//! The options of a run, and requests to it from other threads.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use super::events::RunEvent;
use super::warm::WarmImage;
use crate::monitor::Monitor;

/// Requests to a running guest from other threads. They are checked between steps.
#[derive(Debug, Default)]
pub struct Requests {
    checkpoint: AtomicBool,
    drain: AtomicBool,
    pub(crate) monitor: Arc<Monitor>,
}

impl Requests {
    /// Requests a checkpoint as soon as possible.
    pub fn checkpoint(&self) {
        self.checkpoint.store(true, Ordering::Relaxed);
    }

    /// Requests a *drain*: the run writes a checkpoint as soon as possible, and then stops.
    pub fn drain(&self) {
        self.drain.store(true, Ordering::Relaxed);
    }

    /// Whether a drain was requested.
    pub fn wants_drain(&self) -> bool {
        self.drain.load(Ordering::Relaxed)
    }

    /// Whether a checkpoint was requested since the last call.
    pub fn take_checkpoint(&self) -> bool {
        self.checkpoint.swap(false, Ordering::Relaxed)
    }
}

/// Where and how often checkpoints are written.
#[derive(Debug, Clone)]
pub struct CheckpointPlan {
    /// A folder that only this run uses. It holds the latest checkpoint.
    pub folder: PathBuf,
    /// The minimum wall-clock time between checkpoints. Large ones are written less often.
    pub interval: Duration,
}

/// A step at which to stop a step program.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Halt {
    /// The number of steps from the start of the unit.
    pub step: u64,
    /// If set, a checkpoint is written to this folder, which only this run may use.
    pub folder: Option<PathBuf>,
}

/// Options for controlling and observing a run.
#[derive(Default)]
pub struct Control {
    /// Requests from other threads.
    pub requests: Arc<Requests>,
    /// Enables checkpoints of a step program. If `None`, drain requests are ignored too.
    pub checkpoints: Option<CheckpointPlan>,
    /// A checkpoint to resume from.
    pub resume: Option<PathBuf>,
    /// An image to start from instead of warming up. Ignored if it is for another program or job.
    pub warm: Option<Arc<WarmImage>>,
    /// Whether to hash the final state of a step program.
    pub wants_state_hash: bool,
    /// Stops a step program at this step, unless it ends earlier.
    pub halt: Option<Halt>,
    /// Receives events, on the guest's thread.
    pub on_event: Option<Box<dyn FnMut(RunEvent) + Send>>,
}

impl std::fmt::Debug for Control {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Control")
            .field("checkpoints", &self.checkpoints)
            .field("resume", &self.resume)
            .field("halt", &self.halt)
            .finish_non_exhaustive()
    }
}
