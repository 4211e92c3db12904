//! A scientist takes a job back. Units that nobody ever had are cancelled at once; `Expire` takes
//! the others back, a bounded number at a time.

use crate::api::command::Cancel;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::engine::ground::context::{Context, Decision};
use crate::engine::ground::rows::Rows;
use crate::engine::unit::advance::end_job_if_last;
use crate::job::JobState;
use crate::store::{Store, StoreError};

pub(in crate::engine) struct Loaded {
    rows: Rows,
    is_known: bool,
}

pub(in crate::engine) fn load(store: &dyn Store, cancel: &Cancel) -> Result<Loaded, StoreError> {
    let mut rows = Rows::default();
    let job = store.job(cancel.job)?;
    let is_known = job.map(|job| rows.add_job(job)).is_some();
    Ok(Loaded { rows, is_known })
}

pub(in crate::engine) fn decide(loaded: Loaded, cancel: Cancel, cx: &mut Context<'_>) -> Decision {
    let Loaded { mut rows, is_known } = loaded;
    if !is_known {
        return Decision::refuse(Refusal::UnknownJob(cancel.job));
    }
    let job = rows.job(cancel.job);
    if job.submitter != cancel.by {
        return Decision::refuse(Refusal::NotSubmitter(cancel.job));
    }
    let is_new = match job.state {
        JobState::Open | JobState::Settling(_) | JobState::Retrying { .. } => true,
        JobState::Cancelling { .. } | JobState::Cancelled | JobState::Finished => false,
    };
    if is_new {
        let job = rows.job_mut(cancel.job);
        job.state = JobState::Cancelling { next: 0 };
        job.counts.cancelled += job.counts.waiting;
        job.counts.waiting = 0;
        (job.held_at, job.reusing) = (None, None);
        cx.effects.due(cx.now);
        end_job_if_last(&mut rows, cancel.job, cx);
    }
    Decision { reply: Reply::Cancelling { is_new }, writes: rows.into_writes() }
}
