//! The effects that a crash may have swallowed, derived again from what is stored.

use crate::api::effect::Effect;
use crate::base::limits::{BATCH_MAX, JOBS_OPEN_MAX, PAGE_MAX};
use crate::base::time::Timestamp;
use crate::schedule::host_tracker::HostTracker;
use crate::store::{Store, StoreError};
use crate::unit::dispute::Dispute;

/// Units to assimilate, parties and judges that are called, and jobs to ask for work of. Lost aborts need nothing: a host that was not
/// told hears it at its next renewal.
pub(in crate::engine) fn lost_effects(store: &dyn Store) -> Result<Vec<Effect>, StoreError> {
    let mut effects = Vec::new();
    let mut after = None;
    loop {
        let units = store.units_validated(after, BATCH_MAX)?;
        let Some(last) = units.last() else { break };
        after = Some(*last);
        effects.push(Effect::Assimilate { units });
    }
    // Whoever does not come loses by it, so they are called again.
    let mut after = None;
    loop {
        let disputes = store.disputes(after, PAGE_MAX)?;
        let Some(last) = disputes.last() else { break };
        after = Some(last.unit);
        let called = disputes.iter().flat_map(Dispute::called);
        effects.extend(called.map(|host| Effect::Turn { host }));
    }
    for job in store.jobs_open(JOBS_OPEN_MAX)? {
        let units = job.counts.waiting.saturating_add(job.counts.open);
        let count = units.saturating_mul(job.policy.quorum.into());
        effects.push(Effect::WorkReady { job: job.id, count });
    }
    Ok(effects)
}

/// Rebuilds the lease holders and the absent workers. No host counts as connected yet.
pub(in crate::engine) fn crowd(
    store: &dyn Store,
    now: Timestamp,
) -> Result<HostTracker, StoreError> {
    let mut crowd = HostTracker::starting(now);
    let mut after = None;
    loop {
        let hosts = store.hosts(after, PAGE_MAX)?;
        let Some(last) = hosts.last() else { return Ok(crowd) };
        after = Some(last.id);
        for host in &hosts {
            crowd.keep(host, now);
        }
    }
}
