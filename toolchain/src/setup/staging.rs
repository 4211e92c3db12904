//! Creates a cached folder atomically, even if a parallel build runs many compilers at once.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

/// Returns `folder`, and creates it first if it is missing.
///
/// `fill` gets an empty staging folder and returns that folder or one inside it, which is then
/// renamed to `folder`. So `folder` is either complete or absent.
///
/// # Errors
/// The error of `fill`, or the result of `io_error` if a path cannot be written.
pub fn create_once<E>(
    folder: PathBuf,
    io_error: impl Fn(&Path, io::Error) -> E,
    fill: impl FnOnce(&Path) -> Result<PathBuf, E>,
) -> Result<PathBuf, E> {
    if folder.is_dir() {
        return Ok(folder);
    }
    let parent = folder.parent().unwrap_or(&folder);
    fs::create_dir_all(parent).map_err(|error| io_error(parent, error))?;
    // The lock only saves duplicate work, so a failure to lock is ignored.
    let mut lock_path = folder.clone().into_os_string();
    lock_path.push(".lock");
    let lock = File::create(lock_path);
    let is_locked = lock.as_ref().is_ok_and(|file| file.lock().is_ok());
    if is_locked && folder.is_dir() {
        return Ok(folder);
    }
    let prefix = format!(".{}.staging-", folder.file_name().unwrap_or_default().display());
    if is_locked {
        // These are from killed processes.
        let entries = fs::read_dir(parent).into_iter().flatten().flatten();
        let leftovers = entries.filter(|it| it.file_name().to_string_lossy().starts_with(&prefix));
        leftovers.for_each(|it| drop(fs::remove_dir_all(it.path())));
    }
    let staging = tempfile::Builder::new().prefix(&prefix).tempdir_in(parent);
    let staging = staging.map_err(|error| io_error(parent, error))?;
    match fs::rename(fill(staging.path())?, &folder) {
        // If the folder exists now, another process was faster.
        Err(error) if !folder.is_dir() => Err(io_error(&folder, error)),
        _ => Ok(folder),
    }
}
