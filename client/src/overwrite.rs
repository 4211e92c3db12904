//! Preserves a file that a command is about to replace.

use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{self, BufRead as _, BufReader};
use std::path::{Path, PathBuf};

/// Maximum number of backups of one file.
const VERSIONS_MAX: u32 = 10_000;

/// Renames the file or link at `path` to `.NAME.~N~` in the same folder, and returns the new path,
/// or `None` if `path` does not exist. The name is hidden, so patterns such as `*.csv` skip it.
///
/// # Errors
/// If `path` is a folder or a device, or cannot be renamed.
pub fn rename_to_backup(path: &Path) -> io::Result<Option<PathBuf>> {
    match path.symlink_metadata() {
        Ok(metadata) if metadata.is_file() || metadata.is_symlink() => {}
        Ok(_) => return Err(io::Error::other("the path is a folder or a device")),
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(error),
    }
    let backup = unused_backup(path)?;
    fs::rename(path, &backup)?;
    Ok(Some(backup))
}

/// The first path `.NAME.~N~` beside `path` that does not exist.
pub(crate) fn unused_backup(path: &Path) -> io::Result<PathBuf> {
    let numbered = |number| {
        let mut name = OsString::from(".");
        name.push(path.file_name().unwrap_or_default());
        name.push(format!(".~{number}~"));
        path.with_file_name(name)
    };
    let unused = (1..=VERSIONS_MAX).map(numbered).find(|backup| backup.symlink_metadata().is_err());
    unused.ok_or_else(|| io::Error::other("too many hidden backups (.NAME.~N~); delete some"))
}

/// The name in earlier releases.
pub use self::rename_to_backup as set_aside;

/// Whether every line of `old` that `is_data` accepts is also in `new`, in the same order.
/// Replacing `old` then loses nothing.
///
/// # Errors
/// If a file cannot be read.
pub fn is_contained(old: &Path, new: &Path, is_data: impl Fn(&[u8]) -> bool) -> io::Result<bool> {
    let lines = |path| File::open(path).map(|file| BufReader::new(file).split(b'\n'));
    let mut new = lines(new)?;
    for line in lines(old)? {
        let line = line?;
        if is_data(&line) && !new.any(|other| other.is_ok_and(|other| other == line)) {
            return Ok(false);
        }
    }
    Ok(true)
}
