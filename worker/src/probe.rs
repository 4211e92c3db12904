//! Reads the machine's capacity, and runs the sensors that feed the governor.
//!
//! Sensors run on dedicated threads, so a sensor that hangs blocks nothing. A reading that is
//! missing or has expired counts as unknown.

mod allotment;
mod context;
mod custom;
mod fake;
#[cfg(target_os = "linux")]
mod linux;
#[cfg(not(target_os = "linux"))]
mod other;
mod presence;
mod readings;
#[cfg(windows)]
pub(crate) mod sessions;
pub(crate) mod usage;

use std::num::NonZeroU32;
use std::sync::atomic::Ordering;
use std::sync::{Arc, PoisonError};
use std::thread;

use manyhands_core::worker::governor::reading::Readings;
use sysinfo::{MemoryRefreshKind, RefreshKind, System};

use self::allotment::{Allotment, min_known};
pub(crate) use self::context::ProbeConfig;
use self::context::{Context, SensorThread};
#[cfg(target_os = "linux")]
use self::linux as system;
#[cfg(not(target_os = "linux"))]
use self::other as system;

/// Returns the number of cores that this process may use under its CPU affinity, its cgroups and
/// any cluster scheduler. Falls back to 1.
#[must_use]
pub(crate) fn cores() -> NonZeroU32 {
    let cores = thread::available_parallelism().ok().and_then(|cores| cores.try_into().ok());
    min_known(cores, allotment().cores.and_then(NonZeroU32::new)).unwrap_or(NonZeroU32::MIN)
}

/// Returns the machine's memory, capped by this process's cgroups and any cluster scheduler.
#[must_use]
pub(crate) fn memory_bytes() -> Option<u64> {
    let memory = RefreshKind::nothing().with_memory(MemoryRefreshKind::nothing().with_ram());
    let total = System::new_with_specifics(memory).ok()?.total_memory();
    min_known(Some(total), min_known(system::cgroup_memory_limit(), allotment().memory_bytes))
}

fn allotment() -> Allotment {
    Allotment::from_env(|name| std::env::var(name).ok())
}

/// The running sensors. Dropping this stops their threads.
#[derive(Debug)]
pub(crate) struct Probe {
    context: Arc<Context>,
    threads: Vec<SensorThread>,
}

impl Probe {
    pub(crate) fn start(config: ProbeConfig) -> Self {
        let context = Arc::new(Context { config, ..Context::default() });
        let threads = match &context.config.fake_sensors {
            None => system::start(&context),
            Some(path) => fake::start(&context, path.clone()),
        };
        Self { context, threads }
    }

    /// Records whether replicas are running, in which case sensors are polled faster. When they
    /// start running, all sensors are read immediately.
    pub(crate) fn set_computing(&self, is_computing: bool) {
        if !self.context.is_computing.swap(is_computing, Ordering::Relaxed) && is_computing {
            // Sending fails only if the thread has exited.
            self.threads.iter().for_each(|thread| _ = thread.send(()));
        }
    }

    /// Returns the current readings.
    pub(crate) fn readings(&self) -> Readings {
        match &self.context.config.fake_sensors {
            None => self.context.sensors.readings(),
            Some(path) => fake::read(path),
        }
    }

    /// A sentence for each custom sensor that is unreadable or stale.
    pub(crate) fn problems(&self) -> Vec<String> {
        self.context.problems.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Waits for user input, or another change that the governor must handle immediately.
    pub(crate) async fn changed(&self) {
        self.context.sensors.changed().await;
    }
}
