//! The sensor threads of macOS and Windows. Temperatures, fans, pressure and calls stay unknown.
//!
//! User activity has a dedicated thread, so that no other sensor can delay a pause.

#[cfg(unix)]
mod macos;
#[cfg(windows)]
mod windows;

use std::ffi::OsStr;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::sync::mpsc::Receiver;
use std::time::{Duration, Instant};

use manyhands_core::worker::governor::reading::{Fact, Gauge, Readings};
use sysinfo::{MemoryRefreshKind, ProcessRefreshKind, ProcessesToUpdate, RefreshKind, System};

#[cfg(unix)]
use self::macos as system;
#[cfg(windows)]
use self::windows as system;
use super::context::{Context, FAST, ProbeConfig, SLOW, SensorThread};
use super::presence::IdleSource;
use super::readings::{SensorGroup, set_gauges};

/// The machine stays awake this long after the last replica, to bridge the gaps between units.
const AWAKE_AFTER_WORK: Duration = Duration::from_secs(120);

/// Only Linux has cgroups.
pub(super) fn cgroup_memory_limit() -> Option<u64> {
    None
}

pub(super) fn start(context: &Arc<Context>) -> Vec<SensorThread> {
    let threads = [
        context.spawn("probe-user", poll_user),
        context.spawn("probe-quick", poll_fast),
        context.spawn("probe-slow", poll_slow),
    ];
    threads.into_iter().flatten().collect()
}

fn poll_user(context: &Context, wakeups: &Receiver<()>) {
    let presence = system::Presence::new(&context.sensors);
    loop {
        context.sensors.set_screen_idle(IdleSource::System, presence.idle_time());
        // Assume that there is a screen, even if the system reports no idle time.
        context.sensors.set_terminal_idle(None, true);
        if !context.wait(wakeups, FAST) {
            return;
        }
    }
}

fn poll_fast(context: &Context, wakeups: &Receiver<()>) {
    let (mut last_work, mut wake_lock) = (None, None);
    loop {
        let free_disk = fs4::available_space(&context.config.folder).ok().and_then(mebibytes);
        let gauges = [(Gauge::FreeMemory, free_memory()), (Gauge::FreeDisk, free_disk)];
        context.sensors.publish(SensorGroup::Fast, set_gauges(Readings::default(), gauges));
        if context.config.keeps_awake && context.is_computing.load(Ordering::Relaxed) {
            last_work = Some(Instant::now());
        }
        wake_lock = match last_work.is_some_and(|time| time.elapsed() < AWAKE_AFTER_WORK) {
            true => wake_lock.or_else(|| system::stay_awake().ok()),
            false => None,
        };
        if !context.wait(wakeups, FAST) {
            return;
        }
    }
}

fn free_memory() -> Option<i64> {
    let memory = RefreshKind::nothing().with_memory(MemoryRefreshKind::nothing().with_ram());
    let system = System::new_with_specifics(memory).ok()?;
    // `sysinfo` returns 0 if the value is unknown.
    Some(system.available_memory()).filter(|bytes| *bytes > 0).and_then(mebibytes)
}

/// Converts bytes to thousandths of a MiB.
fn mebibytes(bytes: u64) -> Option<i64> {
    i64::try_from((u128::from(bytes) * 1_000) >> 20).ok()
}

fn poll_slow(context: &Context, wakeups: &Receiver<()>) {
    let mut machine = system::Machine::new();
    loop {
        let mut readings = context.read_custom();
        machine.read(&mut readings);
        read_programs(&context.config, &mut readings);
        context.sensors.publish(SensorGroup::Slow, readings);
        if !context.wait(wakeups, SLOW) {
            return;
        }
    }
}

/// Records which of the programs named in the owner's rules are running.
fn read_programs(config: &ProbeConfig, readings: &mut Readings) {
    let Some(Ok(mut system)) = (!config.programs.is_empty()).then(System::new) else { return };
    system.refresh_processes_specifics(ProcessesToUpdate::All, true, ProcessRefreshKind::nothing());
    for name in &config.programs {
        let is_found = system.processes().values().any(|process| is_named(process.name(), name));
        readings.state(Fact::Program(Arc::clone(name)), is_found);
    }
}

/// Compares a process name with a program name. On Windows, case and `.exe` are ignored.
fn is_named(process: &OsStr, program: &str) -> bool {
    let Some(process) = process.to_str() else { return false };
    if !cfg!(windows) {
        return process == program;
    }
    let (process, program) = (process.to_lowercase(), program.to_lowercase());
    process.strip_suffix(".exe").unwrap_or(&process)
        == program.strip_suffix(".exe").unwrap_or(&program)
}
