//! Cancels a job. Units that were never leased are cancelled immediately. `Expire` cancels the
//! others, in batches. A workflow's header only records the cancellation.

use crate::api::command::Cancel;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::rows::Rows;
use crate::engine::unit::advance::cancel_job;
use crate::job::{Job, JobState};

pub(crate) fn decide(job: Option<Job>, cancel: Cancel, cx: &mut Context<'_>) -> Decision {
    let Some(job) = job else { return Decision::refuse(Refusal::UnknownJob(cancel.job)) };
    if job.submitter != cancel.by {
        return Decision::refuse(Refusal::NotSubmitter(cancel.job));
    }
    let is_new = match job.state {
        JobState::Open | JobState::Settling(_) | JobState::Retrying { .. } => true,
        JobState::Cancelling { .. } | JobState::Cancelled | JobState::Finished => false,
    };
    let (mut rows, is_header) = (Rows::default(), job.is_header());
    rows.add_job(job);
    if is_new || is_header {
        cancel_job(&mut rows, cancel.job, cx);
    }
    Decision { reply: Reply::Cancelling { is_new }, writes: rows.into_writes() }
}
