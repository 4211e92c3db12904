//! The sensors of macOS, read through third-party crates.

use std::io;
use std::process::{Child, Command};
use std::sync::Arc;

use manyhands_core::base::time::Span;
use manyhands_core::worker::governor::reading::{Fact, Gauge, Readings};
use starship_battery::{Manager, State};
use sysinfo::{Pid, Process, ProcessRefreshKind, ProcessesToUpdate, System};

use crate::probe::readings::SensorReadings;

/// Reads the user's idle time.
pub(super) struct Presence;

impl Presence {
    pub(super) fn new(_sensors: &Arc<SensorReadings>) -> Self {
        Self
    }

    pub(super) fn idle_time(&self) -> Option<Span> {
        let idle = system_idle_time::get_idle_time().ok()?;
        u64::try_from(idle.as_millis()).ok().map(Span)
    }
}

/// Reads the battery state and other programs' load.
pub(super) struct Machine {
    system: Option<System>,
    batteries: Option<Manager>,
    /// Load is a difference, so it is known from the second reading on.
    is_first: bool,
}

impl Machine {
    pub(super) fn new() -> Self {
        Self { system: System::new().ok(), batteries: Manager::new().ok(), is_first: true }
    }

    pub(super) fn read(&mut self, readings: &mut Readings) {
        if let Some(batteries) = &self.batteries {
            read_battery(batteries, readings);
        }
        let load = self.system.as_mut().map(other_load);
        if let (Some(load), false) = (load, std::mem::take(&mut self.is_first)) {
            readings.show(Gauge::LoadOfOthers, load);
        }
    }
}

/// If the system lists no battery, the machine is not on battery.
fn read_battery(manager: &Manager, readings: &mut Readings) {
    let Ok(batteries) = manager.batteries() else { return };
    let Ok(batteries) = batteries.collect::<Result<Vec<_>, _>>() else { return };
    let is_on_battery = batteries.iter().any(|battery| battery.state() == State::Discharging);
    readings.state(Fact::OnBattery, is_on_battery);
    let charges = batteries.iter().map(|battery| thousandths(battery.state_of_charge().value));
    if let Some(lowest) = charges.min() {
        // Convert from a fraction to a percentage.
        readings.show(Gauge::Battery, lowest.saturating_mul(100));
    }
}

/// Returns other programs' load, in thousandths of a core.
fn other_load(system: &mut System) -> i64 {
    system.refresh_cpu_usage();
    let refresh = ProcessRefreshKind::nothing().with_cpu();
    system.refresh_processes_specifics(ProcessesToUpdate::All, true, refresh);
    // Global usage is a percentage of the machine; a process's usage is a percentage of one core.
    let cores = i64::try_from(system.cpus().len()).unwrap_or(1);
    let total = thousandths(system.global_cpu_usage()).saturating_mul(cores) / 100;
    let pid = Pid::from_u32(std::process::id());
    let is_worker = |process: &&Process| process.pid() == pid || process.parent() == Some(pid);
    let worker = system.processes().values().filter(is_worker);
    let worker: i64 = worker.map(|process| thousandths(process.cpu_usage()) / 100).sum();
    total.saturating_sub(worker).max(0)
}

#[expect(clippy::cast_possible_truncation, reason = "the cast saturates")]
fn thousandths(value: f32) -> i64 {
    (f64::from(value) * 1_000.0).round() as i64
}

/// Prevents idle sleep until it is dropped or this process ends. See caffeinate(8).
pub(super) struct StayAwake(Child);

pub(super) fn stay_awake() -> io::Result<StayAwake> {
    let pid = std::process::id().to_string();
    Command::new("/usr/bin/caffeinate").args(["-i", "-w", &pid]).spawn().map(StayAwake)
}

impl Drop for StayAwake {
    fn drop(&mut self) {
        drop(self.0.kill().and_then(|()| self.0.wait()));
    }
}
