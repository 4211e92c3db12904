//! Recomputes a done unit whose outputs the coordinator has lost.
//!
//! The unit stays done and its job stays ended, so receipts remain valid. The new replica has no
//! vote. Any host may compute it, because the recorded digests verify the result.

use crate::base::limits::REPLICAS_MAX;
use crate::base::time::Span;
use crate::engine::ground::context::Context;
use crate::host::Host;
use crate::job::Job;
use crate::unit::WorkUnit;
use crate::unit::replica::{Replica, ReplicaState, Verdict};

/// How long a host that failed to recompute a unit leaves it to others.
const RETRY_AFTER: Span = Span::minutes(1);

/// Whether another replica can restore the unit's outputs, and none is under way. A reused result
/// was computed with the random numbers of its source job, and is repaired there.
pub(in crate::engine) fn is_repairable(unit: &WorkUnit, job: &Job) -> bool {
    // If the recorded answer itself is damaged, an honest host would differ from it.
    let stands = unit.canonical().and_then(Replica::class);
    let mut valid = unit.voices().filter(|replica| replica.verdict() == Some(Verdict::Valid));
    job.deleted_at.is_none()
        && job.held_at.is_none()
        && stands.is_some()
        && valid.all(|replica| replica.class() == stands)
        && unit.reused_from.is_none()
        && unit.copies().filter(|it| !it.is_lost()).count() < 2 * usize::from(REPLICAS_MAX)
        && unit.copies().all(|replica| replica.state != ReplicaState::Leased)
}

/// Whether the host can run the unit, and has not given another answer to it or just failed at it.
pub(super) fn may_repair(host: &Host, unit: &WorkUnit, job: &Job, cx: &Context<'_>) -> bool {
    let stands = unit.canonical().and_then(Replica::class);
    let bars = |replica: &Replica| match replica.class() {
        None => replica.host_error().is_some() && cx.now.since(replica.leased_at) < RETRY_AFTER,
        answer => answer != stands,
    };
    host.fits(job).is_ok()
        && !host.capabilities.is_browser()
        && unit.raised_limits().fits(&host.capabilities).is_ok()
        && host.paused_until(job.id, cx.now).is_none()
        && !unit.copies().filter(|replica| replica.host == host.id).any(bars)
}
