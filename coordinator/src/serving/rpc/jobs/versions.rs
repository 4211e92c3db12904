//! Replaces the running versions of a job or workflow, and resumes cancelled stages.

use manyhands_core::base::id::JobId;
use manyhands_core::job::Job;
use manyhands_core::job::raised_limits::RaisedLimits;
use manyhands_core::query::Versions;
use tonic::Status;

use super::workflow;
use crate::serving::rpc::access::Access;
use crate::shared::Shared;

/// Cancels the running versions, except the stages that the new one has too. Waits until they have
/// ended, so that all their results can be reused and their quota is free.
pub(super) async fn replace(
    shared: &Shared,
    by: &Access,
    versions: &Versions,
) -> Result<(), Status> {
    let is_replaced = |job: &Job| !versions.keeps(job);
    let mut cancelled = Vec::new();
    for version in &versions.running {
        cancelled.extend(workflow::cancel_where(shared, by, version.id, is_replaced).await?);
    }
    for id in cancelled {
        workflow::wait_until(shared, id, |job| job.is_ended() || !job.is_cancelled()).await?;
    }
    Ok(())
}

/// Resumes an unchanged stage, or its expansion, if that was cancelled. Returns whether it was.
pub(super) async fn resume(shared: &Shared, by: &Access, id: JobId) -> Result<bool, Status> {
    let id = shared.job(id).await?.current_expansion().unwrap_or(id);
    let is_cancelled = shared.job(id).await?.is_cancelled();
    if is_cancelled {
        workflow::retry(shared, by, id, true, RaisedLimits::default()).await?;
    }
    Ok(is_cancelled)
}

/// Removes the jobs that a refused submission has created, which are in dependency order.
pub(super) async fn roll_back(
    shared: &Shared,
    by: &Access,
    created: &[JobId],
) -> Result<(), Status> {
    for id in created.iter().rev().copied() {
        workflow::cancel(shared, by, id).await?;
        workflow::wait_until(shared, id, Job::is_ended).await?;
        workflow::delete(shared, by, id).await?;
    }
    Ok(())
}
