//! This module only maps old public names to the current ones, for API compatibility.

#[cfg(target_os = "linux")]
use super::DelegatedCgroup;
#[cfg(target_os = "linux")]
pub use super::cgroup::inspect_cgroup as look_at;
pub use super::cgroup::{
    CgroupError as Obstacle, CgroupLimits as Share, DelegatedCgroup as Whole,
    WorkerCgroups as Division, current_cgroup as look,
};
pub use super::run::Wakeup as Woken;
use super::{CgroupError, CgroupLimits, Priority, Run, Slot, Wakeup, WorkerCgroups};
use crate::isolation::IsolationLayer;

#[doc(hidden)]
impl CgroupLimits {
    #[must_use]
    pub fn of(priority: Priority, slots: u32, slot_memory_bytes: u64) -> Self {
        Self::new(priority, slots, slot_memory_bytes)
    }
}

#[doc(hidden)]
impl WorkerCgroups {
    pub fn of_this_process(limits: CgroupLimits) -> Result<Self, CgroupError> {
        Self::new(limits)
    }

    #[cfg(target_os = "linux")]
    pub fn of(
        parent: &DelegatedCgroup,
        pid: u32,
        limits: CgroupLimits,
    ) -> Result<Self, CgroupError> {
        Self::create(parent, pid, limits)
    }
}

#[doc(hidden)]
impl Run<'_> {
    pub async fn woken(&mut self) -> Option<Wakeup> {
        self.wait().await
    }
}

#[doc(hidden)]
impl Slot {
    pub fn cool_down(&mut self) {
        self.stop_process();
    }

    #[must_use]
    pub fn walls(&self) -> &[IsolationLayer] {
        self.isolation()
    }
}
