//! Queues done units whose outputs the coordinator has lost. `work/repair.rs` hands them out.

use crate::api::reply::Reply;
use crate::base::id::UnitId;
use crate::base::limits::REPAIR_BATCH;
use crate::engine::ground::context::{Context, Decision};
use crate::engine::work::repair::is_repairable;
use crate::job::workflow::Scope;
use crate::store::{Store, StoreError};

#[derive(Default)]
pub(in crate::engine) struct Loaded {
    units: Vec<UnitId>,
    /// Those of them that read other units.
    dependent: Vec<UnitId>,
}

pub(in crate::engine) fn load(store: &dyn Store, units: &[UnitId]) -> Result<Loaded, StoreError> {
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

pub(in crate::engine) fn decide(loaded: Loaded, cx: &mut Context<'_>) -> Decision {
    loaded.units.iter().for_each(|unit| cx.effects.work_ready(unit.job, 1));
    loaded.dependent.iter().for_each(|unit| cx.update(unit.job, Scope::RestoreInputs(unit.index)));
    *cx.repairs = loaded.units.into_iter().collect();
    Decision { reply: Reply::Noted, writes: Vec::new() }
}
