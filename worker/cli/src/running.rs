//! Stops the worker that runs in a data folder, for the commands that need the folder.

use std::path::Path;
use std::time::Duration;

use manyhands_console::failure::Failure;
use manyhands_worker::DataFolderError;
use manyhands_worker::control::{self, Request, Snapshot};
use manyhands_worker::internal::WorkerFolderError;
use manyhands_worker::personal_data::{DataError, Folder};
use tokio::time::{Instant, sleep};

use crate::context::Context;
use crate::failure;

/// Longer than the default time that a worker takes to save its work.
const STOP_TIMEOUT: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

pub(super) fn too_old() -> Failure {
    Failure::failed("the worker that is running is an older version, which cannot do this")
        .hint("stop it first, with Ctrl-C or `manyhands worker finish`")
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
