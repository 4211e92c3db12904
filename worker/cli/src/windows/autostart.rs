//! Programs that Windows starts at logon, from the registry's `Run` keys.

use std::ffi::OsString;
use std::io;
use std::path::PathBuf;

use manyhands_os::command_line;
use manyhands_os::windows::desktop;
use windows_registry::{CURRENT_USER, Key, LOCAL_MACHINE};

const RUN: &str = r"Software\Microsoft\Windows\CurrentVersion\Run";

/// An autostart entry. The Windows installer uses the same name for the tray's entry.
#[derive(Clone, Copy, Debug)]
pub(super) enum Autostart {
    /// Starts the tray icon for this user.
    Tray,
    /// Starts a process that reports each user's activity to the service.
    Reporter,
}

impl Autostart {
    const fn location(self) -> (&'static Key, &'static str) {
        match self {
            Self::Tray => (CURRENT_USER, "Manyhands"),
            Self::Reporter => (LOCAL_MACHINE, "Manyhands activity"),
        }
    }

    pub(super) fn is_set(self) -> bool {
        let (root, name) = self.location();
        root.open(RUN).and_then(|key| key.get_type(name)).is_ok()
    }

    pub(super) fn set(self, launch: &Launch) -> io::Result<()> {
        let (root, name) = self.location();
        Ok(root.create(RUN)?.set_string(name, launch.to_string())?)
    }

    pub(super) fn remove(self) -> io::Result<()> {
        let (root, name) = self.location();
        if self.is_set() { Ok(root.create(RUN)?.remove_value(name)?) } else { Ok(()) }
    }
}

/// A command of this program that starts without a console window.
#[derive(Debug)]
pub(super) struct Launch {
    program: PathBuf,
    arguments: String,
}

impl Launch {
    /// `cargo install` and pip do not install the launcher. Without it, a console flashes briefly.
    pub(super) fn new(arguments: &[OsString]) -> io::Result<Self> {
        let executable = std::env::current_exe()?;
        let launcher = executable.with_file_name("manyhandsw.exe");
        let words: Vec<_> = arguments.iter().map(|word| word.to_string_lossy()).collect();
        let program = if launcher.is_file() { launcher } else { executable };
        Ok(Self { program, arguments: command_line::join(&words) })
    }

    pub(super) fn start(&self) -> io::Result<()> {
        desktop::start_detached(&self.program, &self.arguments)
    }
}

impl std::fmt::Display for Launch {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "\"{}\" {}", self.program.display(), self.arguments)
    }
}
