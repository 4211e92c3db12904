//! Allows one tray icon per profile, and lets other processes stop it.

use std::fs::{self, File, TryLockError};
use std::path::Path;
use std::time::{Duration, Instant};
use std::{io, thread};

use manyhands_os::disk;
use manyhands_os::windows::stop;

const LOCK: &str = "tray.lock";
/// A separate file, because a locked file cannot be read on Windows.
const PROCESS_ID: &str = "tray.pid";

/// Longer than the tray waits for its worker.
const STOP_TIME_MAX: Duration = Duration::from_secs(90);

/// The lock that a running tray holds.
#[derive(Debug)]
pub(super) struct Instance {
    _lock: File,
}

impl Instance {
    /// `None` if another tray is running.
    pub(super) fn acquire(profile: &Path) -> io::Result<Option<Self>> {
        disk::private_folder(profile)?;
        let Some(lock) = try_lock(profile)? else { return Ok(None) };
        fs::write(profile.join(PROCESS_ID), std::process::id().to_string())?;
        Ok(Some(Self { _lock: lock }))
    }
}

fn try_lock(profile: &Path) -> io::Result<Option<File>> {
    let lock = File::options().create(true).truncate(false).write(true).open(profile.join(LOCK))?;
    match lock.try_lock() {
        Ok(()) => Ok(Some(lock)),
        Err(TryLockError::WouldBlock) => Ok(None),
        Err(TryLockError::Error(error)) => Err(error),
    }
}

pub(super) fn is_running(profile: &Path) -> bool {
    profile.join(LOCK).exists() && matches!(try_lock(profile), Ok(None))
}

/// Completes when no tray is running.
pub(super) async fn wait_for_exit(profile: &Path) {
    while is_running(profile) {
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
}

/// Stops the tray, if it is running, and waits until its worker has saved its work.
pub(super) fn stop(profile: &Path) -> io::Result<()> {
    let started = Instant::now();
    let mut is_requested = false;
    while is_running(profile) {
        if started.elapsed() > STOP_TIME_MAX {
            return Err(io::Error::other("the tray icon did not stop: choose Quit in its menu"));
        }
        let id = fs::read_to_string(profile.join(PROCESS_ID)).ok().and_then(|it| it.parse().ok());
        is_requested = is_requested || id.is_some_and(stop::request);
        thread::sleep(Duration::from_millis(100));
    }
    [PROCESS_ID, LOCK].iter().try_for_each(|name| disk::remove_file(&profile.join(name)))
}
