//! The periodic *sweep* deletes expired jobs, and removes unreferenced blobs and secrets.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use manyhands_core::api::command::{Administer, Command, Delete, ExpiryMark};
use manyhands_core::api::reply::Reply;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::JobId;
use manyhands_core::base::limits::PAGE_MAX;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::internal::{BlobAccess, ReaderChange};
use manyhands_core::job::Job;
use manyhands_core::job::retention::Action;
use manyhands_core::query::{own_stages, temporary_since};
use manyhands_core::store::{Store, StoreError};
use manyhands_store::SqlStore;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

use crate::auth::engine_key;
use crate::clock;
use crate::config::to_span;
use crate::engine::EngineError;
use crate::shared::Shared;
use crate::storage::blobs::{BlobError, BlobStats, Blobs, Swept, WatermarkAction};
use crate::storage::references::{ReferenceError, References, all_jobs};
use crate::storage::watermark::Watermark;
use crate::sync::lock;

/// How long a request may take from confirming a blob to storing its reference.
const REFERENCE_DELAY: Duration = Duration::from_secs(2);

/// Runs until dropped.
pub(crate) async fn run(shared: Arc<Shared>) {
    // A database without a record gets one before the clock can change.
    if matches!(shared.reader.read(|store| store.uptime()).await, Ok(None)) {
        store_uptime(&shared).await;
    }
    loop {
        drop(timeout(shared.config.blobs.sweep, shared.sweep_requested.notified()).await);
        let cache = shared.blobs.clone();
        drop(spawn_blocking(move || cache.expire_cache()).await);
        let refused = std::mem::take(&mut *lock(&shared.refused_blobs));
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
        let state = Arc::clone(&shared);
        match spawn_blocking(move || end_grace(&state, refused)).await {
            Ok(Ok(true)) => tokio::time::sleep(REFERENCE_DELAY).await,
            Ok(Ok(false)) | Err(_) => {}
            Ok(Err(error)) => tracing::error!(%error, "cannot free unused files early"),
        }
        // This also waits for the commands that were sent before.
        store_uptime(&shared).await;
        let state = Arc::clone(&shared);
        match spawn_blocking(move || sweep(&state)).await {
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

/// Stores the uptime. After an error, that time may not count after a restart.
async fn store_uptime(shared: &Shared) {
    let uptime = shared.uptime.with(|uptime, _| uptime.clone());
    drop(shared.engine.call(Command::SetUptime(uptime)).await);
}

/// Ends the grace period of the `refused` blobs and, if the disk is full, of deleted jobs' blobs.
/// Returns whether there were any. Blocks.
fn end_grace(shared: &Shared, mut unwanted: BTreeSet<Digest>) -> Result<bool, ReferenceError> {
    let Shared { blobs, secrets, .. } = shared;
    if blobs.remote().is_none() && shared.is_disk_full() {
        let (store, before) = (shared.database.reader()?, clock::timestamp(grace_start(shared)));
        for id in 1..=store.last_ids()?.job {
            if let Some(job) = store.job(JobId(id))?.filter(|job| job.deleted_at >= Some(before)) {
                unwanted.extend(References::of_job(&store, &job, blobs, secrets)?);
            }
        }
    }
    let has_any = !unwanted.is_empty();
    Ok(blobs.end_grace(unwanted).map(|()| has_any)?)
}

/// The time before which unreferenced blobs have had their grace period.
fn grace_start(shared: &Shared) -> SystemTime {
    let grace = to_span(shared.config.blobs.grace);
    let start = shared.uptime.with(|uptime, _| uptime.ago(grace));
    // A blob whose grace was ended has the time zero.
    clock::to_file_time(start.unwrap_or(Timestamp(0)).max(Timestamp(1_000)))
}

/// Removes unreferenced blobs and secrets. Also returns the blobs whose readers can go. Blocks.
fn sweep(shared: &Shared) -> Result<(Swept, Vec<Digest>), ReferenceError> {
    let Shared { blobs, secrets, .. } = shared;
    let (before, store) = (grace_start(shared), shared.database.reader()?);
    let reused = reuse_counts(&store)?;
    let mut references = References::collect(&store, blobs, secrets)?;
    references.is_partial |= reuse_counts(&store)? != reused;
    if !references.damage.is_empty() {
        blobs.request_scan();
    }
    let is_referenced = |digest: &Digest| references.may_need(digest);
    secrets.sweep(before, is_referenced).map_err(BlobError::Io)?;
    let swept = blobs.sweep_before(before, is_referenced)?;
    Ok((swept, unused_readers(&store, blobs, &references)?))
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
    let Some(before) = shared.uptime.with(|uptime, _| uptime.ago(Span::hours(24))) else { return };
    let change = ReaderChange::DropBefore(before);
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
    match spawn_blocking(move || blobs.check_owner(&database, action)).await {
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
    let (uptime, now) = shared.uptime.with(|uptime, now| (uptime.clone(), now));
    for (job, action) in keep.plan_in_uptime(&jobs, &uptime, grace, now) {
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
    let grace = to_span(shared.config.blobs.grace);
    let jobs = shared.reader.read(|store| all_jobs(store)).await?;
    let has_temporary = |job: &Job| job.workflow.temporary_until > 0 && !job.workflow.is_discarded;
    for job in jobs.into_iter().filter(has_temporary) {
        let id = job.id;
        let since = shared.reader.read(move |store| temporary_since(store, &job)).await?;
        if since.is_some_and(|since| shared.uptime.with(|uptime, _| uptime.since(since)) >= grace) {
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
