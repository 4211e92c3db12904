//! Dividing the slots among the projects: `core/src/schedule/share.rs` decides whose turn it is.

use std::collections::BTreeSet;

use manyhands_core::schedule::share;

use super::start_run;
use crate::agent::Agent;
use crate::agent::machine::ProjectIndex;
use crate::agent::project::Project;

impl Agent {
    /// Each project begins where an earlier process left it.
    pub(in crate::agent) fn recall_shares(&mut self) {
        for at in self.indices() {
            let project = &self.projects[at.0];
            self.machine.shares.set(at, project.share, project.earnings.ahead());
        }
    }

    /// Writes down where the next process begins. Who is alone has no share to keep.
    pub(in crate::agent) fn write_shares(&self) {
        for at in self.indices().filter(|_| self.projects.len() > 1) {
            self.projects[at.0].earnings.write_ahead(self.machine.shares.ahead(&at));
        }
    }

    /// Gives each free slot the next replica that can run.
    pub(in crate::agent) fn fill_slots(&mut self) {
        let Self { machine, projects, .. } = self;
        if machine.draining.is_some() {
            return;
        }
        let indices = |projects: &[Project], matches: fn(&Project) -> bool| {
            projects.iter().filter(|it| matches(it)).map(|it| it.index).collect::<BTreeSet<_>>()
        };
        machine.shares.look(&indices(projects, Project::has_work));
        while machine.may_start()
            && let Some(slot) = machine.assignments.iter().position(Option::is_none)
            && let Some(at) = machine.shares.next(indices(projects, Project::can_start))
            && start_run(slot, &mut projects[at.0], machine)
        {}
    }

    /// For how many slots a project is to have leases.
    pub(in crate::agent) fn slots_for(&self, at: ProjectIndex) -> u32 {
        let others = self.projects.iter().enumerate().filter(|(index, _)| *index != at.0);
        let others = others.filter(|(_, other)| other.has_work()).map(|(_, other)| other.share);
        let others: Vec<u32> = others.collect();
        let slots = self.machine.governing.decision.slots;
        share::slots_for(self.projects[at.0].share, &others, slots)
    }
}
