//! What the move of one unit means for its hosts, its job and the ledger.

use super::settle::{release, settle};
use super::{dispute, sampling};
use crate::base::backoff;
use crate::base::id::{JobId, ReplicaId, UnitId};
use crate::base::time::Timestamp;
use crate::engine::ground::context::{Change, Context};
use crate::engine::ground::rows::Rows;
use crate::job::{Counts, JobState, Settling};
use crate::unit::replica::{Failure, Replica, ReplicaState};
use crate::unit::transition::{self, Transition};
use crate::unit::{UnitState, WorkUnit};

/// Moves a unit on after one of its replicas changed, with everything that hangs on it. The unit,
/// its job and the hosts of its replicas must be loaded.
pub(in crate::engine) fn advance(rows: &mut Rows, changed: ReplicaId, cx: &mut Context<'_>) {
    let id = changed.unit;
    let spoilt = rows.spoilt_chains(id);
    let counts = |replica: &Replica| !spoilt.contains(&replica.chain);
    sampling::draw(rows, id, counts, cx);
    if dispute::holds(rows, id, counts, cx) {
        return;
    }
    let (unit, job) = rows.unit_in_job(id);
    let was_ready = unit.ready_at.is_some();
    // Any other change may let hosts have the unit that were refused before.
    let is_plain_answer = unit.replica(changed.number).is_some_and(|it| it.class().is_some())
        && !unit.copies().any(Replica::is_lost);
    let retry_at = retry_at(unit, changed.number, cx);
    match transition::advance(unit, &job.policy, retry_at, counts) {
        Transition::Waits => {}
        Transition::Wants { from } if from > cx.now => cx.effects.due(from),
        // One call goes to all who wait, until somebody takes a replica and so calls for the next.
        Transition::Wants { .. } if was_ready && is_plain_answer => {}
        Transition::Wants { .. } => cx.effects.work_ready(id.job, 1),
        Transition::WantsByTurn { draw_at } => cx.effects.due(draw_at),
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

/// Offers a ready unit again, after a party's replica without a vote has ended.
pub(in crate::engine) fn announce(rows: &Rows, id: UnitId, cx: &mut Context<'_>) {
    if rows.unit(id).is_some_and(|unit| unit.ready_at.is_some()) {
        cx.effects.work_ready(id.job, 1);
    }
}

/// Fails an open unit that too few hosts can finish within a machine-dependent limit.
pub(in crate::engine) fn fail_over_limit(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    transition::give_up(rows.unit_mut(id), 0);
    count_failed(rows, id, cx);
}

fn count_failed(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    rows.unit_mut(id).edit_dataflow(|it| it.previous = None);
    let job = rows.job_mut(id.job);
    job.counts.open -= 1;
    job.counts.failed += 1;
    cx.unit_changed(job, id.index, true);
    end_job_if_last(rows, id.job, cx);
}

/// Moves a unit from the count of its state to the job's count of open units.
pub(in crate::engine) fn leave(rows: &mut Rows, id: UnitId) {
    let state = rows.unit(id).map_or(UnitState::Open, |unit| unit.state.clone());
    let counts = &mut rows.job_mut(id.job).counts;
    counts.open += 1;
    *count_of(counts, &state) -= 1;
}

fn count_of<'a>(counts: &'a mut Counts, state: &UnitState) -> &'a mut u32 {
    match state {
        UnitState::Blocked | UnitState::Released => &mut counts.waiting,
        UnitState::Open => &mut counts.open,
        UnitState::Validated { .. } => &mut counts.validated,
        UnitState::Done { .. } => &mut counts.done,
        UnitState::Failed { .. } => &mut counts.failed,
        UnitState::Cancelled => &mut counts.cancelled,
    }
}

/// Starts a dependent unit anew, to wait for its predecessors. Its replicas keep their verdicts and
/// their credit. It must be loaded with its hosts.
pub(in crate::engine) fn block(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    let Some(state) = rows.unit(id).map(|unit| unit.state.clone()) else { return };
    let job = rows.job_mut(id.job);
    if !matches!(state, UnitState::Blocked | UnitState::Released) {
        *count_of(&mut job.counts, &state) -= 1;
        // As for units without a row.
        *if job.may_release() { &mut job.counts.waiting } else { &mut job.counts.cancelled } += 1;
    }
    let aborted = transition::block(rows.unit_mut(id));
    release(rows, id, &aborted, cx);
    cx.effects.changed(id.job);
}

/// Takes an open unit of a cancelled job back.
pub(in crate::engine) fn cancel(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    dispute::cancel(rows, id, cx);
    let aborted = transition::cancel(rows.unit_mut(id));
    rows.unit_mut(id).edit_dataflow(|it| it.previous = None);
    release(rows, id, &aborted, cx);
    let counts = &mut rows.job_mut(id.job).counts;
    counts.open -= 1;
    counts.cancelled += 1;
}

/// Ends the job if all its units have ended.
pub(in crate::engine) fn end_job_if_last(rows: &mut Rows, id: JobId, cx: &mut Context<'_>) {
    cx.effects.changed(id);
    let job = rows.job(id);
    // That a deleted job has ended is said by who empties its units.
    if job.deleted_at.is_some() || job.is_ended() || job.counts.ended() < job.units_total {
        return;
    }
    // Its own later generations may have to follow the unit that has just ended.
    let is_own =
        |change: &Change| matches!(change, Change::Unit { id: unit, .. } if unit.job == id);
    let has_own = job.workflow.generation_units.is_some() && cx.changes.iter().any(is_own);
    if job.state == JobState::Open && (has_own || job.workflow.updates > 0) {
        return;
    }
    let job = rows.job_mut(id);
    job.state = match job.state {
        // First the audits that are owed.
        JobState::Open if job.policy.confidence.is_some() => {
            cx.effects.due(cx.now);
            job.state = JobState::Settling(Settling::default());
            return;
        }
        JobState::Settling(_) | JobState::Retrying { .. } => return,
        JobState::Open | JobState::Finished => JobState::Finished,
        JobState::Cancelling { .. } | JobState::Cancelled => JobState::Cancelled,
    };
    job.ended_at = Some(cx.now);
    (job.held_at, job.reusing) = (None, None);
    cx.effects.ended(id);
    if job.state == JobState::Cancelled {
        cx.job_changed(job);
    }
}

/// A unit pauses after a host error or an expiry. The pause doubles with each of its failures,
/// since what broke one machine may break the next.
fn retry_at(unit: &WorkUnit, changed: u16, cx: &mut Context<'_>) -> Timestamp {
    let has_pause = match unit.replica(changed).map(|replica| &replica.state) {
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
    if !has_pause {
        return cx.now;
    }
    let failures = u32::try_from(unit.failed_by(Failure::HostError).count()).unwrap_or(u32::MAX);
    let (base, max) = (cx.settings.backoff_base, cx.settings.backoff_max);
    cx.now.plus(backoff::pause(base, max, failures, cx.rng))
}
