//! Queues done units whose outputs the coordinator has lost. `work/repair.rs` leases them.

use crate::api::reply::Reply;
use crate::base::id::UnitId;
use crate::base::limits::REPAIR_BATCH;
use crate::engine::state::context::{Context, Decision};
use crate::engine::work::repair::is_repairable;
use crate::job::workflow::Scope;
use crate::store::{Store, StoreError};

#[derive(Default)]
pub(crate) struct Loaded {
    units: Vec<UnitId>,
    /// The subset of `units` that read other units.
    dependent: Vec<UnitId>,
}

pub(crate) fn load(store: &dyn Store, units: &[UnitId]) -> Result<Loaded, StoreError> {
    let mut loaded = Loaded::default();
    for id in units.iter().take(REPAIR_BATCH) {
        let (Some(job), Some(unit)) = (store.job(id.job)?, store.unit(*id)?) else { continue };
        if is_repairable(&unit, &job) {
            loaded.units.push(*id);
            loaded.dependent.extend(job.workflow.is_dependent.then_some(*id));
        }
    }
    Ok(loaded)
}

pub(crate) fn decide(loaded: Loaded, cx: &mut Context<'_>) -> Decision {
    loaded.units.iter().for_each(|unit| cx.effects.work_ready(unit.job, 1));
    loaded.dependent.iter().for_each(|unit| cx.update(unit.job, Scope::RestoreInputs(unit.index)));
    *cx.repairs = loaded.units.into_iter().collect();
    Decision::reply_only(Reply::Noted) // `Noted`: plain acknowledgement
}
