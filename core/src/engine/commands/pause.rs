//! Pauses or resumes the grid. While it is paused, hosts finish their leases but get no new ones.
//! The flag is not stored, so the driver must send it again to a new engine.

use crate::api::reply::Reply;
use crate::base::limits::JOBS_OPEN_MAX;
use crate::engine::state::context::{Context, Decision};
use crate::store::{Store, StoreError};

pub(crate) fn decide(
    store: &dyn Store,
    is_paused: bool,
    cx: &mut Context<'_>,
) -> Result<Decision, StoreError> {
    let was_paused = std::mem::replace(cx.is_paused, is_paused);
    if was_paused && !is_paused {
        for job in store.jobs_open(JOBS_OPEN_MAX)? {
            cx.effects.work_ready(job.id, job.counts.waiting.saturating_add(job.counts.open));
        }
    }
    Ok(Decision::reply_only(Reply::ACK))
}
