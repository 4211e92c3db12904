//! Reuse of results: checks a submission against its source job, and copies in the background.

use std::sync::Arc;
use std::time::Duration;

use manyhands_core::api::command::{Command, Extend, Submit};
use manyhands_core::api::reply::Reply;
use manyhands_core::base::id::JobId;
use manyhands_core::job::reuse::{self, Mismatch, ReuseMap};
use manyhands_core::query::jobs_reusing;
use tonic::Status;

use crate::shared::{Shared, run_blocking, unexpected_reply};

/// How often to poll for pending copies. Polling is needed after an error such as a full disk, or
/// if the caller of `Extend` disconnected before the reply.
const RECHECK: Duration = Duration::from_secs(10);

/// Submits a job that reuses the results of `source`. The caller must be known to own that job,
/// because a mismatch reveals something about it.
pub(super) async fn extend(
    shared: &Shared,
    submit: Submit,
    source: JobId,
) -> Result<Reply, Status> {
    let row = shared.job(source).await?;
    let result = reuse::check(&shared.read_manifest(row.manifest).await?, &submit.manifest);
    result.map_err(|mismatch| refused(source, mismatch))?;
    let reply = shared.engine.call(Command::Extend(Box::new(Extend { submit, source }))).await;
    shared.reuse_started.notify_one();
    Ok(reply?)
}

/// Copies results for every job with a stored cursor, also after a restart. Runs until dropped.
pub(crate) async fn copy_reused_results(shared: Arc<Shared>) {
    let mut was_woken = false;
    loop {
        let pending = match was_woken || shared.is_leader() {
            true => shared.read(|store| jobs_reusing(store)).await.unwrap_or_default(),
            false => Vec::new(),
        };
        for (id, cursor) in pending {
            if let Err(error) = copy(&shared, id, cursor.source).await {
                tracing::error!(job = %id, %error, "cannot copy reused results; will retry");
            }
        }
        was_woken = tokio::time::timeout(RECHECK, shared.reuse_started.notified()).await.is_ok();
    }
}

/// Sends one batch at a time, so that other commands can run in between.
async fn copy(shared: &Shared, id: JobId, source: JobId) -> Result<(), Status> {
    let old = shared.read_manifest(shared.job(source).await?.manifest).await?;
    let new = shared.read_manifest(shared.job(id).await?.manifest).await?;
    let map = run_blocking(move || Ok(ReuseMap::new(old, new))).await?;
    let map = Arc::new(map.map_err(|mismatch| refused(source, mismatch))?);
    while let Some(cursor) = shared.job(id).await?.reusing.filter(|cursor| cursor.source == source)
    {
        let map = Arc::clone(&map);
        let batch = run_blocking(move || Ok(map.batch(id, cursor))).await?;
        let reply = shared.engine.call(Command::CopyResults(batch)).await?;
        if reply != Reply::Copied {
            return Err(unexpected_reply());
        }
    }
    Ok(())
}

fn refused(source: JobId, mismatch: Mismatch) -> Status {
    Status::failed_precondition(format!("cannot reuse job {source}: {mismatch}"))
}
