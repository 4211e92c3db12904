//! A temporary cgroup for tests.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};

pub(crate) use manyhands_test_support::idle::Process;
use manyhands_worker::slots::{CgroupError, WorkerCgroups, current_cgroup};

/// An empty child of the cgroup that this test runs in. Dropping it removes it and its children.
pub(crate) struct TestCgroup(PathBuf);

impl TestCgroup {
    /// Creates the cgroup, or returns the reason to skip the test.
    pub(crate) fn create() -> Result<Self, String> {
        static COUNTER: AtomicU32 = AtomicU32::new(0);
        let parent = match current_cgroup() {
            Ok(delegated) => delegated.folder,
            // The cgroup also contains the other tests and the test runner.
            Err(CgroupError::Shared(folder)) => folder,
            Err(error) => return Err(error.to_string()),
        };
        let number = COUNTER.fetch_add(1, Ordering::Relaxed);
        let folder = parent.join(format!("manyhands-test-{}-{number}", std::process::id()));
        fs::create_dir(&folder).map_err(|error| format!("{}: {error}", folder.display()))?;
        let cgroup = Self(folder);
        let has_kill = cgroup.folder().join("cgroup.kill").exists();
        if has_kill { Ok(cgroup) } else { Err("cgroup.kill needs Linux 5.14".into()) }
    }

    pub(crate) fn folder(&self) -> &Path {
        &self.0
    }

    /// The names of the child cgroups.
    pub(crate) fn children(&self) -> Vec<String> {
        let entries = fs::read_dir(&self.0).unwrap().map(Result::unwrap);
        let folders = entries.filter(|entry| entry.file_type().unwrap().is_dir());
        folders.map(|entry| entry.file_name().into_string().unwrap()).collect()
    }

    /// Skips the test if controllers are enabled, which keeps other processes out of this cgroup.
    pub(crate) fn require_no_controllers(
        &self,
        cgroups: WorkerCgroups,
    ) -> Result<WorkerCgroups, String> {
        let enabled = fs::read_to_string(self.0.join("cgroup.subtree_control")).unwrap();
        enabled.trim().is_empty().then_some(cgroups).ok_or_else(|| "controllers are enabled".into())
    }
}

impl Drop for TestCgroup {
    fn drop(&mut self) {
        // Remove the leftovers of a failed test.
        for child in self.children() {
            drop(fs::remove_dir(self.0.join(child)));
        }
        drop(fs::remove_dir(&self.0));
    }
}

/// Reads the v2 cgroup of a process or thread from its folder in `/proc`.
pub(crate) fn read_cgroup(proc_folder: &Path) -> String {
    let text = fs::read_to_string(proc_folder.join("cgroup")).unwrap();
    text.lines().find_map(|line| line.strip_prefix("0::")).unwrap().to_owned()
}
