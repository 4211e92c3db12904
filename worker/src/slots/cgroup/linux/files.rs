//! Operations on the cgroup file system: writing settings, killing processes and removing cgroups.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _, Write as _};
use std::os::fd::AsFd as _;
use std::path::Path;
use std::time::{Duration, Instant};

use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};

use super::plan;

/// A safety limit: a cgroup has only a few dozen files.
const FILES_MAX: usize = 1 << 10;

/// The longest wait for killed processes to exit. A write to a slow disk can delay an exit.
const KILL_TIMEOUT: Duration = Duration::from_secs(5);

/// Writes to an existing cgroup file.
pub(super) fn write(file: &Path, text: &str) -> io::Result<()> {
    File::options().write(true).open(file)?.write_all(text.as_bytes())
}

pub(super) fn list(cgroup: &Path) -> BTreeSet<String> {
    let entries = fs::read_dir(cgroup).into_iter().flatten().take(FILES_MAX);
    entries.filter_map(|entry| entry.ok()?.file_name().into_string().ok()).collect()
}

/// Removes the cgroups of dead workers. Running workers that share the parent keep theirs.
pub(super) fn remove_stale(parent: &Path) {
    let pids: BTreeSet<u32> =
        list(parent).iter().filter_map(|name| plan::worker_pid(name)).collect();
    for pid in pids {
        let [worker, slots] = plan::names(pid).map(|name| parent.join(name));
        if !is_populated(&worker) {
            remove_units(&slots);
            kill_and_remove(&slots);
            remove(&worker);
        }
    }
}

/// Kills and removes the cgroups of the native units that belong to a slots' cgroup.
pub(super) fn remove_units(slots: &Path) {
    let Some((parent, name)) = slots.parent().zip(slots.file_name()) else { return };
    let prefix = plan::unit_prefix(&name.to_string_lossy());
    let units = list(parent).into_iter().filter(|name| name.starts_with(&prefix));
    units.for_each(|name| kill_and_remove(&parent.join(name)));
}

/// Kills all processes in a cgroup and removes it.
pub(super) fn kill_and_remove(cgroup: &Path) {
    if !cgroup.exists() {
        return;
    }
    // This file needs Linux 5.14. On older kernels, slots still exit with the worker.
    drop(write(&cgroup.join("cgroup.kill"), "1"));
    match wait_until_empty(cgroup) {
        Ok(()) => remove(cgroup),
        Err(error) => {
            tracing::warn!(cgroup = %cgroup.display(), %error, "cannot empty a cgroup");
        }
    }
}

/// Removes an empty cgroup. A failure is harmless, and the next worker tries again.
pub(super) fn remove(cgroup: &Path) {
    if let Err(error) = fs::remove_dir(cgroup)
        && error.kind() != io::ErrorKind::NotFound
    {
        tracing::debug!(cgroup = %cgroup.display(), %error, "cannot remove a cgroup");
    }
}

fn is_populated(cgroup: &Path) -> bool {
    fs::read_to_string(cgroup.join("cgroup.events")).is_ok_and(|events| has_processes(&events))
}

/// Whether `cgroup.events` reports any process in the cgroup or its descendants.
fn has_processes(events: &str) -> bool {
    events.lines().any(|line| line == "populated 1")
}

/// Waits until a cgroup is empty. The kernel signals each change of `cgroup.events`.
fn wait_until_empty(cgroup: &Path) -> io::Result<()> {
    let mut events = match File::open(cgroup.join("cgroup.events")) {
        Ok(events) => events,
        // Another process has already removed the cgroup.
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        Err(error) => return Err(error),
    };
    let start = Instant::now();
    loop {
        let mut text = String::new();
        events.rewind()?;
        events.read_to_string(&mut text)?;
        if !has_processes(&text) {
            return Ok(());
        }
        let remaining = KILL_TIMEOUT.saturating_sub(start.elapsed());
        if remaining.is_zero() {
            let seconds = KILL_TIMEOUT.as_secs();
            let message = format!("killed processes are still running after {seconds} s");
            return Err(io::Error::new(io::ErrorKind::TimedOut, message));
        }
        let timeout = PollTimeout::try_from(remaining).map_err(io::Error::other)?;
        match poll(&mut [PollFd::new(events.as_fd(), PollFlags::POLLPRI)], timeout) {
            Ok(_) | Err(Errno::EINTR) => {}
            Err(error) => return Err(error.into()),
        }
    }
}
