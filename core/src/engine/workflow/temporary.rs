//! Discards temporary outputs, and recomputes them if they are needed again.

use super::pass::Pass;
use crate::base::id::{JobId, UnitId};
use crate::base::limits::EXPIRE_BATCH;
use crate::engine::state::context::Context;
use crate::engine::unit::advance::restore as restore_unit;
use crate::job::Job;
use crate::job::manifest::output_pattern::matches;
use crate::job::manifest::parameters::replace;
use crate::job::workflow::Links;
use crate::store::StoreError;
use crate::unit::replica::Replica;
use crate::unit::{UnitState, WorkUnit};

/// An output that more units read is kept until their whole job is complete, so that each reader
/// need not check all others.
const READERS_CHECKED_MAX: u32 = 1_000;

/// Discards the temporary outputs of a batch of units, if the job and its readers are complete.
/// Returns the index at which to continue.
pub(super) fn discard_all(
    pass: &mut Pass<'_>,
    id: JobId,
    from: u32,
    cx: &mut Context<'_>,
) -> Result<Option<u32>, StoreError> {
    for job in pass.rows.job(id).workflow.readers.clone().into_iter().chain([id]) {
        pass.rows.load_job(pass.store, job)?;
        if !pass.rows.job(job).is_complete() && !pass.rows.job(job).workflow.is_stale {
            return Ok(None);
        }
    }
    let (units, next) = pass.page(id, from, EXPIRE_BATCH, |unit| unit.canonical().is_some())?;
    for unit in units {
        let names = temporary_outputs(pass, unit)?;
        discard(pass, unit, names)?;
    }
    pass.rows.job_mut(id).workflow.is_discarded = next.is_none();
    cx.effects.job_changed(id);
    Ok(next)
}

/// Discards the temporary inputs of a unit that is done, from its `nth` predecessor on. Returns the
/// position at which to continue.
pub(super) fn discard_inputs(
    pass: &mut Pass<'_>,
    id: UnitId,
    nth: u32,
) -> Result<Option<u32>, StoreError> {
    let links = pass.links(id.job)?;
    for (position, input) in (nth..).zip(links.dependencies.predecessors_from(id.index, nth)) {
        if pass.is_spent() {
            return Ok(Some(position));
        }
        let source = links.jobs[input.dependency].unit(input.unit);
        if is_last_generation(pass.rows.job(source.job), source.index) {
            continue;
        }
        let mut names = temporary_outputs(pass, source)?;
        if !names.is_empty() && retain_unneeded(pass, source, &mut names)? {
            discard(pass, source, names)?;
        }
    }
    Ok(None)
}

/// The last generation's outputs stay until [`discard_all`]. Without them, an edit of their reader
/// would recompute the whole trajectory.
fn is_last_generation(job: &Job, index: u32) -> bool {
    job.workflow.generation_units.is_some_and(|units| job.units_total - index <= units)
}

/// The names of a done unit's temporary outputs that still exist.
fn temporary_outputs(pass: &mut Pass<'_>, id: UnitId) -> Result<Vec<String>, StoreError> {
    let job = pass.rows.job(id.job);
    if id.index >= job.workflow.temporary_until {
        return Ok(Vec::new());
    }
    // The last unit of a trajectory that has stopped stands in for the last generation.
    let successor = job.workflow.convergence().and(job.workflow.generation_units);
    let successor = successor.map(|units| id.index + units).filter(|it| *it < job.units_total);
    if let Some(index) = successor
        && !pass.peek(id.job.unit(index), |unit, _| unit.is_some_and(is_done))?
    {
        return Ok(Vec::new());
    }
    let links = pass.store.links(id.job)?;
    pass.peek(id, |unit, rows| {
        let is_temporary = rows.job(id.job).workflow.temporary_outputs(links.as_deref(), id.index);
        let Some(unit) = unit.filter(|unit| is_done(unit)) else { return Vec::new() };
        let names = unit.canonical().into_iter().flat_map(Replica::outputs).map(|it| &it.name);
        names.filter(|it| is_temporary(it) && !unit.discarded().contains(it)).cloned().collect()
    })
}

fn is_done(unit: &WorkUnit) -> bool {
    matches!(unit.state, UnitState::Done { .. })
}

/// Removes from `names` the outputs of a unit that a reader still needs. Returns whether any reader
/// has finished with the unit. Cancelled jobs do not count; if retried, they have it recomputed.
fn retain_unneeded(
    pass: &mut Pass<'_>,
    id: UnitId,
    names: &mut Vec<String>,
) -> Result<bool, StoreError> {
    let state = &pass.rows.job(id.job).workflow;
    let readers = state.generation_units.map(|_| id.job).into_iter().chain(state.readers.clone());
    let mut is_read = false;
    for reader in readers {
        pass.rows.load_job(pass.store, reader)?;
        let job = pass.rows.job(reader);
        if job.workflow.deferral.is_some() && !job.is_ended() {
            return Ok(false);
        }
        if job.workflow.deferral.is_some() || job.is_cancelled() {
            continue;
        }
        let links = pass.links(reader)?;
        for (number, dependency) in links.dependencies.list().iter().enumerate() {
            if links.jobs[number] != id.job || dependency.is_control {
                continue;
            }
            let pattern = replace(&dependency.output, |_| Some("*"));
            let is_wanted = |name: &String| *name == dependency.output || matches(&pattern, name);
            if !names.iter().any(is_wanted) || links.dependencies.fan_out(number, id.index) == 0 {
                continue;
            }
            match have_read(pass, (reader, &links), number, id.index)? {
                true => is_read = true,
                false => names.retain(|name| !is_wanted(name)),
            }
        }
    }
    Ok(is_read)
}

/// Whether all units of a job that read the unit `index` through a dependency are done or skipped.
fn have_read(
    pass: &mut Pass<'_>,
    (job, links): (JobId, &Links),
    dependency: usize,
    index: u32,
) -> Result<bool, StoreError> {
    let count = links.dependencies.fan_out(dependency, index);
    if count > READERS_CHECKED_MAX {
        return Ok(pass.rows.job(job).is_complete());
    }
    // The last readers start last, so they are the most likely to end the search.
    for nth in (0..count).rev() {
        let Some(reader) = links.dependencies.dependent(dependency, index, nth) else { continue };
        let has_ended = |unit: &WorkUnit| is_done(unit) || unit.is_skipped();
        if !pass.peek(job.unit(reader), |unit, _| unit.is_some_and(has_ended))? {
            return Ok(false);
        }
    }
    Ok(true)
}

fn discard(pass: &mut Pass<'_>, id: UnitId, names: Vec<String>) -> Result<(), StoreError> {
    if names.is_empty() {
        return Ok(());
    }
    pass.rows.load_unit(pass.store, id)?;
    let unit = pass.rows.unit_mut(id);
    let bytes_before = unit.discarded_bytes();
    unit.discard(names);
    let freed = unit.discarded_bytes().saturating_sub(bytes_before);
    let job = pass.rows.job_mut(id.job);
    job.stored_bytes = job.stored_bytes.saturating_sub(freed);
    Ok(())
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
        let wanted = links.dependencies.wanted(input);
        let is_discarded = |unit: &WorkUnit| unit.discarded().iter().any(|it| wanted.matches(it));
        let predecessor = links.jobs[input.dependency].unit(input.unit);
        if pass.peek(predecessor, |unit, _| unit.is_some_and(is_discarded))? {
            pass.rows.load_unit_and_hosts(pass.store, id)?;
            if pass.rows.unit(id).is_some_and(|it| it.state == UnitState::Open || is_done(it)) {
                restore_unit(&mut pass.rows, id, cx);
            }
            break;
        }
    }
    Ok(())
}

/// Recomputes a done unit whose outputs were discarded, or whose reused outputs were lost.
pub(super) fn recompute_discarded(
    pass: &mut Pass<'_>,
    id: UnitId,
    cx: &mut Context<'_>,
) -> Result<(), StoreError> {
    pass.charge(1);
    pass.rows.load_unit_and_hosts(pass.store, id)?;
    let may_lack_outputs = |it: &WorkUnit| !it.discarded().is_empty() || it.reused_from.is_some();
    if pass.rows.unit(id).is_some_and(|unit| is_done(unit) && may_lack_outputs(unit)) {
        restore_unit(&mut pass.rows, id, cx);
    }
    Ok(())
}

/// Recomputes a batch of the units whose discarded outputs are no longer temporary. Returns the
/// index at which to continue.
pub(super) fn restore(
    pass: &mut Pass<'_>,
    id: JobId,
    from: u32,
    cx: &mut Context<'_>,
) -> Result<Option<u32>, StoreError> {
    let (state, links) = (pass.rows.job(id).workflow.clone(), pass.store.links(id)?);
    let (units, next) = pass.page(id, from, EXPIRE_BATCH, |unit| {
        let is_temporary = state.temporary_outputs(links.as_deref(), unit.id.index);
        !unit.discarded().iter().all(|name| is_temporary(name))
    })?;
    units.into_iter().try_for_each(|unit| recompute_discarded(pass, unit, cx))?;
    Ok(next)
}
