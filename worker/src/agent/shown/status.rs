//! Showing what this worker does.

use manyhands_core::worker::governor::Decision;
use manyhands_core::worker::protocol::Phase;

use crate::agent::Agent;
use crate::agent::machine::{Assignment, ProjectIndex};
use crate::agent::project::Project;
use crate::control::{CoordinatorStatus, Governed, Running};

impl Agent {
    /// Tells whoever watches, if something changed.
    pub(in crate::agent) fn tell_status(&self) {
        let draining = self.machine.draining.is_some();
        let open: usize =
            self.projects.iter().map(|project| project.protocol.leases().open()).sum();
        let waiting = open.saturating_sub(self.machine.busy());
        self.machine.status.send_if_modified(|status| {
            let mut changed = status.draining != draining;
            (status.draining, status.waiting) = (draining, waiting);
            status.coordinators.resize_with(self.projects.len(), Default::default);
            for (shown, project) in status.coordinators.iter_mut().zip(&self.projects) {
                changed |= tell_coordinator(shown, project);
            }
            status.slots.resize(self.machine.assignments.len(), None);
            for (slot, shown) in status.slots.iter_mut().enumerate() {
                changed |= self.tell_slot(slot, shown);
            }
            changed | self.tell_governed(&mut status.governed)
        });
    }

    /// Tells what a slot does; whether that is something else than before.
    fn tell_slot(&self, slot: usize, shown: &mut Option<Running>) -> bool {
        let assignment = self.machine.assignments[slot];
        let is_same = |assignment: Assignment, shown: &Running| {
            assignment.is_of(ProjectIndex(shown.project), shown.replica)
        };
        match (shown.as_mut(), assignment) {
            // After most events it is only a little further.
            (Some(shown), Some(assignment)) if is_same(assignment, shown) => {
                let held =
                    self.projects[assignment.project.0].protocol.leases().get(assignment.replica);
                let progress_ppm = held.map_or(0, |held| held.progress_ppm);
                let now = (progress_ppm, self.machine.governing.is_held(slot));
                let changed = (shown.progress_ppm, shown.stopped) != now;
                (shown.progress_ppm, shown.stopped) = now;
                changed
            }
            (None, None) => false,
            _ => {
                *shown = self.running(slot);
                true
            }
        }
    }

    /// Tells what may run; the sentence only when that is something else, since it may tell seconds.
    fn tell_governed(&self, shown: &mut Governed) -> bool {
        let Decision { slots, reason, .. } = &self.machine.governing.decision;
        let is_same = (shown.slots, &shown.reason) == (*slots, reason);
        if is_same && !shown.sentence.is_empty() {
            return false;
        }
        let sentence = self.machine.governing.governor().explain();
        *shown = Governed { slots: *slots, reason: reason.clone(), sentence };
        true
    }

    /// What a slot computes.
    fn running(&self, slot: usize) -> Option<Running> {
        let Assignment { project, replica, .. } = self.machine.assignments[slot]?;
        let held = self.projects[project.0].protocol.leases().get(replica)?;
        let job = held.job.as_ref()?.manifest.draft().name.clone();
        let (progress_ppm, stopped) = (held.progress_ppm, self.machine.governing.is_held(slot));
        let running = Running { project: project.0, replica, job, progress_ppm, stopped };
        (held.phase == Phase::Running).then_some(running)
    }
}

/// Tells of a project's coordinator; whether that is something else than before.
fn tell_coordinator(shown: &mut CoordinatorStatus, project: &Project) -> bool {
    let found = project.connection.attached.as_ref();
    let now = CoordinatorStatus {
        connected: found.is_some(),
        place: found.map_or_else(|| shown.place.clone(), |found| found.endpoint.to_string()),
        refused: project.connection.refused.clone(),
        away: project.connection.away.clone(),
    };
    let changed = *shown != now;
    *shown = now;
    changed
}
