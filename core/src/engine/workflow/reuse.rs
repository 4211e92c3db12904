//! Gives units that have not started the results of identical units of earlier jobs.

use super::pass::Pass;
use super::scan::{self, Inputs, Ready};
use crate::base::id::{JobId, UnitId};
use crate::engine::state::context::Context;
use crate::engine::unit::reused;
use crate::store::StoreError;
use crate::unit::UnitState;

/// Looks up results for a job's units, from this one on. Returns the index at which to continue.
pub(super) fn sweep(
    pass: &mut Pass<'_>,
    id: JobId,
    from: u32,
    cx: &mut Context<'_>,
) -> Result<Option<u32>, StoreError> {
    for index in from..pass.rows.job(id).units_total {
        let job = pass.rows.job(id);
        let is_dependent = job.workflow.is_dependent;
        if job.is_cancelled() || job.visible_counts().waiting == 0 {
            break;
        }
        if pass.should_yield(cx) {
            return Ok(Some(index));
        }
        let unit = id.unit(index);
        match pass.peek(unit, |unit, _| unit.map(|unit| unit.state.clone()))? {
            None if !is_dependent => drop(copy(pass, unit, None, cx)?),
            Some(UnitState::Released) => {
                if let Inputs::Ready(ready) = scan::inputs(pass, unit, cx)? {
                    pass.rows.load_unit(pass.store, unit)?;
                    copy(pass, unit, Some(&ready), cx)?;
                }
            }
            Some(_) | None => {}
        }
    }
    let job = pass.rows.job_mut(id);
    job.reuse.is_copying = false;
    cx.effects.work_ready(id, job.replicas_left());
    cx.effects.job_changed(id);
    Ok(None)
}

/// Gives a waiting unit an earlier result, and returns whether there was one. `inputs` are those of
/// a dependent unit, whose row must be loaded if it has one.
pub(super) fn copy(
    pass: &mut Pass<'_>,
    id: UnitId,
    inputs: Option<&Ready>,
    cx: &mut Context<'_>,
) -> Result<bool, StoreError> {
    // A unit that was computed before keeps its replicas, on which credit and evidence depend.
    let was_started = pass.rows.unit(id).is_some_and(|unit| !unit.replicas.is_empty());
    if was_started || pass.rows.job(id.job).reuse.from.is_none() {
        return Ok(false);
    }
    let links = pass.links(id.job)?;
    pass.charge(2);
    let target = (pass.rows.job(id.job), &*links);
    let found =
        pass.finder.find(pass.store, target, id.index, inputs.and_then(Ready::with_paths))?;
    let Ok(mut unit) = found else { return Ok(false) };
    unit.edit_dataflow(|it| it.inputs = inputs.map(Ready::digest));
    reused::insert(&mut pass.rows, unit, cx);
    Ok(true)
}
