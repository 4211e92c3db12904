//! Applies a unit's state transitions, and their consequences for hosts, the job and the ledger.

use super::settle::{abort_leases, settle};
use super::{blame, dispute, optimised, sampling};
use crate::base::backoff;
use crate::base::id::{JobId, ReplicaId, UnitId};
use crate::base::time::Timestamp;
use crate::engine::state::context::{Change, Context};
use crate::engine::state::rows::Rows;
use crate::engine::unit::duplicates::remove_duplicate_votes;
use crate::internal::NeedsAuditor;
use crate::job::withdrawal::WithdrawalCause;
use crate::job::workflow::Scope;
use crate::job::{Counts, JobState, Settling};
use crate::unit::replica::{Failure, Replica, ReplicaState};
use crate::unit::transition::{self, Transition};
use crate::unit::{FailReason, UnitState, WorkUnit, mismatch};

/// Advances a unit after one of its replicas has changed. The unit, its job and the hosts of its
/// replicas must be loaded.
pub(crate) fn advance(rows: &mut Rows, changed: ReplicaId, cx: &mut Context<'_>) {
    let id = changed.unit;
    remove_duplicate_votes(rows, id);
    let tainted = rows.tainted_chains(id);
    let is_untainted = |replica: &Replica| !tainted.contains(&replica.chain);
    optimised::withdraw_disputed(rows, id, is_untainted);
    sampling::draw(rows, id, is_untainted, cx);
    if dispute::continue_or_open(rows, id, is_untainted, cx)
        || abandon_if_different(rows, id, is_untainted, cx)
        || fail_on_mismatch(rows, id, is_untainted, cx)
    {
        return;
    }
    let (unit, job) = rows.unit_in_job(id);
    let was_ready = unit.ready_at.is_some();
    // Any other kind of change may make the unit available to hosts that were refused before.
    let is_plain_result = unit.replica(changed.number).is_some_and(|it| it.class().is_some())
        && !unit.attempts().any(Replica::is_lost);
    let retry_at = retry_at(unit, changed.number, cx);
    match transition::advance(unit, &job.policy, retry_at, is_untainted) {
        Transition::Waits => {}
        Transition::Wants { from } if from > cx.now => cx.effects.expire_at(from),
        // Already announced. The waiting hosts pass that offer on until one of them takes a
        // replica, which announces the next.
        Transition::Wants { .. } if was_ready && is_plain_result => {}
        Transition::Wants { .. } => cx.effects.work_ready(id.job, 1),
        NeedsAuditor { draw_at } => cx.effects.expire_at(draw_at),
        Transition::Validated(settlement) => {
            settle(rows, id, &settlement, cx);
            let counts = &mut rows.job_mut(id.job).counts;
            counts.open -= 1;
            counts.validated += 1;
            cx.effects.assimilate(id);
        }
        Transition::Failed(settlement) => {
            settle(rows, id, &settlement, cx);
            count_failed(rows, id, cx);
        }
    }
}

/// Announces a ready unit again, after a replica without a vote has ended.
pub(crate) fn reannounce(rows: &Rows, id: UnitId, cx: &mut Context<'_>) {
    if rows.unit(id).is_some_and(|unit| unit.ready_at.is_some()) {
        cx.effects.work_ready(id.job, 1);
    }
}

/// Fails an open unit that too few hosts can finish within a machine-dependent limit.
pub(crate) fn fail_over_limit(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    transition::give_up(rows.unit_mut(id), 0);
    count_failed(rows, id, cx);
}

/// Fails a native unit whose votes differ. Returns whether it did. The likely cause is the program,
/// so more replicas would only delay the scientist's finding out.
fn fail_on_mismatch(
    rows: &mut Rows,
    id: UnitId,
    is_untainted: impl Fn(&Replica) -> bool,
    cx: &mut Context<'_>,
) -> bool {
    let is_native = rows.job(id.job).requirement.kind.is_native();
    let unit = rows.unit(id).filter(|unit| is_native && unit.state == UnitState::Open);
    let Some(message) = unit.and_then(|unit| mismatch::describe(unit, is_untainted)) else {
        return false;
    };
    let aborted = transition::cancel(rows.unit_mut(id));
    rows.unit_mut(id).state = UnitState::Failed { reason: FailReason::Mismatch { message } };
    abort_leases(rows, id, &aborted, cx);
    count_failed(rows, id, cx);
    true
}

fn count_failed(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    rows.unit_mut(id).forget_previous_result();
    let job = rows.job_mut(id.job);
    job.counts.open -= 1;
    job.counts.failed += 1;
    cx.unit_changed(job, id.index, true);
    end_job_if_last(rows, id.job, cx);
}

/// Moves a unit from the job's counter for its current state to the counter of open units.
pub(crate) fn count_as_open(rows: &mut Rows, id: UnitId) {
    let state = rows.unit(id).map_or(UnitState::Open, |unit| unit.state.clone());
    let counts = &mut rows.job_mut(id.job).counts;
    counts.open += 1;
    *counter_for(counts, &state) -= 1;
}

fn counter_for<'a>(counts: &'a mut Counts, state: &UnitState) -> &'a mut u32 {
    match state {
        UnitState::Blocked | UnitState::Released => &mut counts.waiting,
        UnitState::Open => &mut counts.open,
        UnitState::Validated { .. } => &mut counts.validated,
        UnitState::Done { .. } => &mut counts.done,
        UnitState::Failed { .. } => &mut counts.failed,
        UnitState::Cancelled => &mut counts.cancelled,
        UnitState::Skipped { .. } => &mut counts.skipped,
    }
}

/// Resets a dependent unit to wait for its predecessors. Its replicas keep their verdicts and their
/// credit. The unit must be loaded with its hosts.
pub(crate) fn block(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    let Some(state) = rows.unit(id).map(|unit| unit.state.clone()) else { return };
    let job = rows.job_mut(id.job);
    if !matches!(state, UnitState::Blocked | UnitState::Released) {
        *counter_for(&mut job.counts, &state) -= 1;
        // A blocked unit is counted like a unit without a row.
        *if job.may_release() { &mut job.counts.waiting } else { &mut job.counts.cancelled } += 1;
    }
    let aborted = transition::block(rows.unit_mut(id));
    blame::reinstate_unrefuted(rows, id, cx);
    abort_leases(rows, id, &aborted, cx);
    cx.effects.job_changed(id.job);
}

/// Offers a unit to hosts from scratch. Its earlier replicas lose their votes.
pub(crate) fn restart(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    count_as_open(rows, id);
    let aborted = transition::retry(rows.unit_mut(id), cx.now);
    abort_leases(rows, id, &aborted, cx);
}

/// Computes a unit again with the same inputs. Its dependents keep their results, unless its own
/// changes. The unit must be loaded with its hosts.
pub(crate) fn recompute(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    if rows.job(id.job).is_cancelled() {
        return;
    }
    let unit = rows.unit_mut(id);
    unit.save_previous_result();
    let was_reused = unit.reused_from.take().is_some();
    let job = rows.job_mut(id.job);
    job.reused -= u32::from(was_reused);
    if job.state == JobState::Finished {
        (job.state, job.ended_at) = (JobState::Open, None);
    }
    if job.workflow.is_dependent {
        block(rows, id, cx);
        return cx.update(id.job, Scope::Units { from: id.index, until: id.index + 1 });
    }
    restart(rows, id, cx);
    cx.effects.work_ready(id.job, 1);
    cx.effects.job_changed(id.job);
}

/// Recomputes a unit for its removed or lost outputs. It must be loaded with its hosts.
pub(crate) fn restore(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    if !rows.job(id.job).is_cancelled() && !rows.unit(id).is_some_and(WorkUnit::is_irreproducible) {
        rows.unit_mut(id).begin_restoration();
        recompute(rows, id, cx);
    }
}

/// Like [`restore`], after the cause of an earlier failure to do so has gone.
pub(crate) fn restore_again(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    if !rows.job(id.job).is_cancelled() {
        rows.unit_mut(id).edit_dataflow(|it| it.restoration = None);
        restore(rows, id, cx);
    }
}

/// Gives up restoring a unit if its new votes agree on another result. Returns whether it did. If
/// the earlier result has lost its quorum meanwhile, the new one is a correction instead.
fn abandon_if_different(
    rows: &mut Rows,
    id: UnitId,
    is_untainted: impl Fn(&Replica) -> bool,
    cx: &mut Context<'_>,
) -> bool {
    let Some(unit) = rows.unit(id).filter(|it| it.is_restoring() && it.state == UnitState::Open)
    else {
        return false;
    };
    let result = transition::supported_result(unit, &rows.job(id.job).policy, &is_untainted);
    result.is_some()
        && result != unit.previous().and_then(Replica::class)
        && abandon_restoration(rows, id, cx)
}

/// Returns a unit whose outputs cannot be restored to its earlier result, if that still has its
/// quorum. Returns whether it did. The unit must be loaded with its hosts.
pub(crate) fn abandon_restoration(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) -> bool {
    let tainted = rows.tainted_chains(id);
    let (unit, job) = rows.unit_and_job_mut(id);
    if unit.restored_votes().any(|vote| tainted.contains(&vote.chain)) {
        job.withdrawals.insert(WithdrawalCause::Suspension);
        return false;
    }
    *counter_for(&mut job.counts, &unit.state) -= 1;
    job.counts.done += 1;
    job.withdrawals.insert(WithdrawalCause::Irreproducible);
    cx.unit_changed(job, id.index, false);
    let aborted = rows.unit_mut(id).abandon_restoration();
    // If one of the new hosts is caught later, the unit gets another attempt.
    let hosts: Vec<_> = rows.unit(id).into_iter().flat_map(WorkUnit::hosts).collect();
    hosts.into_iter().for_each(|host| rows.record_vote(host, id));
    let is_reused = rows.unit(id).is_some_and(|unit| unit.reused_from.is_some());
    rows.job_mut(id.job).reused += u32::from(is_reused);
    abort_leases(rows, id, &aborted, cx);
    end_job_if_last(rows, id.job, cx);
    true
}

/// Ends a waiting unit as failed or skipped. Its row must be loaded, if it has one.
pub(crate) fn end_unstarted(rows: &mut Rows, id: UnitId, state: UnitState, cx: &mut Context<'_>) {
    let job = rows.job_mut(id.job);
    job.counts.waiting -= 1;
    *counter_for(&mut job.counts, &state) += 1;
    cx.unit_changed(job, id.index, true);
    cx.effects.job_changed(id.job);
    rows.create_unit(WorkUnit::new(id));
    rows.unit_mut(id).state = state;
}

/// Skips an open unit of a job that has stopped.
pub(crate) fn skip(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    let aborted = transition::skip(rows.unit_mut(id));
    blame::reinstate_unrefuted(rows, id, cx);
    abort_leases(rows, id, &aborted, cx);
    let counts = &mut rows.job_mut(id.job).counts;
    counts.open -= 1;
    counts.skipped += 1;
}

/// Cancels a job's waiting units. `Expire` cancels the open ones, in batches.
pub(crate) fn cancel_job(rows: &mut Rows, id: JobId, cx: &mut Context<'_>) {
    let job = rows.job_mut(id);
    (job.state, job.ended_at) = (JobState::Cancelling { next: 0 }, None);
    job.counts.cancelled += std::mem::take(&mut job.counts.waiting);
    (job.held_at, job.reusing) = (None, None);
    cx.effects.expire_at(cx.now);
    end_job_if_last(rows, id, cx);
}

/// Cancels an open unit of a cancelled job.
pub(crate) fn cancel(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    dispute::cancel(rows, id, cx);
    let aborted = transition::cancel(rows.unit_mut(id));
    blame::reinstate_unrefuted(rows, id, cx);
    rows.unit_mut(id).forget_previous_result();
    abort_leases(rows, id, &aborted, cx);
    let counts = &mut rows.job_mut(id.job).counts;
    counts.open -= 1;
    counts.cancelled += 1;
}

/// Ends the job if all its units have ended.
pub(crate) fn end_job_if_last(rows: &mut Rows, id: JobId, cx: &mut Context<'_>) {
    cx.effects.job_changed(id);
    let job = rows.job(id);
    // A deleted job is ended by the sweep that clears its units.
    if job.deleted_at.is_some() || job.is_ended() || !job.is_exhausted() {
        return;
    }
    // The unit that has just ended may still affect later generations, or resume a stopped job.
    let is_in_job =
        |change: &Change| matches!(change, Change::Unit { id: unit, .. } if unit.job == id);
    let is_affected = job.workflow.generation_units.is_some() || job.workflow.stop.is_some();
    let is_pending = is_affected && cx.changes.iter().any(is_in_job);
    if job.state == JobState::Open && (is_pending || job.workflow.updates > 0) {
        return;
    }
    let job = rows.job_mut(id);
    job.state = match job.state {
        // The final audits must be drawn before the job can finish.
        JobState::Open if job.policy.confidence.is_some() => {
            cx.effects.expire_at(cx.now);
            job.state = JobState::Settling(Settling::default());
            return;
        }
        JobState::Settling(_) | JobState::Retrying { .. } => return,
        JobState::Open | JobState::Finished => JobState::Finished,
        JobState::Cancelling { .. } | JobState::Cancelled => JobState::Cancelled,
    };
    job.ended_at = Some(cx.now);
    (job.held_at, job.reusing) = (None, None);
    cx.effects.job_ended(id);
    if job.state == JobState::Cancelled {
        cx.job_changed(job);
    }
}

/// The earliest time for the unit's next replica. After a host error or an expiry there is a delay
/// that doubles with each failure, since a unit that broke one host may break the next.
fn retry_at(unit: &WorkUnit, changed: u16, cx: &mut Context<'_>) -> Timestamp {
    let needs_backoff = match unit.replica(changed).map(|replica| &replica.state) {
        Some(ReplicaState::HostError { .. } | ReplicaState::Expired) => true,
        Some(
            ReplicaState::Aborted
            | ReplicaState::Leased
            | ReplicaState::Success { .. }
            | ReplicaState::AppError { .. }
            | ReplicaState::Returned,
        )
        | None => false,
    };
    if !needs_backoff {
        return cx.now;
    }
    let failures = u32::try_from(unit.failed_by(Failure::HostError).count()).unwrap_or(u32::MAX);
    let base = cx.settings.backoff_base;
    let max = cx.settings.backoff_max;
    cx.now.plus(backoff::pause(base, max, failures, cx.rng))
}
