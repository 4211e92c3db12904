//! Updates the folder of a workflow to a new version, completely or not at all.
//!
//! The changed stages are downloaded into a hidden folder. Then all outdated stages are moved to a
//! backup, and only then the new ones take their place, so an interruption never mixes versions.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

use manyhands_core::base::digest::Digest;
use manyhands_os::disk;

use super::marker::{self, JOB_FILE, Lock, WORKFLOW_FILE};
use super::outcome::FetchError;
use crate::fetched;
use crate::internal::FolderInUse;
use crate::overwrite::unused_backup;

/// Holds the new stages until all have arrived.
const STAGING: &str = ".manyhands-update";

/// Where a job's outputs are written.
#[derive(Debug)]
pub struct Destination {
    /// The folder.
    pub dir: PathBuf,
    /// Whether temporary outputs are downloaded too.
    pub include_temporary: bool,
    /// Whether reopened units give their earlier results.
    pub(crate) include_withdrawn: bool,
    /// The files of an earlier version that need not be downloaded again.
    pub(super) known: BTreeMap<Digest, Vec<PathBuf>>,
}

impl Destination {
    /// A folder, for all outputs but temporary ones.
    #[must_use]
    pub fn new(dir: &Path) -> Self {
        Self {
            dir: dir.to_owned(),
            include_temporary: false,
            include_withdrawn: false,
            known: BTreeMap::new(),
        }
    }

    /// Links an earlier version's file with this digest to `path`. If there is none, or it has been
    /// edited since, the output is downloaded.
    pub(super) fn link_known(&mut self, digest: Digest, bytes: u64, path: &str) {
        let is_intact =
            |old: &PathBuf| !old.is_symlink() && fetched::verify_file(old, digest, bytes).is_ok();
        let old = self.known.get_mut(&digest).and_then(Vec::pop);
        let new = self.dir.join(path);
        if let Some((old, folder)) = old.filter(is_intact).zip(new.parent()) {
            drop(fs::create_dir_all(folder).and_then(|()| fs::hard_link(old, &new)));
        }
    }
}

/// The folder into which the stages of a workflow are fetched.
#[derive(Debug)]
pub struct WorkflowFolder {
    dir: PathBuf,
    name: String,
    /// The subfolders of the stages that have units.
    stages: Vec<String>,
    /// The subfolders that have stages of another version.
    outdated: Vec<String>,
    /// The subfolders that an update downloads before they appear.
    staged: Vec<String>,
    _lock: Lock,
}

impl WorkflowFolder {
    /// Inspects `dir` for the workflow `name`, whose `stages` have these subfolders and manifests.
    ///
    /// # Errors
    /// If a stage's subfolder has the outputs of an unrelated job, or cannot be read.
    pub fn open(
        dir: &Path,
        name: &str,
        stages: &BTreeMap<String, Digest>,
    ) -> Result<Self, FetchError> {
        let lock = Lock::new(dir, fs::File::open(dir))?;
        let mut outdated = Vec::new();
        let mut current = Vec::new();
        let entries = fs::read_dir(dir).into_iter().flatten().flatten();
        for folder in entries.filter_map(|entry| entry.file_name().into_string().ok()) {
            let path = dir.join(&folder);
            let wanted = stages.get(&folder).map(ToString::to_string);
            let is_ours =
                marker::read(&path, WORKFLOW_FILE).ok().flatten().as_deref() == Some(name.trim());
            if folder.starts_with('.') || !is_ours && wanted.is_none() {
                continue;
            }
            match marker::read(&path, JOB_FILE)? {
                marker if marker.is_none() || marker == wanted => current.push(folder),
                _ if is_ours => outdated.push(folder),
                _ => return Err(FolderInUse(path)),
            }
        }
        let is_update = !outdated.is_empty() || dir.join(STAGING).is_dir();
        let staged =
            stages.keys().filter(|it| is_update && !current.contains(it)).cloned().collect();
        let folder = Self {
            dir: dir.to_owned(),
            name: name.to_owned(),
            stages: stages.keys().cloned().collect(),
            outdated,
            staged,
            _lock: lock,
        };
        for (stage, digest) in stages {
            // An interrupted update may have left a stage of yet another version.
            let path = dir.join(STAGING).join(stage);
            if marker::read(&path, JOB_FILE)?.is_some_and(|it| it != digest.to_string()) {
                fs::remove_dir_all(&path).map_err(|error| FetchError::Index { path, error })?;
            }
        }
        Ok(folder)
    }

    /// Whether the folder has another version, which [`commit`](Self::commit) replaces.
    #[must_use]
    pub fn is_update(&self) -> bool {
        !self.outdated.is_empty() || !self.staged.is_empty()
    }

    /// Where to download the stage with this subfolder.
    ///
    /// # Errors
    /// If the folder cannot be created.
    pub fn destination(&self, stage: &str) -> Result<Destination, FetchError> {
        let mut destination = Destination::new(&self.dir.join(stage));
        if self.staged.iter().any(|it| it == stage) {
            for (digest, path) in fetched::files(&destination.dir) {
                destination.known.entry(digest).or_default().push(path);
            }
            destination.dir = self.dir.join(STAGING).join(stage);
        }
        if self.stages.iter().any(|it| it == stage) {
            marker::write(&destination.dir, WORKFLOW_FILE, &self.name)?;
        }
        Ok(destination)
    }

    /// Puts the downloaded stages in place. Returns the hidden folder with the outdated ones.
    ///
    /// # Errors
    /// If a folder cannot be moved. Fetching again completes the update.
    pub fn commit(self) -> Result<Option<PathBuf>, FetchError> {
        let dir = &self.dir;
        let staging = self.dir.join(STAGING);
        let commit = || -> io::Result<_> {
            let backup = (!self.outdated.is_empty())
                .then(|| unused_backup(&dir.join("previous")))
                .transpose()?;
            if let Some(backup) = &backup {
                fs::create_dir(backup)?;
                self.outdated
                    .iter()
                    .try_for_each(|it| disk::rename(&dir.join(it), &backup.join(it)))?;
            }
            self.staged.iter().try_for_each(|it| disk::rename(&staging.join(it), &dir.join(it)))?;
            if staging.is_dir() {
                fs::remove_dir_all(&staging)?;
            }
            Ok(backup)
        };
        commit().map_err(|error| FetchError::Index { path: dir.clone(), error })
    }
}
