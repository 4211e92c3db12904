//! Brings dependent units into line with their predecessors, after every command.
//!
//! One command reads a bounded number of units for this. What is left goes to a stored queue, which
//! `Expire` works off. Every update is idempotent. `WORKFLOWS.md` describes the design.

mod evaluate;
mod pass;
mod scan;
mod temporary;

use self::pass::Pass;
use crate::base::id::UnitId;
use crate::base::limits::UPDATE_BATCH;
use crate::engine::ground::context::{Change, Context};
use crate::job::workflow::{Scope, Update};
use crate::store::{Store, StoreError, Write};

/// Follows the changes of a command whose writes are applied, and with `resumes` the stored queue.
pub(super) fn propagate(
    store: &dyn Store,
    resumes: bool,
    cx: &mut Context<'_>,
) -> Result<Vec<Write>, StoreError> {
    let stored = if resumes { store.updates(UPDATE_BATCH)? } else { Vec::new() };
    if stored.is_empty() && cx.changes.is_empty() {
        return Ok(Vec::new());
    }
    let mut pass = Pass::new(store, stored)?;
    loop {
        for change in std::mem::take(&mut cx.changes) {
            pass.enqueue(change)?;
        }
        let Some(update) = pass.next() else { break };
        let rest = run(&mut pass, update, cx)?;
        cx.changes.extend(rest.map(|scope| Change::Update(Update { scope, ..update })));
    }
    pass.finish(cx)
}

/// Works on an update until it is done or the budget is used up. Returns what is left of it.
fn run(
    pass: &mut Pass<'_>,
    update: Update,
    cx: &mut Context<'_>,
) -> Result<Option<Scope>, StoreError> {
    let job = update.job;
    if pass.rows.job(job).deleted_at.is_some() {
        return Ok(None);
    }
    match update.scope {
        Scope::Dependents { of, is_changed, dependency, nth } => {
            let rest = dependents(pass, update, (of, is_changed), (dependency, nth), cx)?;
            return Ok(rest.map(|(dependency, nth)| Scope::Dependents {
                of,
                is_changed,
                dependency,
                nth,
            }));
        }
        Scope::Units { from, until } => {
            for index in from..until {
                if pass.is_spent() {
                    return Ok(Some(Scope::Units { from: index, until }));
                }
                evaluate::unit(pass, job.unit(index), evaluate::Cause::Sweep, cx)?;
            }
        }
        Scope::RestoreInputs(index) => temporary::restore_inputs(pass, job.unit(index), cx)?,
        Scope::Recompute(index) => temporary::recompute_discarded(pass, job.unit(index), cx)?,
        Scope::Discard(from) => {
            return Ok(temporary::discard(pass, job, from, cx)?.map(Scope::Discard));
        }
    }
    Ok(None)
}

/// Evaluates the units of one job that read the unit `of`. Returns where to continue.
fn dependents(
    pass: &mut Pass<'_>,
    update: Update,
    (of, is_changed): (UnitId, bool),
    (first, mut nth): (u32, u32),
    cx: &mut Context<'_>,
) -> Result<Option<(u32, u32)>, StoreError> {
    let links = pass.links(update.job)?;
    let cause = if is_changed { evaluate::Cause::Changed } else { evaluate::Cause::Confirmed };
    let dependencies = (0_u32..).zip(&links.jobs).skip(first as usize);
    for (dependency, _) in dependencies.filter(|(_, job)| **job == of.job) {
        while let Some(index) = links.dependencies.dependent(dependency as usize, of.index, nth) {
            if pass.is_spent() {
                return Ok(Some((dependency, nth)));
            }
            evaluate::unit(pass, update.job.unit(index), cause, cx)?;
            nth += 1;
        }
        nth = 0;
    }
    Ok(None)
}
