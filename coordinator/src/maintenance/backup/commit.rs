//! Moves a committed backup from `next/` into place. Every step can be repeated after a crash.

use std::path::Path;
use std::{fs, io};

use manyhands_os::disk;

use super::catalogue::{CATALOGUE, Catalogue};
use super::layout::{FILES, FOLDERS, LEFTOVERS, STAGING};
use super::outcome::{BackupError, file_error};

/// Completes the staged backup if it was committed, and discards it otherwise.
pub(super) fn finish(backup: &Path) -> Result<(), BackupError> {
    let staging = backup.join(STAGING);
    if let Ok(Some(catalogue)) = Catalogue::read(&staging) {
        install(&catalogue, &staging, backup).map_err(file_error(backup))?;
    }
    disk::remove(&staging).and_then(|()| disk::sync_folder(backup)).map_err(file_error(&staging))
}

fn install(catalogue: &Catalogue, staging: &Path, backup: &Path) -> io::Result<()> {
    for name in FILES.iter().chain(&FOLDERS).chain(&LEFTOVERS) {
        remove_unlisted(catalogue, backup, name)?;
    }
    for name in catalogue.files.keys().filter(|name| staging.join(name).exists()) {
        let target = backup.join(name);
        let folder = target.parent().unwrap_or(backup);
        disk::private_folder(folder)?;
        fs::rename(staging.join(name), &target)?;
    }
    FOLDERS.iter().try_for_each(|name| sync_tree(&backup.join(name)))?;
    disk::sync_folder(backup)?;
    fs::rename(staging.join(CATALOGUE), backup.join(CATALOGUE))?;
    disk::sync_folder(backup)
}

/// Removes everything at or below `name` that the catalogue does not list. Links are not followed.
fn remove_unlisted(catalogue: &Catalogue, backup: &Path, name: &str) -> io::Result<()> {
    let (path, prefix) = (backup.join(name), format!("{name}/"));
    let Ok(metadata) = path.symlink_metadata() else { return Ok(()) };
    if metadata.is_file() && catalogue.files.contains_key(name) {
        return Ok(());
    }
    let first_child = catalogue.files.range(prefix.clone()..).next();
    if !metadata.is_dir() || first_child.is_none_or(|(file, _)| !file.starts_with(&prefix)) {
        return disk::remove(&path);
    }
    for entry in disk::entries(&path)? {
        match entry.file_name().and_then(|name| name.to_str()) {
            Some(child) => remove_unlisted(catalogue, backup, &format!("{prefix}{child}"))?,
            None => disk::remove(&entry)?,
        }
    }
    Ok(())
}

/// Syncs a folder and its subfolders, if it exists.
pub(super) fn sync_tree(folder: &Path) -> io::Result<()> {
    if !folder.is_dir() {
        return Ok(());
    }
    disk::entries(folder)?.iter().try_for_each(|path| sync_tree(path))?;
    disk::sync_folder(folder)
}
