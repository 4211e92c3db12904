//! The worker as a service of the operating system: which files make it one, and which commands start and stop it.
//!
//! Only says so: [`super::install`] and [`super::uninstall`] do it. Each system's way is a file of its own.

pub(super) mod definition;
pub(super) mod files;
mod launchd;
mod scheduler;
mod systemd;

use std::path::PathBuf;

use clap::Args;

use self::definition::Service;
use crate::failure::Failure;

/// Whose service.
#[derive(Debug, Clone, Copy, Args)]
pub(super) struct Scope {
    /// Install for your user: the service runs while you are logged in (default)
    #[arg(long)]
    user: bool,
    /// Install for the whole machine, under a user of its own; needs root
    #[arg(long, conflicts_with = "user")]
    pub(super) system: bool,
}

impl Scope {
    /// The service for this operating system.
    pub(super) fn service(self) -> Result<Service, Failure> {
        match std::env::consts::OS {
            "linux" if self.system => Ok(systemd::of_system()),
            "linux" => systemd::of_user(&config_home()?),
            "macos" if self.system => Err(Failure::bad_input(
                "on macOS a service can only be installed for your user: leave out --system",
            )),
            "macos" => launchd::of_user(&home()?, user_id()),
            "windows" if self.system => Err(Failure::bad_input(
                "on Windows a service can only be installed for your user: leave out --system",
            )),
            "windows" => scheduler::of_user(&local_data()?),
            other => {
                Err(Failure::bad_input(format!("services cannot be installed on {other} yet"))
                    .hint("have the system run `manyhands worker --config FILE` at log-on"))
            }
        }
    }
}

fn folder(name: &str) -> Option<PathBuf> {
    std::env::var_os(name).filter(|folder| !folder.is_empty()).map(PathBuf::from)
}

fn home() -> Result<PathBuf, Failure> {
    folder("HOME").ok_or_else(|| {
        Failure::bad_input("HOME is not set, so the folder for services is unknown: set it")
    })
}

fn local_data() -> Result<PathBuf, Failure> {
    folder("LOCALAPPDATA").ok_or_else(|| {
        Failure::bad_input("LOCALAPPDATA is not set, so the folder for services is unknown: set it")
    })
}

#[cfg(unix)]
fn user_id() -> u32 {
    nix::unistd::Uid::current().as_raw()
}

/// Users are no numbers here.
#[cfg(not(unix))]
fn user_id() -> u32 {
    0
}

fn config_home() -> Result<PathBuf, Failure> {
    folder("XDG_CONFIG_HOME").map_or_else(|| Ok(home()?.join(".config")), Ok)
}
