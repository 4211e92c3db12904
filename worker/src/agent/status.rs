//! Updates the [`Status`](crate::control::Status) that the worker's own process watches.

use manyhands_core::worker::governor::Decision;
use manyhands_core::worker::protocol::Phase;

use super::machine::{Assignment, ProjectIndex, SlotMode};
use super::member::Member;
use super::project::Project;
use super::state::Agent;
use crate::control::{CoordinatorStatus, GovernorStatus, Running};

impl Agent {
    /// Updates the status, and notifies watchers if it changed.
    pub(super) fn publish_status(&self) {
        let draining = self.machine.is_draining;
        let open: usize =
            self.projects.values().map(|project| project.protocol.leases().open()).sum();
        let waiting = open.saturating_sub(self.machine.busy_slots());
        self.machine.status.send_if_modified(|status| {
            let mut changed = status.draining != draining;
            (status.draining, status.waiting) = (draining, waiting);
            status.coordinators.resize_with(self.members.len(), Default::default);
            for (index, (entry, member)) in
                status.coordinators.iter_mut().zip(&self.members).enumerate()
            {
                changed |=
                    update_coordinator(entry, member, self.projects.get(&ProjectIndex(index)));
            }
            status.slots.resize(self.machine.assignments.len(), None);
            for (slot, entry) in status.slots.iter_mut().enumerate() {
                changed |= self.update_slot(slot, entry);
            }
            changed | self.update_governor(status.governor_mut())
        });
    }

    /// Updates a slot's status. Returns whether it changed.
    fn update_slot(&self, slot: usize, entry: &mut Option<Running>) -> bool {
        let assignment = self.machine.assignments[slot];
        let is_same = |assignment: Assignment, entry: &Running| {
            assignment.belongs_to(ProjectIndex(entry.project), entry.replica)
        };
        match (entry.as_mut(), assignment) {
            // Most events only advance the progress.
            (Some(entry), Some(assignment)) if is_same(assignment, entry) => {
                let project = self.projects.get(&assignment.project);
                let lease = project.and_then(|it| it.protocol.leases().get(assignment.replica));
                let progress_ppm =
                    lease.map_or(0, |it| it.estimated_ppm(it.cpu).unwrap_or(it.progress_ppm));
                let current = (progress_ppm, self.machine.modes[slot] != SlotMode::Running);
                let changed = (entry.progress_ppm, entry.stopped) != current;
                (entry.progress_ppm, entry.stopped) = current;
                changed
            }
            (None, None) => false,
            _ => {
                *entry = self.running_replica(slot);
                true
            }
        }
    }

    /// Updates the governor's status if the slot count or the reason changed, and returns whether
    /// it did. The sentence alone does not count, because it may contain a countdown.
    fn update_governor(&self, entry: &mut GovernorStatus) -> bool {
        let Decision { slots, reason, .. } = &self.machine.governor.decision;
        let is_same = (entry.slots, &entry.reason) == (*slots, reason);
        if is_same && !entry.sentence.is_empty() {
            return false;
        }
        let sentence = self.machine.governor.core.explain();
        *entry = GovernorStatus { slots: *slots, reason: reason.clone(), sentence };
        true
    }

    fn running_replica(&self, slot: usize) -> Option<Running> {
        let Assignment { project, replica, .. } = self.machine.assignments[slot]?;
        let lease = self.projects.get(&project)?.protocol.leases().get(replica)?;
        let job = lease.job.as_ref()?.manifest.draft().name.clone();
        let progress_ppm = lease.progress_ppm;
        let stopped = self.machine.modes[slot] != SlotMode::Running;
        let replica = Running { project: project.0, replica, job, progress_ppm, stopped };
        (lease.phase == Phase::Running).then_some(replica)
    }
}

/// Updates a coordinator's status. Returns whether it changed.
fn update_coordinator(
    entry: &mut CoordinatorStatus,
    member: &Member,
    project: Option<&Project>,
) -> bool {
    let connection = project.map(|project| &project.connection);
    let attached = connection.and_then(|it| it.attached.as_ref());
    let current = CoordinatorStatus {
        connected: attached.is_some(),
        place: attached
            .map_or_else(|| entry.address().to_owned(), |attached| attached.endpoint.to_string()),
        refused: connection.and_then(|it| it.refusal.clone()),
        away: connection.and_then(|it| it.outage.clone()),
        name: member.listed.title(),
        state: member.state(),
        farewell: member.listed.ended.clone(),
    };
    let changed = *entry != current;
    *entry = current;
    changed
}
