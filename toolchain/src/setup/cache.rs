//! The folder in the user's cache that has the sysroots and the libraries.

use std::io;
use std::path::{Path, PathBuf};

use manyhands_os::user_cache;
use thiserror::Error;

use super::staging::create_once;

/// A failure to build the sysroot.
#[derive(Debug, Error)]
pub enum SysrootError {
    /// The user has no cache folder.
    #[error("cannot find a cache folder for compiled libraries: set HOME or XDG_CACHE_HOME")]
    NoCache,
    /// A file could not be written.
    #[error("cannot write {path}: {source}")]
    Write {
        /// The file's path.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// A tool is missing or failed.
    #[error("cannot build the system libraries: {program} failed: {stderr}", stderr = .said)]
    Tool {
        /// The tool's name.
        program: String,
        /// The tool's standard error. The field's name is kept for API compatibility.
        said: String,
    },
}

/// The folder for sysroots, in the user's cache folder.
///
/// # Errors
/// If the user has no cache folder.
pub fn cache() -> Result<PathBuf, SysrootError> {
    user_cache::folder("cc").ok_or(SysrootError::NoCache)
}

/// Returns the folder `name` in `cache`. If it is missing, `fill` populates it first.
pub(crate) fn once<E: From<SysrootError>>(
    cache: &Path,
    name: &str,
    fill: impl FnOnce(&Path) -> Result<(), E>,
) -> Result<PathBuf, E> {
    let io_error = |path: &Path, source| SysrootError::Write { path: path.into(), source }.into();
    create_once(cache.join(name), io_error, |staged| fill(staged).map(|()| staged.to_owned()))
}
