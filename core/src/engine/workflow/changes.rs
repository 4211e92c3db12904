//! Turns the changes that commands note into updates of the units that they affect.

use super::pass::Pass;
use super::{deferral, stop};
use crate::base::id::{JobId, UnitId};
use crate::engine::state::context::{Change, Context};
use crate::job::withdrawal::WithdrawalCause;
use crate::job::workflow::{Scope, Update};
use crate::store::StoreError;
use crate::unit::UnitState;

/// Queues the updates that the noted changes require, until no change is left.
pub(super) fn enqueue_all(pass: &mut Pass<'_>, cx: &mut Context<'_>) -> Result<(), StoreError> {
    while !cx.changes.is_empty() {
        for change in std::mem::take(&mut cx.changes) {
            match change {
                Change::Update(update) => pass.push(update)?,
                Change::Unit { id, is_changed } => unit_changed(pass, id, is_changed, cx)?,
                Change::Job(id) => notify_readers(pass, id, None, cx)?,
            }
        }
    }
    Ok(())
}

fn unit_changed(
    pass: &mut Pass<'_>,
    id: UnitId,
    is_changed: bool,
    cx: &mut Context<'_>,
) -> Result<(), StoreError> {
    pass.touch(id.job)?;
    stop::count(pass, id, cx)?;
    let job = pass.rows.job(id.job);
    let (units_total, state) = (job.units_total, &job.workflow);
    let generation_units = state.generation_units;
    let converges = state.convergence().is_some() && !state.readers.is_empty();
    if state.reads_temporary && state.deferral.is_none() && state.is_dependent {
        let scope = Scope::DiscardInputs { index: id.index, nth: 0 };
        if pass.peek(id, |unit, _| unit.is_some_and(|it| it.canonical().is_some()))? {
            pass.push(Update { job: id.job, scope })?;
        }
    }
    notify_readers(pass, id.job, Some((id, is_changed)), cx)?;
    let Some(units) = generation_units else { return Ok(()) };
    notify(pass, id.job, Some((id, is_changed)))?;
    // The unit may stand in for the end of its trajectory.
    let end = id.job.unit(units_total - units + id.index % units);
    let stopped_here = UnitState::Skipped { last: Some(id.index) };
    if converges && pass.peek(end, |unit, _| unit.is_some_and(|it| it.state == stopped_here))? {
        notify_readers(pass, id.job, Some((end, is_changed)), cx)?;
    }
    Ok(())
}

/// Notifies the jobs that read `source` of a change of one unit, or of the whole job.
fn notify_readers(
    pass: &mut Pass<'_>,
    source: JobId,
    unit: Option<(UnitId, bool)>,
    cx: &mut Context<'_>,
) -> Result<(), StoreError> {
    pass.rows.load_job(pass.store, source)?;
    for reader in pass.rows.job(source).workflow.readers.clone() {
        pass.rows.load_job(pass.store, reader)?;
        if pass.rows.job(reader).workflow.deferral.is_none() {
            notify(pass, reader, unit)?;
        } else if unit.is_none_or(|(_, is_changed)| is_changed) {
            deferral::on_change(pass, reader, source, cx)?;
        }
    }
    Ok(())
}

fn notify(pass: &mut Pass<'_>, job: JobId, unit: Option<(UnitId, bool)>) -> Result<(), StoreError> {
    let reader = pass.rows.job(job);
    // Only blocked, failed and irreproducible units wait for a confirmation.
    let is_settled = reader.is_complete()
        && reader.counts.waiting == 0
        && !reader.withdrawals.contains(WithdrawalCause::Irreproducible);
    let scope = match unit {
        Some((_, false)) if is_settled => return Ok(()),
        // A cancelled job is evaluated in full if it is retried.
        None if reader.is_cancelled() => return Ok(()),
        Some((of, is_changed)) => Scope::Dependents { of, is_changed, dependency: 0, nth: 0 },
        None => Scope::Units { from: 0, until: reader.units_total },
    };
    pass.push(Update { job, scope })
}
