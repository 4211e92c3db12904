//! Recognises the folders of a backup or a restore, and refuses targets where data would be lost.

use std::fs::{File, TryLockError};
use std::io::Write as _;
use std::path::{Component, Path, PathBuf};
use std::time::UNIX_EPOCH;
use std::{fs, io};

use manyhands_core::base::digest::Digest;
use manyhands_os::disk;
use manyhands_proto::identity::{Identity, KeyFileError};

use super::catalogue::{CATALOGUE, Catalogue};
use super::layout::{LEFTOVERS, STAGING, TOP_LEVEL};
use super::outcome::{BackupError, file_error};
use crate::clock;
use crate::config::Config;
use crate::internal::{BackupOfOtherGrid, InvalidSource, TargetNotEmpty};
use crate::storage::folder::{BACKUP_LOCK, BLOBS, DATABASE, KEY, LOCK, RESTORING, is_data_folder};
use crate::storage::{Location, StorageError};

/// Files that operating systems create in an otherwise empty folder or disk.
const IGNORED: [&str; 4] = ["lost+found", ".DS_Store", "Thumbs.db", "desktop.ini"];

/// The data folder or backup that is copied.
#[derive(Debug)]
pub(super) struct Source {
    pub(super) root: PathBuf,
    pub(super) grid: Location,
    /// Whether a coordinator may be writing to the source.
    pub(super) is_live: bool,
    /// The catalogue, if the source is a backup that has one.
    pub(super) catalogue: Option<Catalogue>,
    /// Whether the catalogue, and some of its files, are still in `next/`.
    is_staged: bool,
    _lock: Option<File>,
}

impl Source {
    pub(super) fn open(config: &Config) -> Result<Self, BackupError> {
        let root = &config.data_dir;
        let invalid_source = |missing| InvalidSource { path: root.to_owned(), missing };
        if root.join(RESTORING).exists() {
            return Err(invalid_source(DATABASE));
        }
        let grid = Location::find(config).map_err(|error| match error {
            StorageError::NeedsDatabase(name) => BackupError::Postgres(name),
            other => other.into(),
        })?;
        let required = if grid.database.url().is_some() { &[KEY][..] } else { &[DATABASE, KEY] };
        let is_live = is_data_folder(root) || grid.database.url().is_some();
        let lock = File::open(root.join(BACKUP_LOCK)).ok().filter(|_| !is_live);
        // Read-only media may have no locks.
        if let Some(Err(TryLockError::WouldBlock)) = lock.as_ref().map(File::try_lock_shared) {
            return Err(BackupError::Busy(root.to_owned()));
        }
        let mut catalogue = None;
        let mut is_staged = false;
        if !is_live && root.is_dir() {
            let staged = Catalogue::read(&root.join(STAGING))?;
            is_staged = staged.is_some();
            catalogue = if is_staged { staged } else { Catalogue::read(root)? };
        }
        let source =
            Self { root: root.to_owned(), grid, is_live, catalogue, is_staged, _lock: lock };
        if let Some(missing) = required.iter().find(|name| !source.file(name).exists()) {
            return Err(invalid_source(missing));
        }
        if is_live && let Err(KeyFileError::Malformed { path }) = Identity::load(&root.join(KEY)) {
            return Err(BackupError::Corrupt {
                path,
                reason: "it is not a valid key file".to_owned(),
            });
        }
        Ok(source)
    }

    /// The path of one of the source's files.
    pub(super) fn file(&self, name: &str) -> PathBuf {
        let staged = self.root.join(STAGING).join(name);
        if self.is_staged && staged.exists() { staged } else { self.root.join(name) }
    }

    /// Whether the source is a backup whose catalogue was deleted. A backup's first commit writes
    /// to its lock file.
    pub(super) fn has_lost_catalogue(&self) -> bool {
        let had_one = fs::metadata(self.root.join(BACKUP_LOCK)).is_ok_and(|file| file.len() > 0);
        had_one && !self.is_live && self.catalogue.is_none()
    }

    /// The time of the state that the source holds.
    pub(super) fn made_at_ms(&self) -> u64 {
        match &self.catalogue {
            _ if self.is_live => clock::now().0,
            Some(catalogue) => catalogue.made_at_ms,
            None => modified_at_ms(&self.root.join(DATABASE)),
        }
    }

    /// Whether a coordinator has locked the folder.
    pub(super) fn is_in_use(&self) -> bool {
        let lock = File::open(self.root.join(LOCK));
        lock.is_ok_and(|lock| matches!(lock.try_lock_shared(), Err(TryLockError::WouldBlock)))
    }
}

/// Refuses folders that are the same or nested, also through links at their top level.
pub(super) fn check_disjoint(from: &Path, to: &Path) -> Result<(), BackupError> {
    let paths = |root: &Path| -> Result<Vec<PathBuf>, BackupError> {
        let names = [""].iter().chain(&TOP_LEVEL).chain(&[STAGING]);
        names.map(|name| resolve(&root.join(name)).map_err(file_error(root))).collect()
    };
    let sources = paths(from)?;
    let targets = paths(to)?;
    let overlaps = |a: &PathBuf| targets.iter().any(|b| a.starts_with(b) || b.starts_with(a));
    if sources.iter().any(overlaps) {
        return Err(BackupError::Overlap(from.to_owned(), to.to_owned()));
    }
    Ok(())
}

/// Locks a folder that is empty or a backup of the same grid.
pub(super) fn lock_for_backup(to: &Path, source: &Source) -> Result<File, BackupError> {
    for resolved in [to.to_owned(), to.join(BLOBS)] {
        let resolved = resolve(&resolved).map_err(file_error(to))?;
        if let Some(live) = resolved.ancestors().find(|folder| is_data_folder(folder)) {
            return Err(BackupError::Live(live.to_owned()));
        }
    }
    let has = |name| to.join(name).exists();
    let is_marked = has(BACKUP_LOCK) || (has(CATALOGUE) && has(DATABASE));
    let is_unfinished = has_only(to, &[&TOP_LEVEL[..], &LEFTOVERS].concat())?;
    let is_from_0_2 = has(KEY) && ((has(DATABASE) && has(BLOBS)) || is_unfinished);
    if has(RESTORING) || !(is_marked || is_from_0_2 || has_only(to, &[])?) {
        return Err(TargetNotEmpty(to.to_owned()));
    }
    check_replaceable(to, source)?;
    for shard in disk::entries(&to.join(BLOBS)).map_err(file_error(to))? {
        let blobs = disk::entries(&shard).unwrap_or_default();
        if let Some(link) = [shard].into_iter().chain(blobs).find(|path| path.is_symlink()) {
            return Err(BackupError::Linked(link)); // a symbolic link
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

/// Refuses to overwrite another grid's backup, or to replace a backup with an older backup.
fn check_replaceable(to: &Path, source: &Source) -> Result<(), BackupError> {
    let catalogues = [to.join(STAGING), to.to_owned()].map(|folder| Catalogue::read(&folder));
    let catalogue = catalogues.into_iter().find_map(|read| read.ok().flatten());
    let key = source.file(KEY);
    let key = Digest::of(&fs::read(&key).map_err(file_error(&key))?);
    let listed = catalogue.as_ref().and_then(|catalogue| catalogue.files.get(KEY).copied());
    let target_key = listed.or_else(|| Some(Digest::of(&fs::read(to.join(KEY)).ok()?)));
    if target_key.is_some_and(|target_key| target_key != key) {
        return Err(BackupOfOtherGrid(to.to_owned()));
    }
    let made_at_ms = catalogue
        .map_or_else(|| modified_at_ms(&to.join(DATABASE)), |previous| previous.made_at_ms);
    if !source.is_live && source.made_at_ms() < made_at_ms {
        return Err(BackupError::Newer(to.to_owned()));
    }
    Ok(())
}

/// Locks a folder that is empty or holds an interrupted restore, and marks it as incomplete.
pub(super) fn lock_for_restore(data: &Path) -> Result<File, BackupError> {
    let is_free = || -> Result<bool, BackupError> {
        Ok(data.join(RESTORING).exists() || has_only(data, &[LOCK])?)
    };
    let resolved = resolve(data).map_err(file_error(data))?;
    let is_grid_folder =
        |folder: &Path| folder.join(BACKUP_LOCK).exists() || is_data_folder(folder);
    if let Some(outer) = resolved.ancestors().skip(1).find(|folder| is_grid_folder(folder)) {
        return Err(BackupError::Overlap(outer.to_owned(), data.to_owned()));
    }
    if !is_free()? {
        return Err(TargetNotEmpty(data.to_owned()));
    }
    let lock = lock(data, LOCK)?;
    // A coordinator may have run in the folder before the lock was taken.
    if !is_free()? {
        return Err(TargetNotEmpty(data.to_owned()));
    }
    File::create(data.join(RESTORING))
        .and_then(|_| disk::sync_folder(data))
        .map_err(file_error(data))?;
    for name in LEFTOVERS {
        disk::remove(&data.join(name)).map_err(file_error(data))?;
    }
    Ok(lock)
}

/// Creates the folder durably, and locks a file in it.
fn lock(folder: &Path, name: &str) -> Result<File, BackupError> {
    let open = || {
        let resolved = resolve(folder)?;
        let created = resolved.ancestors().take_while(|folder| !folder.exists()).count();
        disk::private_folder(&resolved)?;
        // Windows cannot lock a file that is open only for appending.
        let mut options = File::options();
        let file = disk::private(options.create(true).read(true).append(true));
        let file = file.open(resolved.join(name))?;
        resolved.ancestors().take(created + 1).try_for_each(disk::sync_folder)?;
        Ok(file)
    };
    let file = open().map_err(file_error(folder))?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => Err(BackupError::Busy(folder.to_owned())),
        Err(TryLockError::Error(error)) => Err(file_error(folder)(error)),
    }
}

/// Whether the folder is missing, or has nothing but these names.
fn has_only(folder: &Path, names: &[&str]) -> Result<bool, BackupError> {
    let entries =
        disk::entries(&resolve(folder).map_err(file_error(folder))?).map_err(file_error(folder))?;
    Ok(entries.iter().all(|path| names.iter().chain(&IGNORED).any(|name| path.ends_with(name))))
}

/// The absolute path without links and `..`. Its last components need not exist.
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
