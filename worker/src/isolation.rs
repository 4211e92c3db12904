//! OS-level isolation: restrictions on a slot process that contain a guest if it escapes the
//! WebAssembly sandbox.
//!
//! Each slot calls [`apply`] once, before it reads any guest data, and cannot undo it.
//! `ISOLATION.md` describes the mechanisms on each platform.

#[cfg(target_os = "linux")]
mod linux;
#[cfg(all(unix, not(target_os = "linux")))]
mod other;
mod types;
#[cfg(windows)]
mod windows;

use std::io;

#[cfg(target_os = "linux")]
use self::linux as system;
#[cfg(target_os = "linux")]
pub(crate) use self::linux::{confine_compiler, narrow_compiler, seal};
#[cfg(all(unix, not(target_os = "linux")))]
use self::other as system;
#[doc(hidden)]
pub use self::types::IsolationLayer as Wall;
pub use self::types::{AllowedPaths, IsolationLayer};
#[cfg(windows)]
use self::windows as system;
#[cfg(windows)]
pub(crate) use self::windows::StartAttempt;
#[cfg(windows)]
pub use self::windows::remove_containers;

#[doc(hidden)]
pub type Room = AllowedPaths;

/// Whether [`narrow`] can revoke access that [`apply`] allowed. On Windows, access is fixed when a
/// process starts.
pub(crate) const CAN_NARROW: bool = !cfg!(windows);

/// An attempt to start a slot. On Unix a slot isolates itself, so there is no fallback to retry.
#[cfg(unix)]
#[derive(Debug)]
pub(crate) struct StartAttempt;

#[cfg(unix)]
impl StartAttempt {
    pub(crate) const fn first() -> Self {
        Self
    }

    pub(crate) const fn record_success(self) {}

    pub(crate) const fn retry(self, _cause: &str) -> Option<Self> {
        None
    }
}

/// Isolates this thread and its future children, limiting their file access to `allowed`. Returns
/// the state of each layer. Call this while the process has only one thread.
///
/// # Errors
/// If an allowed folder cannot be opened, or a supported mechanism fails. The layers that were
/// already applied stay in force.
pub fn apply(allowed: &AllowedPaths) -> io::Result<Vec<IsolationLayer>> {
    system::apply(allowed)
}

/// Further restricts the file access of this thread and its future children, after [`apply`]. Every
/// existing thread must call this for itself. Missing layers stay missing.
///
/// # Errors
/// The same as for [`apply`].
pub fn narrow(allowed: &AllowedPaths) -> io::Result<()> {
    system::narrow(allowed)
}

#[doc(hidden)]
pub fn raise(allowed: &AllowedPaths) -> io::Result<Vec<IsolationLayer>> {
    apply(allowed)
}
