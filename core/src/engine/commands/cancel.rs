//! Cancels a job. Units that were never leased are cancelled immediately. `Expire` cancels the
//! others, in batches.

use crate::api::command::Cancel;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::rows::Rows;
use crate::engine::unit::advance::end_job_if_last;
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
    let mut rows = Rows::default();
    rows.add_job(job);
    if is_new {
        let job = rows.job_mut(cancel.job);
        job.state = JobState::Cancelling { next: 0 };
        job.counts.cancelled += job.counts.waiting;
        job.counts.waiting = 0;
        (job.held_at, job.reusing) = (None, None);
        cx.effects.expire_at(cx.now);
        end_job_if_last(&mut rows, cancel.job, cx);
    }
    Decision { reply: Reply::Cancelling { is_new }, writes: rows.into_writes() }
}
