//! Polls D-Bus services for login sessions, idle time, idle inhibitors and metered connections.
//!
//! Every call has a timeout, any service may be missing, and no other thread waits for a reply.

use std::sync::mpsc::Receiver;
use std::time::Duration;

use manyhands_core::base::time::Span;
use manyhands_core::worker::governor::reading::{Fact, Readings};
use serde::de::DeserializeOwned;
use zbus::connection::Builder;
use zbus::zvariant::Type;
use zbus::{Connection, OwnedObjectPath, OwnedVariant};

use super::sleep::{LOGIND, LOGIND_MANAGER, LOGIND_PATH, SleepWatcher};
use crate::clock;
use crate::probe::context::{Context, FAST, PollRate};
use crate::probe::presence::{IdleSource, UserActivity};
use crate::probe::readings::{SensorGroup, SensorReadings};

const CALL_TIMEOUT: Duration = Duration::from_secs(2);

/// The interval between idle time queries, whether or not replicas are running.
const RATE: PollRate = PollRate { idle: FAST.computing, ..FAST };

/// All other values are queried once in this many polls.
const FULL_POLL_PERIOD: u32 = 10;

const SESSIONS_MAX: usize = 64;

/// GNOME's flag for inhibiting idleness.
const GNOME_IDLE: u32 = 8;

/// KDE's flag for keeping the screen on (`PolicyAgent::ChangeScreenSettings`). Other flags only
/// keep the machine awake, as for a download.
const PLASMA_SCREEN: u32 = 4;

const SESSION: &str = "org.freedesktop.login1.Session";
const MUTTER: &str = "org.gnome.Mutter.IdleMonitor";
const PLASMA: &str = "org.kde.Solid.PowerManagement.PolicyAgent";
const NETWORK: &str = "org.freedesktop.NetworkManager";

/// The connections to the system bus and the session bus, where available.
#[derive(Default)]
struct Buses {
    system: Option<Bus>,
    /// Watches the system bus.
    sleep: Option<SleepWatcher>,
    session: Option<Bus>,
}

struct Bus(Connection);

/// The address of a D-Bus object: its service name and its path.
type Object<'a> = (&'a str, &'a str);

/// The type of a login session.
enum SessionKind {
    Graphical,
    Text,
}

/// Polls until the probe is dropped.
pub(super) fn poll(context: &Context, wakeups: &Receiver<()>) {
    let sensors = &context.sensors;
    // A separate runtime keeps a hanging bus from affecting the worker.
    let Ok(runtime) = tokio::runtime::Builder::new_current_thread().enable_all().build() else {
        return sensors.update_activity(UserActivity::mark_logind_unavailable);
    };
    let mut buses = Buses::default();
    for round in 0_u32.. {
        runtime.block_on(async {
            if round.is_multiple_of(FULL_POLL_PERIOD) {
                buses.connect().await;
                buses.query_all(sensors).await;
            }
            if let Some(sleep) = &mut buses.sleep {
                sleep.poll(sensors).await;
            }
            if let Some(session) = &buses.session {
                sensors.set_screen_idle(IdleSource::Mutter, session.mutter_idle_time().await);
            }
        });
        if !context.wait(wakeups, RATE) {
            return;
        }
    }
}

impl Buses {
    async fn connect(&mut self) {
        if self.system.is_none() {
            self.system = Bus::open(Builder::system()).await;
            self.sleep = match &self.system {
                Some(system) => SleepWatcher::watch(&system.0).await,
                None => None,
            };
        }
        // Without an address there is no session bus, and connecting must not launch one.
        let has_session = std::env::var_os("DBUS_SESSION_BUS_ADDRESS").is_some();
        if self.session.is_none() && has_session {
            self.session = Bus::open(Builder::session()).await;
        }
    }

    async fn query_all(&mut self, sensors: &SensorReadings) {
        let mut readings = Readings::default();
        let mut is_inhibited = None;
        if let Some(system) = &self.system {
            system.query_sessions(sensors).await;
            if let Some(is_metered) = system.is_metered().await {
                readings.set_fact(Fact::Metered, is_metered);
            }
            is_inhibited = system.is_logind_inhibited().await;
        } else {
            sensors.update_activity(UserActivity::mark_logind_unavailable);
        }
        if let Some(session) = &self.session {
            let desktop =
                [session.is_gnome_inhibited().await, session.is_power_manager_inhibited().await];
            is_inhibited = desktop.into_iter().flatten().chain(is_inhibited).reduce(|a, b| a || b);
        }
        if let Some(is_inhibited) = is_inhibited {
            readings.set_fact(Fact::FullScreen, is_inhibited);
        }
        sensors.publish(SensorGroup::Bus, readings);
        self.drop_closed();
    }

    /// Drops closed connections, so that a restarted bus is reconnected.
    fn drop_closed(&mut self) {
        for bus in [&mut self.system, &mut self.session] {
            if bus.as_ref().is_some_and(|bus| bus.0.is_closed()) {
                *bus = None;
            }
        }
    }
}

impl Bus {
    async fn open(builder: Builder<'static>) -> Option<Self> {
        let connecting = builder.method_timeout(CALL_TIMEOUT).build();
        tokio::time::timeout(CALL_TIMEOUT, connecting).await.ok()?.ok().map(Self)
    }

    async fn call<R: DeserializeOwned + Type>(
        &self,
        object: Object<'_>,
        interface: &str,
        method: &str,
        body: &(impl serde::Serialize + Type),
    ) -> Option<R> {
        let (service, path) = object;
        let reply = self.0.call_method(Some(service), path, Some(interface), method, body).await;
        reply.ok()?.body().deserialize().ok()
    }

    async fn property(
        &self,
        object: Object<'_>,
        interface: &str,
        name: &str,
    ) -> Option<OwnedVariant> {
        self.call(object, "org.freedesktop.DBus.Properties", "Get", &(interface, name)).await
    }

    /// Reports the idle times of graphical and text sessions. Text sessions matter because a
    /// service may be unable to see their terminal devices.
    async fn query_sessions(&self, sensors: &SensorReadings) {
        type Session = (String, u32, String, String, OwnedObjectPath);
        let reply: Option<Vec<Session>> =
            self.call((LOGIND, LOGIND_PATH), LOGIND_MANAGER, "ListSessions", &()).await;
        let Some(sessions) = reply else {
            return sensors.update_activity(UserActivity::mark_logind_unavailable);
        };
        let (mut screens, mut text_idle) = (Vec::new(), None);
        for (.., path) in sessions.into_iter().take(SESSIONS_MAX) {
            match self.kind(path.as_str()).await {
                Some(SessionKind::Graphical) => {
                    screens.push(self.graphical_idle_time(path.as_str()).await)
                }
                Some(SessionKind::Text) => {
                    let since = self.idle_since(path.as_str()).await;
                    text_idle = text_idle.into_iter().chain(since).min();
                }
                None => {}
            }
        }
        let has_screen = !screens.is_empty();
        let screen_idle = screens.into_iter().reduce(|a, b| Some(a?.min(b?))).flatten();
        sensors
            .update_activity(|activity| activity.set_sessions(has_screen, screen_idle, text_idle));
    }

    /// Returns the session's type, or `None` if it is not a user's open session.
    async fn kind(&self, path: &str) -> Option<SessionKind> {
        let text_property = async |name| {
            let value = self.property((LOGIND, path), SESSION, name).await;
            value.and_then(|value| String::try_from(value).ok()).unwrap_or_default()
        };
        let kind = match text_property("Type").await.as_str() {
            "x11" | "wayland" | "mir" => SessionKind::Graphical,
            "tty" => SessionKind::Text,
            _ => return None,
        };
        let is_open =
            text_property("Class").await == "user" && text_property("State").await != "closing";
        is_open.then_some(kind)
    }

    /// Returns a graphical session's idle time, if the session reports itself as idle.
    async fn graphical_idle_time(&self, path: &str) -> Option<Span> {
        let hint = self.property((LOGIND, path), SESSION, "IdleHint").await?;
        if !bool::try_from(hint).ok()? {
            return None;
        }
        self.idle_since(path).await
    }

    /// For a text session, this is the time since the last input, even if it is not marked idle.
    async fn idle_since(&self, path: &str) -> Option<Span> {
        let since = self.property((LOGIND, path), SESSION, "IdleSinceHint").await?;
        let since_us = u64::try_from(since).ok().filter(|since| *since > 0)?;
        Some(Span(clock::now().0.saturating_sub(since_us / 1_000)))
    }

    async fn mutter_idle_time(&self) -> Option<Span> {
        let core = (MUTTER, "/org/gnome/Mutter/IdleMonitor/Core");
        self.call(core, MUTTER, "GetIdletime", &()).await.map(Span)
    }

    /// Whether any program holds a logind idle inhibitor.
    async fn is_logind_inhibited(&self) -> Option<bool> {
        type Inhibitor = (String, String, String, String, u32, u32);
        let inhibitors: Vec<Inhibitor> =
            self.call((LOGIND, LOGIND_PATH), LOGIND_MANAGER, "ListInhibitors", &()).await?;
        Some(inhibitors.iter().any(|(locks, _, _, mode, ..)| {
            mode == "block" && locks.split(':').any(|lock| lock == "idle")
        }))
    }

    async fn is_gnome_inhibited(&self) -> Option<bool> {
        let manager = ("org.gnome.SessionManager", "/org/gnome/SessionManager");
        self.call(manager, "org.gnome.SessionManager", "IsInhibited", &GNOME_IDLE).await
    }

    async fn is_power_manager_inhibited(&self) -> Option<bool> {
        let agent = (PLASMA, "/org/kde/Solid/PowerManagement/PolicyAgent");
        if let Some(is_inhibited) = self.call(agent, PLASMA, "HasInhibition", &PLASMA_SCREEN).await
        {
            return Some(is_inhibited);
        }
        let name = "org.freedesktop.PowerManagement.Inhibit";
        let inhibit = (name, "/org/freedesktop/PowerManagement/Inhibit");
        self.call(inhibit, name, "HasInhibit", &()).await
    }

    async fn is_metered(&self) -> Option<bool> {
        let value = self.property((NETWORK, "/org/freedesktop/NetworkManager"), NETWORK, "Metered");
        match u32::try_from(value.await?).ok()? {
            // `NMMetered`: 1 is yes, 2 is no, 3 is "guess yes" and 4 is "guess no".
            1 | 3 => Some(true),
            2 | 4 => Some(false),
            _ => None,
        }
    }
}
