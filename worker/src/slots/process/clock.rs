//! Reads a process's CPU time from the process list, on systems without per-process CPU clocks.

use std::time::Duration;

use sysinfo::{Pid, ProcessRefreshKind, ProcessesToUpdate, System};
use tokio::process::Child;

/// Returns the child's total CPU time, or `None` if it has exited or the time is unavailable.
pub(in crate::slots) fn cpu_time(child: &Child) -> Option<Duration> {
    let pid = Pid::from_u32(child.id()?);
    let mut system = System::new().ok()?;
    let refresh = ProcessRefreshKind::nothing().with_cpu();
    system.refresh_processes_specifics(ProcessesToUpdate::Some(&[pid]), true, refresh);
    system.process(pid).map(|process| Duration::from_millis(process.accumulated_cpu_time()))
}
