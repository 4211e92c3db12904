//! Finds the folder of each project, and frees the disk space of one that was left.
//!
//! The first project uses the root of the data folder, and each other one has a subfolder.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;

use manyhands_image::remove_tree;
use manyhands_os::disk;
use manyhands_proto::invite::Invite;

use crate::data_folder::{self, DataFolder, ProjectFolder, coordinator_name, project_folders};
use crate::link;
use crate::spool::Spool;
use crate::state_files::{PROGRAM_ID_CHARS, StateFiles};

/// The projects that a worker with this data folder has connected to, as invites without tokens.
#[must_use]
pub fn joined_projects(data_dir: &Path) -> Vec<Invite> {
    let folders = project_folders(data_dir).unwrap_or_default();
    folders.iter().filter_map(|it| state_files(it).read_address()).collect()
}

pub(crate) fn state_files(folder: &ProjectFolder) -> StateFiles {
    StateFiles::new(folder.root().to_owned())
}

/// The key of the coordinator at which a folder's host has enrolled.
pub(crate) fn owner(folder: &ProjectFolder) -> Option<String> {
    let enrolment = Spool::peek(&folder.spool()).ok().flatten().and_then(|it| it.enrolment);
    let address = || state_files(folder).read_address().map(|it| coordinator_name(&it));
    enrolment.map(|it| it.coordinator).or_else(address)
}

/// The folder that was made for exactly this coordinator, if there is one.
fn own_folder(root: &Path, invite: &Invite) -> Option<ProjectFolder> {
    let (first, other) = (ProjectFolder::first(root), ProjectFolder::additional(root, invite));
    let address = state_files(&first).read_address();
    let key = Some(coordinator_name(invite));
    if address.map(|it| coordinator_name(&it)) == key || owner(&first) == key {
        return Some(first);
    }
    other.root().exists().then_some(other)
}

/// The folder of an invite's project, if it has one. The invite may be for another of the project's
/// coordinators, unless that folder belongs to one of the `others`.
pub(crate) fn locate(root: &Path, invite: &Invite, others: &[Invite]) -> Option<ProjectFolder> {
    own_folder(root, invite).or_else(|| {
        let taken: Vec<_> = others.iter().filter_map(|it| own_folder(root, it)).collect();
        let folders = project_folders(root).unwrap_or_default();
        folders.into_iter().find(|it| !taken.contains(it) && lists_coordinator(it, invite))
    })
}

/// Whether `other` names a coordinator of the project that was joined with `joined`.
pub(crate) fn is_alias(root: &Path, joined: &Invite, other: &Invite) -> bool {
    own_folder(root, joined).is_some_and(|folder| lists_coordinator(&folder, other))
}

/// Whether the folder's coordinator record lists the invite's coordinator.
pub(crate) fn lists_coordinator(folder: &ProjectFolder, invite: &Invite) -> bool {
    let Some(key) = invite.endpoint().key() else { return false };
    let record = link::read_coordinators(&folder.coordinators());
    let mut coordinators = record.iter().flat_map(|signed| signed.record.coordinators());
    coordinators.any(|it| it.key.as_bytes() == key.as_bytes())
}

/// Deletes a closed project's files, images and compiled programs. Its key and credit stay.
pub(crate) fn free_space(data: &DataFolder, folder: &ProjectFolder, invite: &Invite) {
    let programs = |it: &ProjectFolder| state_files(it).read_programs();
    let others = project_folders(data.root()).unwrap_or_default();
    let others: Vec<_> = others.iter().filter(|it| *it != folder && it.blobs().exists()).collect();
    let needed: BTreeSet<String> = others.iter().copied().flat_map(programs).collect();
    let own = programs(folder);
    let is_unused = |name: &str| {
        let id = name.get(..PROGRAM_ID_CHARS).unwrap_or_default().to_owned();
        data_folder::is_program_file(name)
            && (others.is_empty() || own.contains(&id) && !needed.contains(&id))
    };
    let free = || -> io::Result<()> {
        data_folder::remove_worker_files(&folder.blobs(), "blobs")?;
        remove_tree(&data.images_of(invite))?;
        for file in data.modules().read_dir().into_iter().flatten().flatten() {
            if file.file_name().to_str().is_some_and(is_unused) {
                disk::remove(&file.path())?;
            }
        }
        state_files(folder).forget_programs();
        Ok(())
    };
    if let Err(error) = free() {
        tracing::warn!(%error, "cannot delete the files of a project that was left");
    }
}
