//! The context that is passed to every command in this crate.

use std::path::{Path, PathBuf};

use manyhands_console::failure::Failure;
use manyhands_console::terminal::Terminal;

/// The terminal and the caller's profile folder.
#[derive(Clone, Debug)]
pub struct Context {
    /// The output handle.
    pub terminal: Terminal,
    /// The profile folder, or the error from locating it. Only some commands need it.
    pub profile: Result<PathBuf, Failure>,
}

impl Context {
    pub(crate) fn profile(&self) -> Result<&Path, Failure> {
        self.profile.as_deref().map_err(Failure::clone)
    }
}
