//! Recomputes a done unit whose outputs the coordinator has lost.
//!
//! The unit stays done and its job stays ended, so receipts remain valid. The new replica has no
//! vote. Any host may compute it, because the recorded digests verify the result.

use crate::base::limits::REPLICAS_MAX;
use crate::base::time::Span;
use crate::engine::state::context::Context;
use crate::host::Host;
use crate::job::Job;
use crate::unit::WorkUnit;
use crate::unit::replica::{Replica, ReplicaState, Verdict};

/// The delay before a host that failed to recompute a unit may try again.
const RETRY_AFTER: Span = Span::minutes(1);

/// Whether another replica can restore the unit's outputs, and none is running. A reused result was
/// computed with the random numbers of its source job, and is repaired there.
pub(crate) fn is_repairable(unit: &WorkUnit, job: &Job) -> bool {
    // If the recorded result itself is damaged, an honest host would disagree with it.
    let canonical = unit.canonical().and_then(Replica::class);
    let mut valid = unit.voters().filter(|replica| replica.verdict() == Some(Verdict::Valid));
    job.deleted_at.is_none()
        && job.held_at.is_none()
        && canonical.is_some()
        && valid.all(|replica| replica.class() == canonical)
        && unit.reused_from.is_none()
        && unit.attempts().filter(|it| !it.is_lost()).count() < 2 * usize::from(REPLICAS_MAX)
        && unit.attempts().all(|replica| replica.state != ReplicaState::Leased)
}

/// Whether the host can run the unit, and has neither disagreed about it nor just failed on it.
pub(super) fn may_repair(host: &Host, unit: &WorkUnit, job: &Job, cx: &Context<'_>) -> bool {
    let canonical = unit.canonical().and_then(Replica::class);
    let disqualifies = |replica: &Replica| match replica.class() {
        None => replica.host_error().is_some() && cx.now.since(replica.leased_at) < RETRY_AFTER,
        result => result != canonical,
    };
    cx.tracker.fits_now(host, job).is_ok()
        && !host.capabilities.is_browser()
        && unit.raised_limits().fits(&host.capabilities).is_ok()
        && host.paused_until(job.id, cx.now).is_none()
        && !unit.attempts().filter(|replica| replica.host == host.id).any(disqualifies)
}
