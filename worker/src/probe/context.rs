//! The state that all sensor threads share, and helpers for starting and pacing those threads.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use manyhands_core::worker::governor::reading::{Name, Readings};

use super::custom;
use super::readings::SensorReadings;

/// The polling intervals of a sensor thread.
#[derive(Clone, Copy)]
pub(super) struct PollRate {
    /// Applies while replicas are running.
    pub(super) computing: Duration,
    pub(super) idle: Duration,
}

/// For readings that can trigger a pause. This bounds the delay between user input and the pause.
pub(super) const FAST: PollRate =
    PollRate { computing: Duration::from_millis(500), idle: Duration::from_secs(2) };

/// For readings that change slowly.
pub(super) const SLOW: PollRate =
    PollRate { computing: Duration::from_secs(5), idle: Duration::from_secs(10) };

/// The configurable sensors, in addition to those that are always read.
#[derive(Debug, Default)]
pub(crate) struct ProbeConfig {
    /// The programs to look for in the process list.
    pub(crate) programs: Vec<Name>,
    /// The owner's custom sensors, each with the file that holds its value.
    pub(crate) sensors: BTreeMap<Name, PathBuf>,
    /// The data folder, whose disk is monitored for free space.
    pub(crate) folder: PathBuf,
    /// A file of fake readings that replaces all real sensors.
    pub(crate) fake_sensors: Option<PathBuf>,
    /// Whether to prevent idle sleep while replicas are running.
    #[cfg_attr(target_os = "linux", expect(dead_code, reason = "only macOS and Windows"))]
    pub(crate) keeps_awake: bool,
}

/// The handle of a sensor thread. Sending wakes the thread, and dropping it requests its exit.
pub(super) type SensorThread = mpsc::Sender<()>;

#[derive(Debug, Default)]
pub(super) struct Context {
    pub(super) config: ProbeConfig,
    pub(super) sensors: Arc<SensorReadings>,
    /// Whether replicas are running. Only then does a pause need a fast reaction.
    pub(super) is_computing: AtomicBool,
    /// A sentence for each custom sensor that is unreadable or stale.
    pub(super) problems: Mutex<Vec<String>>,
}

impl Context {
    /// Reads the custom sensors, and records their problems.
    pub(super) fn read_custom(&self) -> Readings {
        let (readings, problems) = custom::read(&self.config.sensors);
        *self.problems.lock().unwrap_or_else(PoisonError::into_inner) = problems;
        readings
    }

    /// Starts a sensor thread. Returns `None` if the thread cannot be created.
    pub(super) fn spawn(
        self: &Arc<Self>,
        name: &str,
        run: impl FnOnce(&Self, &Receiver<()>) + Send + 'static,
    ) -> Option<SensorThread> {
        let (context, (handle, wakeups)) = (Arc::clone(self), mpsc::channel());
        let result =
            thread::Builder::new().name(name.into()).spawn(move || run(&context, &wakeups));
        let warn = |error: &_| tracing::warn!(%error, name, "cannot monitor this machine's state");
        result.inspect_err(warn).ok().map(|_thread| handle)
    }

    /// Waits until the next poll or a wake-up. Returns false if the thread should exit.
    pub(super) fn wait(&self, wakeups: &Receiver<()>, rate: PollRate) -> bool {
        let is_computing = self.is_computing.load(Ordering::Relaxed);
        let interval = if is_computing { rate.computing } else { rate.idle };
        wakeups.recv_timeout(interval) != Err(RecvTimeoutError::Disconnected)
    }
}
