//! Best-effort readers for `/sys`, `/proc` and similar folders, where any file may be missing.

use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};

/// Returns a file's content without surrounding whitespace, or an empty string on error.
pub(super) fn read_text(file: &Path) -> String {
    fs::read_to_string(file).unwrap_or_default().trim().to_owned()
}

pub(super) fn read_number(file: &Path) -> Option<i64> {
    read_text(file).parse().ok()
}

/// Lists the entries of `folder` whose names match. An unreadable folder is empty.
pub(super) fn list(folder: &Path, matches: impl Fn(&str) -> bool) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    paths.filter(|path| path.file_name().and_then(OsStr::to_str).is_some_and(&matches)).collect()
}

/// Parses the number in a name such as `tty3`.
pub(super) fn numeric_suffix(name: &str, prefix: &str) -> Option<u32> {
    name.strip_prefix(prefix)?.parse().ok()
}

/// Writes a file of a fake tree, creating its folders.
#[cfg(test)]
pub(super) fn write(root: &Path, path: &str, text: &str) {
    fs::create_dir_all(root.join(path).parent().unwrap()).unwrap();
    fs::write(root.join(path), text).unwrap();
}
