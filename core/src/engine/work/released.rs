//! Chooses among the released units of a dependent job, which take the place of fresh units.
//!
//! The earliest generation goes first, so that all trajectories end at about the same time. Within
//! it and the next one, a host gets the units whose input it has computed. `LOCALITY.md` explains
//! why this applies only to a unit's first replica.

use crate::base::id::UnitId;
use crate::engine::ground::context::Context;
use crate::engine::ground::rows::Rows;
use crate::host::Host;
use crate::job::Job;
use crate::store::{Store, StoreError};
use crate::unit::{UnitState, WorkUnit};

/// Units beyond the wanted ones that are read, in case some have limits that the host cannot meet.
const SPARE: usize = 256;

/// At most `wanted` released units for a host, best first.
pub(super) fn find(
    store: &dyn Store,
    job: &Job,
    (host, wanted): (&Host, usize),
    cx: &mut Context<'_>,
) -> Result<Vec<WorkUnit>, StoreError> {
    let fits = |unit: &WorkUnit| unit.raised_limits().fits(&host.capabilities).is_ok();
    let mut earliest = store.units_released(job.id, wanted)?;
    if !earliest.iter().all(fits) {
        earliest = store.units_released(job.id, wanted + SPARE)?;
        earliest.retain(fits);
    }
    let Some(first) = earliest.first() else { return Ok(earliest) };
    let until = job
        .workflow
        .generation_units
        .map_or(u32::MAX, |units| (first.id.index / units + 2) * units);
    let mut found = Vec::new();
    for index in cx.locality.successors(host.id, job.id) {
        if found.len() == wanted || index >= until {
            break;
        }
        let id = job.id.unit(index);
        match store.unit(id)?.filter(|unit| unit.state == UnitState::Released && fits(unit)) {
            Some(unit) => found.push(unit),
            None => cx.locality.forget_successor(host.id, id),
        }
    }
    earliest.retain(|unit| found.iter().all(|local| local.id != unit.id));
    found.append(&mut earliest);
    found.truncate(wanted);
    Ok(found)
}

/// Opens a unit that is about to get a replica, if it is its first one.
pub(in crate::engine) fn begin(rows: &mut Rows, id: UnitId) {
    if rows.unit(id).is_some_and(|unit| unit.state == UnitState::Released) {
        rows.unit_mut(id).state = UnitState::Open;
        let counts = &mut rows.job_mut(id.job).counts;
        counts.waiting -= 1;
        counts.open += 1;
    }
}
