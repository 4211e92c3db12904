//! Queues done units whose outputs the coordinator has lost. `work/repair.rs` hands them out.

use crate::api::reply::Reply;
use crate::base::id::UnitId;
use crate::base::limits::REPAIR_BATCH;
use crate::engine::ground::context::{Context, Decision};
use crate::engine::work::repair::is_repairable;
use crate::store::{Store, StoreError};

pub(in crate::engine) fn load(
    store: &dyn Store,
    units: &[UnitId],
) -> Result<Vec<UnitId>, StoreError> {
    let mut repairable = Vec::new();
    for id in units.iter().take(REPAIR_BATCH) {
        let (Some(job), Some(unit)) = (store.job(id.job)?, store.unit(*id)?) else { continue };
        repairable.extend(is_repairable(&unit, &job).then_some(*id));
    }
    Ok(repairable)
}

pub(in crate::engine) fn decide(units: Vec<UnitId>, cx: &mut Context<'_>) -> Decision {
    units.iter().for_each(|unit| cx.effects.work_ready(unit.job, 1));
    *cx.repairs = units.into_iter().collect();
    Decision { reply: Reply::Noted, writes: Vec::new() }
}
