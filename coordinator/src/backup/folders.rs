//! Recognises the folders of a backup or a restore, and refuses those where it would destroy data.

use std::fs::{self, File, TryLockError};
use std::io::{self, Write as _};
use std::path::{Component, Path, PathBuf};
use std::time::UNIX_EPOCH;

use manyhands_core::base::digest::Digest;
use manyhands_os::disk;
use manyhands_proto::identity::{Identity, KeyFileError};

use super::catalogue::{CATALOGUE, Catalogue};
use super::commit::STAGING;
use super::error::{BackupError, at};
use crate::clock;
use crate::config::Config;
use crate::folder::{
    ACME, BACKUP_LOCK, BLOBS, COMMUNITY, COORDINATORS, DATABASE, KEY, LOCK, RESTORING, SECRETS,
    SITE, STARTS, is_data_folder,
};
use crate::storage::{Location, StorageError};

/// What is copied besides the blobs.
pub(super) const FILES: [&str; 5] = [KEY, DATABASE, COMMUNITY, COORDINATORS, STARTS];
pub(super) const FOLDERS: [&str; 3] = [SECRETS, SITE, ACME];
pub(super) const TOP_LEVEL: [&str; 9] =
    [KEY, DATABASE, COMMUNITY, COORDINATORS, STARTS, SECRETS, SITE, ACME, BLOBS];

/// SQLite's side files, which it would apply to the next database, and what release 0.2 staged.
pub(super) const LEFTOVERS: [&str; 12] = [
    "coordinator.db-wal",
    "coordinator.db-shm",
    "coordinator.db-journal",
    "site.db-wal",
    "site.db-shm",
    "site.db-journal",
    "coordinator.db.new",
    "coordinator.db.new-wal",
    "coordinator.db.new-shm",
    "site.new",
    "site.new-wal",
    "site.new-shm",
];

/// What systems put into an otherwise empty folder or disk.
const IGNORED: [&str; 4] = ["lost+found", ".DS_Store", "Thumbs.db", "desktop.ini"];

/// The folder that is copied.
#[derive(Debug)]
pub(super) struct Source {
    pub(super) root: PathBuf,
    pub(super) grid: Location,
    /// Whether a coordinator may be writing to it.
    pub(super) is_live: bool,
    /// Of a backup that has one.
    pub(super) catalogue: Option<Catalogue>,
    /// Whether that is in `next/`, and some of its files with it.
    is_staged: bool,
    _lock: Option<File>,
}

impl Source {
    pub(super) fn open(config: &Config) -> Result<Self, BackupError> {
        let root = &config.data_dir;
        let not_one = |missing| BackupError::NotOne { path: root.to_owned(), missing };
        if root.join(RESTORING).exists() {
            return Err(not_one(DATABASE));
        }
        let grid = Location::find(config).map_err(|error| match error {
            StorageError::NeedsDatabase(name) => BackupError::Postgres(name),
            other => other.into(),
        })?;
        let needed = if grid.database.url().is_some() { &[KEY][..] } else { &[DATABASE, KEY] };
        let is_live = is_data_folder(root) || grid.database.url().is_some();
        let lock = File::open(root.join(BACKUP_LOCK)).ok().filter(|_| !is_live);
        // Read-only media may have no locks.
        if let Some(Err(TryLockError::WouldBlock)) = lock.as_ref().map(File::try_lock_shared) {
            return Err(BackupError::Busy(root.to_owned()));
        }
        let (mut catalogue, mut is_staged) = (None, false);
        if !is_live && root.is_dir() {
            let staged = Catalogue::read(&root.join(STAGING))?;
            is_staged = staged.is_some();
            catalogue = if is_staged { staged } else { Catalogue::read(root)? };
        }
        let source =
            Self { root: root.to_owned(), grid, is_live, catalogue, is_staged, _lock: lock };
        if let Some(missing) = needed.iter().find(|it| !source.file(it).exists()) {
            return Err(not_one(missing));
        }
        if is_live && let Err(KeyFileError::Malformed { path }) = Identity::load(&root.join(KEY)) {
            return Err(BackupError::Corrupt { path, reason: "it holds no key".to_owned() });
        }
        Ok(source)
    }

    /// Where a file of the source is.
    pub(super) fn file(&self, name: &str) -> PathBuf {
        let staged = self.root.join(STAGING).join(name);
        if self.is_staged && staged.exists() { staged } else { self.root.join(name) }
    }

    /// Whether it is a backup that had a catalogue and has lost it. Its first commit writes to the
    /// lock file.
    pub(super) fn has_lost_catalogue(&self) -> bool {
        let had_one = fs::metadata(self.root.join(BACKUP_LOCK)).is_ok_and(|file| file.len() > 0);
        had_one && !self.is_live && self.catalogue.is_none()
    }

    /// When its state was current.
    pub(super) fn made_at_ms(&self) -> u64 {
        match &self.catalogue {
            _ if self.is_live => clock::now().0,
            Some(catalogue) => catalogue.made_at_ms,
            None => modified_at_ms(&self.root.join(DATABASE)),
        }
    }

    /// Whether a coordinator holds the folder now.
    pub(super) fn is_in_use(&self) -> bool {
        let lock = File::open(self.root.join(LOCK));
        lock.is_ok_and(|lock| matches!(lock.try_lock_shared(), Err(TryLockError::WouldBlock)))
    }
}

/// Refuses folders that are the same or nested, also through links at their top level.
pub(super) fn check_apart(from: &Path, to: &Path) -> Result<(), BackupError> {
    let places = |root: &Path| -> Result<Vec<PathBuf>, BackupError> {
        let names = [""].iter().chain(&TOP_LEVEL).chain(&[STAGING]);
        names.map(|name| resolve(&root.join(name)).map_err(at(root))).collect()
    };
    let (sources, targets) = (places(from)?, places(to)?);
    let overlaps = |a: &PathBuf| targets.iter().any(|b| a.starts_with(b) || b.starts_with(a));
    if sources.iter().any(overlaps) {
        return Err(BackupError::Overlap(from.to_owned(), to.to_owned()));
    }
    Ok(())
}

/// Locks a folder that is empty or a backup of the same grid.
pub(super) fn take_for_backup(to: &Path, source: &Source) -> Result<File, BackupError> {
    for place in [to.to_owned(), to.join(BLOBS)] {
        let place = resolve(&place).map_err(at(to))?;
        if let Some(live) = place.ancestors().find(|folder| is_data_folder(folder)) {
            return Err(BackupError::Live(live.to_owned()));
        }
    }
    let has = |name| to.join(name).exists();
    let is_marked = has(BACKUP_LOCK) || (has(CATALOGUE) && has(DATABASE));
    let is_unfinished = has_only(to, &[&TOP_LEVEL[..], &LEFTOVERS].concat())?;
    let is_of_release_2 = has(KEY) && ((has(DATABASE) && has(BLOBS)) || is_unfinished);
    if has(RESTORING) || !(is_marked || is_of_release_2 || has_only(to, &[])?) {
        return Err(BackupError::Taken(to.to_owned()));
    }
    check_replaceable(to, source)?;
    for shard in disk::entries(&to.join(BLOBS)).map_err(at(to))? {
        let blobs = disk::entries(&shard).unwrap_or_default();
        if let Some(link) = [shard].into_iter().chain(blobs).find(|path| path.is_symlink()) {
            return Err(BackupError::Linked(link));
        }
    }
    lock(to, BACKUP_LOCK)
}

/// Records in the lock file that the backup has a catalogue.
pub(super) fn mark_committed(mut lock: &File) -> io::Result<()> {
    if lock.metadata()?.len() == 0 {
        writeln!(lock, "This folder is a backup. {CATALOGUE} lists its files.")?;
    }
    lock.sync_all()
}

/// Refuses a backup of another grid, and one that is newer than a source that is itself a backup.
fn check_replaceable(to: &Path, source: &Source) -> Result<(), BackupError> {
    let catalogues = [to.join(STAGING), to.to_owned()].map(|folder| Catalogue::read(&folder));
    let catalogue = catalogues.into_iter().find_map(|read| read.ok().flatten());
    let key = source.file(KEY);
    let key = Digest::of(&fs::read(&key).map_err(at(&key))?);
    let listed = catalogue.as_ref().and_then(|it| it.files.get(KEY).copied());
    let known = listed.or_else(|| Some(Digest::of(&fs::read(to.join(KEY)).ok()?)));
    if known.is_some_and(|known| known != key) {
        return Err(BackupError::Other(to.to_owned()));
    }
    let made_at_ms =
        catalogue.map_or_else(|| modified_at_ms(&to.join(DATABASE)), |it| it.made_at_ms);
    if !source.is_live && source.made_at_ms() < made_at_ms {
        return Err(BackupError::Newer(to.to_owned()));
    }
    Ok(())
}

/// Locks a folder that is empty or holds an interrupted restore, and marks it as incomplete.
pub(super) fn take_for_restore(data: &Path) -> Result<File, BackupError> {
    let is_free = || -> Result<bool, BackupError> {
        Ok(data.join(RESTORING).exists() || has_only(data, &[LOCK])?)
    };
    let place = resolve(data).map_err(at(data))?;
    let is_ours = |folder: &Path| folder.join(BACKUP_LOCK).exists() || is_data_folder(folder);
    if let Some(outer) = place.ancestors().skip(1).find(|folder| is_ours(folder)) {
        return Err(BackupError::Overlap(outer.to_owned(), data.to_owned()));
    }
    if !is_free()? {
        return Err(BackupError::Taken(data.to_owned()));
    }
    let lock = lock(data, LOCK)?;
    // A coordinator may have come and gone before the lock was taken.
    if !is_free()? {
        return Err(BackupError::Taken(data.to_owned()));
    }
    File::create(data.join(RESTORING)).and_then(|_| disk::sync_folder(data)).map_err(at(data))?;
    LEFTOVERS.iter().try_for_each(|name| disk::remove(&data.join(name))).map_err(at(data))?;
    Ok(lock)
}

/// Creates the folder durably, and locks a file in it.
fn lock(folder: &Path, name: &str) -> Result<File, BackupError> {
    let open = || {
        let place = resolve(folder)?;
        let created = place.ancestors().take_while(|folder| !folder.exists()).count();
        disk::private_folder(&place)?;
        // Windows cannot lock a file that is open only for appending.
        let mut options = File::options();
        let file = disk::private(options.create(true).read(true).append(true));
        let file = file.open(place.join(name))?;
        place.ancestors().take(created + 1).try_for_each(disk::sync_folder)?;
        Ok(file)
    };
    let file = open().map_err(at(folder))?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => Err(BackupError::Busy(folder.to_owned())),
        Err(TryLockError::Error(error)) => Err(at(folder)(error)),
    }
}

/// Whether the folder is missing, or has nothing but these names.
fn has_only(folder: &Path, names: &[&str]) -> Result<bool, BackupError> {
    let entries = disk::entries(&resolve(folder).map_err(at(folder))?).map_err(at(folder))?;
    Ok(entries.iter().all(|path| names.iter().chain(&IGNORED).any(|name| path.ends_with(name))))
}

/// The absolute path without links and `..`, also if its end does not exist yet.
pub(super) fn resolve(path: &Path) -> io::Result<PathBuf> {
    let mut resolved = PathBuf::new();
    for part in std::path::absolute(path)?.components() {
        if part == Component::ParentDir {
            resolved.pop();
        } else {
            resolved.push(part);
            resolved = fs::canonicalize(&resolved).unwrap_or(resolved);
        }
    }
    Ok(resolved)
}

fn modified_at_ms(file: &Path) -> u64 {
    let modified = fs::metadata(file).and_then(|file| file.modified()).unwrap_or(UNIX_EPOCH);
    let since = modified.duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
}
