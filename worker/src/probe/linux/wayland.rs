//! When a person last touched a Wayland screen, by the protocol `ext-idle-notify`.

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

/// After so long without input the compositor says so.
const NOTICE: Duration = Duration::from_secs(1);

/// Between two looks for a compositor.
const RETRY: Duration = Duration::from_secs(10);

/// The Wayland session of this user, as far as there is one.
///
/// A service of the user's may begin before the desktop does, and outlive it. So its compositor is looked for again and again,
/// and by its socket: the environment of a service that was there first does not name it.
#[derive(Default)]
pub(super) struct Wayland {
    touches: Option<Arc<Mutex<Touches>>>,
    /// Whether a compositor answers, be it one that does not tell of touches.
    pub(super) is_there: bool,
    retry_at: Option<Instant>,
}

/// What the compositor said last.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Touches {
    /// Someone is touching it.
    Now,
    /// Nobody has since then.
    Ended(Instant),
    /// It says nothing any more.
    Lost,
}

impl Wayland {
    /// How long nobody touched it; `None` if nobody says.
    pub(super) fn untouched(&mut self) -> Option<Span> {
        if self.said().is_none() && self.retry_at.is_none_or(|at| Instant::now() >= at) {
            self.retry_at = Some(Instant::now() + RETRY);
            let connection = connect();
            self.is_there = connection.is_some();
            self.touches = connection.and_then(|connection| listen(&connection));
        }
        match self.said()? {
            Touches::Now => Some(Span::ZERO),
            Touches::Ended(at) => {
                let untouched = at.elapsed() + NOTICE;
                u64::try_from(untouched.as_millis()).ok().map(Span)
            }
            Touches::Lost => None,
        }
    }

    fn said(&self) -> Option<Touches> {
        let touches = *self.touches.as_ref()?.lock().unwrap_or_else(PoisonError::into_inner);
        (touches != Touches::Lost).then_some(touches)
    }
}

/// The compositor that the environment names, or the first that listens in this user's folder for such things.
fn connect() -> Option<Connection> {
    if std::env::var_os("WAYLAND_DISPLAY").is_some_and(|name| !name.is_empty()) {
        return Connection::connect_to_env().ok();
    }
    let folder = std::env::var_os("XDG_RUNTIME_DIR").filter(|folder| !folder.is_empty())?;
    sockets(Path::new(&folder))
        .iter()
        .find_map(|path| Connection::from_socket(UnixStream::connect(path).ok()?).ok())
}

/// Sockets of compositors, by name; each has a lock beside it.
fn sockets(folder: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().filter_map(Result::ok);
    let is_socket = |name: &str| {
        name.strip_prefix("wayland-").is_some_and(|number| number.parse::<u32>().is_ok())
    };
    let ours = entries.filter(|entry| entry.file_name().to_str().is_some_and(is_socket));
    let mut sockets: Vec<PathBuf> = ours.map(|entry| entry.path()).collect();
    sockets.sort();
    sockets
}

/// Has the compositor tell of touches, if it can; it ends with its session, or with this process.
fn listen(connection: &Connection) -> Option<Arc<Mutex<Touches>>> {
    let (globals, mut queue) = registry_queue_init::<Listener>(connection).ok()?;
    let handle = queue.handle();
    let seat: WlSeat = globals.bind(&handle, 1..=1, ()).ok()?;
    let notifier: ExtIdleNotifierV1 = globals.bind(&handle, 1..=2, ()).ok()?;
    let notice = u32::try_from(NOTICE.as_millis()).ok()?;
    // Since version 2, films that keep the screen on do not count as touches.
    if notifier.version() >= 2 {
        notifier.get_input_idle_notification(notice, &seat, &handle, ());
    } else {
        notifier.get_idle_notification(notice, &seat, &handle, ());
    }
    let touches = Arc::new(Mutex::new(Touches::Now));
    let mut listener = Listener { touches: Arc::clone(&touches) };
    let listen = move || {
        while queue.blocking_dispatch(&mut listener).is_ok() {}
        listener.take(Touches::Lost);
    };
    thread::Builder::new().name("probe-wayland".to_owned()).spawn(listen).ok()?;
    Some(touches)
}

struct Listener {
    touches: Arc<Mutex<Touches>>,
}

impl Listener {
    fn take(&self, touches: Touches) {
        *self.touches.lock().unwrap_or_else(PoisonError::into_inner) = touches;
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
            Event::Idled => listener.take(Touches::Ended(Instant::now())),
            Event::Resumed => listener.take(Touches::Now),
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
    fn a_compositor_is_found_by_its_socket() {
        let folder = tempfile::tempdir().unwrap();
        for name in ["wayland-1", "wayland-1.lock", "wayland-0", "bus", "wayland-0.lock"] {
            std::fs::write(folder.path().join(name), "").unwrap();
        }
        let names = ["wayland-0", "wayland-1"].map(|name| folder.path().join(name));
        assert_eq!(sockets(folder.path()), names);
        assert_eq!(sockets(&folder.path().join("gone")), Vec::<PathBuf>::new());
    }
}
