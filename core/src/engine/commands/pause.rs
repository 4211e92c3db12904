//! The operator lets hosts finish what they have, and gives out nothing more for a while. It is not stored: a coordinator that
//! starts again gives out work.

use crate::api::reply::Reply;
use crate::base::limits::JOBS_OPEN_MAX;
use crate::engine::ground::context::{Context, Decision};
use crate::store::{Store, StoreError};

pub(in crate::engine) fn pause(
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
    Ok(Decision { reply: Reply::Noted, writes: Vec::new() })
}
