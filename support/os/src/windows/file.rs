//! Windows file handling: long paths, files locked by other programs, and folder syncs.

use std::ffi::OsString;
use std::fs::File;
use std::os::windows::fs::OpenOptionsExt as _;
use std::path::{Component, Path, PathBuf, Prefix};
use std::time::Duration;
use std::{io, thread};

use windows_sys::Win32::Foundation::{ERROR_ACCESS_DENIED, ERROR_SHARING_VIOLATION};
use windows_sys::Win32::Storage::FileSystem::{
    FILE_ATTRIBUTE_NORMAL, FILE_FLAG_BACKUP_SEMANTICS, SetFileAttributesW,
};

use super::{check, wide};

/// Less than `MAX_PATH`, to allow for a suffix such as SQLite's `-journal`.
const SHORT_PATH_MAX: usize = 240;

/// Delays between attempts, about one second in total.
const RETRY_DELAYS_MS: [u64; 7] = [5, 15, 30, 60, 130, 260, 500];

/// Adds the `\\?\` prefix to a path that would exceed `MAX_PATH`. The standard library does this
/// for its own calls.
pub(crate) fn long_path(path: &Path) -> PathBuf {
    let absolute = std::path::absolute(path).unwrap_or_else(|_empty| path.to_owned());
    let mut parts = absolute.components();
    let (Some(Component::Prefix(prefix)), true) =
        (parts.next(), absolute.as_os_str().len() > SHORT_PATH_MAX)
    else {
        return path.to_owned();
    };
    let mut long = OsString::from(r"\\?\");
    match prefix.kind() {
        Prefix::Disk(_) => long.push(prefix.as_os_str()),
        Prefix::UNC(server, share) => long.push(Path::new("UNC").join(server).join(share)),
        _ => return path.to_owned(),
    }
    long.push(parts.as_path());
    long.into()
}

/// Repeats an operation while another program, usually a virus scanner, holds the file.
pub(crate) fn retry_while_in_use(operation: impl Fn() -> io::Result<()>) -> io::Result<()> {
    let is_in_use = |error: &io::Error| {
        let code = error.raw_os_error().map(i32::cast_unsigned);
        matches!(code, Some(ERROR_ACCESS_DENIED | ERROR_SHARING_VIOLATION))
    };
    for delay_ms in RETRY_DELAYS_MS {
        match operation() {
            Err(error) if is_in_use(&error) => thread::sleep(Duration::from_millis(delay_ms)),
            result => return result,
        }
    }
    operation()
}

/// Removes the "temporary" attribute, with which Windows avoids writing a file to disk.
pub(crate) fn clear_attributes(path: &Path) -> io::Result<()> {
    let name = wide(long_path(path));
    check(unsafe { SetFileAttributesW(name.as_ptr(), FILE_ATTRIBUTE_NORMAL) })
}

/// Syncs a folder's entries, ignoring all errors but `NotFound`: this needs write access to the
/// folder itself, and some file systems do not support it.
pub(crate) fn sync_folder(folder: &Path) -> io::Result<()> {
    let opened = File::options().write(true).custom_flags(FILE_FLAG_BACKUP_SEMANTICS).open(folder);
    match opened.and_then(|folder| folder.sync_all()) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Err(error),
        Ok(()) | Err(_) => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::fs;

    use super::*;

    #[test]
    fn rename_succeeds_once_another_program_closes_the_file() {
        let folder = tempfile::tempdir().unwrap();
        let [from, to] = ["from", "to"].map(|name| folder.path().join(name));
        let scanner = File::options().create_new(true).write(true).share_mode(0).open(&from);
        let (scanner, attempts) = (Cell::new(scanner.ok()), Cell::new(0));
        let rename = || {
            attempts.set(attempts.get() + 1);
            fs::rename(&from, &to).inspect_err(|_| scanner.set(None))
        };
        retry_while_in_use(rename).unwrap();
        assert_eq!((attempts.get(), to.exists()), (2, true));
    }
}
