//! Discards temporary outputs, and recomputes them if they are needed again.

use super::pass::Pass;
use crate::base::id::{JobId, UnitId};
use crate::base::limits::EXPIRE_BATCH;
use crate::engine::state::context::Context;
use crate::engine::unit::advance::{block, count_as_open};
use crate::engine::unit::settle::abort_leases;
use crate::job::workflow::Scope;
use crate::store::StoreError;
use crate::unit::replica::Replica;
use crate::unit::{UnitState, WorkUnit, transition};

/// Discards the temporary outputs of a batch of units, if the job and its readers are complete.
/// Returns the index at which to continue.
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
    cx.effects.job_changed(id);
    Ok(next)
}

fn discard_unit(pass: &mut Pass<'_>, id: UnitId) {
    // A reused result was computed with another job's random numbers, so it cannot be recomputed.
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
    let bytes_before = unit.discarded_bytes();
    let unit = pass.rows.unit_mut(id);
    unit.discard(names);
    let freed = unit.discarded_bytes().saturating_sub(bytes_before);
    let job = pass.rows.job_mut(id.job);
    job.stored_bytes = job.stored_bytes.saturating_sub(freed);
}

/// Blocks a unit that must be recomputed, if one of its inputs was discarded.
pub(super) fn restore_inputs(
    pass: &mut Pass<'_>,
    id: UnitId,
    cx: &mut Context<'_>,
) -> Result<(), StoreError> {
    let links = pass.links(id.job)?;
    pass.charge(1);
    for input in links.dependencies.predecessors(id.index) {
        let name = &links.dependencies.list()[input.dependency].output;
        let is_discarded = |unit: &WorkUnit| unit.discarded().contains(name);
        let predecessor = links.jobs[input.dependency].unit(input.unit);
        if pass.peek(predecessor, |unit, _| unit.is_some_and(is_discarded))? {
            pass.rows.load_unit_and_hosts(pass.store, id)?;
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

/// Recomputes a done unit whose outputs were discarded.
pub(super) fn recompute_discarded(
    pass: &mut Pass<'_>,
    id: UnitId,
    cx: &mut Context<'_>,
) -> Result<(), StoreError> {
    pass.charge(1);
    pass.rows.load_unit_and_hosts(pass.store, id)?;
    let is_due = |unit: &WorkUnit| {
        matches!(unit.state, UnitState::Done { .. }) && !unit.discarded().is_empty()
    };
    if pass.rows.unit(id).is_some_and(is_due) {
        recompute(pass, id, cx);
    }
    Ok(())
}

/// Restarts a unit with the same inputs. Its dependents keep their results, unless its own changes.
fn recompute(pass: &mut Pass<'_>, id: UnitId, cx: &mut Context<'_>) {
    if pass.rows.job(id.job).is_cancelled() {
        return;
    }
    pass.rows.unit_mut(id).save_previous_result();
    if pass.rows.job(id.job).workflow.is_dependent {
        block(&mut pass.rows, id, cx);
        return cx.update(id.job, Scope::Units { from: id.index, until: id.index + 1 });
    }
    count_as_open(&mut pass.rows, id);
    let aborted = transition::retry(pass.rows.unit_mut(id), cx.now);
    abort_leases(&mut pass.rows, id, &aborted, cx);
    cx.effects.work_ready(id.job, 1);
    cx.effects.job_changed(id.job);
}
