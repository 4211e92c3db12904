//! The worker on a Windows desktop, and as a Windows service.
//!
//! The `tray` and the `service` each run `manyhands worker` as a child, through the `supervisor`.
//! `install` registers either.

mod autostart;
mod install;
mod instance;
mod log;
mod service;
mod supervisor;
mod tray;

use clap::Subcommand;
use manyhands_console::failure::Failure;
use manyhands_console::signals::Signals;
use manyhands_os::windows::desktop;
use tokio::sync::oneshot;

use self::autostart::Autostart;
use crate::context::Context;

/// The subcommands that Windows launches.
#[derive(Debug, Subcommand)]
pub(super) enum Command {
    Tray(tray::Tray),
    #[command(hide = true)]
    Service(service::host::Host),
    /// Report this session's user activity to the service
    #[command(hide = true)]
    ReportActivity,
}

impl Command {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Tray(tray) => tray.run(context).await,
            Self::Service(host) => host.run().await,
            Self::ReportActivity => report_activity().await,
        }
    }
}

/// Runs until logoff, or until the service is uninstalled.
async fn report_activity() -> Result<(), Failure> {
    desktop::leave_console();
    let (mut signals, (running, exited)) = (Signals::listen()?, oneshot::channel::<()>());
    std::thread::Builder::new().name("activity".to_owned()).spawn(move || {
        manyhands_worker::report_activity(|| Autostart::Reporter.is_set());
        drop(running);
    })?;
    tokio::select! {
        _ = exited => Ok(()),
        () = signals.next() => Ok(()),
    }
}
