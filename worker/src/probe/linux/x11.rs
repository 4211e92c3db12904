//! Measures the time since the last input on an X11 display, using the screen saver extension.

use std::path::Path;
use std::time::{Duration, Instant};

use manyhands_core::base::time::Span;
use x11rb::connection::Connection as _;
use x11rb::protocol::screensaver;
use x11rb::rust_connection::RustConnection;

use super::sysfs::numeric_suffix;

/// The interval between connection attempts.
const RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// The folder with the sockets of local X servers.
const SOCKETS: &str = "/tmp/.X11-unix";

/// The connection to a local X server, and its root window.
#[derive(Default)]
pub(super) struct X11 {
    server: Option<(RustConnection, u32)>,
    retry_at: Option<Instant>,
}

impl X11 {
    /// Returns `DISPLAY` if it is local, or else the first local display. A user service that
    /// started before the desktop has no `DISPLAY`.
    pub(super) fn display() -> Option<String> {
        let display = std::env::var("DISPLAY").ok().filter(|name| name.starts_with(':'));
        display.or_else(|| first_display(Path::new(SOCKETS)))
    }

    /// Returns the time since the last input, if the server reports it.
    pub(super) fn idle_time(&mut self) -> Option<Span> {
        let display = Self::display()?;
        if self.server.is_none() && self.retry_at.is_none_or(|at| Instant::now() >= at) {
            self.retry_at = Some(Instant::now() + RETRY_INTERVAL);
            self.server = x11rb::connect(Some(&display)).ok().and_then(|(server, screen)| {
                let root = server.setup().roots.get(screen)?.root;
                Some((server, root))
            });
        }
        let (server, root) = self.server.as_ref()?;
        let info =
            screensaver::query_info(server, *root).ok().and_then(|cookie| cookie.reply().ok());
        if info.is_none() {
            self.server = None;
        }
        info.map(|info| Span(u64::from(info.ms_since_user_input)))
    }
}

/// Returns the lowest-numbered display that has a socket in the folder.
fn first_display(sockets: &Path) -> Option<String> {
    let entries = std::fs::read_dir(sockets).ok()?.filter_map(Result::ok);
    let lowest = entries.filter_map(|entry| numeric_suffix(entry.file_name().to_str()?, "X")).min();
    lowest.map(|number| format!(":{number}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lowest_numbered_display_is_chosen() {
        let folder = tempfile::tempdir().unwrap();
        assert_eq!(first_display(folder.path()), None);
        for name in ["X10", "X1", "X1_", "Y0"] {
            std::fs::write(folder.path().join(name), "").unwrap();
        }
        assert_eq!(first_display(folder.path()), Some(":1".to_owned()));
    }
}
