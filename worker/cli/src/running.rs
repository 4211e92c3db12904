//! Tells the worker that runs in a data folder about changes, or stops it.

use std::path::Path;
use std::time::Duration;

use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain;
use manyhands_worker::DataFolderError;
use manyhands_worker::control::{self, ControlError, Request, Snapshot};
use manyhands_worker::internal::WorkerFolderError;
use manyhands_worker::personal_data::{DataError, Folder};
use tokio::time::{Instant, sleep};

use crate::context::Context;
use crate::failure;

/// Longer than the default time that a worker takes to save its work.
const STOP_TIMEOUT: Duration = Duration::from_secs(120);
/// As long as one attempt to connect.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

pub(super) fn too_old() -> Failure {
    Failure::failed("the worker that is running is an older version, which cannot do this")
        .hint("stop it first, with Ctrl-C or `manyhands worker finish`")
}

/// Makes the folder's worker read the project list. Returns whether one is running.
pub(super) async fn reload(folder: &Path) -> Result<bool, Failure> {
    match control::call(folder, Request::Reload).await {
        Ok(response) if response.starts_with("unknown request") => Err(too_old()),
        Ok(response) => Ok(response.is_empty()),
        // A worker that is exiting closes the connection. One that is busy reads the list later.
        Err(ControlError::NoWorker(_) | ControlError::Silent(_)) => Ok(false),
        Err(error) => Err(Failure::failed(error)),
    }
}

async fn snapshot(folder: &Path) -> Option<Snapshot> {
    serde_json::from_str(&control::call(folder, Request::Snapshot).await.ok()?).ok()
}

/// Prints what has become of a project that was added to the running worker.
pub(super) async fn report_added(
    folder: &Path,
    key: &str,
    context: &Context,
) -> Result<(), Failure> {
    let deadline = Instant::now() + CONNECT_TIMEOUT;
    loop {
        let mut projects = snapshot(folder).await.unwrap_or_default().projects.into_iter();
        let project = projects.find(|it| it.key == key);
        let link = project.as_ref().map(|it| &it.coordinator);
        let is_known =
            link.is_some_and(|it| it.is_connected || it.refused.is_some() || it.away.is_some());
        if is_known || Instant::now() >= deadline {
            let state =
                link.map_or_else(|| "see `manyhands worker status`".into(), ToString::to_string);
            let line = format!("added the project to the running worker; {}", state.trim_end());
            return context.terminal.line(&plain(&line));
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// Waits until the folder's worker has closed the projects with these keys, which were left.
pub(super) async fn release(
    folder: &Path,
    keys: &[String],
    context: &Context,
) -> Result<(), Failure> {
    if reload(folder).await.is_err() {
        // An earlier release starts again by itself if it has other projects.
        stop(folder, context).await;
        return Ok(());
    }
    let deadline = Instant::now() + STOP_TIMEOUT;
    while Instant::now() < deadline {
        let is_released = match snapshot(folder).await.filter(|it| !it.governor.is_draining) {
            Some(snapshot) => snapshot.projects.iter().all(|it| !keys.contains(&it.key)),
            None => !Folder::open(folder).is_err_and(|error| is_busy(&error)),
        };
        if is_released {
            return Ok(());
        }
        sleep(POLL_INTERVAL).await;
    }
    Err(Failure::failed("consent is withdrawn, but the worker has not returned its work yet"))
}

/// Checks that the folder's worker can be stopped.
pub(super) async fn check_stoppable(folder: &Path) -> Result<(), Failure> {
    let snapshot = control::call(folder, Request::Snapshot).await.map_err(|error| {
        Failure::failed(format!("the worker is running, but cannot be reached: {error}"))
            .hint("stop it first, or try again in a moment")
    })?;
    let snapshot: Snapshot = serde_json::from_str(&snapshot).unwrap_or_default();
    if snapshot.headline.code.is_empty() { Err(too_old()) } else { Ok(()) }
}

/// Tells the folder's worker to save its work and exit.
pub(super) async fn stop(folder: &Path, context: &Context) {
    context.terminal.note("stopping the worker, which returns its unfinished work");
    // An idle worker may exit before it responds.
    drop(control::call(folder, Request::Stop).await);
}

/// Locks a data folder. A worker that uses it is stopped first.
pub(super) async fn lock(folder: &Path, context: &Context) -> Result<Folder, Failure> {
    let mut deadline = None;
    loop {
        match (Folder::open(folder), deadline) {
            (Err(error), None) if is_busy(&error) => {
                check_stoppable(folder).await?;
                stop(folder, context).await;
                deadline = Some(Instant::now() + STOP_TIMEOUT);
            }
            (Err(error), Some(at)) if is_busy(&error) && Instant::now() < at => {
                sleep(POLL_INTERVAL).await
            }
            (Err(error), Some(_)) if is_busy(&error) => {
                return Err(
                    Failure::failed("the worker has not stopped yet").hint("try again later")
                );
            }
            (result, _) => return result.map_err(failure::data),
        }
    }
}

fn is_busy(error: &DataError) -> bool {
    matches!(error, DataError::Worker(WorkerFolderError(DataFolderError::Busy(_))))
}
