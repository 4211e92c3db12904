//! The demo's temporary folder.

use std::fs;
use std::path::{Path, PathBuf};

use manyhands_console::failure::Failure;
use manyhands_os::advice;
use tempfile::TempDir;

/// A temporary folder with `state/`, which is always deleted, and `results/`, which can be kept.
#[derive(Debug)]
pub(crate) struct Workspace {
    dir: TempDir,
}

impl Workspace {
    pub(crate) fn create() -> Result<Self, Failure> {
        let dir =
            tempfile::Builder::new().prefix("manyhands-demo-").tempdir().map_err(|error| {
                let parent = std::env::temp_dir();
                Failure::failed(format!("{}: {}", parent.display(), advice::file(&error)))
                    .hint("set TMPDIR to a writable folder")
            })?;
        fs::create_dir(dir.path().join("state"))?;
        Ok(Self { dir })
    }

    /// A path below `state/`.
    pub(crate) fn state(&self, name: &str) -> PathBuf {
        self.dir.path().join("state").join(name)
    }

    pub(crate) fn results(&self) -> PathBuf {
        self.dir.path().join("results")
    }

    /// Writes a file below `state/`, creating its parent folders.
    pub(crate) fn write(&self, name: &str, bytes: &[u8]) -> Result<PathBuf, Failure> {
        let path = self.state(name);
        fs::create_dir_all(path.parent().unwrap_or_else(|| Path::new(".")))?;
        fs::write(&path, bytes)?;
        Ok(path)
    }

    /// Deletes `state/`, and keeps the results permanently. Returns their path.
    pub(crate) fn keep_results(self) -> Result<PathBuf, Failure> {
        fs::remove_dir_all(self.dir.path().join("state"))?;
        Ok(self.dir.keep().join("results"))
    }
}
