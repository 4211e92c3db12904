//! Tests a newly installed version as a child process, and then hands over to it.

use std::io;
use std::path::Path;
use std::time::Duration;

use manyhands_console::signals::{Signals, terminate};
use manyhands_worker::control::{self, Request};
use tokio::process::{Child, Command};
use tokio::time::{Instant, interval};

use super::program::Installed;

/// A healthy worker responds to a status request within this time. Startup takes seconds.
const TRIAL_TIMEOUT: Duration = Duration::from_secs(60);

const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// How long a worker may take to stop before it is killed.
const STOP_TIMEOUT: Duration = Duration::from_secs(60);

/// The outcome of a trial run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TrialOutcome {
    Works,
    DoesNotWork,
    /// A shutdown signal interrupted the trial.
    Stopped,
}

/// Starts the installed executable with this process's arguments, checks its health, and stops it.
pub(crate) async fn run(
    installed: &Installed,
    data: &Path,
    signals: &mut Signals,
) -> io::Result<TrialOutcome> {
    let mut worker = Command::new(installed.path());
    let Ok(mut worker) = worker.args(std::env::args_os().skip(1)).kill_on_drop(true).spawn() else {
        return Ok(TrialOutcome::DoesNotWork);
    };
    let outcome = tokio::select! {
        outcome = check_health(&mut worker, data) => outcome,
        () = signals.next() => TrialOutcome::Stopped,
    };
    terminate(&mut worker, STOP_TIMEOUT).await?;
    Ok(outcome)
}

/// Polls the worker until it responds, exits or times out.
async fn check_health(worker: &mut Child, data: &Path) -> TrialOutcome {
    let deadline = Instant::now() + TRIAL_TIMEOUT;
    let mut ticks = interval(POLL_INTERVAL);
    while Instant::now() < deadline {
        tokio::select! {
            _status = worker.wait() => return TrialOutcome::DoesNotWork,
            _ = ticks.tick() => {
                if control::call(data, Request::Status).await.is_ok() {
                    return TrialOutcome::Works;
                }
            }
        }
    }
    TrialOutcome::DoesNotWork
}

/// Replaces this process with the installed executable, with the same arguments. Returns on error.
#[cfg(unix)]
pub(crate) async fn exec(installed: &Installed, _signals: &mut Signals) -> io::Error {
    use std::os::unix::process::CommandExt as _;

    std::process::Command::new(installed.path()).args(std::env::args_os().skip(1)).exec()
}

/// Emulates `exec`: runs the installed executable as a child, and exits with its exit code.
#[cfg(not(unix))]
pub(crate) async fn exec(installed: &Installed, signals: &mut Signals) -> io::Error {
    let run = async {
        let mut worker =
            Command::new(installed.path()).args(std::env::args_os().skip(1)).spawn()?;
        tokio::select! {
            status = worker.wait() => return status,
            () = signals.next() => {}
        }
        terminate(&mut worker, STOP_TIMEOUT).await?;
        worker.wait().await
    };
    match run.await {
        Ok(status) => std::process::exit(status.code().unwrap_or(1)),
        Err(error) => error,
    }
}
