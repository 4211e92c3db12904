//! Creates and removes the child cgroups of a worker and its slots on Linux.

mod files;
mod mount;
mod plan;
mod unit;

use std::path::{Path, PathBuf};
use std::{fs, io};

use manyhands_os::advice;
use nix::unistd::{AccessFlags, access};

use self::plan::CgroupState;
pub(in crate::slots) use self::unit::UnitCgroup;
use super::types::{CgroupError, CgroupLimits, DelegatedCgroup};

/// Lists a cgroup's processes. Writing a process id moves that process and all its threads there.
const PROCESSES: &str = "cgroup.procs";
/// Lists the controllers that are enabled for a cgroup's children.
const SUBTREE_CONTROL: &str = "cgroup.subtree_control";

/// Two child cgroups: one for the worker, and one for its slots. Dropping this kills the slots,
/// moves the worker back and removes both.
#[derive(Debug)]
pub struct WorkerCgroups {
    parent: PathBuf,
    worker: PathBuf,
    slots: PathBuf,
    pid: u32,
    /// The controllers that this worker enabled, and must disable again.
    enabled: Vec<&'static str>,
}

impl WorkerCgroups {
    /// Creates the child cgroups in this process's cgroup, and moves this process into one.
    ///
    /// # Errors
    /// If the cgroup is not delegated, not exclusive or not usable. Nothing is changed then.
    pub fn new(limits: CgroupLimits) -> Result<Self, CgroupError> {
        Self::create(&current_cgroup()?, std::process::id(), limits)
    }

    /// Like [`Self::new`], for the process `pid` in `parent`. Removes the leftovers of earlier
    /// workers first.
    ///
    /// # Errors
    /// [`CgroupError::Refused`], in which case the process stays where it was.
    pub fn create(
        parent: &DelegatedCgroup,
        pid: u32,
        limits: CgroupLimits,
    ) -> Result<Self, CgroupError> {
        let folder = &parent.folder;
        files::remove_stale(folder);
        let [worker, slots] = plan::names(pid).map(|name| folder.join(name));
        create_child(folder, &worker)?;
        create_child(folder, &slots).inspect_err(|_error| files::remove(&worker))?;
        let mut cgroups = Self { parent: folder.clone(), worker, slots, pid, enabled: Vec::new() };
        // Move first: a cgroup that enables controllers for its children cannot contain processes.
        let processes = cgroups.worker.join(PROCESSES);
        files::write(&processes, &pid.to_string())
            .map_err(|error| setup_error(folder, &processes, &error))?;
        cgroups.apply_limits(parent, limits);
        Ok(cgroups)
    }

    /// The folder of the slots' cgroup.
    #[must_use]
    pub fn slots(&self) -> &Path {
        &self.slots
    }

    /// Enables the controllers that the cgroups of native units need.
    pub(crate) fn prepare_for_units(&mut self) {
        let [available, enabled] = ["cgroup.controllers", SUBTREE_CONTROL].map(|it| self.read(it));
        self.enable(plan::unit_controllers(&available, &enabled));
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.parent.join(name)).unwrap_or_default()
    }

    fn enable(&mut self, controllers: Vec<&'static str>) {
        for controller in controllers {
            match files::write(&self.parent.join(SUBTREE_CONTROL), &format!("+{controller}")) {
                Ok(()) => self.enabled.push(controller),
                Err(error) => tracing::warn!(controller, %error, "cannot enable cgroup controller"),
            }
        }
    }

    /// Applies as many limits as possible, since each is useful without the others.
    fn apply_limits(&mut self, parent: &DelegatedCgroup, limits: CgroupLimits) {
        let enabled = self.read(SUBTREE_CONTROL);
        self.enable(plan::controllers_to_enable(limits, &parent.controllers, &enabled));
        for (file, text) in plan::settings(limits, &files::list(&self.slots)) {
            if let Err(error) = files::write(&self.slots.join(file), &text) {
                tracing::warn!(file, text, %error, "cannot configure the cgroup for programs");
            }
        }
    }
}

impl Drop for WorkerCgroups {
    fn drop(&mut self) {
        files::remove_units(&self.slots);
        files::kill_and_remove(&self.slots);
        for controller in &self.enabled {
            drop(files::write(&self.parent.join(SUBTREE_CONTROL), &format!("-{controller}")));
        }
        // If this fails, the next worker cleans up. Until then, the leftover cgroup is harmless.
        drop(files::write(&self.parent.join(PROCESSES), &self.pid.to_string()));
        files::remove(&self.worker);
    }
}

/// Returns this process's cgroup, if it can have child cgroups. Changes nothing.
///
/// # Errors
/// If there is no cgroup v2 hierarchy, or [`inspect_cgroup`] fails.
pub fn current_cgroup() -> Result<DelegatedCgroup, CgroupError> {
    let read = |name| fs::read_to_string(Path::new("/proc/self").join(name)).unwrap_or_default();
    let folder = mount::folder(&read("cgroup"), &read("mountinfo")).ok_or(CgroupError::NoTree)?;
    inspect_cgroup(&folder, std::process::id())
}

/// Checks that the cgroup at `folder` can have child cgroups for `pid`. Changes nothing.
///
/// # Errors
/// If the cgroup is not writable, is threaded, or contains any process other than `pid`.
pub fn inspect_cgroup(folder: &Path, pid: u32) -> Result<DelegatedCgroup, CgroupError> {
    let read = |name: &str| fs::read_to_string(folder.join(name)).ok();
    let is_writable = |name: &str| access(&folder.join(name), AccessFlags::W_OK).is_ok();
    let state = CgroupState {
        // The empty name is the folder itself, in which child cgroups are created.
        is_writable: ["", PROCESSES, SUBTREE_CONTROL].into_iter().all(is_writable),
        processes: read(PROCESSES).unwrap_or_default(),
        kind: read("cgroup.type"),
        controllers: read("cgroup.controllers").unwrap_or_default(),
        folder: folder.to_owned(),
    };
    plan::check_delegated(state, pid)
}

/// Moves a new, still single-threaded slot process into the slots' cgroup.
pub(in crate::slots) fn add_slot(cgroup: &Path, pid: Option<u32>) {
    // A slot without an id has already exited, which the caller will notice.
    let Some(pid) = pid else { return };
    if let Err(error) = files::write(&cgroup.join(PROCESSES), &pid.to_string()) {
        let cgroup = cgroup.display();
        tracing::warn!(pid, %cgroup, %error, "cannot move a program's process into its cgroup");
    }
}

fn create_child(parent: &Path, cgroup: &Path) -> Result<(), CgroupError> {
    fs::create_dir(cgroup).map_err(|error| setup_error(parent, cgroup, &error))
}

fn setup_error(parent: &Path, file: &Path, error: &io::Error) -> CgroupError {
    let detail = format!("{}: {}", file.display(), advice::describe(error));
    CgroupError::Refused { folder: parent.to_owned(), what: detail }
}

#[cfg(test)]
mod tests;
