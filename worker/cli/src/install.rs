//! The arguments of `manyhands worker install` and `uninstall`. `service` runs them on Unix, and
//! `windows` on Windows.

use std::ffi::OsString;
use std::path::PathBuf;

use clap::Args;
use manyhands_console::secret::secret_parser;
use manyhands_proto::invite::Invite;

/// Install the worker as a service, and start it
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands worker install --join \
    'manyhands://grid.example.org:7654/#KEY.TOKEN'\n\n\
    This installs a systemd service on Linux and a launchd agent on macOS. On Windows it starts \
    the tray icon at logon, or installs a Windows service with --system.")]
pub(crate) struct Install {
    #[command(flatten)]
    pub(super) scope: Scope,
    /// The invite to store in the service's settings. Repeat it to join several projects
    #[arg(long, value_name = "INVITE", required_unless_present = "config")]
    #[arg(value_parser = secret_parser::<Invite>())]
    pub(super) join: Vec<Invite>,
    /// The settings file for the service
    #[arg(long, value_name = "FILE", conflicts_with = "join")]
    pub(super) config: Option<PathBuf>,
    /// The worker's data folder [default: the folder that `manyhands worker` uses]
    #[arg(long, value_name = "DIR", conflicts_with = "system")]
    pub(super) data: Option<PathBuf>,
    /// The name that others see for this machine
    #[arg(long, value_name = "NAME", conflicts_with = "config")]
    pub(super) nickname: Option<String>,
    /// Also run native Linux programs that are signed with this scientist's key, which `manyhands
    /// key` prints for them. They are isolated by the kernel only. Can be repeated
    #[cfg(unix)]
    #[arg(long, value_name = "KEY", conflicts_with = "config")]
    pub(super) native: Vec<manyhands_proto::identity::PublicKey>,
    /// Consent without a prompt. You must be allowed to donate this machine's computing time
    #[arg(long)]
    pub(super) yes: bool,
    /// Only print what would be written and run
    #[arg(long)]
    pub(super) print: bool,
    /// Write the files without starting the service
    #[arg(long)]
    pub(super) no_start: bool,
    /// A space-separated command to start each process that runs programs
    #[arg(long, value_name = "COMMAND", value_delimiter = ' ', hide = true)]
    pub(super) slot_command: Vec<OsString>,
}

/// Stop and remove the service, but keep the data folder
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands worker uninstall")]
pub(crate) struct Uninstall {
    #[command(flatten)]
    pub(super) scope: Scope,
    /// Only print what would be run and removed
    #[arg(long)]
    pub(super) print: bool,
    /// Remove the files without stopping the service
    #[arg(long)]
    pub(super) no_stop: bool,
    /// For the MSI: release the program's files, but keep the service registered
    #[cfg(windows)]
    #[arg(long, hide = true, requires = "system")]
    pub(super) for_upgrade: bool,
}

/// Selects a per-user or system-wide service.
#[derive(Debug, Clone, Copy, Args)]
pub(super) struct Scope {
    /// Install for your user: the service runs while you are logged in (default)
    #[arg(long)]
    user: bool,
    /// Install system-wide, under a dedicated account; requires root or an administrator
    #[arg(long, conflicts_with = "user")]
    pub(super) system: bool,
}
