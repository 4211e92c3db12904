//! What the agent knows about a listed project, whether it is open or not.

use manyhands_proto::invite::Invite;

use crate::cache::Cache;
use crate::control::snapshot::ProjectState;
use crate::data_folder::ProjectFolder;
use crate::project_list::ListedProject;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MemberStatus {
    Joined,
    /// Its owner has withdrawn consent.
    Left,
    /// It was erased or removed from the settings, or has no consent yet.
    Unlisted,
}

#[derive(Debug)]
pub(super) struct Member {
    pub(super) listed: ListedProject,
    /// The invite to connect with. Unlike the list's, it keeps its token.
    pub(super) invite: Invite,
    /// The invites of the machine's other projects, whose folders it must not get.
    pub(super) others: Vec<Invite>,
    pub(super) status: MemberStatus,
    pub(super) folder: Option<ProjectFolder>,
    /// Its files while it is closed, which count against the disk limit.
    pub(super) idle_cache: Option<Cache>,
    /// Why it cannot be opened.
    pub(super) error: Option<String>,
    /// Total CPU time of its runs that have ended.
    pub(super) computed_ms: u64,
}

impl Member {
    pub(super) fn new(listed: ListedProject, invite: Invite, others: Vec<Invite>) -> Self {
        let (folder, idle_cache, error, computed_ms) = Default::default();
        let status = MemberStatus::Unlisted;
        Self { listed, invite, others, status, folder, idle_cache, error, computed_ms }
    }

    /// The name in the settings, or else the coordinator's address.
    pub(super) fn name(&self) -> String {
        if self.listed.name.is_empty() { self.listed.address() } else { self.listed.name.clone() }
    }

    pub(super) fn state(&self) -> ProjectState {
        match self.status {
            MemberStatus::Left | MemberStatus::Unlisted => ProjectState::Leaving,
            MemberStatus::Joined if self.listed.ended.is_some() => ProjectState::Ended,
            MemberStatus::Joined if self.listed.is_paused => ProjectState::Paused,
            MemberStatus::Joined => ProjectState::Active,
        }
    }

    pub(super) fn should_compute(&self) -> bool {
        self.state() == ProjectState::Active
    }
}
