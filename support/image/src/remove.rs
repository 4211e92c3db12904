//! Removes a folder whose contents an untrusted program or image has chosen.

use std::path::Path;
use std::{fs, io};

/// Removes `root` and everything below it, at any depth and with any permissions. It follows no
/// links, provided that nothing else changes the folder meanwhile. A missing folder is no error.
///
/// # Errors
/// If an entry cannot be removed.
pub fn remove_tree(root: &Path) -> io::Result<()> {
    match root.symlink_metadata() {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        Ok(metadata) if !metadata.is_dir() => return fs::remove_file(root),
        result => result?,
    };
    make_accessible(root)?;
    // Subfolders move up into one folder, so that paths stay short and nothing recurses.
    let moved = tempfile::tempdir_in(root).map(tempfile::TempDir::keep);
    let Ok(moved) = moved else { return fs::remove_dir_all(root) }; // the disk may be full
    let (mut emptied, mut count) = (0, 0);
    let mut folder = root.to_owned();
    loop {
        for entry in fs::read_dir(&folder)?.collect::<io::Result<Vec<_>>>()? {
            if !entry.file_type()?.is_dir() {
                fs::remove_file(entry.path())?;
            } else if entry.path() != moved {
                make_accessible(&entry.path())?;
                fs::rename(entry.path(), moved.join(count.to_string()))?;
                count += 1;
            }
        }
        if emptied == count {
            return fs::remove_dir_all(root);
        }
        folder = moved.join(emptied.to_string());
        emptied += 1;
    }
}

#[cfg(unix)]
fn make_accessible(folder: &Path) -> io::Result<()> {
    fs::set_permissions(folder, std::os::unix::fs::PermissionsExt::from_mode(0o700))
}

#[cfg(not(unix))]
fn make_accessible(_folder: &Path) -> io::Result<()> {
    Ok(())
}
