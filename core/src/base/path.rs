//! Validates untrusted names that become file paths.

use std::path::PathBuf;

use crate::base::limits::PATH_BYTES_MAX;

/// Why a path is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PathError {
    /// The path is empty or too long.
    #[error("the path is {bytes} bytes long; it must be 1 to {PATH_BYTES_MAX} bytes")]
    Length {
        /// The path's length.
        bytes: usize,
    },
    /// The path would escape its folder, or is not portable.
    #[error(
        "{path:?} is not a plain relative path; use parts such as a/b.txt, without `..`{}",
        if .path.contains([':', '\\']) { ", `:` or `\\`" } else { "" }
    )]
    Unsafe {
        /// The path as it was written.
        path: String,
    },
}

/// Checks that `path` stays inside its folder on every system: its components are separated by `/`,
/// are not empty or only dots, and contain no control characters, `\` or `:`.
///
/// # Errors
/// The path is empty, too long or unsafe.
pub fn check(path: &str) -> Result<(), PathError> {
    if path.is_empty() || path.len() > PATH_BYTES_MAX {
        return Err(PathError::Length { bytes: path.len() });
    }
    let forbidden = |c: char| c.is_control() || matches!(c, '\\' | ':');
    let plain = |part: &str| !part.bytes().all(|b| b == b'.') && !part.contains(forbidden);
    if path.split('/').all(plain) {
        return Ok(());
    }
    Err(PathError::Unsafe { path: path.to_owned() })
}

/// Expands a leading `~`, for paths that no shell has expanded, as in files or after `=`.
#[must_use]
pub fn at_home(path: PathBuf, home: Option<PathBuf>) -> PathBuf {
    match (path.strip_prefix("~"), home) {
        (Ok(rest), Some(home)) => home.join(rest),
        _ => path,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leading_tilde_expands_to_home() {
        let expand = |path: &str| at_home(path.into(), Some("/home/ada".into()));
        for (path, expected) in
            [("~/grid", "/home/ada/grid"), ("~bob/grid", "~bob/grid"), ("a/~", "a/~"), ("/~", "/~")]
        {
            assert_eq!(expand(path), PathBuf::from(expected));
        }
        assert_eq!(at_home("~/grid".into(), None), PathBuf::from("~/grid"));
    }

    #[test]
    fn plain_paths_are_accepted() {
        for path in ["a", "hits.csv", "a/b/c.txt", ".hidden", "with space", "ünï"] {
            assert_eq!(check(path), Ok(()), "{path}");
        }
    }

    #[test]
    fn paths_that_leave_their_folder_are_refused() {
        for path in ["/etc", "..", "a/../b", "a//b", "a/", "./a", "...", "a\\b", "C:x", "a\0", ""] {
            assert!(check(path).is_err(), "{path:?}");
        }
        assert!(check(&"x".repeat(PATH_BYTES_MAX + 1)).is_err());
    }
}
