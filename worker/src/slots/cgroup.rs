//! Runs the slots in a child cgroup (v2), if the worker's cgroup is delegated to it.
//!
//! Scheduling classes and nice values apply only within a cgroup; between cgroups, the kernel
//! shares by weight. The slots' cgroup is therefore marked idle. It also has a combined memory
//! limit, and its processes are killed when the worker exits. Without delegation, slots stay in the
//! worker's cgroup, whose weight is set externally (the unit in `deploy/` uses the minimum).
//!
//! The worker moves a slot right after spawning it, before the slot reads any guest data; once
//! isolated, a slot cannot open cgroup files. Slots are paused with signals instead of the freezer,
//! because each is throttled separately, and a slot could never start in a frozen cgroup.

#[cfg(target_os = "linux")]
mod linux;
#[cfg(not(target_os = "linux"))]
mod other;
mod types;

#[cfg(target_os = "linux")]
use self::linux as system;
#[cfg(not(target_os = "linux"))]
use self::other as system;
#[cfg(target_os = "linux")]
pub(super) use self::system::UnitCgroup;
pub(super) use self::system::add_slot;
#[cfg(target_os = "linux")]
pub use self::system::inspect_cgroup;
pub use self::system::{WorkerCgroups, current_cgroup};
pub use self::types::{CgroupError, CgroupLimits, DelegatedCgroup};
