//! The agent's state, and how it is restored and saved across restarts.

use super::machine::{Machine, ProjectIndex};
use super::project::{Project, ProjectParts};
use crate::error::WorkerError;

#[derive(Debug)]
pub(crate) struct Agent {
    pub(super) machine: Machine,
    /// In the order of the settings; never empty.
    pub(super) projects: Vec<Project>,
    /// The project to poll first next time, so that a busy project cannot starve the others.
    pub(super) next_to_poll: usize,
}

impl Agent {
    /// Recovers the previous process's state. Must run before anything else reserves cache space.
    pub(crate) async fn open(
        mut machine: Machine,
        parts: Vec<ProjectParts>,
    ) -> Result<Self, WorkerError> {
        let mut projects = Vec::new();
        for (index, parts) in parts.into_iter().enumerate() {
            let project = Project::open(ProjectIndex(index), parts, &machine.config).await?;
            // A project's lead is the CPU time that it has received beyond its fair share.
            machine.shares.set(project.index, project.share, project.state_files.read_lead());
            projects.push(project);
        }
        Ok(Self { machine, projects, next_to_poll: 0 })
    }

    pub(super) fn indices(&self) -> impl Iterator<Item = ProjectIndex> + use<> {
        (0..self.projects.len()).map(ProjectIndex)
    }

    /// Saves the statistics, credit and fair-share positions for the next process.
    pub(super) fn save_state(&self) {
        self.machine.governor.save();
        for Project { index, credit, state_files, .. } in &self.projects {
            credit.save(state_files);
            if self.machine.has_several_projects() {
                state_files.write_lead(self.machine.shares.ahead(index));
            }
        }
    }
}
