//! The sensors of Windows.

use std::io;
use std::sync::{Arc, Mutex, Once, PoisonError, Weak};
use std::time::{Duration, Instant};

use manyhands_core::base::time::Span;
use manyhands_core::worker::governor::reading::{Fact, Gauge, Readings};
use manyhands_os::windows::power::{self, StayAwake};
use manyhands_os::windows::{desktop, process, sensors};

use crate::probe::readings::{SensorGroup, SensorReadings};
use crate::probe::sessions;

/// How long sleep is delayed so that unstarted units can be returned. Windows allows two seconds.
const SLEEP_DELAY: Duration = Duration::from_millis(1_500);

/// The receiver of sleep notifications. It changes when new settings replace the probe.
static SLEEP_LISTENER: Mutex<Weak<SensorReadings>> = Mutex::new(Weak::new());

/// Reads the idle time of all logon sessions, and watches for sleep.
pub(super) struct Presence {
    sensors: Arc<SensorReadings>,
    /// `None` in a service.
    own_session: Option<u32>,
}

impl Presence {
    pub(super) fn new(sensors: &Arc<SensorReadings>) -> Self {
        static START: Once = Once::new();
        *SLEEP_LISTENER.lock().unwrap_or_else(PoisonError::into_inner) = Arc::downgrade(sensors);
        let own_session = sensors::own_session().filter(|_| desktop::is_interactive());
        START.call_once(|| {
            if let Err(error) = power::watch_sleep(on_sleep) {
                tracing::debug!(%error, "cannot subscribe to sleep notifications");
            }
            if own_session.is_none() {
                sessions::listen();
            }
        });
        Self { sensors: Arc::clone(sensors), own_session }
    }

    pub(super) fn idle_time(&self) -> Option<Span> {
        if let (Some(session), Some(activity)) = (self.own_session, sessions::own_activity()) {
            sessions::record(session, activity);
        }
        let activity = sessions::combined()?;
        let is_display_required = sensors::is_display_required().unwrap_or(false);
        let mut readings = Readings::default();
        readings.state(Fact::FullScreen, activity.is_full_screen || is_display_required);
        self.sensors.publish(SensorGroup::Sessions, readings);
        Some(activity.idle)
    }
}

fn on_sleep(is_falling_asleep: bool) {
    let listener = SLEEP_LISTENER.lock().unwrap_or_else(PoisonError::into_inner).upgrade();
    let Some(sensors) = listener else { return };
    let mut readings = Readings::default();
    readings.state(Fact::FallingAsleep, is_falling_asleep);
    sensors.publish(SensorGroup::Sleep, readings);
    sensors.notify();
    if is_falling_asleep {
        std::thread::sleep(SLEEP_DELAY);
    }
}

/// Reads the battery state, whether the network is metered, and other programs' load.
pub(super) struct Machine {
    /// The previous sample: its time, and the CPU time of the machine and of this worker.
    last: Option<(Instant, Duration, Duration)>,
}

impl Machine {
    pub(super) const fn new() -> Self {
        Self { last: None }
    }

    pub(super) fn read(&mut self, readings: &mut Readings) {
        let (is_on_battery, charge) = sensors::battery();
        for (fact, is_true) in
            [(Fact::OnBattery, is_on_battery), (Fact::Metered, sensors::is_metered())]
        {
            is_true.into_iter().for_each(|is_true| readings.state(fact.clone(), is_true));
        }
        if let Some(percent) = charge {
            readings.show(Gauge::Battery, i64::from(percent) * 1_000);
        }
        if let Some(load) = self.other_load() {
            readings.show(Gauge::LoadOfOthers, load);
        }
    }

    /// Returns other programs' load, in thousandths of a core. This avoids the performance
    /// counters, which are often damaged or disabled.
    fn other_load(&mut self) -> Option<i64> {
        /// CPU times advance in steps of 16 ms, so shorter samples are noise.
        const SAMPLE_MIN: Duration = Duration::from_millis(500);
        if self.last.is_some_and(|(at, ..)| at.elapsed() < SAMPLE_MIN) {
            return None;
        }
        let (now, total, worker) =
            (Instant::now(), sensors::busy_time()?, process::family_cpu_time());
        let (then, total_then, worker_then) = self.last.replace((now, total, worker))?;
        let others =
            total.saturating_sub(total_then).saturating_sub(worker.saturating_sub(worker_then));
        i64::try_from(others.as_micros() / now.duration_since(then).as_millis().max(1)).ok()
    }
}

pub(super) fn stay_awake() -> io::Result<StayAwake> {
    StayAwake::new("Manyhands is computing, and its keep_awake setting prevents sleep")
}
