//! Validates the file paths that a slot reports. An escaped guest may control the slot, and the
//! worker moves these files into its cache, from where peers can download them.

use std::path::{Path, PathBuf};

use manyhands_sandbox::checkpoint::Checkpointed;
use manyhands_sandbox::{Content, Outcome};

use crate::slots::command::RunSpec;
use crate::slots::wire::WireError;

/// The folders in which a run may create files for the worker.
#[derive(Debug)]
pub(super) struct RunFolders(Vec<PathBuf>);

impl RunFolders {
    pub(super) fn new(spec: &RunSpec) -> Self {
        let halt = spec.halt.as_ref().and_then(|halt| halt.folder.as_ref());
        let folders = spec.checkpoint_folder.iter().chain(halt).chain([&spec.output_folder]);
        Self(folders.cloned().collect())
    }

    /// Rejects a checkpoint outside these folders.
    pub(super) fn check_checkpoint(&self, checkpoint: &Checkpointed) -> Result<(), WireError> {
        self.check(&checkpoint.path)
    }

    /// Rejects an outcome that names a file outside these folders.
    pub(super) fn check_outcome(&self, outcome: &Outcome) -> Result<(), WireError> {
        match outcome {
            Outcome::Success(outputs) => {
                outputs.iter().try_for_each(|output| match &output.content {
                    Content::File(path) => self.check(path),
                    Content::Inline(_) => Ok(()),
                })
            }
            Outcome::Drained(saved) => self.check_checkpoint(saved),
            Outcome::Halted(halted) => {
                halted.checkpoint.iter().try_for_each(|saved| self.check_checkpoint(saved))
            }
            Outcome::AppError(_) | Outcome::HostError(_) => Ok(()),
        }
    }

    /// Whether `path` is a direct child of one of the folders. Isolation prevents links there.
    pub(super) fn contains(&self, path: &Path) -> bool {
        // A path has no file name if it is a root or ends in `..`.
        path.file_name().is_some()
            && path.parent().is_some_and(|parent| self.0.iter().any(|folder| folder == parent))
    }

    fn check(&self, path: &Path) -> Result<(), WireError> {
        self.contains(path).then_some(()).ok_or(WireError("a file is outside the unit's folders"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_direct_children_of_run_folders_are_accepted() {
        let folders = RunFolders(vec!["/data/slots/0".into(), "/data/slots/0/out".into()]);
        for path in ["/data/slots/0/checkpoint", "/data/slots/0/out/output-7"] {
            assert!(folders.check(Path::new(path)).is_ok(), "{path}");
        }
        for path in [
            "/data/key",
            "/data/slots/0/..",
            "/data/slots/0/../../key",
            "/data/slots/0/deeper/file",
            "/data/slots/1/checkpoint",
            "checkpoint",
            "slots/0/checkpoint",
            "/",
            "",
        ] {
            assert!(folders.check(Path::new(path)).is_err(), "{path}");
        }
    }
}
