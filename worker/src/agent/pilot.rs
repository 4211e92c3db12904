//! Idle tracking for a *pilot*: a worker that a batch scheduler started, and that exits after the
//! `until_idle` period without work.

use manyhands_core::base::time::Span;
use manyhands_core::worker::pilot::Idleness;

use crate::clock;

#[derive(Debug, Default)]
pub(super) struct Pilot {
    idleness: Idleness,
    was_connected: bool,
    timed_out: bool,
}

impl Pilot {
    /// Restarts the idle timer at the first connection, since connecting is not waiting for work.
    pub(super) fn on_connected(&mut self) {
        if !std::mem::replace(&mut self.was_connected, true) {
            self.idleness = Idleness::default();
        }
    }

    /// Updates the idle timer, and returns whether it has reached `until_idle`.
    pub(super) fn has_timed_out(&mut self, has_work: bool, until_idle: Span) -> bool {
        let idle_for = self.idleness.look(!has_work, clock::uptime());
        self.timed_out = idle_for >= until_idle;
        if self.timed_out {
            tracing::info!(%idle_for, "exiting because there is no work");
        }
        self.timed_out
    }

    /// Whether the pilot timed out without ever reaching a coordinator.
    pub(super) const fn never_connected(&self) -> bool {
        self.timed_out && !self.was_connected
    }
}
