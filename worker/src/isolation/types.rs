//! The platform-independent input and output of OS-level isolation.

use std::fmt;
use std::path::PathBuf;

/// The only folders that an isolated process may access, including their subfolders.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AllowedPaths {
    /// Folders in which files may be read.
    pub readable: Vec<PathBuf>,
    /// Folders in which files may also be created, written, renamed and removed.
    pub writable: Vec<PathBuf>,
}

/// The state of one isolation mechanism in a slot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IsolationLayer {
    /// The resource that the layer restricts, such as `files` or `system calls`.
    pub name: String,
    /// Whether the layer is active.
    pub stands: bool,
    /// The mechanism of an active layer, or the cause and the risk of a missing layer.
    pub detail: String,
}

impl IsolationLayer {
    #[cfg(any(windows, target_os = "linux"))]
    pub(super) fn active(name: &str, mechanism: impl Into<String>) -> Self {
        Self { name: name.to_owned(), stands: true, detail: mechanism.into() }
    }

    pub(super) fn missing(name: &str, detail: impl Into<String>) -> Self {
        Self { name: name.to_owned(), stands: false, detail: detail.into() }
    }
}

impl fmt::Display for IsolationLayer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = if self.is_active() { "active" } else { "missing" };
        write!(f, "{}: {state}: {}", self.name, self.detail)
    }
}
