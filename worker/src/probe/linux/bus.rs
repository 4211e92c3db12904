//! What D-Bus services tell: sessions and their idleness, who wants the screen to stay on, metered lines.
//!
//! Each question has a limit of time, each answer may be missing, and none is waited for by anyone else.

use std::sync::mpsc::Receiver;
use std::time::Duration;

use manyhands_core::base::time::Span;
use manyhands_core::worker::governor::reading::{Fact, Readings};
use serde::de::DeserializeOwned;
use zbus::connection::Builder;
use zbus::zvariant::Type;
use zbus::{Connection, OwnedObjectPath, OwnedVariant};

use super::sleep::Sleep;
use crate::clock;
use crate::probe::presence::Screen;
use crate::probe::readings::{SensorGroup, SensorReadings};

/// Longest wait for an answer.
const ANSWER_MAX: Duration = Duration::from_secs(2);

/// Between two questions about touches.
const QUICK: Duration = Duration::from_millis(500);

/// Everything else is asked once in so many.
const ROUNDS: u32 = 10;

/// Most sessions that are asked.
const SESSIONS_MAX: usize = 64;

/// The inhibitor of GNOME's session that is about being idle.
const GNOME_IDLE: u32 = 8;

/// The inhibitions of KDE's power management that are about the screen (`PolicyAgent::ChangeScreenSettings`): others only keep
/// the machine awake, as a download does.
const PLASMA_SCREEN: u32 = 4;

pub(super) const LOGIN: &str = "org.freedesktop.login1";
const SESSION: &str = "org.freedesktop.login1.Session";
const MUTTER: &str = "org.gnome.Mutter.IdleMonitor";
const PLASMA: &str = "org.kde.Solid.PowerManagement.PolicyAgent";
const NETWORK: &str = "org.freedesktop.NetworkManager";

/// Both buses, as far as they are there.
#[derive(Default)]
struct Buses {
    system: Option<Bus>,
    /// Of the system's bus.
    sleep: Option<Sleep>,
    session: Option<Bus>,
}

struct Bus(Connection);

/// What a person sees of a session.
enum Kind {
    Screen,
    Text,
}

/// Asks again and again, until the end.
pub(super) fn listen(sensors: &SensorReadings, end: &Receiver<()>) {
    // Not the worker's own runtime: a bus that hangs is then nobody's trouble.
    let Ok(runtime) = tokio::runtime::Builder::new_current_thread().enable_all().build() else {
        return sensors.nobody_knows_sessions();
    };
    let mut buses = Buses::default();
    for round in 0_u32.. {
        runtime.block_on(async {
            if round.is_multiple_of(ROUNDS) {
                buses.connect().await;
                buses.ask_all(sensors).await;
            }
            if let Some(sleep) = &mut buses.sleep {
                sleep.look(sensors).await;
            }
            if let Some(session) = &buses.session {
                sensors.say_screen(Screen::Mutter, session.untouched_by_mutter().await);
            }
        });
        if crate::probe::is_over(end, QUICK) {
            return;
        }
    }
}

impl Buses {
    async fn connect(&mut self) {
        if self.system.is_none() {
            self.system = Bus::open(Builder::system()).await;
            self.sleep = match &self.system {
                Some(system) => Sleep::watch(&system.0).await,
                None => None,
            };
        }
        // Without an address there is no session, and nobody is to be started for it.
        let has_session = std::env::var_os("DBUS_SESSION_BUS_ADDRESS").is_some();
        if self.session.is_none() && has_session {
            self.session = Bus::open(Builder::session()).await;
        }
    }

    async fn ask_all(&mut self, sensors: &SensorReadings) {
        let mut readings = Readings::default();
        let mut wants_screen = None;
        if let Some(system) = &self.system {
            system.ask_sessions(sensors).await;
            if let Some(is_metered) = system.is_metered().await {
                readings.state(Fact::Metered, is_metered);
            }
            wants_screen = system.inhibits_idle().await;
        } else {
            sensors.nobody_knows_sessions();
        }
        if let Some(session) = &self.session {
            let more = [session.inhibits_gnome().await, session.inhibits_power().await];
            wants_screen = more.into_iter().flatten().chain(wants_screen).reduce(|a, b| a || b);
        }
        if let Some(wants_screen) = wants_screen {
            readings.state(Fact::FullScreen, wants_screen);
        }
        sensors.say(SensorGroup::Bus, readings);
        self.forget_closed();
    }

    /// A bus that was restarted is another one.
    fn forget_closed(&mut self) {
        for bus in [&mut self.system, &mut self.session] {
            if bus.as_ref().is_some_and(|bus| bus.0.is_closed()) {
                *bus = None;
            }
        }
    }
}

impl Bus {
    async fn open(builder: Builder<'static>) -> Option<Self> {
        let opened = builder.method_timeout(ANSWER_MAX).build();
        tokio::time::timeout(ANSWER_MAX, opened).await.ok()?.ok().map(Self)
    }

    async fn call<B, R>(
        &self,
        to: (&str, &str),
        interface: &str,
        method: &str,
        body: &B,
    ) -> Option<R>
    where
        B: serde::Serialize + Type,
        R: DeserializeOwned + Type,
    {
        let (service, path) = to;
        let answer = self.0.call_method(Some(service), path, Some(interface), method, body).await;
        answer.ok()?.body().deserialize().ok()
    }

    async fn property(
        &self,
        to: (&str, &str),
        interface: &str,
        name: &str,
    ) -> Option<OwnedVariant> {
        self.call(to, "org.freedesktop.DBus.Properties", "Get", &(interface, name)).await
    }

    /// Whether any session of a person has a screen, and how long all of those were not touched; and the same of text consoles,
    /// whose devices a service may not see.
    async fn ask_sessions(&self, sensors: &SensorReadings) {
        type Session = (String, u32, String, String, OwnedObjectPath);
        let manager = (LOGIN, "/org/freedesktop/login1");
        let interface = "org.freedesktop.login1.Manager";
        let listed: Option<Vec<Session>> = self.call(manager, interface, "ListSessions", &()).await;
        let Some(sessions) = listed else { return sensors.nobody_knows_sessions() };
        let (mut untouched, mut untyped) = (Vec::new(), None);
        for (.., path) in sessions.into_iter().take(SESSIONS_MAX) {
            match self.kind(path.as_str()).await {
                Some(Kind::Screen) => untouched.push(self.untouched(path.as_str()).await),
                Some(Kind::Text) => {
                    let since = self.idle_since(path.as_str()).await;
                    untyped = untyped.into_iter().chain(since).min();
                }
                None => {}
            }
        }
        let is_any = !untouched.is_empty();
        let least = untouched.into_iter().reduce(|a, b| Some(a?.min(b?))).flatten();
        sensors.say_sessions(is_any, least, untyped);
    }

    /// What a person sees of a session; `None` if it is nobody's.
    async fn kind(&self, path: &str) -> Option<Kind> {
        let word = async |name| {
            let value = self.property((LOGIN, path), SESSION, name).await;
            value.and_then(|value| String::try_from(value).ok()).unwrap_or_default()
        };
        let kind = match word("Type").await.as_str() {
            "x11" | "wayland" | "mir" => Kind::Screen,
            "tty" => Kind::Text,
            _ => return None,
        };
        let is_somebodys = word("Class").await == "user" && word("State").await != "closing";
        is_somebodys.then_some(kind)
    }

    /// How long a session with a screen was not touched, if it believes that its person is away.
    async fn untouched(&self, path: &str) -> Option<Span> {
        let hint = self.property((LOGIN, path), SESSION, "IdleHint").await?;
        if !bool::try_from(hint).ok()? {
            return None;
        }
        self.idle_since(path).await
    }

    /// Of a text session this is its last input, whether it counts as idle or not.
    async fn idle_since(&self, path: &str) -> Option<Span> {
        let since = self.property((LOGIN, path), SESSION, "IdleSinceHint").await?;
        let since_us = u64::try_from(since).ok().filter(|since| *since > 0)?;
        Some(Span(clock::now().0.saturating_sub(since_us / 1_000)))
    }

    async fn untouched_by_mutter(&self) -> Option<Span> {
        let core = (MUTTER, "/org/gnome/Mutter/IdleMonitor/Core");
        self.call(core, MUTTER, "GetIdletime", &()).await.map(Span)
    }

    /// Whether a program keeps the system from becoming idle.
    async fn inhibits_idle(&self) -> Option<bool> {
        type Inhibitor = (String, String, String, String, u32, u32);
        let manager = (LOGIN, "/org/freedesktop/login1");
        let interface = "org.freedesktop.login1.Manager";
        let listed: Vec<Inhibitor> = self.call(manager, interface, "ListInhibitors", &()).await?;
        Some(listed.iter().any(|(what, _, _, mode, ..)| {
            mode == "block" && what.split(':').any(|what| what == "idle")
        }))
    }

    async fn inhibits_gnome(&self) -> Option<bool> {
        let manager = ("org.gnome.SessionManager", "/org/gnome/SessionManager");
        self.call(manager, "org.gnome.SessionManager", "IsInhibited", &GNOME_IDLE).await
    }

    async fn inhibits_power(&self) -> Option<bool> {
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
            // Yes, and guessed yes; no, and guessed no.
            1 | 3 => Some(true),
            2 | 4 => Some(false),
            _ => None,
        }
    }
}
