//! Submits a job that reuses the results of an earlier one. The job grants no leases until
//! `copy.rs` has processed all of its units.

use super::submit;
use crate::account::Account;
use crate::api::command::Extend;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::id::JobId;
use crate::engine::state::context::{Context, Decision};
use crate::internal::QuotaExceeded;
use crate::job::restrictions::RestrictionError;
use crate::job::{Job, JobState, ReuseCursor};
use crate::store::{Store, StoreError, Write};

pub(crate) struct Loaded {
    submit: submit::Loaded,
    source: Option<Job>,
}

pub(crate) fn load(
    store: &dyn Store,
    extend: &Extend,
    cx: &Context<'_>,
) -> Result<Loaded, StoreError> {
    let source = store.job(extend.source)?;
    Ok(Loaded { submit: submit::load(store, &extend.submit, cx)?, source })
}

pub(crate) fn decide(loaded: &Loaded, extend: &Extend, cx: &mut Context<'_>) -> Decision {
    if let Err(refusal) = validate(loaded, extend) {
        return Decision::refuse(refusal);
    }
    let mut decision = submit::decide(&loaded.submit, &extend.submit, cx);
    let id = match (&decision.reply, &loaded.submit.existing) {
        (Reply::Submitted { job, .. }, None) => *job,
        (Reply::Submitted { .. }, Some(job))
            if job.state == JobState::Open && job.counts.waiting > 0 && job.id != extend.source =>
        {
            cx.effects.job_changed(job.id);
            if find_written_job(&mut decision, job.id).is_none() {
                decision.writes.push(Write::PutJob(Box::new(job.clone())));
            }
            job.id
        }
        _ => return decision,
    };
    if let Some(job) = find_written_job(&mut decision, id) {
        job.reusing.get_or_insert(ReuseCursor { source: extend.source, next: 0 });
    }
    decision
}

/// Finds the job among the decision's writes, at any position.
fn find_written_job(decision: &mut Decision, id: JobId) -> Option<&mut Job> {
    decision.writes.iter_mut().find_map(|write| {
        let Write::PutJob(job) = write else { return None };
        (job.id == id).then_some(&mut **job)
    })
}

fn validate(loaded: &Loaded, extend: &Extend) -> Result<(), Refusal> {
    let source = loaded.source.as_ref().ok_or(Refusal::UnknownJob(extend.source))?;
    if source.deleted_at.is_some() {
        return Err(Refusal::Deleted(source.id));
    }
    for job in std::iter::once(source).chain(&loaded.submit.existing) {
        if job.submitter != extend.submit.submitter {
            return Err(Refusal::NotSubmitter(job.id));
        }
        if let Some(cursor) = job.reusing.filter(|cursor| cursor.source != source.id) {
            return Err(Refusal::StillCopying { job: job.id, from: cursor.source });
        }
    }
    if !extend.submit.manifest.restrictions().resolve().may_reuse(&source.restrictions) {
        return Err(Refusal::Restriction(RestrictionError::Reuse(source.id)));
    }
    if source.workflow.is_dependent || !extend.submit.manifest.dependencies().is_empty() {
        return Err(Refusal::DependentReuse);
    }
    if source.policy.confidence.is_some() && source.state != JobState::Finished {
        return Err(Refusal::NotAudited(source.id));
    }
    // The copied results count towards the scientist's storage quota.
    let may_store =
        |it: &Account| it.may_submit(0, loaded.submit.stored_bytes, source.stored_bytes);
    loaded.submit.account.as_ref().map_or(Ok(()), may_store).map_err(QuotaExceeded)
}
