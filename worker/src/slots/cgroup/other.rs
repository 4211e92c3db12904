//! Stubs for systems without cgroups.

use std::path::Path;

use super::types::{CgroupError, CgroupLimits, DelegatedCgroup};

/// Cannot be constructed on this system.
#[derive(Debug)]
pub enum WorkerCgroups {}

impl WorkerCgroups {
    /// Always fails with [`CgroupError::NoTree`].
    pub fn new(_limits: CgroupLimits) -> Result<Self, CgroupError> {
        Err(CgroupError::NoTree)
    }

    pub(crate) fn prepare_for_units(&mut self) {
        match *self {}
    }

    /// The folder of the slots' cgroup.
    #[must_use]
    pub fn slots(&self) -> &Path {
        match *self {}
    }
}

/// Always fails with [`CgroupError::NoTree`].
pub fn current_cgroup() -> Result<DelegatedCgroup, CgroupError> {
    Err(CgroupError::NoTree)
}

pub(in crate::slots) fn add_slot(_cgroup: &Path, _pid: Option<u32>) {}
