//! Chooses among the released units of a dependent job, which take the place of fresh units.
//!
//! The earliest generation goes first, so that all trajectories end at about the same time. Within
//! it and the next one, a host gets the units whose input it has computed. `LOCALITY.md` explains
//! why this applies only to a unit's first replica.

use crate::base::id::UnitId;
use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::host::Host;
use crate::job::Job;
use crate::store::{Store, StoreError};
use crate::unit::{UnitState, WorkUnit};

/// The number of extra units to read, in case some have limits that the host cannot meet.
const EXTRA_UNITS: usize = 256;

/// Returns up to `limit` released units for a host, best first.
pub(super) fn find(
    store: &dyn Store,
    job: &Job,
    host: &Host,
    limit: usize,
    cx: &mut Context<'_>,
) -> Result<Vec<WorkUnit>, StoreError> {
    let fits = |unit: &WorkUnit| unit.raised_limits().fits(&host.capabilities).is_ok();
    let mut earliest = store.units_released(job.id, limit)?;
    if !earliest.iter().all(fits) {
        earliest = store.units_released(job.id, limit + EXTRA_UNITS)?;
        earliest.retain(fits);
    }
    let Some(first) = earliest.first() else { return Ok(earliest) };
    let next_two = |units| (first.id.index / units + 2) * units;
    let until = job.workflow.generation_units.map_or(u32::MAX, next_two);
    let mut chosen = Vec::new();
    for index in cx.locality.successors(host.id, job.id) {
        if chosen.len() == limit || index >= until {
            break;
        }
        let id = job.id.unit(index);
        match store.unit(id)?.filter(|unit| unit.state == UnitState::Released && fits(unit)) {
            Some(unit) => chosen.push(unit),
            None => cx.locality.forget_successor(host.id, id),
        }
    }
    earliest.retain(|unit| chosen.iter().all(|local| local.id != unit.id));
    chosen.append(&mut earliest);
    chosen.truncate(limit);
    Ok(chosen)
}

/// Opens a released unit that is about to get its first replica. Other units are unchanged.
pub(crate) fn start(rows: &mut Rows, id: UnitId) {
    if rows.unit(id).is_some_and(|unit| unit.state == UnitState::Released) {
        rows.unit_mut(id).state = UnitState::Open;
        let counts = &mut rows.job_mut(id.job).counts;
        counts.waiting -= 1;
        counts.open += 1;
    }
}
