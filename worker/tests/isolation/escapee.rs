//! Runs the `manyhands-escapee` helper, which attempts one action with or without isolation.

use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use nix::errno::Errno;
use nix::sys::signal::Signal;
use tempfile::TempDir;

/// The outcome of an attempted action.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Outcome {
    Success,
    Error(Errno),
    /// Seccomp killed the process.
    Killed,
}

pub(crate) const DENIED: Outcome = Outcome::Error(Errno::EACCES);
pub(crate) const UNSUPPORTED: Outcome = Outcome::Error(Errno::ENOSYS);

/// A temporary folder with one allowed subfolder and one forbidden subfolder.
pub(crate) struct Escapee {
    folder: TempDir,
}

impl Escapee {
    pub(crate) fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        for name in ["allowed", "outside"] {
            std::fs::create_dir(folder.path().join(name)).unwrap();
        }
        Self { folder }
    }

    pub(crate) fn inside(&self, name: &str) -> PathBuf {
        self.folder.path().join("allowed").join(name)
    }

    pub(crate) fn outside(&self, name: &str) -> PathBuf {
        self.folder.path().join("outside").join(name)
    }

    pub(crate) fn isolated(&self, action: &str, target: impl AsRef<Path>) -> Outcome {
        self.run("isolated", action, target.as_ref())
    }

    /// Attempts the action like a slot that has run a guest: the allowed folder is read-only.
    pub(crate) fn run_read_only(&self, action: &str, target: impl AsRef<Path>) -> Outcome {
        self.run("narrowed", action, target.as_ref())
    }

    /// Attempts the action like a process with optimised code.
    pub(crate) fn sealed(&self, action: &str, target: impl AsRef<Path>) -> Outcome {
        self.run("sealed", action, target.as_ref())
    }

    pub(crate) fn unisolated(&self, action: &str, target: impl AsRef<Path>) -> Outcome {
        self.run("none", action, target.as_ref())
    }

    fn run(&self, mode: &str, action: &str, target: &Path) -> Outcome {
        let mut command = Command::new(env!("CARGO_BIN_EXE_manyhands-escapee"));
        let folder = self.folder.path().join("allowed");
        let status = command.arg(mode).arg(folder).arg(action).arg(target).status().unwrap();
        match (status.code(), status.signal()) {
            (Some(0), _) => Outcome::Success,
            (Some(250), _) => panic!("{action} was not attempted"),
            (Some(errno), _) => Outcome::Error(Errno::from_raw(errno)),
            (None, Some(signal)) if signal == Signal::SIGSYS as i32 => Outcome::Killed,
            (None, signal) => panic!("{action} was killed by signal {signal:?}"),
        }
    }
}
