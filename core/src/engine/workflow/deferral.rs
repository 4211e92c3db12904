//! Reopens a deferred stage when a result that decides its units changes.

use super::pass::Pass;
use crate::base::id::JobId;
use crate::engine::state::context::Context;
use crate::engine::unit::advance::{block, cancel_job};
use crate::job::JobState;
use crate::store::StoreError;

/// Handles a change of `source`, which the deferred stage `id` reads. Both must be loaded.
pub(super) fn on_change(
    pass: &mut Pass<'_>,
    id: JobId,
    source: JobId,
    cx: &mut Context<'_>,
) -> Result<(), StoreError> {
    let (job, changed) = (pass.rows.job(id), &pass.rows.job(source).workflow);
    let Some(deferral) = job.workflow.deferral.as_deref() else { return Ok(()) };
    let is_fan_out =
        |it: JobId| it == source || changed.member_of.contains(&it) && !changed.is_stale;
    if changed.deferral.is_none() && !deferral.fan_out.is_some_and(is_fan_out) {
        return Ok(());
    }
    let (expansion, has_ended) = (deferral.expansion, job.state == JobState::Finished);
    let deferral = pass.rows.job_mut(id).workflow.deferral.get_or_insert_default();
    deferral.revision = deferral.revision.wrapping_add(1);
    if !has_ended {
        return Ok(());
    }
    pass.rows.load_unit_and_hosts(pass.store, id.unit(0))?;
    block(&mut pass.rows, id.unit(0), cx);
    let job = pass.rows.job_mut(id);
    (job.state, job.ended_at) = (JobState::Open, None);
    cx.job_changed(job);
    let Some(expansion) = expansion else { return Ok(()) };
    pass.rows.load_job(pass.store, expansion)?;
    pass.rows.job_mut(expansion).workflow.is_stale = true;
    // A stage that the scientist has cancelled does not start again by itself.
    if pass.rows.job(expansion).is_cancelled() {
        cancel_job(&mut pass.rows, id, cx);
    }
    Ok(())
}
