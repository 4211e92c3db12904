//! Reuse of results: checks a submission against its source job, and copies in the background.

use std::sync::Arc;
use std::time::Duration;

use manyhands_core::api::command::{Command, Extend, Submit};
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::Reply;
use manyhands_core::base::id::JobId;
use manyhands_core::job::reuse::{self, Mismatch, ReuseMap};
use manyhands_core::query::jobs_reusing;
use tonic::Status;

use super::job;
use crate::rpc::{Shared, off_runtime, read_manifest, status};

/// How often to look for pending copies without being woken: after an error such as a full disk,
/// or if the caller of `Extend` disconnected before the reply.
const RECHECK: Duration = Duration::from_secs(10);

/// Submits a job that reuses the results of `source`.
pub(super) async fn extend(
    shared: &Shared,
    submit: Submit,
    source: JobId,
) -> Result<Reply, Status> {
    let row = job(shared, source).await?;
    // Checked first, because a mismatch reveals something about the source.
    if row.submitter != submit.submitter {
        return Ok(Reply::Refused(Refusal::NotSubmitter(source)));
    }
    let checked = reuse::check(&read_manifest(shared, row.manifest).await?, &submit.manifest);
    checked.map_err(|mismatch| refused(source, mismatch))?;
    let reply = shared.engine.ask(Command::Extend(Box::new(Extend { submit, source }))).await;
    shared.reuse_started.notify_one();
    reply.map_err(status::engine)
}

/// Copies results for every job with a stored cursor, also after a restart. Runs until dropped.
pub(crate) async fn run(shared: Arc<Shared>) {
    let mut was_asked = false;
    loop {
        let pending = match was_asked || shared.is_leader() {
            true => shared.reader.read(|store| jobs_reusing(store)).await.unwrap_or_default(),
            false => Vec::new(),
        };
        for (id, cursor) in pending {
            if let Err(error) = copy(&shared, id, cursor.source).await {
                tracing::error!(job = %id, %error, "copying reused results failed and will be retried");
            }
        }
        was_asked = tokio::time::timeout(RECHECK, shared.reuse_started.notified()).await.is_ok();
    }
}

/// Sends one batch at a time, so that other commands are decided in between.
async fn copy(shared: &Shared, id: JobId, source: JobId) -> Result<(), Status> {
    let old = read_manifest(shared, job(shared, source).await?.manifest).await?;
    let new = read_manifest(shared, job(shared, id).await?.manifest).await?;
    let map = off_runtime(move || Ok(ReuseMap::new(old, new))).await?;
    let map = Arc::new(map.map_err(|mismatch| refused(source, mismatch))?);
    while let Some(cursor) = job(shared, id).await?.reusing.filter(|it| it.source == source) {
        let map = Arc::clone(&map);
        let batch = off_runtime(move || Ok(map.batch(id, cursor))).await?;
        let reply = shared.engine.ask(Command::CopyResults(batch)).await.map_err(status::engine)?;
        if reply != Reply::Copied {
            return Err(status::confused());
        }
    }
    Ok(())
}

fn refused(source: JobId, mismatch: Mismatch) -> Status {
    Status::failed_precondition(format!("cannot reuse job {source}: {mismatch}"))
}
