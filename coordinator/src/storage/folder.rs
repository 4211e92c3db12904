//! The data folder: its file names, its lock, and checks for missing files.

use std::fs::{File, TryLockError};
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

use manyhands_core::base::text::decode;
use manyhands_os::{advice, disk};
use serde::{Deserialize, Serialize};

use super::spare;
use crate::config::BucketUrl;

/// The coordinator's private key, with mode 600.
pub(crate) const KEY: &str = "coordinator.key";
/// Jobs, units, hosts and the ledger.
pub(crate) const DATABASE: &str = "coordinator.db";
pub(crate) const BLOBS: &str = "blobs";
/// The secrets of jobs with private inputs, named by manifest digest, with mode 600.
pub(crate) const SECRETS: &str = "secrets";
/// The site's community database.
pub(crate) const COMMUNITY: &str = "site.db";
pub(crate) const SITE: &str = manyhands_site::CONTENT_DIR;
pub(crate) const ACME: &str = manyhands_site::ACME_DIR;
/// The project's signed list of coordinators, if the project has a separate key.
pub(crate) const COORDINATORS: &str = "coordinators";
/// The sequence number of the last start.
pub(crate) const STARTS: &str = "starts";
/// An invite to this coordinator, for programs on the same machine.
const ADDRESS: &str = "address";
/// Locked while a coordinator runs. Backups never have this file.
pub(crate) const LOCK: &str = "lock";
/// Marks a folder as a backup from the start, and is locked while the backup is written.
pub(crate) const BACKUP_LOCK: &str = "backup.lock";
/// Written by a command to make a running coordinator scan for damage.
pub(crate) const RESCAN: &str = "rescan";
/// The shard at which the background scrub resumes.
pub(crate) const SCRUB_CURSOR: &str = "scrub-cursor";
/// The database's last known progress, to detect a lost write-ahead log.
pub(crate) const WATERMARK: &str = "watermark";
/// Exists while a restore is incomplete.
pub(crate) const RESTORING: &str = "restore-incomplete";
/// See [`Placement`].
pub(crate) const PLACEMENT: &str = "storage.json";
/// The table of a bucket's objects, unless it is in PostgreSQL.
pub(crate) const CATALOGUE: &str = "blobs.db";
/// Cached objects of the bucket.
pub(crate) const CACHE: &str = "cache";

/// Whether a coordinator has used the folder, or a restore has created it.
pub(crate) fn is_data_folder(root: &Path) -> bool {
    let has = |name| root.join(name).symlink_metadata().is_ok();
    (has(LOCK) || has(ADDRESS)) && (has(KEY) || has(DATABASE))
}

/// Whether a site has run on the folder, which therefore had a `site.db`.
pub(crate) fn had_site(root: &Path) -> bool {
    root.join(manyhands_site::UPLOADS_DIR).is_dir()
}

/// Records the external database and bucket of a data folder. Without either, the file is absent.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Placement {
    /// The database's address, without credentials. Used only in messages, since addresses change.
    pub(crate) database: Option<String>,
    pub(crate) bucket: Option<BucketUrl>,
    /// Whether a migration to that database may be uncommitted. `bucket` is then the previous one.
    #[serde(default)]
    pub(crate) is_migrating: bool,
}

impl Placement {
    pub(crate) fn read(data: &Path) -> Result<Self, FolderError> {
        let path = data.join(PLACEMENT);
        let placement = match fs::read(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Self::default()),
            bytes => bytes.and_then(|bytes| {
                let text = decode(bytes).map_err(io::Error::other)?;
                serde_json::from_str(&text).map_err(io::Error::other)
            }),
        };
        placement.map_err(|source| FolderError::Unusable { path, source })
    }

    pub(crate) fn write(&self, data: &Path) -> Result<(), FolderError> {
        let (path, text) = (data.join(PLACEMENT), serde_json::to_vec_pretty(self));
        let result = text.map_err(io::Error::other).and_then(|text| disk::replace(&path, &text));
        let result = result.and_then(|()| disk::sync_folder(data));
        result.map_err(|source| FolderError::Unusable { path, source })
    }
}

/// Retries for taking the folder's lock, and the delay between them.
const LOCK_RETRIES: u32 = 3;
const LOCK_RETRY_DELAY: Duration = Duration::from_millis(20);

/// An exclusively locked data folder.
#[derive(Debug)]
pub(crate) struct DataFolder {
    root: PathBuf,
    /// The operating system releases the lock when the process ends, even in a crash.
    _lock: File,
}

/// Why a data folder cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum FolderError {
    /// Another coordinator has locked the folder.
    #[error("another coordinator uses {}: stop it, or choose another data folder", .0.display())]
    InUse(PathBuf),
    /// A restore into the folder was interrupted.
    #[error("the restore into {} was interrupted: run it again", .0.display())]
    Restoring(PathBuf),
    /// The database has lost commits that were acknowledged.
    #[error(
        "{}: {loss}. Restore a backup, or delete the file `{WATERMARK}` beside the database to \
         accept the loss",
        path.display()
    )]
    Behind {
        /// The database.
        path: PathBuf,
        /// A description of the loss.
        loss: String,
    },
    /// A file is missing that existed when a coordinator last ran.
    #[error(
        "{}: {lost} is missing, but {left} exists. {without}: restore {lost} from a backup, or \
         choose another folder to start a new grid",
        path.display()
    )]
    Lost {
        /// The folder.
        path: PathBuf,
        /// The missing file.
        lost: &'static str,
        /// A file that still exists.
        left: &'static str,
        /// Why the missing file is needed.
        without: &'static str,
    },
    /// The folder cannot be created or written.
    #[error("cannot use the data folder {}: {}", path.display(), advice::file(source))]
    Unusable {
        /// The folder.
        path: PathBuf,
        /// The I/O error.
        source: io::Error,
    },
}

impl DataFolder {
    /// Creates the folder if needed, accessible only to its owner, and locks it.
    pub(crate) fn open(root: &Path) -> Result<Self, FolderError> {
        let unusable = |source| FolderError::Unusable { path: root.to_owned(), source };
        disk::private_folder(root).map_err(unusable)?;
        let lock = File::options().create(true).append(true).open(root.join(LOCK));
        let lock = lock.map_err(unusable)?;
        if let Some(name) = network_type(root) {
            tracing::warn!(
                "{} is on a network file system ({name}), which can corrupt the database: use a \
                 folder on a local disk",
                root.display()
            );
        }
        match lock_with_retries(&lock) {
            Ok(()) => {
                spare::release_if_full(root);
                Self { root: root.to_owned(), _lock: lock }.check_complete()
            }
            Err(TryLockError::WouldBlock) => Err(FolderError::InUse(root.to_owned())),
            Err(TryLockError::Error(source)) => Err(unusable(source)),
        }
    }

    /// Fails if essential files are missing. Recreating the key or the database would silently
    /// start a different grid.
    fn check_complete(self) -> Result<Self, FolderError> {
        if self.root.join(RESTORING).exists() {
            return Err(FolderError::Restoring(self.root.clone()));
        }
        let has_run = self.root.join(ADDRESS).exists();
        // A full disk or a failed copy can leave an empty file.
        let has_database = fs::metadata(self.path(DATABASE)).is_ok_and(|file| file.len() > 0);
        let (has_key, placement) = (self.path(KEY).exists(), Placement::read(&self.root)?);
        let lost = |lost, left, without| {
            Err(FolderError::Lost { path: self.root.clone(), lost, left, without })
        };
        if has_database && !has_key {
            return lost(KEY, DATABASE, "Hosts and scientists recognise the grid by this key");
        }
        if has_run && has_key && !has_database && placement.database.is_none() {
            return lost(DATABASE, KEY, "The database holds all jobs, hosts and credit");
        }
        if has_run && has_key && placement.bucket.is_none() && !self.path(BLOBS).exists() {
            return lost(BLOBS, DATABASE, "That folder holds all programs, inputs and results");
        }
        Ok(self)
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.root.join(name)
    }

    /// Atomically writes the invite with which local programs reach this coordinator.
    pub(crate) fn write_address(&self, invite: &str) -> io::Result<()> {
        let mut file = tempfile::NamedTempFile::new_in(&self.root)?;
        writeln!(file, "{invite}")?;
        disk::persist(file.into_temp_path(), &self.root.join(ADDRESS))
    }
}

/// The name of the folder's file system, if it is a network file system.
#[cfg(target_os = "linux")]
fn network_type(root: &Path) -> Option<&'static str> {
    let number = nix::sys::statfs::statfs(root).ok()?.filesystem_type().0;
    // Some kernels' numbers are signed.
    u32::try_from(number & 0xffff_ffff)
        .ok()
        .and_then(manyhands_core::base::filesystem::network_file_system)
}

#[cfg(not(target_os = "linux"))]
fn network_type(_root: &Path) -> Option<&'static str> {
    None
}

/// Takes the lock, with retries, because commands that only probe it hold it briefly.
fn lock_with_retries(lock: &File) -> Result<(), TryLockError> {
    for _ in 0..LOCK_RETRIES {
        match lock.try_lock() {
            Err(TryLockError::WouldBlock) => std::thread::sleep(LOCK_RETRY_DELAY),
            result => return result,
        }
    }
    lock.try_lock()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_one_coordinator_can_lock_a_folder() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("data");
        let folder = DataFolder::open(&root).unwrap();
        assert!(matches!(DataFolder::open(&root), Err(FolderError::InUse(path)) if path == root));
        drop(folder);
        DataFolder::open(&root).unwrap();
    }

    #[test]
    fn folder_with_missing_files_is_refused_and_unchanged() {
        let names = ["coordinator.key", "coordinator.db", "blobs", "address"];
        for lost in &names[..3] {
            let dir = tempfile::tempdir().unwrap();
            names.iter().for_each(|name| fs::write(dir.path().join(name), "something").unwrap());
            DataFolder::open(dir.path()).unwrap();
            fs::remove_file(dir.path().join(lost)).unwrap();
            let error = DataFolder::open(dir.path()).unwrap_err().to_string();
            assert!(error.contains(&format!("{lost} is missing, but")), "{error}");
            assert!(!dir.path().join(lost).exists());
        }
        let dir = tempfile::tempdir().unwrap();
        names.iter().for_each(|name| fs::write(dir.path().join(name), "something").unwrap());
        fs::write(dir.path().join("coordinator.db"), "").unwrap();
        assert!(matches!(DataFolder::open(dir.path()), Err(FolderError::Lost { .. })));
    }

    /// The first start failed before the coordinator served anything.
    #[test]
    fn folder_with_only_a_key_is_accepted() {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join("coordinator.key"), "").unwrap();
        DataFolder::open(dir.path()).unwrap();
    }
}
