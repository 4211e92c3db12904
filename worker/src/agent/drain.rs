//! Stopping in good order: programs save their state, reports are handed in, and what is unfinished
//! goes back to the coordinator with its checkpoint, so that another host can go on at once.
//!
//! Nothing of this is needed for safety. If the time runs out, or the coordinator is away, leases and
//! reports stay in the spool for the next start.

use manyhands_core::base::time::Span;
use manyhands_core::worker::governor::Wish;
use manyhands_core::worker::protocol::Event;
use tokio::time::Instant;

use super::Agent;
use super::governor::Pace;
use super::project::Project;
use crate::clock;

/// A drain under way.
#[derive(Clone, Copy, Debug)]
pub(super) struct Drain {
    /// Programs that have not ended by then are killed.
    kill_at: Instant,
    killed: bool,
    /// Whatever was not handed in by then is left for the next start.
    end_at: Instant,
}

impl Agent {
    /// Begins to drain.
    pub(super) fn drain(&mut self) {
        if self.machine.draining.is_some() {
            return;
        }
        let (now, grace) = (Instant::now(), self.machine.config.drain_grace);
        let half = clock::duration(Span(grace.0 / 2));
        let end_at = now + clock::duration(grace);
        tracing::info!(%grace, "draining");
        self.machine.draining = Some(Drain { kill_at: now + half, killed: false, end_at });
        for (slot, assignment) in self.machine.assignments.iter().enumerate() {
            if assignment.is_some() {
                self.machine.pool.pace(slot, Pace::FULL);
                self.machine.pool.drain(slot);
            }
        }
        self.projects.iter_mut().for_each(|project| project.handle(Event::Drain));
    }

    /// Whether there is nothing left to wait for.
    pub(super) fn is_drained(&self) -> bool {
        let Some(drain) = self.machine.draining else { return false };
        if Instant::now() >= drain.end_at {
            tracing::warn!("the time to drain is over: the rest is kept for the next start");
            return true;
        }
        let is_idle = self.machine.assignments.iter().all(Option::is_none);
        is_idle && self.projects.iter().all(|project| self.has_handed_in(project))
    }

    fn has_handed_in(&self, project: &Project) -> bool {
        // Without a coordinator, the next process delivers the rest.
        let is_kept = project.connection.attached.is_none() && !self.is_pilot();
        project.protocol.is_quiescent() && (project.protocol.is_delivered() || is_kept)
    }

    /// When a drain has to go on by itself.
    pub(super) fn drain_wakes_at(&self) -> Option<Instant> {
        self.machine.draining.map(|drain| if drain.killed { drain.end_at } else { drain.kill_at })
    }

    /// Ends the worker once it has nothing left, if its owner wants so.
    pub(super) fn end_if_finished(&mut self) {
        let is_wanted = self.machine.governing.wished() == Wish::Finish;
        if is_wanted && self.projects.iter().all(Project::is_empty) {
            self.machine.governing.has_finished();
            self.drain();
        }
    }

    /// Kills what did not end in its half of the time.
    pub(super) fn kill_late(&mut self) {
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
