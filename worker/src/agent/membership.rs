//! Follows the project list: opens the projects that should compute, and closes the others.
//!
//! Pausing, leaving and a project's end all close it. It first drains, as at a shutdown, while the
//! other projects keep running.

use manyhands_proto::invite::Invite;

use super::machine::ProjectIndex;
use super::member::{Member, MemberStatus};
use super::project::Project;
use super::state::Agent;
use crate::consent::ConsentState;
use crate::error::WorkerError;
use crate::project_folders::{free_space, locate};
use crate::project_list::{ListError, ListedProject, Origin, ProjectList};

impl Agent {
    /// Lists the projects of the settings, and opens all that should compute.
    pub(super) async fn open_projects(&mut self) -> Result<(), WorkerError> {
        let (root, configured) = (self.opener.data_folder.root(), &self.machine.config.projects);
        let list = ProjectList::edit(root, |list| {
            list.start_with(configured);
            Ok(list.clone())
        });
        let list = list.map_err(|error| WorkerError::Projects(error.to_string()))?;
        let listed = |invite: &Invite| list.get(&crate::consent::project(invite));
        for invite in configured.iter().map(|it| it.invite.clone()).collect::<Vec<_>>() {
            if let Some(listed) = listed(&invite) {
                self.add_member(listed, invite, &list);
            }
        }
        self.adopt(&list);
        self.reconcile().await
    }

    /// Records what the projects have said about themselves, and reads any change of the list.
    pub(super) fn follow_list(&mut self) {
        let result = self.record_news().and_then(|()| {
            let root = self.opener.data_folder.root();
            self.watcher.has_changed(root).then(|| ProjectList::read(root)).transpose()
        });
        match result {
            Ok(list) => list.iter().for_each(|list| self.adopt(list)),
            Err(error) => self.machine.record_error(&error.to_string(), None),
        }
    }

    fn record_news(&mut self) -> Result<(), ListError> {
        for (index, project) in &mut self.projects {
            let member = &mut self.members[index.0];
            let (own_name, farewell) = (project.science.name(), project.farewell.take());
            let update = |listed: &mut ListedProject| {
                listed.own_name = own_name.clone().unwrap_or_else(|| listed.own_name.clone());
                listed.ended = farewell.clone().or_else(|| listed.ended.clone());
                listed.is_refused &= !project.has_enrolled;
                // The token may be shared with other machines, and an enrolled host needs none.
                if project.has_enrolled && listed.invite == member.invite {
                    listed.invite = listed.invite.with_token(None);
                }
            };
            let before = member.listed.clone();
            update(&mut member.listed);
            if member.listed != before {
                self.is_outdated = true;
                let result = ProjectList::edit(self.opener.data_folder.root(), |list| {
                    list.get_mut(&before.key()).into_iter().for_each(update);
                    Ok(())
                });
                result?;
            }
        }
        Ok(())
    }

    fn adopt(&mut self, list: &ProjectList) {
        for listed in list.all() {
            if self.members.iter().all(|member| member.listed.key() != listed.key()) {
                self.add_member(listed, listed.invite.clone(), list);
            }
        }
        for (index, member) in self.members.iter_mut().enumerate() {
            let key = member.listed.key();
            let is_configured = |it: &Invite| crate::consent::project(it) == key;
            let was_started_with =
                self.machine.config.projects.iter().any(|it| is_configured(&it.invite));
            let listed = list.get(&key);
            member.status = match listed.map(|it| (it.origin, list.consent(it))) {
                Some((_, ConsentState::Withdrawn(_))) => MemberStatus::Left,
                None | Some((Origin::Removed, _)) => MemberStatus::Unlisted,
                Some((_, ConsentState::Given)) => MemberStatus::Joined,
                // Whoever starts a worker answers for the consent to its projects.
                Some((_, ConsentState::Unknown)) if was_started_with => MemberStatus::Joined,
                Some((_, ConsentState::Unknown)) => MemberStatus::Unlisted,
            };
            let Some(listed) = listed else { continue };
            if !listed.is_served_by(&member.invite) {
                member.invite = listed.invite.clone();
            }
            (member.listed, member.error) = (listed.clone(), None);
            self.machine.shares.set_share(&ProjectIndex(index), listed.share());
        }
        self.is_outdated = true;
    }

    fn add_member(&mut self, listed: &ListedProject, invite: Invite, list: &ProjectList) {
        let others = list.current().filter(|it| *it != listed).map(|it| it.invite.clone());
        self.members.push(Member::new(listed.clone(), invite, others.collect()));
    }

    /// Drains, closes and opens projects until they match the list. Returns the first failure to
    /// open one, which is tried again when the list changes.
    pub(super) async fn reconcile(&mut self) -> Result<(), WorkerError> {
        let is_unwanted = |project: &&Project| {
            let member = &self.members[project.index.0];
            !member.should_compute() || member.invite != project.invite
        };
        if self.is_outdated {
            let unwanted = self.projects.values().filter(is_unwanted).map(|it| it.index);
            unwanted.collect::<Vec<_>>().into_iter().for_each(|index| self.drain_project(index));
        }
        if self.machine.is_draining {
            return Ok(());
        }
        let drained = self.projects.values().filter(|it| it.is_copied || self.is_drained(it));
        for index in drained.map(|it| it.index).collect::<Vec<_>>() {
            self.close(index).await?;
        }
        if !std::mem::take(&mut self.is_outdated) {
            return Ok(());
        }
        let mut result = Ok(());
        for index in (0..self.members.len()).map(ProjectIndex) {
            if !self.projects.contains_key(&index)
                && self.members[index.0].error.is_none()
                && let Err(error) = self.settle(index).await
            {
                self.members[index.0].error = Some(error.to_string());
                result = result.and(Err(error));
            }
        }
        self.divide_cache();
        if self.members.iter().all(|it| it.status != MemberStatus::Joined) {
            tracing::info!("no project is left");
            self.drain();
        }
        result
    }

    /// Brings a closed project into the state that the list asks for.
    async fn settle(&mut self, index: ProjectIndex) -> Result<(), WorkerError> {
        let is_open = |other: usize| self.projects.contains_key(&ProjectIndex(other));
        let users = self.members.iter().enumerate().filter(|(other, member)| {
            *other != index.0 && (member.status == MemberStatus::Joined || is_open(*other))
        });
        let taken: Vec<_> = users.filter_map(|(_, member)| member.folder.as_ref()).collect();
        let Member { invite, others, .. } = &self.members[index.0];
        let folder = match self.members[index.0].status {
            MemberStatus::Joined => Some(self.opener.assign_folder(invite, others, &taken)),
            MemberStatus::Left | MemberStatus::Unlisted => {
                locate(self.opener.data_folder.root(), invite, others)
            }
        };
        let Some(folder) = folder.filter(|folder| !taken.contains(&folder)) else {
            let member = &mut self.members[index.0];
            (member.folder, member.idle_cache) = (None, None);
            return Ok(());
        };
        let member = &mut self.members[index.0];
        (member.folder, member.idle_cache) = (Some(folder.clone()), None);
        if member.should_compute() {
            // A project that was removed or left may have had the same folder.
            let earlier = self.members.iter_mut().filter(|it| it.folder.as_ref() == Some(&folder));
            earlier.for_each(|it| it.idle_cache = None);
            return self.open(index).await;
        }
        if member.status == MemberStatus::Left || member.listed.ended.is_some() {
            if folder.blobs().exists() {
                free_space(&self.opener.data_folder, &folder, &member.invite);
            }
        } else if folder.blobs().exists() {
            member.idle_cache = Some(self.opener.open_idle_cache(&folder)?);
        }
        Ok(())
    }

    async fn open(&mut self, index: ProjectIndex) -> Result<(), WorkerError> {
        let (member, config) = (&self.members[index.0], &self.machine.config);
        let Some(folder) = &member.folder else { return Ok(()) };
        let native = (self.native_allowance)(&member.invite);
        let offer = native.as_ref().map(|native| native.offer.clone().into());
        let parts = self.opener.open((&member.invite, folder), config, offer)?;
        let project = Project::open(index, (&member.invite, folder), parts, native, config).await?;
        // A project's lead is the CPU time that it has received beyond its fair share.
        self.machine.shares.set(index, member.listed.share(), project.state_files.read_lead());
        self.projects.insert(index, project);
        self.publish_readable_folders();
        Ok(())
    }

    async fn close(&mut self, index: ProjectIndex) -> Result<(), WorkerError> {
        self.save_state();
        let Some(project) = self.projects.remove(&index) else { return Ok(()) };
        self.machine.abandon_project(index);
        self.is_outdated = true;
        self.publish_readable_folders();
        let is_copied = project.is_copied;
        project.close().await?;
        if is_copied && let Some(folder) = &self.members[index.0].folder {
            tracing::warn!("the data folder was copied from another machine; creating a new key");
            folder.reset_identity()?;
        }
        Ok(())
    }

    /// Frees the space of the projects that were left during the shutdown.
    pub(super) fn free_left_projects(&self) {
        for member in self.members.iter().filter(|it| it.status == MemberStatus::Left) {
            if let Some(folder) = member.folder.as_ref().filter(|it| it.blobs().exists()) {
                free_space(&self.opener.data_folder, folder, &member.invite);
            }
        }
    }

    fn publish_readable_folders(&self) {
        let folders = self.projects.keys().filter_map(|it| self.members[it.0].folder.as_ref());
        self.machine.commands.set_readable(folders.map(|folder| folder.blobs()).collect());
    }

    /// Gives each project an equal part of `cache_max`.
    fn divide_cache(&self) {
        let open = self.projects.values().map(|project| &project.cache);
        let idle = self.members.iter().filter_map(|member| member.idle_cache.as_ref());
        let joined = self.members.iter().filter(|it| it.status == MemberStatus::Joined);
        let count = joined.filter(|it| it.listed.ended.is_none()).count().max(1) as u64;
        open.chain(idle).for_each(|it| it.set_limit(self.machine.config.cache_bytes_max / count));
    }

    /// Fails if every project has refused to enrol this host for good. Their invites are then of no
    /// use, so the next project that is joined replaces them.
    pub(super) fn check_admitted(&mut self) -> Result<(), WorkerError> {
        let joined = self.members.iter().filter(|it| it.status == MemberStatus::Joined).count();
        if self.projects.values().filter(|it| it.rejection.is_some()).count() < joined.max(1) {
            return Ok(());
        }
        drop(ProjectList::edit(self.opener.data_folder.root(), |list| {
            for index in self.projects.keys() {
                let listed = list.get_mut(&self.members[index.0].listed.key());
                listed.into_iter().for_each(|it| it.is_refused = true);
            }
            Ok(())
        }));
        let reason = self.projects.values_mut().find_map(|project| project.rejection.take());
        reason.map_or(Ok(()), |reason| Err(WorkerError::Refused(Box::new(reason))))
    }
}
