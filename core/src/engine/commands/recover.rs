//! Rebuilds the host tracker and the pending effects from the store after a restart.

use crate::api::effect::Effect;
use crate::base::limits::{BATCH_MAX, JOBS_OPEN_MAX, PAGE_MAX};
use crate::base::time::Timestamp;
use crate::internal::PromptEffect;
use crate::schedule::host_tracker::HostTracker;
use crate::store::{Store, StoreError};
use crate::unit::dispute::Dispute;

/// Derives the effects that a crash may have lost: assimilations, prompts for dispute questions,
/// and announcements of work. Aborts are not needed, since a host finds out at its next renewal.
pub(crate) fn lost_effects(store: &dyn Store) -> Result<Vec<Effect>, StoreError> {
    let mut effects = Vec::new();
    let mut after = None;
    loop {
        let units = store.units_validated(after, BATCH_MAX)?;
        let Some(last) = units.last() else { break };
        after = Some(*last);
        effects.push(Effect::Assimilate { units });
    }
    // A host that misses its question loses its trust, so prompt it again.
    let mut after = None;
    loop {
        let disputes = store.disputes(after, PAGE_MAX)?;
        let Some(last) = disputes.last() else { break };
        after = Some(last.unit);
        let hosts = disputes.iter().flat_map(Dispute::notified_hosts);
        effects.extend(hosts.map(|host| PromptEffect { host }));
    }
    for job in store.jobs_open(JOBS_OPEN_MAX)? {
        let units = job.counts.waiting.saturating_add(job.counts.open);
        let count = units.saturating_mul(job.policy.quorum.into());
        effects.push(Effect::WorkReady { job: job.id, count });
    }
    Ok(effects)
}

/// Rebuilds the lease holders and the absent workers. No host counts as connected yet.
pub(crate) fn host_tracker(store: &dyn Store, now: Timestamp) -> Result<HostTracker, StoreError> {
    let mut tracker = HostTracker::new(now);
    let mut after = None;
    loop {
        let hosts = store.hosts(after, PAGE_MAX)?;
        let Some(last) = hosts.last() else { break };
        after = Some(last.id);
        for host in &hosts {
            tracker.sync_leases(host, now);
        }
    }
    let jobs = store.jobs_open(JOBS_OPEN_MAX)?;
    tracker.restore_cores(&jobs.iter().map(|job| (job.id, job.requirement.kind.cores())).collect());
    Ok(tracker)
}
