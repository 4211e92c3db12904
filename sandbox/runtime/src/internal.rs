//! Internal to Manyhands: only our own crates may use this module, and any release may change it.
//!
//! It gives the usual terms to released names that cannot be changed.

#[cfg(not(target_family = "wasm"))]
pub mod caches;
#[cfg(not(target_family = "wasm"))]
pub mod tier;

use crate::diagnostics::Diagnostics;
#[cfg(not(target_family = "wasm"))]
pub use crate::disk_space::{DiskGate, OVER_DISK_LIMIT, request_disk_space, use_disk_gate};
#[cfg(not(target_family = "wasm"))]
pub use crate::file_access::{Broker, FileAccess, file_size, use_broker};
use crate::unit::{GuestEnvironment, Unit};

impl Diagnostics {
    /// The first paths that the guest looked for in vain, without their leading slash.
    #[must_use]
    pub fn missing_paths(&self) -> &[String] {
        &self.missing_paths
    }
}

impl Unit {
    /// The guest's environment variables and output patterns, if its sandbox profile has them.
    pub fn environment(&self) -> Option<&GuestEnvironment> {
        self.furniture.as_ref()
    }

    /// The guest environment, for changing it.
    pub fn environment_mut(&mut self) -> &mut Option<GuestEnvironment> {
        &mut self.furniture
    }
}

#[cfg(not(target_family = "wasm"))]
impl crate::Requests {
    /// The report of the run, if it were stopped now at its limit of CPU time. It has the logs and
    /// the memory so far, but no times.
    #[must_use]
    pub fn timeout_report(&self) -> crate::RunReport {
        self.monitor.timeout_report()
    }
}
