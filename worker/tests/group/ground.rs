//! A control group to try things in, and processes to put there.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};

pub(crate) use manyhands_test_support::idle::Process;
use manyhands_worker::slots::{Division, Obstacle, look};

/// An empty control group below the one that this test runs in. Dropped, it is removed, with what is below it.
pub(crate) struct Ground(PathBuf);

impl Ground {
    /// Or why no group can be made.
    pub(crate) fn find() -> Result<Self, String> {
        static MADE: AtomicU32 = AtomicU32::new(0);
        let below = match look() {
            Ok(whole) => whole.folder,
            // The other tests and whoever runs them.
            Err(Obstacle::Shared(folder)) => folder,
            Err(obstacle) => return Err(obstacle.to_string()),
        };
        let number = MADE.fetch_add(1, Ordering::Relaxed);
        let folder = below.join(format!("manyhands-test-{}-{number}", std::process::id()));
        fs::create_dir(&folder).map_err(|error| format!("{}: {error}", folder.display()))?;
        let ground = Self(folder);
        let has_end = ground.folder().join("cgroup.kill").exists();
        if has_end { Ok(ground) } else { Err("before Linux 5.14 groups do not end as one".into()) }
    }

    pub(crate) fn folder(&self) -> &Path {
        &self.0
    }

    pub(crate) fn take_in(&self, process: &Process) {
        process.enter(&self.0);
    }

    /// The names of the groups in it.
    pub(crate) fn groups(&self) -> Vec<String> {
        let entries = fs::read_dir(&self.0).unwrap().map(Result::unwrap);
        let folders = entries.filter(|entry| entry.file_type().unwrap().is_dir());
        folders.map(|entry| entry.file_name().into_string().unwrap()).collect()
    }

    /// Not where it gave controllers away, since then the system itself keeps other processes out of it.
    pub(crate) fn if_it_may_have_processes(&self, division: Division) -> Result<Division, String> {
        let given = fs::read_to_string(self.0.join("cgroup.subtree_control")).unwrap();
        if given.trim().is_empty() {
            Ok(division)
        } else {
            Err("two cannot be in one group".into())
        }
    }
}

impl Drop for Ground {
    fn drop(&mut self) {
        // Whatever a test that failed has left.
        for group in self.groups() {
            drop(fs::remove_dir(self.0.join(group)));
        }
        drop(fs::remove_dir(&self.0));
    }
}

/// The group of version 2 of the process or thread with this folder in `/proc`.
pub(crate) fn group_of(about: &Path) -> String {
    let groups = fs::read_to_string(about.join("cgroup")).unwrap();
    groups.lines().find_map(|line| line.strip_prefix("0::")).unwrap().to_owned()
}
