//! The control socket on Unix: a socket in the data folder that only its owner can access.
//!
//! Socket paths have a length limit, so a long folder path is reached through a temporary symlink.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use manyhands_os::disk;
use tempfile::TempDir;
use tokio::net::{UnixListener, UnixStream};

/// The socket's name in the data folder.
const NAME: &str = "control";

/// The size of `sun_path`, including the final NUL: 108 on Linux, 104 on macOS.
const PATH_BYTES_MAX: usize = 104;

pub(super) type ServerStream = UnixStream;
pub(super) type ClientStream = UnixStream;

#[derive(Debug)]
pub(super) struct Listener(UnixListener);

impl Listener {
    pub(super) fn open(folder: &Path) -> io::Result<Self> {
        let path = folder.join(NAME);
        disk::remove_file(&path)?;
        let listener = UnixListener::bind(&ShortPath::new(folder)?.path)?;
        fs::set_permissions(&path, Permissions::from_mode(0o600))?;
        Ok(Self(listener))
    }

    pub(super) async fn accept(&mut self) -> io::Result<ServerStream> {
        self.0.accept().await.map(|(stream, _)| stream)
    }
}

pub(super) async fn connect(folder: &Path) -> io::Result<ClientStream> {
    UnixStream::connect(&ShortPath::new(folder)?.path).await
}

/// A path to the socket that is short enough. It is valid while this value exists.
struct ShortPath {
    path: PathBuf,
    /// The temporary folder with the symlink, if one is needed.
    _link: Option<TempDir>,
}

impl ShortPath {
    fn new(folder: &Path) -> io::Result<Self> {
        let path = folder.join(NAME);
        if fits(&path) {
            return Ok(Self { path, _link: None });
        }
        // Batch systems and build sandboxes set a long `TMPDIR`.
        let is_short = |parent: &PathBuf| fits(&parent.join(".tmp123456/to").join(NAME));
        let parent = Some(std::env::temp_dir()).filter(is_short).unwrap_or_else(|| "/tmp".into());
        let temp = tempfile::tempdir_in(parent)?;
        let link = temp.path().join("to");
        std::os::unix::fs::symlink(std::path::absolute(folder)?, &link)?;
        Ok(Self { path: link.join(NAME), _link: Some(temp) })
    }
}

fn fits(socket: &Path) -> bool {
    socket.as_os_str().len() < PATH_BYTES_MAX
}
