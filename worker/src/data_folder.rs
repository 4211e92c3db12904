//! The worker's data folder: its lock and its layout.
//!
//! ```text
//! lock           held while a worker runs
//! key            the host's identity
//! copied-key     the key of the machine from which this folder was copied
//! consent.jsonl  the append-only consent records
//! native-consent.jsonl
//!                the same for native jobs
//! joined-projects.json
//!                the list of projects; see `project_list`
//! spool.db       leases, unacknowledged reports, newest checkpoints
//! coordinators   the project's signed list of coordinator addresses
//! blobs/         downloaded and computed blobs, by digest
//! modules/       compiled programs and their memory images; written only by this machine
//! slots/         one folder per slot; emptied at startup
//! native-jobs/   unpacked images, and the scratch folders of native units
//! peers          the address book of peers
//! control        the control socket (Windows uses a named pipe instead)
//! diary, budget, wish, availability, credit, ahead, joined-address, program-ids
//!                file names of statistics and the owner's last command; see `state_files`
//! projects/KEY/  the key, spool, cache, peers and credit of each additional project
//! page-token     the secret part of the web page's URL
//! service.log    the output of a service on Windows or macOS
//! settings.toml  the settings that the web page edits, unless another file was given
//! ```

use std::fs::{self, File, OpenOptions, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

use manyhands_image::remove_tree;
use manyhands_os::{advice, disk};
use manyhands_proto::identity::PublicKey;
use manyhands_proto::invite::Invite;

use crate::os;

const PROJECTS: &str = "projects";

/// An open data folder, locked for this process until the value is dropped.
#[derive(Debug)]
pub(crate) struct DataFolder {
    root: PathBuf,
    /// The OS releases the lock when the process exits, even after a crash.
    lock: File,
}

/// The folder of one project.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ProjectFolder {
    root: PathBuf,
}

impl Drop for DataFolder {
    /// Closing the file is not enough: a forked child holds a copy of the descriptor until it calls
    /// `exec`.
    fn drop(&mut self) {
        drop(self.lock.unlock());
    }
}

/// Why a data folder cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum DataFolderError {
    /// Another process holds the lock.
    #[error(
        "another worker is using the data folder {}: stop it, or choose a different folder; \
         machines that share a home folder each need their own data folder",
        .0.display()
    )]
    Busy(PathBuf),
    /// The folder cannot be created or written.
    #[error("cannot use the data folder {}: {}", path.display(), advice::file(source))]
    Unusable {
        /// The folder, or a file in it.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
}

impl DataFolder {
    /// Opens and locks `root`, creating it if necessary.
    pub(crate) fn open(root: &Path) -> Result<Self, DataFolderError> {
        // Slots use these paths too, from a different working directory.
        let root = &std::path::absolute(root).map_err(unusable(root))?;
        os::check_name(root).map_err(unusable(root))?;
        create_private(root)?;
        let path = root.join("lock");
        let lock = disk::private(OpenOptions::new().create(true).truncate(false).write(true))
            .open(&path)
            .map_err(unusable(&path))?;
        match lock.try_lock() {
            Ok(()) => Ok(Self { root: root.to_owned(), lock }),
            Err(TryLockError::WouldBlock) => Err(DataFolderError::Busy(root.to_owned())),
            Err(TryLockError::Error(source)) => Err(DataFolderError::Unusable { path, source }),
        }
    }

    pub(crate) fn root(&self) -> &Path {
        &self.root
    }

    pub(crate) fn slots(&self) -> PathBuf {
        self.root.join("slots")
    }

    /// The folder of the runner of native units.
    pub(crate) fn native_runner(&self) -> PathBuf {
        self.root.join("native-jobs/runner")
    }

    /// The folder that has a folder of unpacked images for each project.
    pub(crate) fn images(&self) -> PathBuf {
        self.root.join("native-jobs/images")
    }

    pub(crate) fn images_of(&self, project: &Invite) -> PathBuf {
        self.images().join(folder_name(project))
    }

    /// The folder of compiled programs.
    pub(crate) fn modules(&self) -> PathBuf {
        self.root.join("modules")
    }
}

impl ProjectFolder {
    /// The folder of the first project that was joined, which is the data folder `root` itself.
    pub(crate) fn first(root: &Path) -> Self {
        Self { root: root.to_owned() }
    }

    /// The folder of any other project. It may not exist yet.
    pub(crate) fn additional(root: &Path, project: &Invite) -> Self {
        Self { root: root.join(PROJECTS).join(folder_name(project)) }
    }

    pub(crate) fn root(&self) -> &Path {
        &self.root
    }

    pub(crate) fn key(&self) -> PathBuf {
        self.root.join("key")
    }

    pub(crate) fn copied_key(&self) -> PathBuf {
        self.root.join("copied-key")
    }

    /// Makes a copied folder a new host: deletes the spool, whose work the original machine
    /// continues, and sets the key aside.
    pub(crate) fn reset_identity(&self) -> Result<(), DataFolderError> {
        for name in ["spool.db", "spool.db-wal", "spool.db-shm"] {
            let path = self.root.join(name);
            if path.exists() {
                fs::remove_file(&path).map_err(unusable(&path))?;
            }
        }
        fs::rename(self.key(), self.copied_key()).map_err(unusable(&self.key()))
    }

    pub(crate) fn spool(&self) -> PathBuf {
        self.root.join("spool.db")
    }

    pub(crate) fn coordinators(&self) -> PathBuf {
        self.root.join("coordinators")
    }

    pub(crate) fn blobs(&self) -> PathBuf {
        self.root.join("blobs")
    }

    pub(crate) fn peers(&self) -> PathBuf {
        self.root.join("peers")
    }
}

/// All project folders of the data folder `root`, starting with the root itself.
pub(crate) fn project_folders(root: &Path) -> io::Result<Vec<ProjectFolder>> {
    let entries = match root.join(PROJECTS).read_dir() {
        Ok(entries) => entries.collect::<io::Result<Vec<_>>>()?,
        Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
        Err(error) => return Err(error),
    };
    let projects =
        entries.iter().filter(|it| it.file_name().to_str().is_some_and(is_project_folder));
    let mut others: Vec<PathBuf> = projects.map(fs::DirEntry::path).collect();
    others.sort();
    Ok([root.to_owned()].into_iter().chain(others).map(|root| ProjectFolder { root }).collect())
}

/// Identifies a coordinator by its key, regardless of its address. The result is stored on disk.
pub(crate) fn coordinator_name(invite: &Invite) -> String {
    invite.endpoint().key().map_or_else(|| "on this machine".to_owned(), |key| key.to_string())
}

/// The name of a project's folder. Only a coordinator on loopback has no key, and there is at most
/// one such project.
fn folder_name(project: &Invite) -> String {
    project.endpoint().key().map_or_else(|| "plain".to_owned(), |key| key.to_string())
}

/// Whether [`folder_name`] can return `name`.
fn is_project_folder(name: &str) -> bool {
    name == "plain" || name.parse::<PublicKey>().is_ok()
}

/// Removes the worker's entry `name` at `path`. The data folder may be a user's home folder, so
/// within a subfolder only entries that follow the worker's naming are removed.
pub(crate) fn remove_worker_files(path: &Path, name: &str) -> io::Result<()> {
    if !path.symlink_metadata().is_ok_and(|metadata| metadata.is_dir()) || name == "control" {
        return disk::remove(path);
    }
    let is_worker_entry = |entry: &str| match name {
        "projects" => is_project_folder(entry),
        "native-jobs" => ["runner", "images"].contains(&entry),
        "slots" => entry.parse::<u16>().is_ok(),
        "blobs" => ["whole", "partial", "pieces", "outboard", "new"].contains(&entry),
        "modules" => is_program_file(entry),
        _ => false,
    };
    for entry in disk::entries(path)? {
        if entry.file_name().and_then(|name| name.to_str()).is_some_and(is_worker_entry) {
            if name == "native-jobs" { remove_tree(&entry) } else { disk::remove(&entry) }?;
        }
    }
    if disk::entries(path)?.is_empty() { fs::remove_dir(path) } else { Ok(()) }
}

/// Whether a worker gives this name to a file in `modules/`.
pub(crate) fn is_program_file(name: &str) -> bool {
    let is_hex = |text: &str| text.bytes().all(|byte| byte.is_ascii_hexdigit());
    name.starts_with(".tmp") || name.get(..32).is_some_and(is_hex)
}

/// Creates a folder that only its owner can access, unless it exists.
pub(crate) fn create_private(root: &Path) -> Result<(), DataFolderError> {
    disk::private_folder(root).map_err(unusable(root))
}

fn unusable(path: &Path) -> impl FnOnce(io::Error) -> DataFolderError {
    move |source| DataFolderError::Unusable { path: path.to_owned(), source }
}

#[cfg(all(test, unix))]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn folder_is_private_and_locked_exclusively() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("deep/data");
        let first = DataFolder::open(&root).unwrap();
        assert!(
            matches!(DataFolder::open(&root), Err(DataFolderError::Busy(path)) if path == root)
        );
        drop(first);
        let mode = root.metadata().unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o700);
        DataFolder::open(&root).unwrap();
    }

    #[test]
    fn regular_file_is_rejected() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("file");
        fs::write(&path, "").unwrap();
        assert!(matches!(DataFolder::open(&path), Err(DataFolderError::Unusable { .. })));
    }
}
