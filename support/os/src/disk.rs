//! Atomic file replacement, owner-only permissions, and removal that tolerates missing files.
//!
//! On Windows, a file inherits its folder's permissions, and a user's profile is already private.

use std::fs::{self, DirBuilder, OpenOptions};
use std::io::{self, Write as _};
#[cfg(unix)]
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

use tempfile::{NamedTempFile, TempPath};

#[doc(hidden)]
pub use self::ensure_private_folder as closed_folder;
#[cfg(windows)]
use crate::windows;

/// Atomically replaces a small file, with mode 600 on Unix. On failure, the old file is unchanged.
pub fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let folder = path.parent().filter(|parent| !parent.as_os_str().is_empty());
    let mut file = NamedTempFile::new_in(folder.unwrap_or_else(|| Path::new(".")))?;
    file.write_all(bytes)?;
    file.as_file().sync_all()?;
    persist(file.into_temp_path(), path)
}

/// Renames a temporary file to `path`, replacing any existing file. On failure, it is removed.
pub fn persist(mut temporary: TempPath, path: &Path) -> io::Result<()> {
    // `TempPath::persist` fails on Windows if a path is long or the old file is open.
    #[cfg(windows)]
    windows::file::clear_attributes(&temporary)?;
    rename(&temporary, path)?;
    temporary.disable_cleanup(true);
    Ok(())
}

/// Like [`fs::rename`]. On Windows it retries briefly while a virus scanner holds either file.
pub fn rename(from: &Path, to: &Path) -> io::Result<()> {
    #[cfg(windows)]
    return windows::file::retry_while_in_use(|| fs::rename(from, to));
    #[cfg(not(windows))]
    fs::rename(from, to)
}

/// Like [`rename`], for a file written by an isolated process. On Windows it also replaces that
/// process's access list with the one inherited from the new folder.
pub fn adopt(from: &Path, to: &Path) -> io::Result<()> {
    rename(from, to)?;
    #[cfg(windows)]
    windows::acl::inherit(to)?;
    Ok(())
}

/// Returns the path in a form that C libraries can open regardless of its length.
#[must_use]
pub fn long_path(path: &Path) -> PathBuf {
    #[cfg(windows)]
    return windows::file::long_path(path);
    #[cfg(not(windows))]
    path.to_owned()
}

/// Syncs a folder's entries to disk, so that they survive a power failure.
pub fn sync_folder(folder: &Path) -> io::Result<()> {
    #[cfg(windows)]
    return windows::file::sync_folder(folder);
    #[cfg(not(windows))]
    fs::File::open(folder)?.sync_all()
}

/// Makes `options` create files that only their owner can access.
pub fn private(options: &mut OpenOptions) -> &mut OpenOptions {
    #[cfg(unix)]
    options.mode(0o600);
    options
}

/// Creates a folder and its parents, accessible only to the owner. Existing folders are unchanged.
pub fn private_folder(path: &Path) -> io::Result<()> {
    let mut builder = DirBuilder::new();
    #[cfg(unix)]
    builder.mode(0o700);
    builder.recursive(true).create(path)
}

/// Like [`private_folder`], but also restricts the permissions of an existing folder.
pub fn ensure_private_folder(path: &Path) -> io::Result<()> {
    private_folder(path)?;
    #[cfg(unix)]
    fs::set_permissions(path, fs::Permissions::from_mode(0o700))?;
    Ok(())
}

/// Lists the paths in a folder. A missing folder counts as empty.
pub fn entries(folder: &Path) -> io::Result<Vec<PathBuf>> {
    match folder.read_dir() {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        entries => entries?.map(|entry| Ok(entry?.path())).collect(),
    }
}

/// Removes a file or symbolic link if it exists. Fails on a folder.
pub fn remove_file(path: &Path) -> io::Result<()> {
    match fs::remove_file(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

/// Removes a file, symbolic link or folder tree if it exists. Links are not followed.
pub fn remove(path: &Path) -> io::Result<()> {
    match path.symlink_metadata() {
        Ok(metadata) if metadata.is_dir() => fs::remove_dir_all(path),
        Ok(_) => fs::remove_file(path),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_with_a_long_non_ascii_path_is_replaced() {
        let root = tempfile::tempdir().unwrap();
        let folder = root.path().join("Zoë 数据".repeat(15)).join("long".repeat(50));
        private_folder(&folder).unwrap();
        let path = folder.join("file");
        replace(&path, b"old").unwrap();
        replace(&path, b"new").unwrap();
        sync_folder(&folder).unwrap();
        assert_eq!(fs::read(long_path(&path)).unwrap(), b"new");
        assert_eq!(entries(&folder).unwrap(), [path]);
    }

    #[test]
    fn failed_persist_removes_the_temporary_file() {
        let root = tempfile::tempdir().unwrap();
        let temporary = NamedTempFile::new_in(root.path()).unwrap().into_temp_path();
        assert!(persist(temporary, &root.path().join("missing/file")).is_err());
        assert!(entries(root.path()).unwrap().is_empty());
    }
}
