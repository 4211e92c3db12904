//! Starts runs in free slots, and turns slot events into state machine events.
//!
//! `core/src/schedule/share.rs` decides which project gets a free slot.

use std::collections::BTreeSet;

use manyhands_core::base::id::ReplicaId;
use manyhands_core::base::time::Span;
use manyhands_core::internal::RunDuration;
use manyhands_core::internal::tier::Disposition;
use manyhands_core::schedule::share;
use manyhands_core::worker::protocol::{Failure, FailureKind, RunEvent};
use manyhands_sandbox::{Outcome, RunReport};

use super::machine::{Assignment, Machine, ProjectIndex, RunState, SlotMode};
use super::pool::slot_folder;
use super::project::Project;
use super::resources::Native;
use super::run_spec::Spec;
use super::state::Agent;
use super::{failure, run_spec};
use crate::slots::SlotEvent;

/// Assumed run time until a project's first run has ended.
const RUN_TIME_GUESS: Span = Span::minutes(1);

impl Agent {
    /// Starts a ready replica in each free slot. One that waits for memory is not overtaken, so
    /// that small programs cannot starve it.
    pub(super) fn fill_slots(&mut self) {
        if self.machine.draining.is_some() {
            return;
        }
        // Displaced runs get the free cores first, and a new run may displace others.
        self.apply_displacement();
        let Self { machine, projects, .. } = self;
        let indices = |projects: &[Project], matches: &dyn Fn(&Project) -> bool| {
            projects.iter().filter(|it| matches(it)).map(|it| it.index).collect::<BTreeSet<_>>()
        };
        // Tell the fair-share scheduler which projects have work.
        machine.shares.set_active(&indices(projects, &Project::has_work));
        while let Some(slot) = machine.assignments.iter().position(Option::is_none)
            && let ready = indices(projects, &|it| it.next_memory_bytes(machine).is_some())
            && let Some(index) = machine.shares.next(ready)
            && machine.has_memory_for(projects[index.0].next_memory_bytes(machine))
            && start_run(slot, &mut projects[index.0], machine)
        {}
        self.apply_displacement();
    }

    fn apply_displacement(&mut self) {
        if self.machine.cores.has_displaced() {
            self.apply_decision();
        }
    }

    /// The number of slots for which a project should hold leases.
    pub(super) fn slots_for(&self, index: ProjectIndex) -> u32 {
        let others = self.projects.iter().filter(|other| other.index != index && other.has_work());
        let other_shares: Vec<u32> = others.map(|other| other.share).collect();
        share::slots_for(self.projects[index.0].share, &other_shares, self.machine.usable_slots())
    }

    /// Whether a project requested its leases for more slots than its programs' memory allows.
    pub(super) fn has_surplus(&self, index: ProjectIndex) -> bool {
        let protocol = &self.projects[index.0].protocol;
        self.machine.memory_slots.is_some_and(|slots| protocol.has_surplus(slots))
    }
}

/// Starts a project's next lease in a free slot. Returns `false` if it has none.
fn start_run(slot: usize, project: &mut Project, machine: &mut Machine) -> bool {
    let Some(run) = project.protocol.start_admitted(|cores| machine.may_start(cores)) else {
        return false;
    };
    let replica = run.grant.lease.replica;
    project.science.on_run_started(replica.unit.job);
    machine.resume(slot);
    match run_spec::build(&run, &slot_folder(&machine.slots_folder, slot), &machine.config) {
        Ok(mut spec) => {
            let expected = project.protocol.run_time().average().unwrap_or(RUN_TIME_GUESS);
            let charge = machine.shares.begin(&project.index, expected);
            let draft = run.job.manifest.draft();
            let memory_bytes =
                run_spec::limits(draft, run.grant.lease.raised_limits()).memory_bytes;
            let assignment = Assignment::new(project.index, replica, memory_bytes, charge);
            machine.assign(slot, assignment, draft.app.kind.cores().into());
            let sandboxed = if let Spec::Sandboxed(spec) = &mut spec { Some(spec) } else { None };
            machine.tier.start(slot, sandboxed.map(Box::as_mut), &run);
            machine.pool.run(slot, spec);
        }
        Err(error) => {
            project.on_run(replica, RunEvent::Failed(Failure::new(FailureKind::Host, &error)));
        }
    }
    true
}

/// Forwards a slot's event to the project whose replica occupies the slot.
pub(super) fn on_slot_event(
    slot: usize,
    event: SlotEvent,
    projects: &mut [Project],
    machine: &mut Machine,
) {
    let Some(assignment) = &mut machine.assignments[slot] else { return };
    let project = &mut projects[assignment.project.0];
    let replica = assignment.replica;
    if assignment.state == RunState::Abandoned {
        if matches!(event, SlotEvent::Ended(_) | SlotEvent::Killed) {
            machine.clear_folder(slot);
            machine.free(slot);
        }
        return;
    }
    let event = match event {
        SlotEvent::Started { step } => {
            if step > 0 {
                tracing::info!(slot, step, "resumed from a checkpoint");
            }
            machine.tier.on_started(slot);
            RunEvent::Started
        }
        SlotEvent::Progress { ppm, cpu_ms, .. } => {
            machine.record_cpu_time(slot, cpu_ms);
            if machine.tier.on_progress(slot, Span(cpu_ms)) {
                machine.pool.drain(slot);
            }
            RunEvent::Progress(ppm, Span(cpu_ms))
        }
        SlotEvent::Profile(profile) => return machine.tier.on_profile(slot, profile),
        SlotEvent::Checkpointed(checkpointed) => {
            if matches!(machine.modes[slot], SlotMode::Saving(_)) {
                machine.suspend(slot);
            }
            RunEvent::Checkpointed(checkpointed.path)
        }
        SlotEvent::Preview(preview) => {
            return project.science.set_preview(replica.unit.job, preview);
        }
        SlotEvent::Killed => RunEvent::Stopped,
        SlotEvent::Ended(run) => {
            assignment.state = RunState::StoringOutputs;
            machine.record_cpu_time(slot, run.usage.cpu_ms);
            project.computed_ms = project.computed_ms.saturating_add(run.usage.cpu_ms);
            project.on_run(replica, RunDuration(Span(run.usage.wall_ms)));
            final_event(slot, run, (project, replica), machine)
        }
    };
    if matches!(event, RunEvent::Stopped | RunEvent::Failed(_)) {
        machine.free(slot);
    }
    project.on_run(replica, event);
}

/// The event that ends a run for its state machine.
fn final_event(
    slot: usize,
    mut run: RunReport,
    (project, replica): (&mut Project, ReplicaId),
    machine: &mut Machine,
) -> RunEvent<Native> {
    let event = match (machine.tier.on_ended(slot, &mut run), &run.outcome) {
        (Disposition::Resume, _) => return RunEvent::Stopped,
        (Disposition::Repeat, _) => RunEvent::Failed(Failure::new(FailureKind::Optimised, &"")),
        (Disposition::Accept, Outcome::HostError(error)) => {
            RunEvent::Failed(failure::from_run(error))
        }
        (Disposition::Accept, Outcome::Drained(checkpointed)) => {
            project.on_run(replica, RunEvent::Checkpointed(checkpointed.path.clone()));
            return RunEvent::Stopped;
        }
        (Disposition::Accept, Outcome::Success(_) | Outcome::AppError(_) | Outcome::Halted(_)) => {
            return RunEvent::Finished(Box::new(run));
        }
    };
    machine.clear_folder(slot);
    event
}
