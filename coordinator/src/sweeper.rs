//! Deletes jobs that the owner keeps no longer, and removes files that nothing refers to, now and then.

use std::sync::Arc;
use std::time::UNIX_EPOCH;

use manyhands_core::api::command::{Administer, Command, Delete, ExpiryMark};
use manyhands_core::api::reply::Reply;
use manyhands_core::base::id::JobId;
use manyhands_core::base::key::Key;
use manyhands_core::job::retention::Action;
use manyhands_core::query::temporary_since;
use manyhands_core::store::Store as _;

use crate::blobs::owner::Progress;
use crate::blobs::{BlobError, BlobStats, Swept};
use crate::clock;
use crate::engine::EngineError;
use crate::references::{ReferenceError, References, listed};
use crate::rpc::Shared;
use crate::watermark::Watermark;

/// Runs until dropped.
pub(crate) async fn run(shared: Arc<Shared>) {
    loop {
        tokio::time::sleep(shared.config.blobs.sweep).await;
        let cache = shared.blobs.clone();
        drop(tokio::task::spawn_blocking(move || cache.expire_cache()).await);
        if !is_owner(&shared).await {
            continue;
        }
        if !shared.is_leader() {
            // This coordinator's cache may have the last copy of a lost blob.
            shared.blobs.raise_suspicion();
            continue;
        }
        if let Err(error) = retire(&shared).await {
            tracing::error!(%error, "jobs that are kept no longer are still there");
        }
        if let Err(error) = discard(&shared).await {
            tracing::error!(%error, "temporary outputs were not discarded");
        }
        let (blobs, secrets) = (shared.blobs.clone(), shared.secrets.clone());
        let (grace, database) = (shared.config.blobs.grace, shared.database.clone());
        let sweep = move || {
            let (began_at, store) = (clock::file_time(), database.reader()?);
            let references = References::collect(&store, &blobs, &secrets)?;
            if !references.damage.is_empty() {
                blobs.raise_suspicion();
            }
            secrets
                .sweep(began_at.checked_sub(grace).unwrap_or(UNIX_EPOCH), |manifest| {
                    references.may_need(manifest)
                })
                .map_err(BlobError::Io)?;
            Ok::<_, ReferenceError>(
                blobs.sweep_since(began_at, |digest| references.may_need(digest))?,
            )
        };
        match tokio::task::spawn_blocking(sweep).await {
            Ok(Ok(Swept { removed: BlobStats { blobs, bytes }, left })) => {
                shared.metrics.holds(left.bytes);
                tracing::info!(blobs, bytes, "swept");
            }
            Ok(Err(error)) => tracing::error!(%error, "the sweep stopped: nothing is lost"),
            Err(_stopped) => return,
        }
    }
}

/// Checks who owns the blobs. The leader also records how far the database has come.
async fn is_owner(shared: &Shared) -> bool {
    let Ok(watermark) = shared.reader.read(|store| Watermark::of(store)).await else {
        return false;
    };
    let progress = if shared.is_leader() { Progress::Record(watermark) } else { Progress::Ignore };
    let (blobs, database) = (shared.blobs.clone(), shared.database.clone());
    match tokio::task::spawn_blocking(move || blobs.check_owner(&database, progress)).await {
        Ok(Ok(())) => true,
        Ok(Err(BlobError::NotOwner(_))) | Err(_) => false,
        Ok(Err(error)) => {
            tracing::error!(%error, "the sweep is skipped");
            false
        }
    }
}

/// Deletes jobs that have ended, as far as the owner wants the disk to have a bound.
async fn retire(shared: &Shared) -> Result<(), EngineError> {
    let (keep, grace) = (shared.config.keep, shared.config.keep_grace);
    let jobs = shared.reader.read(|store| listed(store)).await?;
    for (job, action) in keep.plan(&jobs, grace, clock::engine::now()) {
        match action {
            Action::Delete => delete(shared, job).await?,
            Action::Announce(at) => {
                shared.engine.ask(Command::MarkExpiry(job, ExpiryMark::Announced(at))).await?;
                if at.is_some() {
                    tracing::warn!(%job, %grace, "unfetched results will be deleted after the grace");
                }
            }
        }
    }
    Ok(())
}

/// Discards temporary outputs that nothing has needed for the grace period of blobs. Until then, an
/// edited later stage can read them without recomputing them.
async fn discard(shared: &Shared) -> Result<(), EngineError> {
    let (grace, now) = (shared.config.blobs.grace.as_millis(), clock::engine::now());
    let jobs = shared.reader.read(|store| listed(store)).await?;
    for job in jobs
        .into_iter()
        .filter(|job| job.workflow.temporary_until > 0 && !job.workflow.is_discarded)
    {
        let id = job.id;
        let since = shared.reader.read(move |store| temporary_since(store, &job)).await?;
        if since.is_some_and(|since| u128::from(now.since(since).0) >= grace) {
            shared.engine.ask(Command::Discard(id)).await?;
        }
    }
    Ok(())
}

/// Deletes a job in the name of the coordinator's owner, so that it is written down.
async fn delete(shared: &Shared, id: JobId) -> Result<(), EngineError> {
    let Some(job) = shared.reader.read(move |store| store.job(id)).await? else { return Ok(()) };
    let command = Command::Delete(Delete { job: id, by: job.submitter });
    let by = Key(*shared.identity.public_key().as_bytes());
    let order = Command::Administer(Box::new(Administer { by, command }));
    // Otherwise it was computed again meanwhile, or deleted by somebody else.
    if shared.engine.ask(order).await? == Reply::Deleted {
        tracing::info!(job = %id, "a job was deleted: it is kept no longer");
    }
    Ok(())
}
