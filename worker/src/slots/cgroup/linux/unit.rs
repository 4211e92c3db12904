//! The cgroup of one native unit, in which the kernel limits its memory and processes.

use std::path::{Path, PathBuf};
use std::{fs, io};

use super::{PROCESSES, files, plan};
use crate::slots::cgroup::types::CgroupLimits;
use crate::slots::command::Priority;

/// Dropping it kills its processes and removes it.
#[derive(Debug)]
pub(in crate::slots) struct UnitCgroup(PathBuf);

impl UnitCgroup {
    /// Creates the cgroup beside that of the slots, with the limits whose controllers are enabled.
    pub(in crate::slots) fn create(
        slots: &Path,
        slot: usize,
        priority: Priority,
        (memory_bytes, tasks_max): (u64, u64),
    ) -> io::Result<Self> {
        let prefix = plan::unit_prefix(&slots.file_name().unwrap_or_default().to_string_lossy());
        let folder = slots.with_file_name(format!("{prefix}{slot}"));
        files::kill_and_remove(&folder);
        fs::create_dir(&folder)?;
        let cgroup = Self(folder);
        let limits = CgroupLimits { priority, memory_bytes };
        for (file, text) in plan::unit_settings(limits, tasks_max, &files::list(&cgroup.0)) {
            files::write(&cgroup.0.join(file), &text)?;
        }
        Ok(cgroup)
    }

    pub(in crate::slots) fn add(&self, pid: u32) -> io::Result<()> {
        files::write(&self.0.join(PROCESSES), &pid.to_string())
    }

    /// Whether the kernel has found no memory for it within its own limit.
    pub(in crate::slots) fn has_exceeded_memory(&self) -> bool {
        let events = fs::read_to_string(self.0.join("memory.events")).unwrap_or_default();
        events.lines().any(|line| line.strip_prefix("oom ").is_some_and(|count| count != "0"))
    }
}

impl Drop for UnitCgroup {
    fn drop(&mut self) {
        files::kill_and_remove(&self.0);
    }
}
