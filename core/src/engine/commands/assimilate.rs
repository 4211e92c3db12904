//! Marks validated units as done, once their job has their outputs.

use crate::api::reply::{Assimilated, Reply};
use crate::base::id::UnitId;
use crate::base::limits::BATCH_MAX;
use crate::engine::state::check;
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::rows::Rows;
use crate::engine::unit::advance::end_job_if_last;
use crate::engine::unit::reused::count_result;
use crate::store::{Store, StoreError};
use crate::unit::UnitState;
use crate::unit::replica::Replica;

pub(crate) fn load(store: &dyn Store, units: &[UnitId]) -> Result<Rows, StoreError> {
    let mut rows = Rows::default();
    units.iter().take(BATCH_MAX).try_for_each(|unit| rows.load_unit(store, *unit))?;
    Ok(rows)
}

pub(crate) fn decide(mut rows: Rows, units: &[UnitId], cx: &mut Context<'_>) -> Decision {
    if let Err(refusal) = check::batch("units", units.len()) {
        return Decision::refuse(refusal);
    }
    let assimilated = units.iter().map(|unit| assimilate_unit(&mut rows, *unit, cx)).collect();
    Decision { reply: Reply::Assimilated(assimilated), writes: rows.into_writes() }
}

fn assimilate_unit(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) -> Assimilated {
    let canonical = match rows.unit(id).map(|unit| &unit.state) {
        Some(UnitState::Validated { canonical }) => *canonical,
        Some(UnitState::Done { .. }) => return Assimilated::AlreadyDone,
        Some(
            UnitState::Blocked
            | UnitState::Released
            | UnitState::Open
            | UnitState::Failed { .. }
            | UnitState::Cancelled
            | UnitState::Skipped { .. },
        )
        | None => return Assimilated::NotValidated(id),
    };
    let unit = rows.unit_mut(id);
    unit.state = UnitState::Done { canonical };
    unit.drop_inline_outputs();
    let is_changed =
        unit.previous().and_then(Replica::class) != unit.canonical().and_then(Replica::class);
    let restored_bytes = if unit.discarded().is_empty() { 0 } else { unit.discarded_bytes() };
    unit.forget_previous_result();
    unit.edit_dataflow(|it| it.discarded = Vec::new());
    let (unit, job) = rows.unit_and_job_mut(id);
    count_result(job, unit);
    job.counts.validated -= 1;
    job.counts.done += 1;
    job.stored_bytes = job.stored_bytes.saturating_add(restored_bytes);
    job.workflow.is_discarded = false;
    cx.unit_changed(job, id.index, is_changed);
    end_job_if_last(rows, id.job, cx);
    Assimilated::Done
}
