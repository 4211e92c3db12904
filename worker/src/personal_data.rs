//! Exports and erases a volunteer's data, in the data folder and at the coordinator.

mod remote;

use std::path::{Path, PathBuf};
use std::{fs, io};

use manyhands_os::advice;
use manyhands_proto::identity::Identity;
use manyhands_proto::invite::Invite;

pub use self::remote::{CoordinatorLookup, REQUEST_TIMEOUT, RemoteError};
#[doc(hidden)]
pub use self::{CoordinatorLookup as Way, REQUEST_TIMEOUT as ASK_MAX, RemoteError as AskError};
use crate::consent::{Consents, Record};
use crate::data_folder::{DataFolder, ProjectFolder, project_folders, remove_worker_files};
use crate::error::WorkerError;
use crate::project_folders::{free_space, locate};
use crate::spool::Spool;

/// The entries that a worker creates for one project, including temporary and SQLite files. The key
/// comes last, so that an interrupted removal can be repeated.
const PROJECT_NAMES: [&str; 18] = [
    "blobs",
    "coordinators",
    "credit",
    "credit.new",
    "ahead",
    "ahead.new",
    "program-ids",
    "program-ids.new",
    "peers",
    "peers.new",
    "joined-address",
    "joined-address.new",
    "spool.db-wal",
    "spool.db-shm",
    "spool.db-journal",
    "spool.db",
    "copied-key",
    "key",
];

/// The other entries that a worker creates in its data folder.
const MACHINE_NAMES: [&str; 28] = [
    "modules",
    "slots",
    "native-jobs",
    "control",
    "diary",
    "diary.new",
    "availability",
    "availability.new",
    "budget",
    "budget.new",
    "wish",
    "wish.new",
    "remote",
    "remote.new",
    "projects",
    "joined-projects.json",
    "joined-projects.json.new",
    "joined-projects.lock",
    "page-token",
    "settings.toml",
    "settings.toml.new",
    "service.log",
    "service.log.old",
    "newer-version",
    "refused-version",
    "native-consent.jsonl",
    "consent.jsonl",
    // Last, because the lock is held while the others are removed.
    "lock",
];

fn names() -> impl Iterator<Item = &'static str> {
    PROJECT_NAMES.into_iter().chain(MACHINE_NAMES)
}

/// A summary of the contents of a worker's data folder.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DataExport {
    /// This host's identity in each project, starting with the first that was joined.
    pub hosts: Vec<HostIdentity>,
    /// The consent records.
    pub consents: Vec<Record>,
    /// The number of leases without a report.
    pub leases: usize,
    /// The number of reports that the coordinator has not acknowledged.
    pub reports: usize,
    /// The size of each file and folder, in bytes.
    pub sizes: Vec<(PathBuf, u64)>,
}

/// This host's key and enrolment in one project.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HostIdentity {
    /// The host's public key.
    pub key: Option<String>,
    /// The key of the coordinator that the host joined, and the host's id there.
    pub enrolment: Option<(String, u64)>,
    project: ProjectFolder,
}

/// Why a folder's contents cannot be shown or erased.
#[derive(Debug, thiserror::Error)]
pub enum DataError {
    /// The folder is not a worker's data folder.
    #[error(
        "{} is not a worker's data folder (it has no worker key): choose another with --data",
        .0.display()
    )]
    Nothing(PathBuf),
    /// The folder contains a coordinator's data.
    #[error("{} is a coordinator's data folder: choose the worker's with --data", .0.display())]
    Shared(PathBuf),
    /// The lock, a key or a spool is unusable.
    #[error(transparent)]
    Worker(#[from] WorkerError),
    /// The consent records are unreadable.
    #[error(transparent)]
    Consent(#[from] crate::consent::ConsentError),
    /// An I/O error.
    #[error("{}: {}", path.display(), advice::file(source))]
    Io {
        /// The file or folder.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
}

/// A worker's data folder, locked so that no worker can start while it is open.
#[derive(Debug)]
pub struct Folder {
    data_folder: DataFolder,
}

impl Folder {
    /// Opens and locks a worker's data folder. Any other folder is left untouched.
    ///
    /// # Errors
    /// [`DataError`], which contains [`Busy`](crate::DataFolderError::Busy) while a worker uses the
    /// folder.
    pub fn open(root: &Path) -> Result<Self, DataError> {
        Self::check(root)?;
        Ok(Self { data_folder: DataFolder::open(root).map_err(WorkerError::from)? })
    }

    fn check(root: &Path) -> Result<(), DataError> {
        let mut has_worker_files = false;
        for name in ["key", "consent.jsonl"] {
            match root.join(name).metadata() {
                Ok(metadata) => has_worker_files |= metadata.is_file(),
                Err(source) if source.kind() == io::ErrorKind::PermissionDenied => {
                    return Err(DataError::Io { path: root.to_owned(), source });
                }
                Err(_) => {}
            }
        }
        // Other programs have files called `key`, too.
        let is_foreign = || {
            Identity::load(&root.join("key")).is_err()
                && !["consent.jsonl", "spool.db"].iter().any(|name| root.join(name).exists())
        };
        if root.join("coordinator.db").exists() {
            return Err(DataError::Shared(root.to_owned())); // also has coordinator data
        }
        if !has_worker_files || is_foreign() {
            return Err(DataError::Nothing(root.to_owned())); // no worker data
        }
        Ok(())
    }

    /// Summarises the folder's contents.
    ///
    /// # Errors
    /// [`DataError`] if part of the folder is unreadable.
    pub fn list(&self) -> Result<DataExport, DataError> {
        Self::summarise(self.data_folder.root())
    }

    /// Like [`list`](Self::list), without the lock, so that a worker may be running.
    ///
    /// # Errors
    /// [`DataError`] if this is not a worker's folder, or part of it is unreadable.
    pub fn peek(root: &Path) -> Result<DataExport, DataError> {
        Self::check(root)?;
        Self::summarise(root)
    }

    fn summarise(root: &Path) -> Result<DataExport, DataError> {
        let mut export = DataExport {
            hosts: Vec::new(),
            consents: Consents::read(root)?.records().to_vec(),
            leases: 0,
            reports: 0,
            sizes: Vec::new(),
        };
        let projects = project_folders(root);
        let mut projects =
            projects.map_err(|source| DataError::Io { path: root.to_owned(), source })?;
        if projects.len() > 1 {
            // The first project may have been erased.
            projects.retain(|project| project.key().exists());
        }
        projects.into_iter().try_for_each(|project| export.add(project))?;
        export.add_sizes(root, names())?;
        Ok(export)
    }

    /// Removes everything that a worker created, and the folder itself if it is then empty. Returns
    /// whether the folder was removed.
    ///
    /// # Errors
    /// [`DataError`] if a removal fails. Earlier removals are not undone.
    pub fn erase(self) -> Result<bool, DataError> {
        let root = self.data_folder.root();
        for name in names() {
            let path = root.join(name);
            remove_worker_files(&path, name).map_err(|source| DataError::Io { path, source })?;
        }
        match fs::remove_dir(root) {
            Ok(()) => Ok(true),
            Err(_) if root.is_symlink() => Ok(false),
            Err(error) if error.kind() == io::ErrorKind::DirectoryNotEmpty => Ok(false),
            Err(source) => Err(DataError::Io { path: root.to_owned(), source }),
        }
    }
}

impl Folder {
    /// Deletes the cached files of a project.
    pub(crate) fn free_project(&self, project: &Invite) {
        if let Some(folder) = locate(self.data_folder.root(), project, &[]) {
            free_space(&self.data_folder, &folder, project);
        }
    }
}

impl DataExport {
    /// Keeps only what concerns one project of the data folder `root`.
    pub(crate) fn retain(&mut self, root: &Path, project: &Invite) -> Result<(), DataError> {
        let key = crate::consent::project(project);
        self.consents.retain(|record| record.project == key);
        (self.hosts, self.sizes, self.leases, self.reports) = Default::default();
        let Some(folder) = locate(root, project, &[]) else { return Ok(()) };
        self.add_sizes(folder.root(), PROJECT_NAMES)?;
        Ok(self.add(folder)?)
    }

    fn add_sizes(
        &mut self,
        folder: &Path,
        names: impl IntoIterator<Item = &'static str>,
    ) -> Result<(), DataError> {
        for path in names.into_iter().map(|name| folder.join(name)).filter(|path| path.exists()) {
            let bytes =
                size(&path).map_err(|source| DataError::Io { path: path.clone(), source })?;
            self.sizes.push((path, bytes));
        }
        Ok(())
    }

    fn add(&mut self, project: ProjectFolder) -> Result<(), WorkerError> {
        let mut host = HostIdentity { key: None, enrolment: None, project };
        host.key = host.identity()?.map(|it| it.public_key().to_string());
        if let Some(restored) = Spool::peek(&host.project.spool())? {
            host.enrolment = restored.enrolment.map(|it| (it.coordinator, it.host));
            self.leases += restored.leases.len();
            self.reports += restored.reports.len();
        }
        self.hosts.push(host);
        Ok(())
    }
}

impl HostIdentity {
    /// Deletes this host's key and other files. No worker may have its project open.
    pub(crate) fn erase_files(&self, root: &Path) -> Result<(), DataError> {
        let folder = self.project.root();
        for (name, path) in PROJECT_NAMES.map(|name| (name, folder.join(name))) {
            remove_worker_files(&path, name).map_err(|source| DataError::Io { path, source })?;
        }
        if folder != root {
            // It stays if it has other files.
            drop(fs::remove_dir(folder));
        }
        Ok(())
    }

    fn identity(&self) -> Result<Option<Identity>, WorkerError> {
        let path = self.project.key();
        Ok(path.exists().then(|| Identity::load_or_create(&path)).transpose()?)
    }
}

/// The size of a file, or of all files below a folder.
fn size(path: &Path) -> io::Result<u64> {
    let metadata = fs::symlink_metadata(path)?;
    if !metadata.is_dir() {
        return Ok(metadata.len());
    }
    // A running worker may remove an entry meanwhile.
    let entry_size = |entry: io::Result<fs::DirEntry>| match size(&entry?.path()) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(0),
        result => result,
    };
    fs::read_dir(path)?.map(entry_size).sum()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::data_folder::DataFolderError;

    #[test]
    fn unrelated_folder_is_left_untouched() {
        let dir = tempfile::tempdir().unwrap();
        fs::create_dir(dir.path().join("blobs")).unwrap();
        assert!(matches!(Folder::open(dir.path()), Err(DataError::Nothing(_))));
        assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 1);
    }

    #[test]
    fn erase_removes_only_worker_files() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("worker");
        let data_folder = DataFolder::open(&root).unwrap();
        let project = ProjectFolder::first(data_folder.root());
        let identity = Identity::load_or_create(&project.key()).unwrap();
        fs::copy(project.key(), root.join("copied-key")).unwrap();
        fs::create_dir_all(project.blobs().join("whole")).unwrap();
        fs::write(project.blobs().join("whole/a"), "1234567").unwrap();
        assert!(matches!(Folder::open(&root), Err(DataError::Worker(_))), "folder is locked");
        drop(data_folder);

        let folder = Folder::open(&root).unwrap();
        assert!(
            matches!(DataFolder::open(&root), Err(DataFolderError::Busy(_))),
            "folder is locked"
        );
        let export = folder.list().unwrap();
        assert_eq!(export.hosts[0].key, Some(identity.public_key().to_string()));
        assert!(export.sizes.contains(&(root.join("blobs"), 7)), "{export:?}");
        assert!(!root.join("spool.db").exists(), "listing must not create a spool");

        fs::write(root.join("mine.txt"), "").unwrap();
        assert!(!folder.erase().unwrap());
        let remaining: Vec<_> =
            fs::read_dir(&root).unwrap().map(|it| it.unwrap().file_name()).collect();
        assert_eq!(remaining, ["mine.txt"]);
        fs::write(root.join("consent.jsonl"), "").unwrap();
        fs::remove_file(root.join("mine.txt")).unwrap();
        assert!(Folder::open(&root).unwrap().erase().unwrap());
        assert!(!root.exists());
    }
}
