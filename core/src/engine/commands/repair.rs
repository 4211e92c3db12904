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
    /// Reused units whose origin no longer keeps the outputs, and so does not repair them.
    orphans: Vec<UnitId>,
}

pub(crate) fn load(store: &dyn Store, units: &[UnitId]) -> Result<Loaded, StoreError> {
    let mut loaded = Loaded::default();
    for id in units.iter().take(REPAIR_BATCH) {
        let (Some(job), Some(unit)) = (store.job(id.job)?, store.unit(*id)?) else { continue };
        if is_repairable(&unit, &job) {
            loaded.units.push(*id);
            loaded.dependent.extend(job.workflow.is_dependent.then_some(*id));
        } else if let Some(origin) = unit.reused_from.filter(|_| job.policy.confidence.is_none()) {
            let is_kept = store.job(origin.job)?.is_some_and(|job| job.deleted_at.is_none())
                && store.unit(origin)?.is_some_and(|unit| unit.discarded().is_empty());
            loaded.orphans.extend((!is_kept).then_some(*id));
        }
    }
    Ok(loaded)
}

pub(crate) fn decide(loaded: Loaded, cx: &mut Context<'_>) -> Decision {
    loaded.units.iter().for_each(|unit| cx.effects.work_ready(unit.job, 1));
    loaded.dependent.iter().for_each(|unit| cx.update(unit.job, Scope::RestoreInputs(unit.index)));
    loaded.orphans.iter().for_each(|unit| cx.update(unit.job, Scope::Recompute(unit.index)));
    *cx.repairs = loaded.units.into_iter().collect();
    Decision::reply_only(Reply::ACK)
}
