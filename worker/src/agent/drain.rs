//! Graceful shutdown. Programs checkpoint, reports are delivered, and unfinished leases are
//! returned with their checkpoints so that other hosts can resume them immediately.
//!
//! Safety does not depend on a drain. If the grace period expires or the coordinator is
//! unreachable, leases and reports stay in the spool for the next start.

use manyhands_core::base::time::Span;
use manyhands_core::worker::governor::ControlCommand;
use manyhands_core::worker::protocol::Event;
use tokio::time::Instant;

use super::machine::{Drain, Machine};
use super::project::Project;
use super::state::Agent;
use super::throttle::DutyCycle;
use crate::clock;

impl Agent {
    /// Starts a drain, unless one is in progress.
    pub(super) fn drain(&mut self) {
        if self.machine.draining.is_some() {
            return;
        }
        let (now, grace) = (Instant::now(), self.machine.config.drain_grace);
        let half = clock::duration(Span(grace.0 / 2));
        let end_at = now + clock::duration(grace);
        tracing::info!(%grace, "saving running units and reporting finished ones before shutdown");
        self.machine.draining = Some(Drain { kill_at: now + half, killed: false, end_at });
        for (slot, assignment) in self.machine.assignments.iter().enumerate() {
            if assignment.is_some() {
                self.machine.pool.throttle(slot, DutyCycle::FULL);
                self.machine.pool.drain(slot);
            }
        }
        self.projects.iter_mut().for_each(|project| project.handle(Event::Drain));
    }

    /// Whether the drain has completed or timed out.
    pub(super) fn is_drained(&self) -> bool {
        let Some(drain) = self.machine.draining else { return false };
        if Instant::now() >= drain.end_at {
            tracing::warn!("shutdown timed out; the remaining work is saved for the next start");
            return true;
        }
        let is_idle = self.machine.assignments.iter().all(Option::is_none);
        is_idle && self.projects.iter().all(|project| self.has_delivered(project))
    }

    fn has_delivered(&self, project: &Project) -> bool {
        // Without a coordinator, the next process delivers the rest. A worker with `until_idle`
        // waits instead, because its batch scheduler may delete the data folder on exit.
        let can_defer =
            project.connection.attached.is_none() && self.machine.config.until_idle.is_none();
        project.protocol.is_quiescent() && (project.protocol.is_delivered() || can_defer)
    }

    /// The drain's next deadline.
    pub(super) fn drain_wakes_at(&self) -> Option<Instant> {
        self.machine.draining.map(|drain| if drain.killed { drain.end_at } else { drain.kill_at })
    }

    /// After the owner's `finish` command, starts a drain once no work is left.
    pub(super) fn drain_if_finished(&mut self) {
        let is_finishing = self.machine.governor.owner_command() == ControlCommand::Finish;
        if is_finishing && self.projects.iter().all(Project::is_empty) {
            self.machine.governor.clear_saved_command();
            self.drain();
        }
    }

    /// Starts a drain once there has been no work for the `until_idle` period.
    pub(super) fn drain_if_idle(&mut self) {
        let Machine { config, draining: None, .. } = &self.machine else { return };
        let Some(until_idle) = config.until_idle else { return };
        let has_work = self.machine.busy_slots() > 0 || self.projects.iter().any(Project::has_work);
        if self.machine.pilot.has_timed_out(has_work, until_idle) {
            self.drain();
        }
    }

    /// Kills the runs that are still active after half of the grace period.
    pub(super) fn kill_overdue_runs(&mut self) {
        let Some(drain) = &mut self.machine.draining else { return };
        if drain.killed || Instant::now() < drain.kill_at {
            return;
        }
        drain.killed = true;
        for (slot, assignment) in self.machine.assignments.iter().enumerate() {
            if assignment.is_some() {
                self.machine.pool.kill(slot);
            }
        }
    }
}
