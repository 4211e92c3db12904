//! The data folder: who may use it, and where what is in it.

use std::fs::{self, File, TryLockError};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

#[cfg(target_os = "linux")]
use manyhands_core::base::filesystem::network_file_system;
use manyhands_os::{advice, disk};

use crate::storage::Placement;

/// The identity, the database, and the folders of bytes by digest and of secrets.
pub(crate) const KEY: &str = "coordinator.key";
pub(crate) const DATABASE: &str = "coordinator.db";
pub(crate) const BLOBS: &str = "blobs";
pub(crate) const SECRETS: &str = "secrets";
/// The site's database, and the operator's texts unless they are elsewhere.
pub(crate) const COMMUNITY: &str = "site.db";
pub(crate) const SITE: &str = "site";
/// The record of the project's coordinators, and the number of the last start.
pub(crate) const COORDINATORS: &str = "coordinators";
pub(crate) const STARTS: &str = "starts";
/// The site's certificate and ACME account, and files on their way in.
pub(crate) const ACME: &str = "acme";
pub(crate) const UPLOADS: &str = "uploads";
/// Held while a coordinator runs. No backup has this file.
pub(crate) const LOCK: &str = "lock";
/// Marks a backup from its first moment, and is held while one is written.
pub(crate) const BACKUP_LOCK: &str = "backup.lock";
/// Left by `scrub` for a running coordinator: there is damage to repair.
pub(crate) const RESCAN: &str = "rescan";
/// Where the background scrub goes on.
pub(crate) const SCRUB_CURSOR: &str = "scrub-cursor";
/// How far the database has come.
pub(crate) const WATERMARK: &str = "watermark";
/// There from the beginning of a restore to its end.
pub(crate) const RESTORING: &str = "restore-incomplete";

/// Which database and bucket have what is not in the folder.
pub(crate) const PLACEMENT: &str = "storage.json";
/// With a bucket: the table of its objects, unless that is in PostgreSQL, and copies of them.
pub(crate) const CATALOGUE: &str = "blobs.db";
pub(crate) const CACHE: &str = "cache";

/// Whether a coordinator has used the folder, or a restore has made it.
pub(crate) fn is_data_folder(root: &Path) -> bool {
    let has = |name| root.join(name).symlink_metadata().is_ok();
    (has(LOCK) || has("address")) && (has(KEY) || has(DATABASE))
}

/// Whether a site has run on the folder, which therefore had a `site.db`.
pub(crate) fn had_site(root: &Path) -> bool {
    root.join(UPLOADS).is_dir()
}

/// How often a lock is tried again that somebody else has.
const TRIES: u32 = 3;
/// After what time.
const TRY_AGAIN: Duration = Duration::from_millis(20);

/// A data folder that is ours alone while this lives.
///
/// ```text
/// coordinator.key   the identity, mode 600
/// coordinator.db    jobs, units, hosts, ledger (with -wal and -shm while running)
/// blobs/            bytes by digest
/// secrets/          of jobs with private inputs, by their manifests' digests, mode 600
/// site.db, site/    what people have said on the site, and the operator's texts
/// acme/, uploads/   the site's certificate, if it fetches one; files on their way in
/// coordinators      the project's word on where its coordinators are, if it has a key of its own
/// address           an invite to this coordinator, for programs on this machine
/// starts            the number of its last start
/// scrub-cursor      where the background scrub goes on
/// watermark         how far the database has come, to notice a lost log
/// storage.json      the database and the bucket, if they are elsewhere
/// blobs.db, cache/  with a bucket: the table of its objects, and copies of them
/// lock              held while a coordinator runs
/// ```
#[derive(Debug)]
pub(crate) struct Folder {
    root: PathBuf,
    /// Held by the open file; the system lets go of it when the process ends, however it ends.
    _lock: File,
}

/// Why a data folder cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum FolderError {
    /// Another coordinator runs on it.
    #[error("another coordinator uses {}: stop it, or choose another data folder", .0.display())]
    InUse(PathBuf),
    /// A restore into it did not end.
    #[error("the restore into {} was interrupted: run it again", .0.display())]
    Restoring(PathBuf),
    /// The database has lost commits that were acknowledged.
    #[error(
        "{}: {loss}. Restore a backup, or delete the file `{WATERMARK}` beside it to accept the loss",
        path.display()
    )]
    Behind {
        /// The database.
        path: PathBuf,
        /// What it had and has.
        loss: String,
    },
    /// Something is gone that was there when a coordinator ran on it.
    #[error(
        "{}: {lost} is missing beside {left}; restore it from a backup, or name another folder to begin a new grid ({without})",
        path.display()
    )]
    Lost {
        /// The folder.
        path: PathBuf,
        /// What is missing.
        lost: &'static str,
        /// What is there.
        left: &'static str,
        /// What it would be without.
        without: &'static str,
    },
    /// It cannot be made or written to.
    #[error("cannot use the data folder {}: {}", path.display(), advice::file(source))]
    Unusable {
        /// The folder.
        path: PathBuf,
        /// What the system said.
        source: io::Error,
    },
}

impl Folder {
    /// Makes the folder when missing, for its owner only, and takes it.
    ///
    /// # Errors
    /// When another coordinator has it, or it cannot be used.
    pub(crate) fn take(root: &Path) -> Result<Self, FolderError> {
        let unusable = |source| FolderError::Unusable { path: root.to_owned(), source };
        disk::private_folder(root).map_err(unusable)?;
        let lock = File::options().create(true).append(true).open(root.join(LOCK));
        let lock = lock.map_err(unusable)?;
        if let Some(name) = network(root) {
            tracing::warn!(
                "{} is on a network file system ({name}), where a database can be damaged: better a folder on a disk of \
                 this machine",
                root.display()
            );
        }
        match hold(&lock) {
            Ok(()) => Self { root: root.to_owned(), _lock: lock }.whole(),
            Err(TryLockError::WouldBlock) => Err(FolderError::InUse(root.to_owned())),
            Err(TryLockError::Error(source)) => Err(unusable(source)),
        }
    }

    /// This folder, if nothing of it is gone. Made anew, a key or a database would be another coordinator's.
    fn whole(self) -> Result<Self, FolderError> {
        if self.root.join(RESTORING).exists() {
            return Err(FolderError::Restoring(self.root.clone()));
        }
        let has_run = self.root.join("address").exists();
        // An empty one is what a full disk or a broken copy leaves.
        let has_database = fs::metadata(self.database()).is_ok_and(|file| file.len() > 0);
        let (has_key, placement) = (self.key().exists(), Placement::read(&self.root)?);
        let lost = |lost, left, without| {
            Err(FolderError::Lost { path: self.root.clone(), lost, left, without })
        };
        if has_database && !has_key {
            return lost(
                "coordinator.key",
                "coordinator.db",
                "nobody who joined would find it under another key",
            );
        }
        if has_run && has_key && !has_database && placement.database.is_none() {
            return lost(
                "coordinator.db",
                "coordinator.key",
                "it has all jobs, machines and credit",
            );
        }
        if has_run && has_key && placement.bucket.is_none() && !self.blobs().exists() {
            return lost("blobs", "coordinator.db", "it has all programs, inputs and results");
        }
        Ok(self)
    }

    pub(crate) fn key(&self) -> PathBuf {
        self.root.join(KEY)
    }

    /// The file with the coordinator record that was taken up.
    pub(crate) fn coordinators(&self) -> PathBuf {
        self.root.join(COORDINATORS)
    }

    /// The file with the number of the last start.
    pub(crate) fn starts(&self) -> PathBuf {
        self.root.join(STARTS)
    }

    pub(crate) fn database(&self) -> PathBuf {
        self.root.join(DATABASE)
    }

    pub(crate) fn secrets(&self) -> PathBuf {
        self.root.join(SECRETS)
    }

    pub(crate) fn blobs(&self) -> PathBuf {
        self.root.join(BLOBS)
    }

    /// Leaves word of where this coordinator listens; readers see the old text or the new one.
    ///
    /// # Errors
    /// When the folder cannot be written to.
    pub(crate) fn leave_address(&self, invite: &str) -> io::Result<()> {
        let mut file = tempfile::NamedTempFile::new_in(&self.root)?;
        writeln!(file, "{invite}")?;
        disk::persist(file.into_temp_path(), &self.root.join("address"))
    }
}

/// The name of the file system, if other machines may write to it too.
#[cfg(target_os = "linux")]
fn network(root: &Path) -> Option<&'static str> {
    let number = nix::sys::statfs::statfs(root).ok()?.filesystem_type().0;
    // Some kernels' numbers are signed.
    u32::try_from(number & 0xffff_ffff).ok().and_then(network_file_system)
}

/// Other systems have no such numbers.
#[cfg(not(target_os = "linux"))]
fn network(_root: &Path) -> Option<&'static str> {
    None
}

/// Takes the lock. Who only looks whether somebody has it lets go at once, so it is tried again.
fn hold(lock: &File) -> Result<(), TryLockError> {
    for _ in 0..TRIES {
        match lock.try_lock() {
            Err(TryLockError::WouldBlock) => std::thread::sleep(TRY_AGAIN),
            taken_or_failed => return taken_or_failed,
        }
    }
    lock.try_lock()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_is_one_coordinators_at_a_time() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("data");
        let folder = Folder::take(&root).unwrap();
        assert!(matches!(Folder::take(&root), Err(FolderError::InUse(path)) if path == root));
        drop(folder);
        Folder::take(&root).unwrap();
    }

    #[test]
    fn a_folder_that_has_lost_something_is_refused_and_left_alone() {
        let all = ["coordinator.key", "coordinator.db", "blobs", "address"];
        for lost in &all[..3] {
            let dir = tempfile::tempdir().unwrap();
            all.iter().for_each(|name| fs::write(dir.path().join(name), "something").unwrap());
            Folder::take(dir.path()).unwrap();
            fs::remove_file(dir.path().join(lost)).unwrap();
            let error = Folder::take(dir.path()).unwrap_err().to_string();
            assert!(error.contains(&format!("{lost} is missing beside")), "{error}");
            assert!(!dir.path().join(lost).exists());
        }
        let dir = tempfile::tempdir().unwrap();
        all.iter().for_each(|name| fs::write(dir.path().join(name), "something").unwrap());
        fs::write(dir.path().join("coordinator.db"), "").unwrap();
        assert!(matches!(Folder::take(dir.path()), Err(FolderError::Lost { .. })));
    }

    /// It stopped before it served anybody.
    #[test]
    fn a_folder_that_was_never_used_goes_on() {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join("coordinator.key"), "").unwrap();
        Folder::take(dir.path()).unwrap();
    }
}
