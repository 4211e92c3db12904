//! Reads, writes and watches the file of the project list.

use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use manyhands_core::schedule::share::SHARE_MAX;
use manyhands_os::{advice, disk};

use super::listed::ListedProject;
use crate::config::PROJECTS_MAX;
use crate::consent::{self, ConsentError};
use crate::data_folder::create_private;
use crate::os;

const FILE: &str = "joined-projects.json";
const BYTES_MAX: u64 = 1 << 20;

/// A change holds the lock for one write and flush.
const LOCK_TIMEOUT: Duration = Duration::from_secs(10);
const LOCK_POLL: Duration = Duration::from_millis(5);

/// Why the project list cannot be read or changed.
#[derive(Debug, thiserror::Error)]
pub enum ListError {
    /// An I/O error.
    #[error("{}: {}", .0.display(), advice::file(.1))]
    Io(PathBuf, io::Error),
    /// The file is not a valid list.
    #[error(
        "{}: invalid project list: {}; remove the file to rebuild it without shares and pauses",
        .0.display(), .1
    )]
    Invalid(PathBuf, serde_json::Error),
    /// The consent records are unusable.
    #[error(transparent)]
    Consent(#[from] ConsentError),
    /// No project has this name.
    #[error("no project is called `{name}`; this machine's projects: {known}")]
    Unknown {
        /// The name that was asked for.
        name: String,
        /// All projects.
        known: String,
    },
    /// Several projects have this name.
    #[error("several projects are called `{name}`; choose one by its key: {keys}")]
    Ambiguous {
        /// The name that was asked for.
        name: String,
        /// The projects with that name.
        keys: String,
    },
    /// The project was left, or removed from the settings.
    #[error("this machine no longer works for {0}; add it again with its invite")]
    NotJoined(String),
    /// There are too many projects.
    #[error("a machine can join at most {PROJECTS_MAX} projects; leave one first")]
    Full,
    /// The share is too large.
    #[error("a share must be at most {SHARE_MAX}")]
    Share,
}

/// A missing file is an empty list.
pub(super) fn read(root: &Path) -> Result<Vec<ListedProject>, ListError> {
    let path = root.join(FILE);
    match read_bytes(&path) {
        Ok(bytes) => serde_json::from_slice(&bytes).map_err(|it| ListError::Invalid(path, it)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        Err(error) => Err(ListError::Io(path, error)),
    }
}

fn read_bytes(path: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path)?.take(BYTES_MAX).read_to_end(&mut bytes).map(|_| bytes)
}

/// Replaces the file atomically. An unchanged list is not written, so a full disk does no harm.
pub(super) fn write(root: &Path, projects: &[ListedProject]) -> Result<(), ListError> {
    let (path, new) = (root.join(FILE), root.join(format!("{FILE}.new")));
    let write = || {
        let bytes = serde_json::to_vec_pretty(projects)?;
        if read_bytes(&path).is_ok_and(|old| old == bytes) {
            return Ok(());
        }
        disk::remove(&new)?;
        let mut file = create(root, &new)?;
        file.write_all(&bytes)?;
        file.sync_all()?;
        drop(file);
        disk::rename(&new, &path)?;
        disk::sync_folder(root)
    };
    write().map_err(|error| ListError::Io(path.clone(), error))
}

/// Creates a file that belongs to the folder's owner, so that root can command a service.
fn create(root: &Path, path: &Path) -> io::Result<File> {
    let file = disk::private(OpenOptions::new().write(true).create_new(true)).open(path)?;
    os::give_to_owner_of(root, &file);
    Ok(file)
}

/// Excludes other writers until it is dropped.
pub(super) struct Lock(File);

impl Drop for Lock {
    /// A forked child holds a copy of the descriptor until it calls `exec`.
    fn drop(&mut self) {
        drop(self.0.unlock());
    }
}

pub(super) fn lock(root: &Path) -> Result<Lock, ListError> {
    create_private(root).map_err(ConsentError::from)?;
    let (path, started_at) = (root.join("joined-projects.lock"), Instant::now());
    let file = create(root, &path).or_else(|error| match error.kind() {
        io::ErrorKind::AlreadyExists => OpenOptions::new().write(true).open(&path),
        _ => Err(error),
    });
    let file = file.map_err(|error| ListError::Io(path.clone(), error))?;
    loop {
        match file.try_lock() {
            Ok(()) => return Ok(Lock(file)),
            Err(TryLockError::WouldBlock) if started_at.elapsed() < LOCK_TIMEOUT => {
                std::thread::sleep(LOCK_POLL);
            }
            Err(error) => return Err(ListError::Io(path, error.into())),
        }
    }
}

/// Notices changes of the list and of the consent records.
#[derive(Debug, Default)]
pub(crate) struct ListWatcher {
    /// The list's content, and the length of the records, which are only appended.
    seen: Option<(Vec<u8>, u64)>,
}

impl ListWatcher {
    pub(crate) fn has_changed(&mut self, root: &Path) -> bool {
        let records = fs::metadata(root.join(consent::FILE)).map_or(0, |it| it.len());
        let current = Some((read_bytes(&root.join(FILE)).unwrap_or_default(), records));
        std::mem::replace(&mut self.seen, current) != self.seen
    }
}
