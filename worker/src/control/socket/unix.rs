//! A socket in the data folder, which only the folder's owner can reach.
//!
//! Systems take only short paths for sockets. One in a folder with a long path is reached by a link to that folder.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use manyhands_os::disk;
use tempfile::TempDir;
use tokio::net::{UnixListener, UnixStream};

/// Name of the socket in the data folder.
const NAME: &str = "control";

/// No system takes longer paths of sockets, with the byte that ends them: 108 on Linux, 104 on macOS (`sun_path`).
const PATH_BYTES_MAX: usize = 104;

/// The worker's end of a conversation.
pub(super) type Incoming = UnixStream;
/// The other end.
pub(super) type Outgoing = UnixStream;

/// Where conversations begin.
#[derive(Debug)]
pub(super) struct Listener(UnixListener);

impl Listener {
    pub(super) fn open(folder: &Path) -> io::Result<Self> {
        let path = folder.join(NAME);
        disk::remove_file(&path)?;
        let listener = UnixListener::bind(&Way::to(folder)?.path)?;
        fs::set_permissions(&path, Permissions::from_mode(0o600))?;
        Ok(Self(listener))
    }

    pub(super) async fn accept(&mut self) -> io::Result<Incoming> {
        self.0.accept().await.map(|(stream, _)| stream)
    }
}

pub(super) async fn connect(folder: &Path) -> io::Result<Outgoing> {
    UnixStream::connect(&Way::to(folder)?.path).await
}

/// A path to the socket that the system takes, as long as this lives.
struct Way {
    path: PathBuf,
    /// The folder that has the link, if it takes one.
    _link: Option<TempDir>,
}

impl Way {
    fn to(folder: &Path) -> io::Result<Self> {
        let path = folder.join(NAME);
        if path.as_os_str().len() < PATH_BYTES_MAX {
            return Ok(Self { path, _link: None });
        }
        let near = tempfile::tempdir()?;
        let link = near.path().join("to");
        std::os::unix::fs::symlink(std::path::absolute(folder)?, &link)?;
        Ok(Self { path: link.join(NAME), _link: Some(near) })
    }
}
