//! The latest sensor readings, written by the sensor threads and read by the governor.
//!
//! If a sensor hangs or its thread dies, its readings expire without blocking the governor.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use manyhands_core::base::time::Span;
use manyhands_core::worker::governor::reading::{Gauge, Readings};
use tokio::sync::Notify;

use super::presence::{IdleSource, UserActivity};

/// Older readings count as unknown.
const AGE_MAX: Duration = Duration::from_secs(20);

/// Sensors that are read together.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum SensorGroup {
    Fast,
    Slow,
    /// Other programs' CPU load.
    #[cfg(target_os = "linux")]
    Load,
    /// D-Bus services.
    #[cfg(target_os = "linux")]
    Bus,
    /// Suspend notifications.
    #[cfg(any(windows, target_os = "linux"))]
    Sleep,
    /// Whether any logon session has a full-screen program.
    #[cfg(windows)]
    Sessions,
}

/// Adds the gauges that have a value to `readings`.
pub(super) fn set_gauges(
    mut readings: Readings,
    gauges: impl IntoIterator<Item = (Gauge, Option<i64>)>,
) -> Readings {
    for (gauge, value) in gauges {
        if let Some(value) = value {
            readings.set_gauge(gauge, value);
        }
    }
    readings
}

/// The latest readings of all sensors.
#[derive(Debug, Default)]
pub(super) struct SensorReadings {
    state: Mutex<State>,
    changes: Notify,
}

#[derive(Debug, Default)]
struct State {
    groups: BTreeMap<SensorGroup, (Instant, Readings)>,
    activity: UserActivity,
    /// The previous idle time. A decrease means that there was user input.
    idle: Option<Span>,
}

impl SensorReadings {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Replaces all readings of `group`.
    pub(super) fn publish(&self, group: SensorGroup, readings: Readings) {
        self.lock().groups.insert(group, (Instant::now(), readings));
    }

    /// Records the terminals' idle time, and whether a screen exists.
    pub(super) fn set_terminal_idle(&self, idle: Option<Span>, has_screen: bool) {
        self.update_activity(|activity| activity.set_terminals(idle, has_screen));
    }

    /// Records the idle time that `source` reports.
    pub(super) fn set_screen_idle(&self, source: IdleSource, idle: Option<Span>) {
        self.update_activity(|activity| activity.set_screen(source, idle));
    }

    /// Updates the user activity, and notifies the governor if there was input, or if the idle time
    /// became known or unknown.
    pub(super) fn update_activity(&self, update: impl FnOnce(&mut UserActivity)) {
        let mut state = self.lock();
        update(&mut state.activity);
        let idle = state.activity.idle_time();
        let has_changed = match (state.idle, idle) {
            (Some(before), Some(now)) => now < before,
            (before, now) => before != now,
        };
        state.idle = idle;
        drop(state);
        if has_changed {
            self.notify();
        }
    }

    /// Returns all readings that have not expired.
    pub(super) fn readings(&self) -> Readings {
        let state = self.lock();
        let mut readings = Readings::default();
        for (time, group) in state.groups.values() {
            if time.elapsed() <= AGE_MAX {
                readings.take_all(group);
            }
        }
        if let Some(idle) = state.activity.idle_time() {
            readings.untouched_for(idle);
        }
        readings
    }

    /// Signals user input, or another change that the governor must handle immediately.
    pub(super) fn notify(&self) {
        self.changes.notify_one();
    }

    /// Waits for [`Self::notify`].
    pub(super) async fn changed(&self) {
        self.changes.notified().await;
    }
}
