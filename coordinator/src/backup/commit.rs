//! Moves a committed backup from `next/` into place. Every step can be repeated after a crash.

use std::fs;
use std::io;
use std::path::Path;

use manyhands_os::disk;

use super::catalogue::{CATALOGUE, Catalogue};
use super::error::{BackupError, at};
use super::folders::{FILES, FOLDERS, LEFTOVERS};

pub(super) const STAGING: &str = "next";

/// Completes the staged backup if it was committed, and discards it otherwise.
pub(super) fn finish(backup: &Path) -> Result<(), BackupError> {
    let staging = backup.join(STAGING);
    if let Ok(Some(catalogue)) = Catalogue::read(&staging) {
        install(&catalogue, &staging, backup).map_err(at(backup))?;
    }
    disk::remove(&staging).and_then(|()| disk::sync_folder(backup)).map_err(at(&staging))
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

/// Removes what is at or below `name` and not in the catalogue. Links are removed, not followed.
fn remove_unlisted(catalogue: &Catalogue, backup: &Path, name: &str) -> io::Result<()> {
    let (path, below) = (backup.join(name), format!("{name}/"));
    let Ok(found) = path.symlink_metadata() else { return Ok(()) };
    if found.is_file() && catalogue.files.contains_key(name) {
        return Ok(());
    }
    let first_below = catalogue.files.range(below.clone()..).next();
    if !found.is_dir() || first_below.is_none_or(|(file, _)| !file.starts_with(&below)) {
        return disk::remove(&path);
    }
    for entry in disk::entries(&path)? {
        match entry.file_name().and_then(|name| name.to_str()) {
            Some(child) => remove_unlisted(catalogue, backup, &format!("{below}{child}"))?,
            None => disk::remove(&entry)?,
        }
    }
    Ok(())
}

/// Flushes a folder and those below it, if there is one.
pub(super) fn sync_tree(folder: &Path) -> io::Result<()> {
    if !folder.is_dir() {
        return Ok(());
    }
    disk::entries(folder)?.iter().try_for_each(|path| sync_tree(path))?;
    disk::sync_folder(folder)
}
