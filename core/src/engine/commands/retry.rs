//! A scientist has what failed or was cancelled computed again, and nothing else. `Expire` opens the units, a bounded
//! number at a time.
//!
//! What hosts did for a unit before keeps its credit and has no voice any more: who failed may be asked again, or a small
//! room would soon have nobody left to ask.

use crate::account::Account;
use crate::api::command::Retry;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::id::UnitId;
use crate::base::limits::JOBS_OPEN_MAX;
use crate::engine::ground::context::{Context, Decision};
use crate::engine::ground::rows::Rows;
use crate::engine::trust::reopen::look_again;
use crate::engine::unit::advance::{block, leave};
use crate::engine::unit::settle::{Answer, account, release};
use crate::job::raised_limits::RaisedLimits;
use crate::job::workflow::Scope;
use crate::job::{Job, JobState};
use crate::store::{Store, StoreError};
use crate::unit::replica::Failure;
use crate::unit::transition;
use crate::unit::{FailReason, UnitState};

pub(in crate::engine) struct Loaded {
    rows: Rows,
    is_known: bool,
    account: Option<Account>,
    open: usize,
    /// Open jobs of the submitter.
    own: usize,
}

pub(in crate::engine) fn load(store: &dyn Store, retry: &Retry) -> Result<Loaded, StoreError> {
    let mut rows = Rows::default();
    let job = store.job(retry.job)?;
    let is_known = job.map(|job| rows.add_job(job)).is_some();
    let open = store.jobs_open(JOBS_OPEN_MAX)?;
    Ok(Loaded {
        rows,
        is_known,
        account: store.account(&retry.by)?,
        own: open.iter().filter(|job| job.submitter == retry.by).count(),
        open: open.len() + store.jobs_swept(JOBS_OPEN_MAX)?.len(),
    })
}

pub(in crate::engine) fn decide(loaded: Loaded, retry: Retry, cx: &mut Context<'_>) -> Decision {
    if !loaded.is_known {
        return Decision::refuse(Refusal::UnknownJob(retry.job));
    }
    let job = loaded.rows.job(retry.job);
    if job.submitter != retry.by {
        return Decision::refuse(Refusal::NotSubmitter(retry.job));
    }
    if job.deleted_at.is_some() {
        return Decision::refuse(Refusal::Deleted(retry.job));
    }
    let units = job.counts.failed.saturating_add(job.counts.cancelled);
    // A job that was cancelled as its last units were validated must be open for a retraction.
    let is_linked = job.workflow.is_dependent || job.has_dependents();
    let stays_closed = job.state != JobState::Cancelled || !is_linked;
    if units == 0 && stays_closed {
        return Decision { reply: Reply::Retrying { units }, writes: Vec::new() };
    }
    if let Err(refusal) = has_room(&loaded, job) {
        return Decision::refuse(refusal);
    }
    let mut rows = loaded.rows;
    let job = rows.job_mut(retry.job);
    (job.state, job.ended_at) = (JobState::Retrying { next: 0, raised: retry.raised }, None);
    cx.effects.due(cx.now);
    cx.effects.changed(retry.job);
    Decision { reply: Reply::Retrying { units }, writes: rows.into_writes() }
}

/// A job that had ended counts as another open one.
fn has_room(loaded: &Loaded, job: &Job) -> Result<(), Refusal> {
    if !job.is_ended() {
        return Ok(());
    }
    if let Some(account) = &loaded.account {
        account.may_submit(loaded.own as u64, 0, 0).map_err(Refusal::Reached)?;
    }
    let is_full = loaded.open >= JOBS_OPEN_MAX;
    if is_full { Err(Refusal::TooManyJobs { max: JOBS_OPEN_MAX }) } else { Ok(()) }
}

/// Opens a unit again that has ended without outputs. While a job is taken back its answers are left as they are, so others
/// are looked at too: a host may have been caught since. It must be loaded with its hosts.
pub(in crate::engine) fn compute_again(
    rows: &mut Rows,
    id: UnitId,
    raised: RaisedLimits,
    cx: &mut Context<'_>,
) {
    if rows.unit(id).is_some_and(|unit| unit.canonical().is_some()) {
        if !rows.spoilt_chains(id).is_empty() {
            look_again(rows, id, cx);
        }
        return;
    }
    let unit = rows.unit_mut(id);
    // A unit may have been cancelled because it was waiting for a faster or larger host.
    let has_failed = !matches!(
        unit.state,
        UnitState::Cancelled | UnitState::Failed { reason: FailReason::Input { .. } }
    ) || unit.raised.is_some()
        || unit.failed_by(Failure::Limit).next().is_some();
    if has_failed && !raised.is_empty() {
        unit.raised = Some(Box::new(raised.or(unit.raised_limits())));
    }
    if rows.job(id.job).workflow.is_dependent {
        return block(rows, id, cx);
    }
    leave(rows, id);
    account(rows, id, Answer::Falls);
    let aborted = transition::retry(rows.unit_mut(id), cx.now);
    release(rows, id, &aborted, cx);
}

/// All units with a row were looked at. What is left of the cancelled ones nobody ever had, and now they wait again.
pub(in crate::engine) fn hand_out(job: &mut Job, cx: &mut Context<'_>) {
    job.state = JobState::Open;
    job.counts.waiting += std::mem::take(&mut job.counts.cancelled);
    cx.effects.work_ready(job.id, job.counts.waiting.saturating_add(job.counts.open));
    if job.workflow.is_dependent {
        cx.update(job.id, Scope::Units { from: 0, until: job.units_total });
    }
    cx.job_changed(job);
}
