//! The platform-independent types for setting up the slots' cgroup.

use std::path::PathBuf;

use crate::slots::command::Priority;

/// The memory that a slot may need for its guest's files under the default limits. A smaller
/// allowance would throttle programs that stay within their limits.
const SLOT_OVERHEAD_BYTES: u64 = 512 << 20;

/// The resource limits of all slots combined.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CgroupLimits {
    /// With [`Priority::Inherited`], the cgroup only groups the slots and sets no limits.
    pub priority: Priority,
    /// The usage above which the kernel throttles the slots and reclaims their memory first.
    pub memory_bytes: u64,
}

impl CgroupLimits {
    /// Computes the limits for `slots` slots whose guests may each use `slot_memory_bytes`.
    #[must_use]
    pub fn new(priority: Priority, slots: u32, slot_memory_bytes: u64) -> Self {
        let per_slot = slot_memory_bytes.saturating_add(SLOT_OVERHEAD_BYTES);
        Self { priority, memory_bytes: per_slot.saturating_mul(u64::from(slots)) }
    }
}

/// A cgroup in which the worker may create child cgroups.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DelegatedCgroup {
    /// The cgroup's folder in the cgroup file system.
    pub folder: PathBuf,
    /// The available controllers, such as `cpu`, `memory` and `io`.
    pub controllers: Vec<String>,
}

/// The reason why the slots cannot have their own cgroup.
#[derive(Debug, thiserror::Error, PartialEq, Eq)]
pub enum CgroupError {
    /// The system is not Linux, or no cgroup v2 hierarchy is visible.
    #[error("cgroup v2 is not available on this system")]
    NoTree,
    /// This user cannot write to the cgroup.
    #[error("cgroup {} is not delegated: its files are not writable", .0.display())]
    NotDelegated(PathBuf),
    /// The cgroup contains other processes, which would be affected too.
    #[error("cgroup {} contains other programs", .0.display())]
    Shared(PathBuf),
    /// The cgroup is threaded, so its children cannot contain processes.
    #[error("cgroup {} has the unsupported type `{kind}`", folder.display())]
    OfThreads {
        /// The cgroup's folder.
        folder: PathBuf,
        /// The content of `cgroup.type`.
        kind: String,
    },
    /// The cgroup passed all checks, but creating or entering a child failed.
    #[error("cannot create child cgroups in {}: {what}", folder.display())]
    Refused {
        /// The cgroup's folder.
        folder: PathBuf,
        /// The file and the I/O error.
        what: String,
    },
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn memory_limit_covers_every_slot_and_its_overhead() {
        let limits = CgroupLimits::new(Priority::Lowest, 3, 1 << 30);
        assert_eq!(limits.memory_bytes, 3 * ((1 << 30) + (512 << 20)));
        assert_eq!(CgroupLimits::new(Priority::Lowest, 3, u64::MAX).memory_bytes, u64::MAX);
    }
}
