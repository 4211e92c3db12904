//! Discards temporary outputs, and recomputes them if they are needed again.

use super::pass::Pass;
use crate::base::id::{JobId, UnitId};
use crate::base::limits::EXPIRE_BATCH;
use crate::engine::ground::context::Context;
use crate::engine::unit::advance::{block, leave};
use crate::engine::unit::settle::release;
use crate::job::workflow::Scope;
use crate::store::StoreError;
use crate::unit::replica::Replica;
use crate::unit::{UnitState, WorkUnit, transition};

/// Discards the temporary outputs of a batch of units, while the job and its readers are complete.
/// Returns where to continue.
pub(super) fn discard(
    pass: &mut Pass<'_>,
    id: JobId,
    from: u32,
    cx: &mut Context<'_>,
) -> Result<Option<u32>, StoreError> {
    for job in pass.rows.job(id).workflow.readers.clone().into_iter().chain([id]) {
        pass.rows.load_job(pass.store, job)?;
        if !pass.rows.job(job).is_complete() {
            return Ok(None);
        }
    }
    let page = pass.store.units(id, from, EXPIRE_BATCH)?;
    pass.charge(page.len());
    let next = page.last().filter(|_| page.len() == EXPIRE_BATCH).map(|unit| unit.id.index + 1);
    for unit in page {
        let unit_id = unit.id;
        pass.rows.add_unit(unit);
        discard_unit(pass, unit_id);
    }
    pass.rows.job_mut(id).workflow.is_discarded = next.is_none();
    cx.effects.changed(id);
    Ok(next)
}

fn discard_unit(pass: &mut Pass<'_>, id: UnitId) {
    // A reused result had the random numbers of another job, so it cannot be recomputed.
    let Some(unit) = pass.rows.unit(id).filter(|unit| unit.reused_from.is_none()) else { return };
    let job = pass.rows.job(id.job);
    let outputs = unit.canonical().into_iter().flat_map(Replica::outputs);
    let names = outputs.map(|output| output.name.clone());
    let names: Vec<String> = names
        .filter(|it| job.is_temporary(id.index, it) && !unit.discarded().contains(it))
        .collect();
    if names.is_empty() {
        return;
    }
    let before = unit.discarded_bytes();
    let unit = pass.rows.unit_mut(id);
    unit.discard(names);
    let freed = unit.discarded_bytes().saturating_sub(before);
    let job = pass.rows.job_mut(id.job);
    job.stored_bytes = job.stored_bytes.saturating_sub(freed);
}

/// Makes a unit that must be computed again wait, if one of its inputs was discarded.
pub(super) fn restore_inputs(
    pass: &mut Pass<'_>,
    id: UnitId,
    cx: &mut Context<'_>,
) -> Result<(), StoreError> {
    let links = pass.links(id.job)?;
    pass.charge(1);
    for input in links.dependencies.predecessors(id.index) {
        let name = &links.dependencies.list()[input.dependency].output;
        let is_gone = |unit: &WorkUnit| unit.discarded().contains(name);
        if pass.peek(links.jobs[input.dependency].unit(input.unit), |unit, _| {
            unit.is_some_and(is_gone)
        })? {
            pass.rows.find_unit_and_hosts(pass.store, id)?;
            let is_started =
                |unit: &WorkUnit| matches!(unit.state, UnitState::Open | UnitState::Done { .. });
            if pass.rows.unit(id).is_some_and(is_started) {
                recompute(pass, id, cx);
            }
            break;
        }
    }
    Ok(())
}

/// Computes a done unit again whose outputs were discarded.
pub(super) fn recompute_discarded(
    pass: &mut Pass<'_>,
    id: UnitId,
    cx: &mut Context<'_>,
) -> Result<(), StoreError> {
    pass.charge(1);
    pass.rows.find_unit_and_hosts(pass.store, id)?;
    let is_due = |unit: &WorkUnit| {
        matches!(unit.state, UnitState::Done { .. }) && !unit.discarded().is_empty()
    };
    if pass.rows.unit(id).is_some_and(is_due) {
        recompute(pass, id, cx);
    }
    Ok(())
}

/// Starts a unit anew with the same inputs. Its dependents keep their results, unless the new one
/// differs.
fn recompute(pass: &mut Pass<'_>, id: UnitId, cx: &mut Context<'_>) {
    if pass.rows.job(id.job).is_taken_back() {
        return;
    }
    pass.rows.unit_mut(id).keep_result();
    if pass.rows.job(id.job).workflow.is_dependent {
        block(&mut pass.rows, id, cx);
        return cx.update(id.job, Scope::Units { from: id.index, until: id.index + 1 });
    }
    leave(&mut pass.rows, id);
    let aborted = transition::retry(pass.rows.unit_mut(id), cx.now);
    release(&mut pass.rows, id, &aborted, cx);
    cx.effects.work_ready(id.job, 1);
    cx.effects.changed(id.job);
}
