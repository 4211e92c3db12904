//! Measures the time since the last input in a Wayland session, using `ext-idle-notify`.

use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use manyhands_core::base::time::Span;
use wayland_client::globals::{GlobalListContents, registry_queue_init};
use wayland_client::protocol::wl_registry::WlRegistry;
use wayland_client::protocol::wl_seat::WlSeat;
use wayland_client::{Connection, Dispatch, Proxy as _, QueueHandle, delegate_noop};
use wayland_protocols::ext::idle_notify::v1::client::ext_idle_notification_v1::{
    Event, ExtIdleNotificationV1,
};
use wayland_protocols::ext::idle_notify::v1::client::ext_idle_notifier_v1::ExtIdleNotifierV1;

use super::sysfs::{list, numeric_suffix};

/// The compositor reports idleness after this long without input.
const IDLE_TIMEOUT: Duration = Duration::from_secs(1);

/// The interval between attempts to find a compositor.
const RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// The connection to this user's compositor, if there is one.
///
/// A user service may start before the desktop and outlive it, so the connection is retried. Such a
/// service has no `WAYLAND_DISPLAY`, so the socket is also searched for by name.
#[derive(Default)]
pub(super) struct Wayland {
    state: Option<Arc<Mutex<IdleState>>>,
    /// Whether a compositor is reachable, even if it does not report idleness.
    pub(super) is_present: bool,
    retry_at: Option<Instant>,
}

/// The state that the compositor last reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum IdleState {
    Active,
    IdleSince(Instant),
    Disconnected,
}

impl Wayland {
    /// Returns the time since the last input, if the compositor reports it.
    pub(super) fn idle_time(&mut self) -> Option<Span> {
        if self.current_state().is_none() && self.retry_at.is_none_or(|at| Instant::now() >= at) {
            self.retry_at = Some(Instant::now() + RETRY_INTERVAL);
            let connection = connect();
            self.is_present = connection.is_some();
            self.state = connection.and_then(|connection| listen(&connection));
        }
        match self.current_state()? {
            IdleState::Active => Some(Span::ZERO),
            IdleState::IdleSince(since) => {
                u64::try_from((since.elapsed() + IDLE_TIMEOUT).as_millis()).ok().map(Span)
            }
            IdleState::Disconnected => None,
        }
    }

    fn current_state(&self) -> Option<IdleState> {
        let state = *self.state.as_ref()?.lock().unwrap_or_else(PoisonError::into_inner);
        (state != IdleState::Disconnected).then_some(state)
    }
}

/// Connects to `WAYLAND_DISPLAY`, or else to the first compositor in `XDG_RUNTIME_DIR`.
fn connect() -> Option<Connection> {
    if std::env::var_os("WAYLAND_DISPLAY").is_some_and(|name| !name.is_empty()) {
        return Connection::connect_to_env().ok();
    }
    let folder = std::env::var_os("XDG_RUNTIME_DIR").filter(|folder| !folder.is_empty())?;
    sockets(Path::new(&folder))
        .iter()
        .find_map(|path| Connection::from_socket(UnixStream::connect(path).ok()?).ok())
}

/// Lists the compositor sockets in name order, without their lock files.
fn sockets(folder: &Path) -> Vec<PathBuf> {
    let mut sockets = list(folder, |name| numeric_suffix(name, "wayland-").is_some());
    sockets.sort();
    sockets
}

/// Subscribes to idle events, if supported. The listener thread runs until the session ends.
fn listen(connection: &Connection) -> Option<Arc<Mutex<IdleState>>> {
    let (globals, mut queue) = registry_queue_init::<Listener>(connection).ok()?;
    let handle = queue.handle();
    let seat: WlSeat = globals.bind(&handle, 1..=1, ()).ok()?;
    let notifier: ExtIdleNotifierV1 = globals.bind(&handle, 1..=2, ()).ok()?;
    let timeout_ms = u32::try_from(IDLE_TIMEOUT.as_millis()).ok()?;
    // Version 2 can ignore idle inhibitors, so a playing video does not count as input.
    if notifier.version() >= 2 {
        notifier.get_input_idle_notification(timeout_ms, &seat, &handle, ());
    } else {
        notifier.get_idle_notification(timeout_ms, &seat, &handle, ());
    }
    let state = Arc::new(Mutex::new(IdleState::Active));
    let mut listener = Listener { state: Arc::clone(&state) };
    let listen = move || {
        while queue.blocking_dispatch(&mut listener).is_ok() {}
        listener.set_state(IdleState::Disconnected);
    };
    thread::Builder::new().name("probe-wayland".to_owned()).spawn(listen).ok()?;
    Some(state)
}

struct Listener {
    state: Arc<Mutex<IdleState>>,
}

impl Listener {
    fn set_state(&self, state: IdleState) {
        *self.state.lock().unwrap_or_else(PoisonError::into_inner) = state;
    }
}

impl Dispatch<ExtIdleNotificationV1, ()> for Listener {
    fn event(
        listener: &mut Self,
        _: &ExtIdleNotificationV1,
        event: Event,
        (): &(),
        _: &Connection,
        _: &QueueHandle<Self>,
    ) {
        match event {
            Event::Idled => listener.set_state(IdleState::IdleSince(Instant::now())),
            Event::Resumed => listener.set_state(IdleState::Active),
            _ => {}
        }
    }
}

impl Dispatch<WlRegistry, GlobalListContents> for Listener {
    fn event(
        _: &mut Self,
        _: &WlRegistry,
        _: wayland_client::protocol::wl_registry::Event,
        _: &GlobalListContents,
        _: &Connection,
        _: &QueueHandle<Self>,
    ) {
    }
}

delegate_noop!(Listener: ignore WlSeat);
delegate_noop!(Listener: ExtIdleNotifierV1);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn compositor_sockets_are_listed_in_order() {
        let folder = tempfile::tempdir().unwrap();
        for name in ["wayland-1", "wayland-1.lock", "wayland-0", "bus", "wayland-0.lock"] {
            std::fs::write(folder.path().join(name), "").unwrap();
        }
        let names = ["wayland-0", "wayland-1"].map(|name| folder.path().join(name));
        assert_eq!(sockets(folder.path()), names);
        assert_eq!(sockets(&folder.path().join("gone")), Vec::<PathBuf>::new());
    }
}
