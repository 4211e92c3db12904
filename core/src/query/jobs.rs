//! Looks up jobs for queries and commands.

use crate::api::refusal::Refusal;
use crate::base::id::JobId;
use crate::base::limits::JOBS_OPEN_MAX;
use crate::job::{Job, ReuseCursor};
use crate::store::{Store, StoreError};

/// Loads a job, or returns a refusal if it is unknown or deleted.
pub(super) fn load_job(
    store: &dyn Store,
    id: JobId,
) -> Result<Result<Box<Job>, Refusal>, StoreError> {
    Ok(match store.job(id)? {
        Some(job) if job.deleted_at.is_some() => Err(Refusal::Deleted(id)),
        Some(job) => Ok(Box::new(job)),
        None => Err(Refusal::UnknownJob(id)),
    })
}

/// The jobs that are copying results from another job.
///
/// # Errors
/// If the store fails.
pub fn jobs_reusing(store: &dyn Store) -> Result<Vec<(JobId, ReuseCursor)>, StoreError> {
    let jobs =
        store.jobs_open(JOBS_OPEN_MAX)?.into_iter().chain(store.jobs_being_swept(JOBS_OPEN_MAX)?);
    Ok(jobs.filter_map(|job| Some((job.id, job.reusing?))).collect())
}
