//! The periodic *sweep* deletes expired jobs, and removes unreferenced blobs and secrets.

use std::sync::Arc;
use std::time::UNIX_EPOCH;

use manyhands_core::api::command::{Administer, Command, Delete, ExpiryMark};
use manyhands_core::api::reply::Reply;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::JobId;
use manyhands_core::base::limits::PAGE_MAX;
use manyhands_core::base::time::Span;
use manyhands_core::internal::{BlobAccess, ReaderChange};
use manyhands_core::job::Job;
use manyhands_core::job::retention::Action;
use manyhands_core::query::{own_stages, temporary_since};
use manyhands_core::store::{Store, StoreError};
use manyhands_store::SqlStore;

use crate::auth::engine_key;
use crate::clock;
use crate::engine::EngineError;
use crate::shared::Shared;
use crate::storage::blobs::{BlobError, BlobStats, Blobs, Swept, WatermarkAction};
use crate::storage::references::{ReferenceError, References, all_jobs};
use crate::storage::watermark::Watermark;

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
            shared.blobs.request_scan();
            continue;
        }
        if let Err(error) = delete_expired_jobs(&shared).await {
            tracing::error!(%error, "cannot delete expired jobs");
        }
        if let Err(error) = discard_temporary_outputs(&shared).await {
            tracing::error!(%error, "cannot delete workflows' intermediate outputs; will retry");
        }
        let (blobs, secrets) = (shared.blobs.clone(), shared.secrets.clone());
        let (grace, database) = (shared.config.blobs.grace, shared.database.clone());
        let sweep = move || {
            let (started_at, store) = (clock::file_time(), database.reader()?);
            let reused = reuse_counts(&store)?;
            let mut references = References::collect(&store, &blobs, &secrets)?;
            references.is_partial |= reuse_counts(&store)? != reused;
            if !references.damage.is_empty() {
                blobs.request_scan();
            }
            let is_referenced = |digest: &Digest| references.may_need(digest);
            let before = started_at.checked_sub(grace).unwrap_or(UNIX_EPOCH);
            secrets.sweep(before, is_referenced).map_err(BlobError::Io)?;
            let swept = blobs.sweep_since(started_at, is_referenced)?;
            Ok::<_, ReferenceError>((swept, unused_readers(&store, &blobs, &references)?))
        };
        match tokio::task::spawn_blocking(sweep).await {
            Ok(Ok((Swept { removed: BlobStats { blobs, bytes }, left }, unused))) => {
                drop_readers(&shared, &unused).await;
                shared.metrics.set_blob_bytes(left.bytes);
                tracing::info!(blobs, bytes, "removed unreferenced blobs");
            }
            Ok(Err(error)) => {
                tracing::error!(%error, "cannot delete unused files; files in use are not affected")
            }
            Err(_cancelled) => return,
        }
    }
}

/// The blobs that have a list of readers, but are neither stored nor referenced.
fn unused_readers(
    store: &SqlStore,
    blobs: &Blobs,
    references: &References,
) -> Result<Vec<Digest>, ReferenceError> {
    let mut unused = Vec::new();
    let mut after = None;
    loop {
        let mut page = store.restricted_blobs(after, PAGE_MAX)?;
        after = page.get(PAGE_MAX - 1).copied();
        page.retain(|blob| !references.may_need(blob));
        for blob in page {
            unused.extend(blobs.size(&blob)?.is_none().then_some(blob));
        }
        if after.is_none() {
            return Ok(unused);
        }
    }
}

/// An upload adds its reader before its blob is stored, so recent readers stay.
async fn drop_readers(shared: &Shared, blobs: &[Digest]) {
    let change = ReaderChange::DropBefore(clock::engine::now().minus(Span::hours(24)));
    for blobs in blobs.chunks(PAGE_MAX) {
        let command = Command::SetBlobAccess(BlobAccess { blobs: blobs.to_vec(), change });
        // After an error, the next sweep finds them again.
        drop(shared.engine.call(command).await);
    }
}

/// Whether this database owns the blobs. The leader also records the database's watermark.
async fn is_owner(shared: &Shared) -> bool {
    let Ok(watermark) = shared.reader.read(|store| Watermark::of(store)).await else {
        return false;
    };
    let record = shared.is_leader().then_some(watermark);
    let action = record.map_or(WatermarkAction::Ignore, WatermarkAction::Record);
    let (blobs, database) = (shared.blobs.clone(), shared.database.clone());
    match tokio::task::spawn_blocking(move || blobs.check_owner(&database, action)).await {
        Ok(Ok(())) => true,
        Ok(Err(BlobError::NotOwner(_))) | Err(_) => false,
        Ok(Err(error)) => {
            tracing::error!(%error, "cleanup skipped: cannot check that the files are this grid's");
            false
        }
    }
}

/// Applies the `[keep]` retention policy.
async fn delete_expired_jobs(shared: &Shared) -> Result<(), EngineError> {
    let (keep, grace) = (shared.config.keep, shared.config.keep_grace);
    let jobs = shared.reader.read(|store| all_jobs(store)).await?;
    for (job, action) in keep.plan(&jobs, grace, clock::engine::now()) {
        match action {
            Action::Delete => delete(shared, job).await?,
            Action::Announce(at) => {
                shared.engine.call(Command::MarkExpiry(job, ExpiryMark::Announced(at))).await?;
                if at.is_some() {
                    tracing::warn!(%job, %grace, "a job's unfetched results will be deleted soon");
                }
            }
        }
    }
    Ok(())
}

/// Discards temporary outputs that nothing has needed for the grace period of blobs. Until then, an
/// edited later stage can read them without recomputing them.
async fn discard_temporary_outputs(shared: &Shared) -> Result<(), EngineError> {
    let (grace, now) = (shared.config.blobs.grace.as_millis(), clock::engine::now());
    let jobs = shared.reader.read(|store| all_jobs(store)).await?;
    let has_temporary = |job: &Job| job.workflow.temporary_until > 0 && !job.workflow.is_discarded;
    for job in jobs.into_iter().filter(has_temporary) {
        let id = job.id;
        let since = shared.reader.read(move |store| temporary_since(store, &job)).await?;
        if since.is_some_and(|since| u128::from(now.since(since).0) >= grace) {
            shared.engine.call(Command::Discard(id)).await?;
        }
    }
    Ok(())
}

/// Deletes a job as the grid's owner, so that the audit log records it. A workflow with its own
/// number goes with all stages that only it has.
async fn delete(shared: &Shared, id: JobId) -> Result<(), EngineError> {
    let jobs = shared.reader.read(move |store| match store.job(id)? {
        Some(job) if job.is_header() => own_stages(store, &job, |_| true),
        job => Ok(Vec::from_iter(job)),
    });
    let (jobs, by) = (jobs.await?, engine_key(shared.identity.public_key()));
    for job in jobs.iter().filter(|_| jobs.iter().all(Job::is_ended)) {
        let command = Command::Delete(Delete { job: job.id, by: job.submitter });
        let command = Command::Administer(Box::new(Administer { by, command }));
        // The engine refuses if the job was retried or deleted meanwhile.
        if shared.engine.call(command).await? != Reply::Deleted {
            break;
        }
        tracing::info!(job = %job.id, "deleted an expired job");
    }
    Ok(())
}

/// The jobs that have reused results, with their number. A result that is copied during a sweep may
/// move from a row that is not yet read to one that was, so such a sweep removes nothing.
fn reuse_counts(store: &dyn Store) -> Result<Vec<(JobId, u32)>, StoreError> {
    let jobs = all_jobs(store)?.into_iter().filter(|job| job.reused > 0);
    Ok(jobs.map(|job| (job.id, job.reused)).collect())
}
