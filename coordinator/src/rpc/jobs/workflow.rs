//! Applies a call about a workflow's newest job to all its stages.
//!
//! Each stage gets a command of its own. They are idempotent, so a call that was interrupted can be
//! repeated.

use manyhands_core::account::rank::Rank;
use manyhands_core::api::command::{Adjust, Cancel, Command, DefineWorkflow, Delete, Retry};
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::Reply;
use manyhands_core::base::id::JobId;
use manyhands_core::job::Job;
use manyhands_core::job::raised_limits::RaisedLimits;
use manyhands_core::query;
use manyhands_proto::identity::PublicKey;
use tonic::Status;

use super::{Jobs, job};
use crate::rpc::callers::engine_key;
use crate::rpc::{Shared, read_manifest, status};

/// Makes one workflow of submitted jobs, and returns its number.
pub(crate) async fn define(
    shared: &Shared,
    by: PublicKey,
    stages: Vec<(JobId, Vec<String>)>,
) -> Result<JobId, Status> {
    match shared
        .execute(Command::DefineWorkflow(DefineWorkflow { by: engine_key(by), stages }))
        .await?
    {
        Reply::WorkflowDefined(job) => Ok(job),
        _ => Err(status::confused()),
    }
}

/// All stages, the job itself last.
pub(super) async fn stages(shared: &Shared, job: Job) -> Result<Vec<Job>, Status> {
    if job.workflow.stages.is_empty() {
        return Ok(vec![job]);
    }
    shared.reader.read(move |store| query::stages(store, &job)).await.map_err(status::engine)
}

/// The job and the stages that no other job needs, of those that `counts` accepts; newest first.
async fn own_stages(
    shared: &Shared,
    id: JobId,
    counts: fn(&Job) -> bool,
) -> Result<Vec<Job>, Status> {
    let job = job(shared, id).await?;
    shared
        .reader
        .read(move |store| query::own_stages(store, &job, counts))
        .await
        .map_err(status::engine)
}

/// Later stages go first, so that they are cancelled and do not fail for lack of inputs.
pub(super) async fn cancel(jobs: &Jobs, caller: PublicKey, id: JobId) -> Result<(), Status> {
    for stage in
        own_stages(&jobs.0, id, |other| !other.is_ended() && !other.is_taken_back()).await?
    {
        let cancel = jobs.order(caller, stage.id, |job, by| Command::Cancel(Cancel { job, by }));
        let Reply::Cancelling { .. } = jobs.0.execute(cancel.await?).await? else {
            return Err(status::confused());
        };
    }
    Ok(())
}

/// Stages that another job reads stay, and so do those that are workflows themselves.
pub(super) async fn delete(
    jobs: &Jobs,
    caller: PublicKey,
    id: JobId,
) -> Result<Vec<JobId>, Status> {
    let own = own_stages(&jobs.0, id, |_| true).await?;
    if let Some(stage) = own.iter().find(|stage| !stage.is_ended()) {
        return Err(status::refused(&Refusal::NotEnded(stage.id)));
    }
    let mut deleted = Vec::new();
    for stage in own {
        if stage.id == id || job(&jobs.0, stage.id).await?.needed_by().is_none() {
            let delete =
                jobs.order(caller, stage.id, |job, by| Command::Delete(Delete { job, by }));
            let Reply::Deleted = jobs.0.execute(delete.await?).await? else {
                return Err(status::confused());
            };
            deleted.push(stage.id);
        }
    }
    Ok(deleted)
}

/// Adjusts the stages that have not ended; if all have, the job itself.
pub(super) async fn adjust(jobs: &Jobs, caller: PublicKey, adjust: Adjust) -> Result<(), Status> {
    let stages = stages(&jobs.0, job(&jobs.0, adjust.job).await?).await?;
    let mut open: Vec<JobId> = stages.iter().filter(|it| !it.is_ended()).map(|it| it.id).collect();
    if open.is_empty() {
        open.push(adjust.job);
    }
    for stage in open {
        let order =
            jobs.order(caller, stage, |job, by| Command::Adjust(Adjust { job, by, ..adjust }));
        let Reply::Adjusted = jobs.0.execute(order.await?).await? else {
            return Err(status::confused());
        };
    }
    Ok(())
}

/// Returns how many units are computed again. Each stage gets the limits if they are higher than
/// its own; they must be for at least one.
pub(super) async fn retry(
    jobs: &Jobs,
    caller: PublicKey,
    (id, is_stage_only): (JobId, bool),
    raised: RaisedLimits,
) -> Result<u64, Status> {
    let mut stages = stages(&jobs.0, job(&jobs.0, id).await?).await?;
    stages.retain(|stage| !is_stage_only || stage.id == id);
    let mut limits = vec![Ok(raised); stages.len()];
    for (stage, limits) in stages.iter().zip(&mut limits).filter(|_| !raised.is_empty()) {
        if stage.submitter != engine_key(caller)
            && jobs.0.callers.rank(caller).await? < Some(Rank::Operate)
        {
            return Err(status::refused(&Refusal::NotSubmitter(id)));
        }
        *limits =
            raised.check(read_manifest(&jobs.0, stage.manifest).await?.draft()).map(|()| raised);
    }
    if let Some(Err(error)) = limits.last().filter(|_| limits.iter().all(Result::is_err)) {
        return Err(Status::invalid_argument(error.to_string()));
    }
    let mut all = 0;
    for (stage, raised) in stages.iter().zip(limits) {
        let raised = raised.unwrap_or_default();
        let retry =
            jobs.order(caller, stage.id, |job, by| Command::Retry(Retry { job, by, raised }));
        let Reply::Retrying { units } = jobs.0.execute(retry.await?).await? else {
            return Err(status::confused());
        };
        // An earlier stage's retry may have reopened this one's units already.
        all += u64::from(units.max(stage.counts.failed + stage.counts.cancelled));
    }
    Ok(all)
}
