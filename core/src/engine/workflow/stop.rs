//! Stops a job when verified results meet its conditions, and resumes it if they are withdrawn.
//!
//! A stopped job keeps counting its unstarted units as waiting, so that stopping a large search
//! writes no rows for them.

use super::pass::Pass;
use crate::base::id::{JobId, UnitId};
use crate::base::limits::EXPIRE_BATCH;
use crate::engine::state::context::Context;
use crate::engine::unit::advance::{block, restart, skip};
use crate::job::workflow::Scope;
use crate::store::StoreError;
use crate::unit::{Trigger, UnitState, WorkUnit};

/// Stops or resumes a batch of the job's started units. Returns the index at which to continue.
pub(super) fn apply(
    pass: &mut Pass<'_>,
    id: JobId,
    from: u32,
    cx: &mut Context<'_>,
) -> Result<Option<u32>, StoreError> {
    let job = pass.rows.job(id);
    let (is_stopped, is_dependent) = (job.is_stopped(), job.workflow.is_dependent);
    if job.is_cancelled() {
        return Ok(None);
    }
    // A unit that is being rechecked has to end, since others rely on its earlier outcome.
    let is_due = |unit: &WorkUnit| match is_stopped {
        true => {
            unit.state == UnitState::Open && unit.previous().is_none() && unit.trigger().is_none()
        }
        false => !is_dependent && unit.is_skipped(),
    };
    let (units, next) = pass.page(id, from, EXPIRE_BATCH, is_due)?;
    for unit in units {
        pass.rows.load_unit_and_hosts(pass.store, unit)?;
        match (is_stopped, is_dependent) {
            (true, true) => block(&mut pass.rows, unit, cx),
            (true, false) => skip(&mut pass.rows, unit, cx),
            (false, _) => restart(&mut pass.rows, unit, cx),
        }
    }
    if next.is_none() {
        let job = pass.rows.job(id);
        if !is_stopped && is_dependent {
            cx.update(id, Scope::Units { from: 0, until: job.units_total });
        }
        cx.effects.work_ready(id, if is_stopped { 0 } else { job.replicas_left() });
        cx.job_changed(job);
    }
    Ok(next)
}

/// Counts a unit's new outcome towards its job's conditions.
pub(super) fn count(
    pass: &mut Pass<'_>,
    id: UnitId,
    cx: &mut Context<'_>,
) -> Result<(), StoreError> {
    let job = pass.rows.job(id.job);
    let Some(stop) = &job.workflow.stop else { return Ok(()) };
    let output = stop.rule.output.clone().filter(|_| job.workflow.generation_units.is_none());
    let (old, new) = pass.peek(id, |unit, _| {
        let trigger = |unit: &WorkUnit| match unit.has_own_failure() {
            true => Some(Trigger::Failure),
            false => output.filter(|output| unit.wrote(output)).map(|_| Trigger::Hit),
        };
        (unit.and_then(WorkUnit::trigger), unit.and_then(trigger))
    })?;
    if old == new {
        return Ok(());
    }
    pass.rows.load_unit(pass.store, id)?;
    pass.rows.unit_mut(id).edit_dataflow(|it| it.trigger = new);
    let stop = pass.rows.job_mut(id.job).workflow.stop.get_or_insert_default();
    let before = (stop.is_met(), stop.hits > 0);
    for (counter, kind) in [(&mut stop.hits, Trigger::Hit), (&mut stop.failures, Trigger::Failure)]
    {
        *counter = *counter + u32::from(new == Some(kind)) - u32::from(old == Some(kind));
    }
    if before != (stop.is_met(), stop.hits > 0) {
        cx.update(id.job, Scope::ApplyStop(0));
        cx.effects.job_changed(id.job);
    }
    Ok(())
}
