//! When a person last touched an X11 screen, by the screen saver's clock of its server.

use std::path::Path;
use std::time::{Duration, Instant};

use manyhands_core::base::time::Span;
use x11rb::connection::Connection as _;
use x11rb::protocol::screensaver;
use x11rb::rust_connection::RustConnection;

/// Between two tries to reach a server.
const RETRY: Duration = Duration::from_secs(10);

/// Where servers of this machine listen, each by its number.
const SOCKETS: &str = "/tmp/.X11-unix";

/// The server that `DISPLAY` names, or the first of this machine, while it can be reached. A service of the user's that
/// was there before the desktop has no such name in its environment.
#[derive(Default)]
pub(super) struct X11 {
    server: Option<(RustConnection, u32)>,
    retry_at: Option<Instant>,
}

impl X11 {
    /// The server of this machine, if there is one.
    pub(super) fn display() -> Option<String> {
        let named = std::env::var("DISPLAY").ok().filter(|name| name.starts_with(':'));
        named.or_else(|| first(Path::new(SOCKETS)))
    }

    /// How long nobody touched it; `None` if that cannot be told.
    pub(super) fn untouched(&mut self) -> Option<Span> {
        let display = Self::display()?;
        if self.server.is_none() && self.retry_at.is_none_or(|at| Instant::now() >= at) {
            self.retry_at = Some(Instant::now() + RETRY);
            self.server = x11rb::connect(Some(&display)).ok().and_then(|(server, screen)| {
                let root = server.setup().roots.get(screen)?.root;
                Some((server, root))
            });
        }
        let (server, root) = self.server.as_ref()?;
        let info = screensaver::query_info(server, *root).ok().and_then(|it| it.reply().ok());
        if info.is_none() {
            self.server = None;
        }
        info.map(|info| Span(u64::from(info.ms_since_user_input)))
    }
}

/// The server with the least number, of those that listen in the folder.
fn first(sockets: &Path) -> Option<String> {
    let entries = std::fs::read_dir(sockets).ok()?.filter_map(Result::ok);
    let number = |name: &str| name.strip_prefix('X')?.parse::<u32>().ok();
    let least = entries.filter_map(|entry| number(entry.file_name().to_str()?)).min();
    least.map(|number| format!(":{number}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_is_found_by_its_socket() {
        let folder = tempfile::tempdir().unwrap();
        assert_eq!(first(folder.path()), None);
        for name in ["X10", "X1", "X1_", "Y0"] {
            std::fs::write(folder.path().join(name), "").unwrap();
        }
        assert_eq!(first(folder.path()), Some(":1".to_owned()));
    }
}
