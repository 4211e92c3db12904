//! The operator lets hosts finish what they have, and gives out nothing more for a while. The
//! engine does not store this: a new one is paused only if its driver says so again.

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
