//! Tests a slot's isolation from the inside, against a file and a port that the worker provides.

use std::ffi::OsString;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;
use std::{fs, io};

use manyhands_os::disk;
use tempfile::TempDir;

use crate::isolation::AllowedPaths;

const FOLDER: &str = "MANYHANDS_SELF_TEST_FOLDER";
const ADDRESS: &str = "MANYHANDS_SELF_TEST_ADDRESS";

/// The fixture's contents: an ordinary file of this user, and a folder that the slot may write to.
const PRIVATE: &str = "private";
const WRITABLE: &str = "writable";

/// The firewall drops a container's loopback packets without an error. An allowed connection takes
/// less than a millisecond.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(500);

/// The worker's side of the test.
#[derive(Debug)]
pub(super) struct Fixture {
    folder: TempDir,
    address: SocketAddr,
    _listener: TcpListener,
}

impl Fixture {
    pub(super) fn new() -> io::Result<Self> {
        let folder = tempfile::tempdir()?;
        fs::write(folder.path().join(PRIVATE), "")?;
        fs::create_dir(folder.path().join(WRITABLE))?;
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        Ok(Self { folder, address: listener.local_addr()?, _listener: listener })
    }

    pub(super) fn writable_folder(&self) -> PathBuf {
        self.folder.path().join(WRITABLE)
    }

    pub(super) fn environment(&self) -> [(&'static str, OsString); 2] {
        [(FOLDER, self.folder.path().into()), (ADDRESS, self.address.to_string().into())]
    }
}

/// Whether each kind of forbidden access was denied.
#[derive(Clone, Copy, Debug)]
pub(super) struct Denied {
    pub(super) files: bool,
    pub(super) network: bool,
    pub(super) processes: bool,
}

/// Runs the test in the slot. Returns `None` if the worker did not request a test.
///
/// # Errors
/// If an access that every slot needs is denied.
pub(super) fn run(allowed: &AllowedPaths) -> io::Result<Option<Denied>> {
    let address = std::env::var(ADDRESS).ok().and_then(|text| text.parse().ok());
    let (Some(folder), Some(address)) = (std::env::var_os(FOLDER), address) else {
        return Ok(None);
    };
    let folder = Path::new(&folder);
    let cannot = |action, error: io::Error| io::Error::other(format!("cannot {action}: {error}"));
    let listing = allowed.readable.iter().try_for_each(|folder| fs::read_dir(folder).map(drop));
    listing.map_err(|error| cannot("read the cache", error))?;
    replace_file(&folder.join(WRITABLE))
        .map_err(|error| cannot("write to the program's working folder", error))?;
    // The data folder holds the worker's key. It is readable on FAT, which has no access lists.
    let mut data_folders = allowed.writable.iter().filter_map(|folder| folder.parent());
    Ok(Some(Denied {
        files: data_folders.all(|folder| fs::read_dir(folder).is_err())
            && fs::read(folder.join(PRIVATE)).is_err()
            && fs::write(folder.join("new"), "").is_err(),
        network: !can_connect(address),
        processes: !can_start_process(),
    }))
}

/// Performs the file operations that saving a checkpoint needs.
fn replace_file(folder: &Path) -> io::Result<()> {
    let [old, new] = ["old", "new"].map(|name| folder.join(name));
    fs::write(&old, "old")?;
    fs::write(&new, "new")?;
    disk::rename(&new, &old)?;
    fs::read(&old).map(drop)
}

fn can_connect(address: SocketAddr) -> bool {
    // The standard library panics if Winsock does not start.
    let connect = || TcpStream::connect_timeout(&address, CONNECT_TIMEOUT).is_ok();
    std::panic::catch_unwind(connect).unwrap_or(false)
}

fn can_start_process() -> bool {
    use std::os::windows::process::CommandExt as _;
    const SUSPENDED_AND_DETACHED: u32 = 0x4 | 0x8;
    let Ok(program) = std::env::current_exe() else { return true };
    let mut command = Command::new(program);
    command.creation_flags(SUSPENDED_AND_DETACHED);
    command.spawn().map(|mut child| child.kill().and_then(|()| child.wait())).is_ok()
}
