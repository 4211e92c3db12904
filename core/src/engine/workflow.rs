//! Propagates each command's changes to dependent units.
//!
//! One command reads a bounded number of units for this. The remaining updates go to a stored
//! queue, which `Expire` drains. Every update is idempotent. `WORKFLOWS.md` describes the design.

mod changes;
mod deferral;
mod evaluate;
mod pass;
mod reuse;
mod scan;
mod stop;
mod temporary;

use self::pass::Pass;
use crate::base::limits::UPDATE_BATCH;
use crate::engine::state::context::{Change, Context};
use crate::job::workflow::{Scope, Update};
use crate::store::{Store, StoreError, Write};

/// Propagates the changes of a command whose writes have been applied. With `drain_stored`, it also
/// processes the stored queue.
pub(super) fn propagate(
    store: &dyn Store,
    drain_stored: bool,
    cx: &mut Context<'_>,
) -> Result<Vec<Write>, StoreError> {
    let stored = if drain_stored { store.updates(UPDATE_BATCH)? } else { Vec::new() };
    if stored.is_empty() && cx.changes.is_empty() {
        return Ok(Vec::new());
    }
    let mut pass = Pass::new(store, stored)?;
    loop {
        changes::enqueue_all(&mut pass, cx)?;
        let Some(update) = pass.next() else { break };
        let rest = run(&mut pass, update, cx)?;
        cx.changes.extend(rest.map(|scope| Change::Update(Update { scope, ..update })));
    }
    // Ending a cancelled job produces further changes, so repeat until there are none.
    while pass.defer(cx) {
        changes::enqueue_all(&mut pass, cx)?;
    }
    Ok(pass.into_writes())
}

/// Runs an update until it is done or the read budget is spent. Returns the unfinished part.
fn run(
    pass: &mut Pass<'_>,
    update: Update,
    cx: &mut Context<'_>,
) -> Result<Option<Scope>, StoreError> {
    let job = update.job;
    if pass.rows.job(job).deleted_at.is_some() || pass.rows.job(job).workflow.deferral.is_some() {
        return Ok(None);
    }
    Ok(match update.scope {
        Scope::Dependents { .. } => evaluate_dependents(pass, update, cx)?,
        Scope::Units { from, until } => {
            for index in from..until {
                if pass.should_yield(cx) {
                    return Ok(Some(Scope::Units { from: index, until }));
                }
                evaluate::unit(pass, job.unit(index), evaluate::Cause::Sweep, cx)?;
            }
            None
        }
        Scope::RestoreInputs(index) => {
            temporary::restore_inputs(pass, job.unit(index), cx).map(|()| None)?
        }
        Scope::Recompute(index) => {
            temporary::recompute_discarded(pass, job.unit(index), cx).map(|()| None)?
        }
        Scope::Discard(from) => temporary::discard_all(pass, job, from, cx)?.map(Scope::Discard),
        Scope::DiscardInputs { index, nth } => {
            temporary::discard_inputs(pass, job.unit(index), nth)?
                .map(|nth| Scope::DiscardInputs { index, nth })
        }
        Scope::Restore(from) => temporary::restore(pass, job, from, cx)?.map(Scope::Restore),
        Scope::Reuse(from) => reuse::sweep(pass, job, from, cx)?.map(Scope::Reuse),
        Scope::ApplyStop(from) => stop::apply(pass, job, from, cx)?.map(Scope::ApplyStop),
    })
}

/// Runs a [`Scope::Dependents`] update: evaluates one job's units that read a given unit. Returns
/// the unfinished part.
fn evaluate_dependents(
    pass: &mut Pass<'_>,
    update: Update,
    cx: &mut Context<'_>,
) -> Result<Option<Scope>, StoreError> {
    let Scope::Dependents { of: source, is_changed, dependency: first, mut nth } = update.scope
    else {
        return Ok(None);
    };
    let links = pass.links(update.job)?;
    let cause = if is_changed { evaluate::Cause::Changed } else { evaluate::Cause::Confirmed };
    let dependencies = (0_u32..).zip(&links.jobs).skip(first as usize);
    for (dependency, _) in dependencies.filter(|(_, job)| **job == source.job) {
        while let Some(index) = links.dependencies.dependent(dependency as usize, source.index, nth)
        {
            if pass.should_yield(cx) {
                return Ok(Some(Scope::Dependents { of: source, is_changed, dependency, nth }));
            }
            evaluate::unit(pass, update.job.unit(index), cause, cx)?;
            nth += 1;
        }
        nth = 0;
    }
    Ok(None)
}
