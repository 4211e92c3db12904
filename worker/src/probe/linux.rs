//! The sensor threads on Linux. They read `/proc`, `/sys`, terminals and desktop services.

mod bus;
mod cgroup;
mod load;
mod memory;
mod microphone;
mod power;
mod pressure;
mod processes;
mod rapl;
mod sleep;
mod sysfs;
mod terminals;
mod thermal;
mod wayland;
mod x11;

use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::Receiver;
use std::time::{Duration, Instant};

use manyhands_core::worker::governor::reading::{Fact, Gauge, Readings};
use manyhands_core::worker::governor::yielded_to;

use self::load::{CpuLoad, CpuStalls};
use self::rapl::PowerMeter;
use self::terminals::Terminals;
use self::wayland::Wayland;
use self::x11::X11;
use super::context::{Context, FAST, PollRate, ProbeConfig, SLOW, SensorThread};
use super::presence::IdleSource;
use super::readings::{SensorGroup, set_gauges};

/// For other programs' load. This bounds the delay until a new program gets its cores.
const LOAD: PollRate = PollRate { computing: Duration::from_millis(100), ..FAST };

/// Returns the memory limit of this process's cgroups, in bytes.
pub(super) fn cgroup_memory_limit() -> Option<u64> {
    let cgroups = std::fs::read_to_string("/proc/self/cgroup").ok()?;
    cgroup::memory_limit(&cgroups, Path::new("/sys/fs/cgroup"))
}

pub(super) fn start(context: &Arc<Context>) -> Vec<SensorThread> {
    let threads = [
        context.spawn("probe-load", poll_load),
        context.spawn("probe-quick", poll_fast),
        context.spawn("probe-slow", poll_slow),
        context.spawn("probe-bus", bus::poll),
    ];
    threads.into_iter().flatten().collect()
}

fn poll_fast(context: &Context, wakeups: &Receiver<()>) {
    let (sensors, mut x11, mut wayland) = (&context.sensors, X11::default(), Wayland::default());
    let (mut terminals, is_nested) = (Terminals::default(), is_container_or_wsl());
    loop {
        sensors.set_screen_idle(IdleSource::Wayland, wayland.idle_time());
        // An X server inside a Wayland session sees only the input for its own windows.
        let x11_idle = if wayland.is_present { None } else { x11.idle_time() };
        sensors.set_screen_idle(IdleSource::X11, x11_idle);
        let has_screen = wayland.is_present || X11::display().is_some() || is_nested;
        sensors.set_terminal_idle(terminals.idle_time(Path::new("/dev")), has_screen);
        sensors.publish(SensorGroup::Fast, read_fast(&context.config));
        if !context.wait(wakeups, FAST) {
            return;
        }
    }
}

/// Reads the values that can require a pause within seconds.
fn read_fast(config: &ProbeConfig) -> Readings {
    let pressure = |resource| pressure::average(Path::new("/proc/pressure"), resource);
    let gauges = [
        (Gauge::CpuPressure, pressure("cpu")),
        (Gauge::MemoryPressure, pressure("memory")),
        (Gauge::DiskPressure, pressure("io")),
        (Gauge::FreeMemory, memory::free_memory(Path::new("/proc/meminfo"))),
        (Gauge::FreeDisk, memory::free_disk(&config.folder)),
    ];
    set_gauges(Readings::default(), gauges)
}

fn poll_slow(context: &Context, wakeups: &Receiver<()>) {
    let mut meter = PowerMeter::default();
    loop {
        context.sensors.publish(SensorGroup::Slow, read_slow(context, &mut meter));
        if !context.wait(wakeups, SLOW) {
            return;
        }
    }
}

fn read_slow(context: &Context, meter: &mut PowerMeter) -> Readings {
    let config = &context.config;
    let gauges = [
        (Gauge::Temperature, thermal::temperature(Path::new("/sys/class"))),
        (Gauge::Fan, thermal::fan_speed(Path::new("/sys/class/hwmon"))),
        (Gauge::Power, meter.power(Path::new("/sys/class/powercap"), Instant::now())),
    ];
    let mut readings = set_gauges(context.read_custom(), gauges);
    power::read(Path::new("/sys/class/power_supply"), &mut readings);
    if let Some(is_recording) = microphone::is_recording(Path::new("/proc/asound")) {
        readings.set_fact(Fact::InCall, is_recording);
    }
    if !config.programs.is_empty() {
        let processes = processes::scan(Path::new("/proc"), std::process::id());
        for name in &config.programs {
            if let Some(is_running) = processes.is_running(name) {
                readings.set_fact(Fact::Program(Arc::clone(name)), is_running);
            }
        }
    }
    readings
}

fn poll_load(context: &Context, wakeups: &Receiver<()>) {
    let (mut load, mut stalls, mut previous_cores) = (CpuLoad::default(), CpuStalls::default(), 0);
    let (proc, pid) = (Path::new("/proc"), std::process::id());
    loop {
        let usage = processes::worker_usage(proc, pid);
        let usage = usage.unwrap_or_else(|| processes::scan(proc, pid).worker_usage);
        let stall = pressure::total_stall(Path::new("/proc/pressure"), "cpu").unwrap_or_default();
        let demand = stalls.unmet_demand(Instant::now(), stall, usage.slot_waits);
        if let Some(value) = load.other_load(&proc.join("stat"), usage.ticks) {
            let value = value.saturating_add(demand);
            let readings = set_gauges(Readings::default(), [(Gauge::LoadOfOthers, Some(value))]);
            context.sensors.publish(SensorGroup::Load, readings);
            let cores = yielded_to(value);
            if cores > std::mem::replace(&mut previous_cores, cores) {
                context.sensors.notify();
            }
        }
        if !context.wait(wakeups, LOAD) {
            return;
        }
    }
}

/// In a container or in WSL, the enclosing machine may have a screen that is not visible here.
fn is_container_or_wsl() -> bool {
    let version = std::fs::read_to_string("/proc/version").unwrap_or_default();
    let markers = ["/.dockerenv", "/run/.containerenv"];
    version.to_lowercase().contains("microsoft")
        || markers.iter().any(|marker| Path::new(marker).exists())
}
