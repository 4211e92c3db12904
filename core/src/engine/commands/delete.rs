//! A scientist deletes a job that has ended: nobody finds it any more, and its files may go.
//!
//! The rows of its units stay, without what was written in them: credit, standing and evidence rest on who answered what.
//! `Expire` empties them, a bounded number at a time.

use crate::api::command::Delete;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::id::JobId;
use crate::engine::ground::context::{Context, Decision};
use crate::engine::ground::rows::Rows;
use crate::job::{Job, JobState};
use crate::query::jobs_reusing;
use crate::store::{Store, StoreError};

pub(in crate::engine) struct Loaded {
    rows: Rows,
    is_known: bool,
    /// A job that is copying results from this one.
    reader: Option<JobId>,
}

pub(in crate::engine) fn load(store: &dyn Store, delete: &Delete) -> Result<Loaded, StoreError> {
    let mut rows = Rows::default();
    let job = store.job(delete.job)?;
    job.iter().flat_map(connected).try_for_each(|other| rows.load_job(store, other))?;
    let is_known = job.map(|job| rows.add_job(job)).is_some();
    let reader = jobs_reusing(store)?.into_iter().find(|(_, cursor)| cursor.source == delete.job);
    Ok(Loaded { rows, is_known, reader: reader.map(|(job, _)| job) })
}

pub(in crate::engine) fn decide(loaded: Loaded, delete: Delete, cx: &mut Context<'_>) -> Decision {
    let Loaded { mut rows, is_known, reader } = loaded;
    if !is_known {
        return Decision::refuse(Refusal::UnknownJob(delete.job));
    }
    let job = rows.job(delete.job);
    if job.submitter != delete.by {
        return Decision::refuse(Refusal::NotSubmitter(delete.job));
    }
    if job.deleted_at.is_some() {
        return Decision::refuse(Refusal::Deleted(delete.job));
    }
    if !job.is_ended() {
        return Decision::refuse(Refusal::NotEnded(delete.job));
    }
    if let Some(job) = reader {
        return Decision::refuse(Refusal::StillCopying { job, from: delete.job });
    }
    if let Some(by) = job.needed_by() {
        return Decision::refuse(Refusal::Needed { job: delete.job, by });
    }
    for other in connected(job) {
        let other = &mut rows.job_mut(other).workflow;
        other.readers.retain(|reader| *reader != delete.job);
        other.member_of.retain(|workflow| *workflow != delete.job);
    }
    let job = rows.job_mut(delete.job);
    job.deleted_at = Some(cx.now);
    job.state = JobState::Cancelling { next: 0 };
    job.stored_bytes = 0;
    cx.effects.due(cx.now);
    cx.effects.changed(delete.job);
    Decision { reply: Reply::Deleted, writes: rows.into_writes() }
}

/// The jobs that this one needs.
fn connected(job: &Job) -> Vec<JobId> {
    [job.workflow.sources.as_slice(), &job.workflow.stages].concat()
}
