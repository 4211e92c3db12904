//! The commands that query and control a running worker through its control socket.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain;
use manyhands_core::base::quantity;
use manyhands_core::base::time::Span;
use manyhands_core::worker::governor::ControlCommand;
use manyhands_worker::control::{self, DAYS_MAX, Request, SNOOZE_MAX};
use manyhands_worker::internal::CommandRequest;

use crate::context::Context;
use crate::settings::read_config;
use crate::update::watch;

#[derive(Debug, Subcommand)]
pub(crate) enum ControlSubcommand {
    /// Show the worker's activity, current limits and statistics for today
    #[command(after_help = "Example: manyhands worker status")]
    Status(Status),
    /// Pause until `resume`, even across restarts
    #[command(after_help = "Example: manyhands worker pause")]
    Pause(WorkerSelector),
    /// Resume computing, subject to the limits and rules
    #[command(after_help = "Example: manyhands worker resume")]
    Resume(WorkerSelector),
    /// Pause for a while, such as "2 h"
    #[command(after_help = "Example: manyhands worker snooze '2 h'")]
    Snooze(Snooze),
    /// Finish the started units, accept no new ones, then exit; this also ends a pause
    #[command(after_help = "Example: manyhands worker finish")]
    Finish(WorkerSelector),
    /// Show the worker's daily statistics
    #[command(after_help = "Example: manyhands worker log --days 30")]
    Log(Log),
}

/// The data folder of the system-wide service.
pub(super) fn service_data() -> PathBuf {
    if !cfg!(windows) {
        return "/var/lib/manyhands-worker".into();
    }
    let program_data = std::env::var_os("ProgramData").unwrap_or_else(|| r"C:\ProgramData".into());
    PathBuf::from(program_data).join(r"Manyhands\worker")
}

/// Options that select a worker.
#[derive(Debug, Args)]
pub(crate) struct WorkerSelector {
    /// The worker's data folder [default: the folder in the settings file, or your user's worker
    /// folder, or the system service's folder]
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// The worker's settings file, which specifies the data folder
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct Status {
    /// Print JSON
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    worker: WorkerSelector,
}

#[derive(Debug, Args)]
pub(crate) struct Snooze {
    /// How long to pause, at most 31 days
    #[arg(value_name = "DURATION", value_parser = snooze)]
    span: Span,
    #[command(flatten)]
    worker: WorkerSelector,
}

#[derive(Debug, Args)]
pub(crate) struct Log {
    /// Number of days to show, including today
    #[arg(long, value_name = "N", default_value_t = 7)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=i64::from(DAYS_MAX)))]
    days: u32,
    #[command(flatten)]
    worker: WorkerSelector,
}

impl ControlSubcommand {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        let (worker, request) = match self {
            Self::Status(Status { json: false, worker }) => (worker, Request::Status),
            Self::Status(Status { json: true, worker }) => (worker, Request::Snapshot),
            Self::Pause(worker) => (worker, CommandRequest(ControlCommand::Pause)),
            Self::Resume(worker) => (worker, CommandRequest(ControlCommand::Resume)),
            Self::Snooze(Snooze { span, worker }) => {
                (worker, CommandRequest(ControlCommand::Snooze(span)))
            }
            Self::Finish(worker) => (worker, CommandRequest(ControlCommand::Finish)),
            Self::Log(Log { days, worker }) => (worker, Request::Log { days }),
        };
        let folder = worker.folder(context)?;
        let is_status = request == Request::Status;
        let log = folder.join("service.log");
        let response =
            control::call(&folder, request).await.map_err(|error| match log.is_file() {
                true => Failure::failed(error).hint(format!("see {} for details", log.display())),
                false => Failure::failed(error),
            })?;
        // The response contains job names, which are untrusted.
        response.lines().try_for_each(|line| context.terminal.line(&plain(line)))?;
        if let Some(newer) = watch::update_notice(&folder).filter(|_| is_status) {
            context.terminal.note(&newer);
        }
        Ok(())
    }
}

impl WorkerSelector {
    pub(crate) fn folder(self, context: &Context) -> Result<PathBuf, Failure> {
        let raw = read_config(self.config.as_deref())?;
        if let Some(folder) = self.data.or(raw.data_dir) {
            return Ok(folder);
        }
        let user_data = context.profile()?.join("worker");
        // If the folder is inaccessible, report that error instead of "no worker is running".
        let has_service = match service_data().symlink_metadata() {
            Ok(_) => true,
            Err(error) => cfg!(windows) && error.kind() == std::io::ErrorKind::PermissionDenied,
        };
        Ok(if !user_data.exists() && has_service { service_data() } else { user_data })
    }
}

fn snooze(text: &str) -> Result<Span, String> {
    let span = quantity::span(text).map_err(|error| error.to_string())?;
    if (Span::ZERO..=SNOOZE_MAX).contains(&span) {
        return Ok(span);
    }
    Err(format!("`{text}` is too long: the maximum is {SNOOZE_MAX}"))
}
