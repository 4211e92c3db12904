//! Applies a call about a workflow to all its stages.
//!
//! Each stage gets a separate, idempotent command, so an interrupted call can be repeated.

use std::time::Duration;

use manyhands_core::api::command::{
    Adjust, Administer, Cancel, Command, DefineWorkflow, Delete, Retry,
};
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::Reply;
use manyhands_core::base::id::JobId;
use manyhands_core::base::key::Key;
use manyhands_core::internal::access::{Object, rules};
use manyhands_core::job::raised_limits::RaisedLimits;
use manyhands_core::job::{Job, JobState};
use manyhands_core::query;
use tokio::time::timeout;
use tonic::Status;

use crate::serving::rpc::access::Access;
use crate::shared::{Shared, status, unexpected_reply};

/// Not every change of a job is announced, so a waiting call also polls.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Groups submitted jobs into a workflow, and returns its id. With a name, that is a new number.
pub(super) async fn define(
    shared: &Shared,
    caller: &Access,
    name: Option<String>,
    stages: Vec<(JobId, Vec<String>)>,
) -> Result<JobId, Status> {
    let command = Command::DefineWorkflow(DefineWorkflow { by: caller.engine_key(), stages, name });
    match shared.execute(command).await? {
        Reply::WorkflowDefined(job) => Ok(job),
        _ => Err(unexpected_reply()),
    }
}

/// All stages, in dependency order. A job that is not a workflow is its own only stage.
pub(super) async fn stages(shared: &Shared, job: Job) -> Result<Vec<Job>, Status> {
    if job.workflow.stages.is_empty() {
        return Ok(vec![job]);
    }
    shared.read(move |store| query::stages(store, &job)).await
}

/// The job whose results a number stands for.
pub(super) async fn last_stage(shared: &Shared, job: Job) -> Result<Job, Status> {
    if job.is_header() { shared.read(|store| query::last_stage(store, job)).await } else { Ok(job) }
}

/// Waits until a job's row meets a condition.
pub(super) async fn wait_until(
    shared: &Shared,
    id: JobId,
    is_met: fn(&Job) -> bool,
) -> Result<(), Status> {
    let mut changes = shared.hub.watch(id);
    while !is_met(&shared.job(id).await?) {
        drop(timeout(POLL_INTERVAL, changes.changed()).await);
    }
    Ok(())
}

/// The job and its stages, readers first, except stages that another job needs. Only jobs that
/// match `is_relevant` count as needing a stage.
async fn exclusive_stages(
    shared: &Shared,
    id: JobId,
    is_relevant: fn(&Job) -> bool,
) -> Result<Vec<Job>, Status> {
    let job = shared.job(id).await?;
    shared.read(move |store| query::own_stages(store, &job, is_relevant)).await
}

/// Runs a command about a job. An operator may run it on behalf of the job's submitter.
async fn execute_as(
    shared: &Shared,
    caller: &Access,
    id: JobId,
    command: impl FnOnce(JobId, Key) -> Command,
) -> Result<Reply, Status> {
    let by = caller.engine_key();
    let job = shared.job(id).await?;
    caller.check(rules::MANAGE_JOB, Object::Job(&job))?;
    if job.submitter == by {
        return shared.execute(command(id, by)).await;
    }
    let admin = Administer { by, command: command(id, job.submitter) };
    shared.execute(Command::Administer(Box::new(admin))).await
}

/// Cancels a job, or the stages of a workflow that no other job needs.
pub(super) async fn cancel(shared: &Shared, caller: &Access, id: JobId) -> Result<(), Status> {
    cancel_where(shared, caller, id, |_| true).await.map(drop)
}

/// Like [`cancel`], for the stages that `filter` accepts. Returns them. Later stages are cancelled
/// first, so that they do not fail for lack of inputs.
pub(super) async fn cancel_where(
    shared: &Shared,
    caller: &Access,
    id: JobId,
    filter: impl Fn(&Job) -> bool,
) -> Result<Vec<JobId>, Status> {
    let is_over = stages(shared, shared.job(id).await?).await?.iter().all(Job::is_ended);
    let mut jobs = exclusive_stages(shared, id, Job::is_active).await?;
    jobs.retain(|job| filter(job) && !(job.is_header() && is_over));
    for stage in &jobs {
        let cancel = |job, by| Command::Cancel(Cancel { job, by });
        let reply = execute_as(shared, caller, stage.id, cancel).await?;
        let Reply::Cancelling { .. } = reply else { return Err(unexpected_reply()) };
    }
    Ok(jobs.iter().map(|job| job.id).collect())
}

/// Returns the deleted jobs. Keeps stages that another job reads or that are workflows.
pub(super) async fn delete(
    shared: &Shared,
    caller: &Access,
    id: JobId,
) -> Result<Vec<JobId>, Status> {
    let stages = exclusive_stages(shared, id, |_| true).await?;
    if let Some(stage) = stages.iter().find(|stage| !stage.is_ended()) {
        return Err(status::refused(&Refusal::NotEnded(stage.id)));
    }
    let mut deleted = Vec::new();
    for stage in stages {
        if stage.id == id || shared.job(stage.id).await?.needed_by().is_none() {
            let delete = |job, by| Command::Delete(Delete { job, by });
            let reply = execute_as(shared, caller, stage.id, delete).await?;
            let Reply::Deleted = reply else { return Err(unexpected_reply()) };
            deleted.push(stage.id);
        }
    }
    Ok(deleted)
}

/// Adjusts the stages that have not ended, or the job itself if all have.
pub(super) async fn adjust(shared: &Shared, caller: &Access, adjust: Adjust) -> Result<(), Status> {
    let stages = stages(shared, shared.job(adjust.job).await?).await?;
    let mut open: Vec<_> = stages.iter().filter(|job| !job.is_ended()).map(|job| job.id).collect();
    if open.is_empty() {
        open.push(adjust.job);
    }
    for stage in open {
        let command = |job, by| Command::Adjust(Adjust { job, by, ..adjust });
        let reply = execute_as(shared, caller, stage, command).await?;
        let Reply::Adjusted = reply else { return Err(unexpected_reply()) };
    }
    Ok(())
}

/// Returns the number of retried units. The raised limits apply to each stage whose own limits are
/// lower. It is an error if there is no such stage.
pub(super) async fn retry(
    shared: &Shared,
    caller: &Access,
    id: JobId,
    is_stage_only: bool,
    raised: RaisedLimits,
) -> Result<u64, Status> {
    let job = shared.job(id).await?;
    let header = job.is_header().then_some(id);
    let mut stages = stages(shared, job).await?;
    stages.retain(|stage| !is_stage_only || stage.id == id);
    let mut limits = vec![Ok(raised); stages.len()];
    for (stage, limits) in stages.iter().zip(&mut limits).filter(|_| !raised.is_empty()) {
        *limits =
            raised.check(shared.read_manifest(stage.manifest).await?.draft()).map(|()| raised);
    }
    if let Some(Err(error)) = limits.last().filter(|_| limits.iter().all(Result::is_err)) {
        return Err(Status::invalid_argument(error.to_string()));
    }
    let mut order: Vec<_> = stages.iter().map(|it| it.id).zip(limits).collect();
    // A unit that lacked an input must get its limits before its predecessor's retry unblocks it.
    if !raised.is_empty() {
        order.reverse();
    }
    for (stage, limits) in header.map(|id| (id, Ok(raised))).into_iter().chain(order) {
        let retry = |job, by| Command::Retry(Retry { job, by, raised: limits.unwrap_or_default() });
        let reply = execute_as(shared, caller, stage, retry).await?;
        let Reply::Retrying { .. } = reply else { return Err(unexpected_reply()) };
        if !raised.is_empty() && stages.len() > 1 {
            wait_until(shared, stage, |job| !matches!(job.state, JobState::Retrying { .. }))
                .await?;
        }
    }
    shared.stage_deferred.notify_one();
    Ok(stages.iter().map(|it| u64::from(it.counts.failed + it.counts.cancelled)).sum())
}
