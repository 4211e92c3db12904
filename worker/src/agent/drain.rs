//! Stops a project gracefully, or all of them at a shutdown. Programs checkpoint, reports are
//! delivered, and unfinished leases are returned with their checkpoints so that other hosts can
//! resume them immediately.
//!
//! Safety does not depend on a drain. If the grace period expires or the coordinator is
//! unreachable, leases and reports stay in the spool for the next start.

use manyhands_core::base::time::Span;
use manyhands_core::worker::governor::ControlCommand;
use manyhands_core::worker::protocol::Event;
use tokio::time::Instant;

use super::machine::{Machine, ProjectIndex};
use super::project::{Drain, Project};
use super::state::Agent;
use super::throttle::DutyCycle;
use crate::clock;

impl Agent {
    /// Starts the shutdown, unless it is in progress.
    pub(super) fn drain(&mut self) {
        if !std::mem::replace(&mut self.machine.is_draining, true) {
            let grace = self.machine.config.drain_grace;
            tracing::info!(%grace, "saving running units and reporting finished ones");
            self.indices().into_iter().for_each(|index| self.drain_project(index));
        }
    }

    /// Starts a project's drain, unless it is in progress.
    pub(super) fn drain_project(&mut self, index: ProjectIndex) {
        let Some(project) = self.projects.get_mut(&index).filter(|it| it.drain.is_none()) else {
            return;
        };
        let (now, grace) = (Instant::now(), self.machine.config.drain_grace);
        let kill_at = Some(now + clock::duration(Span(grace.0 / 2)));
        project.drain = Some(Drain { kill_at, end_at: now + clock::duration(grace) });
        for slot in self.machine.slots_of(index) {
            self.machine.pool.throttle(slot, DutyCycle::FULL);
            self.machine.pool.drain(slot);
        }
        project.handle(Event::Drain);
    }

    /// Whether the shutdown has completed or timed out.
    pub(super) fn is_shut_down(&self) -> bool {
        self.machine.is_draining && self.projects.values().all(|it| self.is_drained(it))
    }

    /// Whether a project's drain has completed or timed out.
    pub(super) fn is_drained(&self, project: &Project) -> bool {
        let Some(drain) = project.drain else { return false };
        if Instant::now() >= drain.end_at {
            tracing::warn!("shutdown timed out; the remaining work is saved for the next start");
            return true;
        }
        // Without a coordinator, the next process delivers the rest. A worker with `until_idle`
        // waits instead, because its batch scheduler may delete the data folder on exit.
        let can_defer =
            project.connection.attached.is_none() && self.machine.config.until_idle.is_none();
        self.machine.slots_of(project.index).is_empty()
            && project.protocol.is_quiescent()
            && (project.protocol.is_delivered() || can_defer)
    }

    /// The next deadline of any drain.
    pub(super) fn drain_wakes_at(&self) -> Option<Instant> {
        let drains = self.projects.values().filter_map(|project| project.drain);
        let deadlines = drains.map(|drain| drain.kill_at.unwrap_or(drain.end_at));
        // At a shutdown, a project whose drain has timed out waits for the others.
        deadlines.filter(|at| !self.machine.is_draining || *at > Instant::now()).min()
    }

    /// After the owner's `finish` command, starts the shutdown once no work is left.
    pub(super) fn drain_if_finished(&mut self) {
        let is_finishing = self.machine.governor.owner_command() == ControlCommand::Finish;
        if is_finishing && self.projects.values().all(Project::is_empty) {
            self.machine.governor.clear_saved_command();
            self.drain();
        }
    }

    /// Starts the shutdown once there has been no work for the `until_idle` period.
    pub(super) fn drain_if_idle(&mut self) {
        let Machine { config, is_draining: false, .. } = &self.machine else { return };
        let Some(until_idle) = config.until_idle else { return };
        let has_work =
            self.machine.busy_slots() > 0 || self.projects.values().any(Project::has_work);
        if self.machine.pilot.has_timed_out(has_work, until_idle) {
            self.drain();
        }
    }

    /// Kills the runs that are still active after half of their project's grace period.
    pub(super) fn kill_overdue_runs(&mut self) {
        for Project { index, drain, .. } in self.projects.values_mut() {
            let is_due = |at: &mut Instant| Instant::now() >= *at;
            if drain.as_mut().and_then(|drain| drain.kill_at.take_if(is_due)).is_some() {
                self.machine.slots_of(*index).into_iter().for_each(|it| self.machine.pool.kill(it));
            }
        }
    }
}
