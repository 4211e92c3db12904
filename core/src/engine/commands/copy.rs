//! Copies a batch of results from a source job, and advances the cursor in the same transaction.
//!
//! A reused unit gets its own row, so it outlives the source job. It depends on the same hosts as
//! the original, so it is recomputed if one of them is caught. They are not paid again.

use crate::api::command::CopyResults;
use crate::api::reply::Reply;
use crate::base::id::UnitId;
use crate::base::limits::REUSE_BATCH;
use crate::engine::state::check;
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::rows::Rows;
use crate::engine::unit::advance::end_job_if_last;
use crate::engine::unit::reused;
use crate::job::ReuseCursor;
use crate::store::{Store, StoreError};
use crate::unit::WorkUnit;

/// Returns `None` if the batch is stale, for example because the job was cancelled.
pub(crate) fn load(store: &dyn Store, batch: &CopyResults) -> Result<Option<Rows>, StoreError> {
    let job = store.job(batch.job)?.filter(|job| job.reusing == Some(batch.from));
    let Some(job) = job else { return Ok(None) };
    let mut rows = Rows::default();
    rows.add_job(job);
    for (index, source) in batch.pairs.iter().take(REUSE_BATCH) {
        rows.load_unit(store, batch.job.unit(*index))?;
        rows.load_unit_and_hosts(store, batch.from.source.unit(*source))?;
    }
    Ok(Some(rows))
}

pub(crate) fn decide(rows: Option<Rows>, batch: &CopyResults, cx: &mut Context<'_>) -> Decision {
    if let Err(refusal) = check::within("pairs", batch.pairs.len() as u64, 0, REUSE_BATCH as u64) {
        return Decision::refuse(refusal);
    }
    let Some(mut rows) = rows else { return Decision::reply_only(Reply::Copied) };
    let units_total = rows.job(batch.job).units_total;
    for (index, source) in &batch.pairs {
        let id = batch.job.unit(*index);
        let is_waiting = *index < units_total && rows.unit(id).is_none();
        if is_waiting && let Some(unit) = copy(&rows, batch.from.source.unit(*source), id) {
            reused::insert(&mut rows, unit, cx);
        }
    }
    let job = rows.job_mut(batch.job);
    let has_more = batch.until < units_total && job.counts.waiting > 0;
    job.reusing = has_more.then_some(ReuseCursor { next: batch.until, ..batch.from });
    if !has_more {
        cx.effects.work_ready(job.id, job.replicas_left());
    }
    end_job_if_last(&mut rows, batch.job, cx);
    Decision { reply: Reply::Copied, writes: rows.into_writes() }
}

/// Builds a done unit with the result of `source`, if that is still valid and has all its files.
fn copy(rows: &Rows, source: UnitId, id: UnitId) -> Option<WorkUnit> {
    let unit = rows.unit(source).filter(|unit| unit.discarded().is_empty())?;
    unit.copy_as(id, rows.job(source.job), &rows.tainted_chains(source))
}
