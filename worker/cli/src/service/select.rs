//! Chooses the service manager of this operating system.

use std::path::PathBuf;

use manyhands_console::failure::Failure;

use super::definition::Service;
use super::{launchd, systemd};

/// Returns the system-wide service, or the current user's.
pub(super) fn service(is_system: bool) -> Result<Service, Failure> {
    match std::env::consts::OS {
        "linux" if is_system => Ok(systemd::system_service()),
        "linux" => systemd::user_service(&config_home()?),
        "macos" if is_system => {
            Err(Failure::bad_input("macOS supports only per-user services: omit --system"))
        }
        "macos" => launchd::user_service(&home()?, nix::unistd::Uid::current().as_raw()),
        other => Err(Failure::bad_input(format!("services cannot be installed on {other} yet"))
            .hint("configure the system to run `manyhands worker --config FILE` at login")),
    }
}

fn folder(name: &str) -> Option<PathBuf> {
    std::env::var_os(name).filter(|folder| !folder.is_empty()).map(PathBuf::from)
}

fn home() -> Result<PathBuf, Failure> {
    folder("HOME").ok_or_else(|| Failure::bad_input("cannot find your home folder: set HOME"))
}

fn config_home() -> Result<PathBuf, Failure> {
    folder("XDG_CONFIG_HOME").map_or_else(|| Ok(home()?.join(".config")), Ok)
}
