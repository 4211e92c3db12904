//! Deletes a job that has ended. Queries no longer find it, and its blobs can be swept.
//!
//! Its unit rows remain, because credit, trust and evidence depend on who reported which result.
//! `Expire` removes their inline outputs and logs, in batches.

use crate::api::command::Delete;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::id::JobId;
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::rows::Rows;
use crate::job::{Job, JobState};
use crate::query::jobs_reusing;
use crate::store::{Store, StoreError};

pub(crate) struct Loaded {
    rows: Rows,
    exists: bool,
    /// A job that is copying results from this one.
    reader: Option<JobId>,
}

pub(crate) fn load(store: &dyn Store, delete: &Delete) -> Result<Loaded, StoreError> {
    let mut rows = Rows::default();
    let job = store.job(delete.job)?;
    job.iter().flat_map(dependencies).try_for_each(|other| rows.load_job(store, other))?;
    let exists = job.map(|job| rows.add_job(job)).is_some();
    let reader = jobs_reusing(store)?.into_iter().find(|(_, cursor)| cursor.source == delete.job);
    Ok(Loaded { rows, exists, reader: reader.map(|(job, _)| job) })
}

pub(crate) fn decide(loaded: Loaded, delete: Delete, cx: &mut Context<'_>) -> Decision {
    let Loaded { mut rows, exists, reader } = loaded;
    if !exists {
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
    for other in dependencies(job) {
        let other = &mut rows.job_mut(other).workflow;
        other.readers.retain(|reader| *reader != delete.job);
        other.member_of.retain(|workflow| *workflow != delete.job);
    }
    let job = rows.job_mut(delete.job);
    job.deleted_at = Some(cx.now);
    job.state =
        if job.is_header() { JobState::Cancelled } else { JobState::Cancelling { next: 0 } };
    job.stored_bytes = 0;
    cx.effects.expire_at(cx.now);
    cx.effects.job_changed(delete.job);
    Decision { reply: Reply::Deleted, writes: rows.into_writes() }
}

/// The jobs that this job reads, or has as stages or expansions.
fn dependencies(job: &Job) -> Vec<JobId> {
    [job.workflow.sources.as_slice(), job.workflow.members()].concat()
}
