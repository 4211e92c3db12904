//! Combines the settings, the project list and `--join` into the projects of a worker.

use std::path::Path;

use manyhands_console::failure::Failure;
use manyhands_proto::identity::PublicKey;
use manyhands_proto::invite::Invite;
use manyhands_worker::config::{RawConfig, RawProject};
use manyhands_worker::consent::{ConsentState, project};
use manyhands_worker::internal::{ListError, Origin, ProjectChange, ProjectList};

use crate::{consent, failure};

/// The projects of a data folder, and those that a command is about to add.
pub(crate) struct ProjectSet {
    /// The stored list, with the new projects.
    pub(crate) list: ProjectList,
    /// The invites of the command.
    pub(crate) joins: Vec<Invite>,
    /// The keys of the projects in the settings.
    configured: Vec<String>,
}

impl ProjectSet {
    /// Adds the listed projects and `joins` to `raw`. Nothing is written.
    pub(crate) fn merge(
        raw: &mut RawConfig,
        data: &Path,
        joins: Vec<Invite>,
    ) -> Result<Self, Failure> {
        let (list, consents) =
            (ProjectList::read(data).map_err(failure::list)?, consent::read(data)?);
        // `--join` overrides a single `invite`, unless the machine has already joined that.
        let is_unused =
            |it: &mut Invite| consents.records().iter().all(|r| r.project != project(it));
        raw.invite.take_if(|invite| !joins.is_empty() && is_unused(invite));
        raw.project.extend(raw.invite.take().map(RawProject::new));
        let configured = raw.invites().iter().map(project).collect();
        let mut set = Self { list, joins, configured };
        for invite in set.joins.clone() {
            set.list.join(&invite, set.origin(&invite)).map_err(failure::list)?;
            let same = raw.project.iter_mut().find(|it| project(&it.invite) == project(&invite));
            same.into_iter().for_each(|it| it.invite = invite.clone());
        }
        let listed = set.list.all().filter(|it| {
            let stays = it.origin == Origin::Command || set.configured.is_empty();
            stays && !set.configured.contains(&it.key())
        });
        let (left, current): (Vec<_>, Vec<_>) =
            listed.partition(|it| set.list.is_left(it) && !set.is_joining(&it.invite));
        raw.project.extend(current.into_iter().map(|it| it.to_settings()));
        if raw.project.is_empty() {
            // The worker then asks for consent again, or explains why it cannot.
            raw.project.extend(left.last().map(|it| it.to_settings()));
        }
        Ok(set)
    }

    fn origin(&self, invite: &Invite) -> Origin {
        if self.configured.contains(&project(invite)) { Origin::Settings } else { Origin::Command }
    }

    /// Whether the command names this project.
    pub(crate) fn is_joining(&self, invite: &Invite) -> bool {
        self.joins.iter().any(|it| project(it) == project(invite))
    }

    /// Whether the settings name this project.
    pub(crate) fn is_configured(&self, invite: &Invite) -> bool {
        self.origin(invite) == Origin::Settings
    }

    /// Adds signers of native jobs to the project that is being joined, or else to the only one.
    pub(crate) fn allow_native(
        &self,
        raw: &mut RawConfig,
        signers: &[PublicKey],
    ) -> Result<(), Failure> {
        let is_meant = |it: &&mut RawProject| self.joins.is_empty() || self.is_joining(&it.invite);
        let meant: Vec<_> = raw.project.iter_mut().filter(is_meant).collect();
        let project = meant.iter().map(|it| (**it).clone()).collect();
        let mut changed = RawConfig { project, ..RawConfig::default() };
        changed.allow_native(signers).map_err(Failure::bad_input)?;
        meant.into_iter().zip(changed.project).for_each(|(old, new)| *old = new);
        Ok(())
    }

    /// Stores the new projects that have consent. `is_deliberate` also ends their pauses, which the
    /// command line of a service must not do at each start.
    pub(crate) fn store(&self, data: &Path, is_deliberate: bool) -> Result<(), Failure> {
        let consents = consent::read(data)?;
        let has_consent = |it: &&Invite| consent::state(&consents, it) == ConsentState::Given;
        let store = |list: &mut ProjectList| -> Result<(), ListError> {
            if self.configured.is_empty() {
                list.keep_unknown();
            }
            for invite in self.joins.iter().filter(has_consent) {
                list.join(invite, self.origin(invite))?;
                if is_deliberate {
                    list.change(&project(invite), ProjectChange::Resume)?;
                }
            }
            Ok(())
        };
        ProjectList::edit(data, store).map_err(failure::list)
    }
}
