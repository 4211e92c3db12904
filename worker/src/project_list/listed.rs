//! One entry of the project list.

use manyhands_proto::invite::Invite;
use serde::{Deserialize, Serialize};

use crate::config::RawProject;
use crate::data_folder::coordinator_name;

/// A project, and what the machine's owner has chosen for it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedProject {
    /// It keeps its token only until the host has enrolled.
    #[serde(with = "invite")]
    pub invite: Invite,
    /// How it got into the list.
    pub origin: Origin,
    /// The name in the settings; may be empty.
    pub name: String,
    /// What the project calls itself; may be empty.
    pub own_name: String,
    /// The share in the settings.
    configured_share: u32,
    /// The share from a command or the page. It holds until the one in the settings changes.
    chosen_share: Option<u32>,
    /// Whether the owner has paused this project.
    pub is_paused: bool,
    /// The operator's message, if the project has ended.
    pub ended: Option<String>,
    /// Whether the worker has exited because the project would not enrol it.
    pub(crate) is_refused: bool,
}

/// How a project got into the list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Origin {
    /// `--join` or `add` has added it. It stays until it is left.
    Command,
    /// The settings name it.
    Settings,
    /// The settings no longer name it.
    Removed,
    /// A release without a list has joined it, in either way.
    Unknown,
}

/// The owner's command for one project.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ProjectChange {
    /// Return its work, and disconnect.
    Pause,
    /// End a pause, or ask a project that had ended again.
    Resume,
    /// Set its share.
    Share(u32),
}

impl ListedProject {
    pub(super) fn new(invite: Invite, origin: Origin) -> Self {
        let (name, own_name, chosen_share, ended) = Default::default();
        let (configured_share, is_paused, is_refused) = (1, false, false);
        Self {
            invite,
            origin,
            name,
            own_name,
            configured_share,
            chosen_share,
            is_paused,
            ended,
            is_refused,
        }
    }

    /// The project's id, as in the consent records.
    #[must_use]
    pub fn key(&self) -> String {
        coordinator_name(&self.invite)
    }

    /// The coordinator's address.
    #[must_use]
    pub fn address(&self) -> String {
        self.invite.endpoint().to_string()
    }

    /// The name in the settings, or else the project's own, or else its address.
    #[must_use]
    pub fn title(&self) -> String {
        let name = [&self.name, &self.own_name].into_iter().find(|name| !name.is_empty());
        name.cloned().unwrap_or_else(|| self.address())
    }

    /// The share that applies.
    #[must_use]
    pub fn share(&self) -> u32 {
        self.chosen_share.unwrap_or(self.configured_share)
    }

    /// The project as the settings would have it.
    #[must_use]
    pub fn to_settings(&self) -> RawProject {
        let (share, name) = (Some(self.configured_share), Some(self.name.clone()));
        RawProject { share, name, ..RawProject::new(self.invite.clone()) }
    }

    /// Whether a connection with `invite` has all that this entry's invite offers.
    #[must_use]
    pub fn is_served_by(&self, invite: &Invite) -> bool {
        self.invite == *invite || self.invite == invite.with_token(None)
    }

    pub(super) fn configure_share(&mut self, share: u32) {
        if std::mem::replace(&mut self.configured_share, share) != share {
            self.chosen_share = None;
        }
    }

    pub(super) fn apply(&mut self, change: ProjectChange) {
        match change {
            ProjectChange::Pause => self.is_paused = true,
            ProjectChange::Resume => (self.is_paused, self.ended) = (false, None),
            ProjectChange::Share(share) => self.chosen_share = Some(share),
        }
    }
}

mod invite {
    use manyhands_proto::invite::Invite;
    use serde::de::Error as _;
    use serde::{Deserialize as _, Deserializer, Serializer};

    pub(super) fn serialize<S: Serializer>(invite: &Invite, to: S) -> Result<S::Ok, S::Error> {
        to.collect_str(invite)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Invite, D::Error> {
        String::deserialize(from)?.parse().map_err(D::Error::custom)
    }
}
