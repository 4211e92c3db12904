//! Releases, fails, skips or retracts one dependent unit, according to its predecessors.

use super::pass::Pass;
use super::reuse;
use super::scan::{self, Inputs, Ready};
use crate::base::id::UnitId;
use crate::engine::state::context::Context;
use crate::engine::unit::advance::{
    abandon_restoration, block, end_unstarted, restart, restore_again,
};
use crate::job::JobState;
use crate::job::withdrawal::WithdrawalCause;
use crate::job::workflow::Scope;
use crate::store::StoreError;
use crate::unit::supply::{cancelled_message, irreproducible_message};
use crate::unit::{FailReason, Restoration, UnitState, WorkUnit};

/// The reason why a unit is evaluated.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Cause {
    /// A predecessor has a new result, or has lost its result.
    Changed,
    /// A predecessor was reopened, and has its earlier result again.
    Confirmed,
    /// The unit's job, or a job that it reads, has changed as a whole.
    Sweep,
}

pub(super) fn unit(
    pass: &mut Pass<'_>,
    id: UnitId,
    cause: Cause,
    cx: &mut Context<'_>,
) -> Result<(), StoreError> {
    pass.charge(1);
    pass.rows.load_unit(pass.store, id)?;
    let job = pass.rows.job(id.job);
    let (may_release, is_stopped) = (job.may_release(), job.is_stopped());
    let state = pass.rows.unit(id).map_or(UnitState::Blocked, |unit| unit.state.clone());
    let recorded_inputs = pass.rows.unit(id).and_then(WorkUnit::inputs);
    if cause != Cause::Changed && has_regained_inputs(pass, id, cx)? {
        pass.rows.load_unit_and_hosts(pass.store, id)?;
        restore_again(&mut pass.rows, id, cx);
        return Ok(());
    }
    let is_unaffected = match state {
        UnitState::Cancelled => true,
        UnitState::Blocked => {
            (!may_release || is_stopped)
                && pass.rows.unit(id).and_then(WorkUnit::previous).is_none()
        }
        UnitState::Skipped { .. } => cause == Cause::Confirmed,
        UnitState::Released
        | UnitState::Open
        | UnitState::Validated { .. }
        | UnitState::Done { .. }
        | UnitState::Failed { .. } => cause == Cause::Confirmed && recorded_inputs.is_some(),
    };
    if is_unaffected {
        return Ok(());
    }
    match scan::inputs(pass, id, cx)? {
        Inputs::Pending { has_result } => {
            let needs_inputs = matches!(state, UnitState::Released | UnitState::Open);
            let was_missing = matches!(
                state,
                UnitState::Failed { reason: FailReason::Input { .. } } | UnitState::Skipped { .. }
            );
            if cause == Cause::Changed || was_missing || (needs_inputs && !has_result) {
                retract(pass, id, cx)?;
            }
        }
        // Cancelling a job destroys no result that was computed from it.
        Inputs::Missing(_) if cause == Cause::Sweep && matches!(state, UnitState::Done { .. }) => {}
        Inputs::Missing(message) => fail(pass, id, message, cx)?,
        Inputs::Skipped(last) => end(pass, id, UnitState::Skipped { last }, cx)?,
        Inputs::Ready(ready) if recorded_inputs == Some(ready.digest()) => {}
        Inputs::Ready(ready) => {
            if state != UnitState::Blocked {
                retract(pass, id, cx)?;
            }
            if may_release {
                release(pass, id, *ready, cx)?;
            }
        }
    }
    Ok(())
}

/// Whether the unit could not be restored for lack of an input, which can be had again.
fn has_regained_inputs(
    pass: &mut Pass<'_>,
    id: UnitId,
    cx: &mut Context<'_>,
) -> Result<bool, StoreError> {
    let unit = pass.rows.unit(id).filter(|it| it.restoration() == Some(Restoration::LacksInput));
    let Some(recorded) = unit.and_then(WorkUnit::inputs) else { return Ok(false) };
    Ok(matches!(
        scan::inputs(pass, id, cx)?,
        Inputs::Ready(ready) if ready.irreproducible.is_none() && ready.digest() == recorded
    ))
}

/// Discards the unit's results and running replicas, and notifies its dependents.
fn retract(pass: &mut Pass<'_>, id: UnitId, cx: &mut Context<'_>) -> Result<(), StoreError> {
    let Some(unit) = pass.rows.unit(id) else { return Ok(()) };
    if unit.state == UnitState::Blocked && unit.previous().is_none() {
        return Ok(());
    }
    let had_ended = !unit.replicas.is_empty()
        || matches!(unit.state, UnitState::Failed { .. } | UnitState::Skipped { .. });
    let was_reused = unit.reused_from.is_some();
    let result = unit.result().map(|replica| replica.number);
    pass.rows.load_unit_and_hosts(pass.store, id)?;
    block(&mut pass.rows, id, cx);
    if result.is_some() {
        pass.rows.job_mut(id.job).withdrawals.insert(WithdrawalCause::Inputs);
    }
    let unit = pass.rows.unit_mut(id);
    unit.forget_previous_result();
    // The withdrawn result can be fetched until the unit ends again.
    unit.drop_inline(result);
    if was_reused {
        unit.forget_reused();
        unit.state = UnitState::Blocked;
        pass.rows.job_mut(id.job).reused -= 1;
    }
    if had_ended {
        cx.unit_changed(pass.rows.job(id.job), id.index, true);
    }
    Ok(())
}

fn fail(
    pass: &mut Pass<'_>,
    id: UnitId,
    message: String,
    cx: &mut Context<'_>,
) -> Result<(), StoreError> {
    end(pass, id, UnitState::Failed { reason: FailReason::Input { message } }, cx)
}

/// Ends a unit that cannot run, or need not.
fn end(
    pass: &mut Pass<'_>,
    id: UnitId,
    state: UnitState,
    cx: &mut Context<'_>,
) -> Result<(), StoreError> {
    if pass.rows.unit(id).is_some_and(|unit| unit.state == state) {
        return Ok(());
    }
    retract(pass, id, cx)?;
    if pass.rows.job(id.job).may_release() {
        end_unstarted(&mut pass.rows, id, state, cx);
    }
    Ok(())
}

/// Gives a blocked unit an earlier result, or else offers it to hosts. Its discarded inputs must
/// then be recomputed first.
fn release(
    pass: &mut Pass<'_>,
    id: UnitId,
    ready: Ready,
    cx: &mut Context<'_>,
) -> Result<(), StoreError> {
    if pass.rows.unit(id).is_some_and(|unit| unit.restores_other_inputs(ready.digest())) {
        retract(pass, id, cx)?;
    }
    if reuse::copy(pass, id, Some(&ready), cx)? {
        return Ok(());
    }
    let is_cancelled = |it: &&UnitId| pass.rows.job(it.job).state == JobState::Cancelled;
    if let Some(predecessor) = ready.discarded.iter().find(is_cancelled) {
        return fail(pass, id, cancelled_message(*predecessor), cx);
    }
    if let Some(predecessor) = ready.irreproducible {
        return lack_input(pass, id, predecessor, cx);
    }
    if !ready.discarded.is_empty() {
        ready.discarded.iter().for_each(|it| cx.update(it.job, Scope::Recompute(it.index)));
        return Ok(());
    }
    pass.rows.create_unit(WorkUnit::new(id));
    let unit = pass.rows.unit_mut(id);
    unit.state = UnitState::Released;
    unit.edit_dataflow(|it| it.inputs = Some(ready.digest()));
    // Others rely on a unit that is recomputed, so no stop or quota may hold it back.
    if unit.previous().is_some() {
        restart(&mut pass.rows, id, cx);
    }
    ready.largest_hosts.into_iter().for_each(|host| cx.locality.record_successor(host, id));
    cx.effects.work_ready(id.job, 1);
    Ok(())
}

/// Ends a unit that needs an output which cannot be restored. If it was only being restored itself,
/// it keeps its result.
fn lack_input(
    pass: &mut Pass<'_>,
    id: UnitId,
    predecessor: UnitId,
    cx: &mut Context<'_>,
) -> Result<(), StoreError> {
    if pass.rows.unit(id).is_some_and(WorkUnit::is_restoring) {
        pass.rows.load_unit_and_hosts(pass.store, id)?;
        if abandon_restoration(&mut pass.rows, id, cx) {
            pass.rows
                .unit_mut(id)
                .edit_dataflow(|it| it.restoration = Some(Restoration::LacksInput));
            return Ok(());
        }
    }
    fail(pass, id, irreproducible_message(predecessor), cx)
}
