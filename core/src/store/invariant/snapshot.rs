//! Everything in a store, read page by page.

use std::collections::BTreeMap;

use crate::base::id::{HostId, JobId, UnitId};
use crate::base::limits::PAGE_MAX;
use crate::host::Host;
use crate::job::Job;
use crate::store::{Store, StoreError};
use crate::unit::WorkUnit;
use crate::unit::dispute::Dispute;

/// All of it at one moment.
#[derive(Debug, Default)]
pub(super) struct Snapshot {
    pub(super) jobs: BTreeMap<JobId, Job>,
    pub(super) units: Vec<WorkUnit>,
    pub(super) hosts: BTreeMap<HostId, Host>,
    pub(super) disputes: BTreeMap<UnitId, Dispute>,
}

pub(super) fn read(store: &dyn Store) -> Result<Snapshot, StoreError> {
    let mut snapshot = Snapshot::default();
    // Those that were deleted are not listed.
    for job in (1..=store.last_ids()?.job).map(JobId) {
        snapshot.jobs.extend(store.job(job)?.map(|row| (job, row)));
        let mut from = Some(0);
        while let Some(index) = from {
            let page = store.units(job, index, PAGE_MAX)?;
            from = page.last().and_then(|unit| unit.id.index.checked_add(1));
            snapshot.units.extend(page);
        }
    }
    let mut after = None;
    while let Some(last) = {
        let page = store.hosts(after, PAGE_MAX)?;
        let last = page.last().map(|host| host.id);
        snapshot.hosts.extend(page.into_iter().map(|host| (host.id, host)));
        last
    } {
        after = Some(last);
    }
    let mut after = None;
    while let Some(last) = {
        let page = store.disputes(after, PAGE_MAX)?;
        let last = page.last().map(|dispute| dispute.unit);
        snapshot.disputes.extend(page.into_iter().map(|dispute| (dispute.unit, dispute)));
        last
    } {
        after = Some(last);
    }
    Ok(snapshot)
}
