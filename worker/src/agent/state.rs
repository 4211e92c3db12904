//! The agent's state, and how it is restored and saved across restarts.

use std::collections::BTreeMap;
use std::fmt;

use manyhands_proto::invite::Invite;

use super::job::NativeAllowance;
use super::machine::{Machine, ProjectIndex};
use super::member::{Member, MemberStatus};
use super::project::Project;
use crate::project_list::ListWatcher;
use crate::projects::ProjectOpener;

/// Returns what the owner allows a project's native jobs.
pub(crate) type NativeAllowances = Box<dyn Fn(&Invite) -> Option<NativeAllowance> + Send + Sync>;

pub(crate) struct Agent {
    pub(super) machine: Machine,
    /// Every project that this process has seen in the list, starting with those of the settings.
    pub(super) members: Vec<Member>,
    /// The members that are open.
    pub(super) projects: BTreeMap<ProjectIndex, Project>,
    pub(super) opener: ProjectOpener,
    pub(super) native_allowance: NativeAllowances,
    pub(super) watcher: ListWatcher,
    /// Whether `projects` may differ from what the list asks for.
    pub(super) is_outdated: bool,
    /// The project to poll first next time, so that a busy project cannot starve the others.
    pub(super) next_to_poll: usize,
}

impl Agent {
    pub(crate) fn new(machine: Machine, opener: ProjectOpener, native: NativeAllowances) -> Self {
        let (members, projects, watcher, is_outdated, next_to_poll) = Default::default();
        let native_allowance = native;
        Self {
            machine,
            members,
            projects,
            opener,
            native_allowance,
            watcher,
            is_outdated,
            next_to_poll,
        }
    }

    /// The open projects.
    pub(super) fn indices(&self) -> Vec<ProjectIndex> {
        self.projects.keys().copied().collect()
    }

    /// The joined projects, and those that are still being left.
    pub(super) fn shown_projects(&self) -> impl Iterator<Item = ProjectIndex> {
        (0..self.members.len()).map(ProjectIndex).filter(|index| {
            self.members[index.0].status == MemberStatus::Joined
                || self.projects.contains_key(index)
        })
    }

    /// A project's name for display.
    pub(super) fn title(&self, index: ProjectIndex) -> String {
        self.members[index.0].listed.title()
    }

    /// Saves the statistics, credit and fair-share positions for the next process.
    pub(super) fn save_state(&self) {
        self.machine.governor.save();
        for Project { index, credit, state_files, .. } in self.projects.values() {
            credit.save(state_files);
            state_files.write_lead(self.machine.shares.ahead(index));
        }
    }
}

impl fmt::Debug for Agent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Agent").field("members", &self.members).finish_non_exhaustive()
    }
}
