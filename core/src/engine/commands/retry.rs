//! Retries a job's failed and cancelled units. `Expire` reopens them, in batches.
//!
//! Their earlier replicas keep their credit but lose their votes. Their hosts become eligible
//! again, since a small grid would otherwise soon run out of hosts.

use super::create::start_reuse;
use crate::account::Account;
use crate::api::command::Retry;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::id::UnitId;
use crate::base::limits::JOBS_OPEN_MAX;
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::rows::Rows;
use crate::engine::trust::reopen::recheck;
use crate::engine::unit::advance::{block, restart};
use crate::engine::unit::settle::{ResultChange, update_host_stats};
use crate::internal::QuotaExceeded;
use crate::job::raised_limits::RaisedLimits;
use crate::job::withdrawal::WithdrawalCause;
use crate::job::workflow::Scope;
use crate::job::{Job, JobState};
use crate::store::{Store, StoreError};
use crate::unit::UnitState;
use crate::unit::replica::Failure;

pub(crate) struct Loaded {
    rows: Rows,
    exists: bool,
    account: Option<Account>,
    open_jobs: usize,
    submitter_open_jobs: usize,
}

pub(crate) fn load(store: &dyn Store, retry: &Retry) -> Result<Loaded, StoreError> {
    let mut rows = Rows::default();
    let job = store.job(retry.job)?;
    let exists = job.map(|job| rows.add_job(job)).is_some();
    let open = store.jobs_open(JOBS_OPEN_MAX)?;
    Ok(Loaded {
        rows,
        exists,
        account: store.account(&retry.by)?,
        submitter_open_jobs: open.iter().filter(|job| job.submitter == retry.by).count(),
        open_jobs: open.len() + store.jobs_being_swept(JOBS_OPEN_MAX)?.len(),
    })
}

pub(crate) fn decide(loaded: Loaded, retry: Retry, cx: &mut Context<'_>) -> Decision {
    if !loaded.exists {
        return Decision::refuse(Refusal::UnknownJob(retry.job));
    }
    let job = loaded.rows.job(retry.job);
    if job.submitter != retry.by {
        return Decision::refuse(Refusal::NotSubmitter(retry.job));
    }
    if job.deleted_at.is_some() {
        return Decision::refuse(Refusal::Deleted(retry.job));
    }
    if job.is_header() {
        let mut rows = loaded.rows;
        rows.job_mut(retry.job).state = JobState::Finished;
        cx.effects.job_changed(retry.job);
        return Decision { reply: Reply::Retrying { units: 0 }, writes: rows.into_writes() };
    }
    let units = job.counts.failed.saturating_add(job.counts.cancelled);
    // A workflow job that was cancelled as its last units were validated has nothing to retry, but
    // must still reopen so that retractions can reach it.
    let is_linked =
        job.workflow.is_dependent || job.has_dependents() || job.workflow.stop.is_some();
    let stays_closed = job.state != JobState::Cancelled || !is_linked;
    if units == 0 && stays_closed {
        return Decision::reply_only(Reply::Retrying { units });
    }
    if let Err(refusal) = check_job_limits(&loaded, job) {
        return Decision::refuse(refusal);
    }
    let mut rows = loaded.rows;
    let job = rows.job_mut(retry.job);
    (job.state, job.ended_at) =
        (JobState::Retrying { next: 0, raised: retry.raised_limits() }, None);
    cx.effects.expire_at(cx.now);
    cx.effects.job_changed(retry.job);
    Decision { reply: Reply::Retrying { units }, writes: rows.into_writes() }
}

/// Checks the limits on open jobs, if the retry reopens a job that had ended.
fn check_job_limits(loaded: &Loaded, job: &Job) -> Result<(), Refusal> {
    if !job.is_ended() {
        return Ok(());
    }
    if let Some(account) = &loaded.account {
        account.may_submit(loaded.submitter_open_jobs as u64, 0, 0).map_err(QuotaExceeded)?;
    }
    let is_full = loaded.open_jobs >= JOBS_OPEN_MAX;
    if is_full { Err(Refusal::TooManyJobs { max: JOBS_OPEN_MAX }) } else { Ok(()) }
}

/// Restarts a unit that ended without outputs. A unit with a result is rechecked instead, because
/// rechecks skip cancelled jobs and one of its hosts may have been caught meanwhile. The unit must
/// be loaded with its hosts.
pub(crate) fn restart_unit(
    rows: &mut Rows,
    id: UnitId,
    raised: RaisedLimits,
    cx: &mut Context<'_>,
) {
    if rows.unit(id).is_some_and(|unit| unit.canonical().is_some()) {
        if !rows.tainted_chains(id).is_empty() {
            recheck(rows, id, WithdrawalCause::Suspension, cx);
        }
        return;
    }
    let unit = rows.unit_mut(id);
    // A unit may have been cancelled because it was waiting for a faster or larger host.
    // One that lacked an input would probably fail like its predecessor.
    let has_failed = unit.state != UnitState::Cancelled
        || unit.raised.is_some()
        || unit.failed_by(Failure::Limit).next().is_some();
    if has_failed && !raised.is_empty() {
        unit.raised = Some(Box::new(raised.or(unit.raised_limits())));
    }
    if unit.trigger().is_some() {
        cx.unit_changed(rows.job(id.job), id.index, true);
    }
    if rows.job(id.job).workflow.is_dependent {
        return block(rows, id, cx);
    }
    update_host_stats(rows, id, ResultChange::Withdrawn);
    restart(rows, id, cx);
}

/// Reopens the job after the sweep. The units still counted as cancelled were never leased, so they
/// return to waiting.
pub(crate) fn finish_sweep(job: &mut Job, cx: &mut Context<'_>) {
    job.state = JobState::Open;
    job.counts.waiting += std::mem::take(&mut job.counts.cancelled);
    cx.effects.work_ready(job.id, job.counts.waiting.saturating_add(job.counts.open));
    if job.workflow.is_dependent {
        cx.update(job.id, Scope::Units { from: 0, until: job.units_total });
    }
    if job.workflow.stop.is_some() {
        cx.update(job.id, Scope::ApplyStop(0));
    }
    if job.reuse.from.is_some() && job.workflow.deferral.is_none() && job.counts.waiting > 0 {
        start_reuse(job, cx);
    }
    cx.job_changed(job);
}
