//! Reads an entire store into memory.

use std::collections::BTreeMap;

use crate::base::id::{HostId, JobId, UnitId};
use crate::base::limits::PAGE_MAX;
use crate::host::Host;
use crate::job::Job;
use crate::store::{Store, StoreError};
use crate::unit::WorkUnit;
use crate::unit::dispute::Dispute;

/// All jobs, units, hosts and disputes of a store.
#[derive(Debug, Default)]
pub(super) struct Snapshot {
    pub(super) jobs: BTreeMap<JobId, Job>,
    pub(super) units: Vec<WorkUnit>,
    pub(super) hosts: BTreeMap<HostId, Host>,
    pub(super) disputes: BTreeMap<UnitId, Dispute>,
}

pub(super) fn read(store: &dyn Store) -> Result<Snapshot, StoreError> {
    let mut snapshot = Snapshot::default();
    // Jobs are read by id, because listings omit deleted jobs.
    for job in (1..=store.last_ids()?.job).map(JobId) {
        snapshot.jobs.extend(store.job(job)?.map(|row| (job, row)));
        let mut from = Some(0);
        while let Some(index) = from {
            let page = store.units(job, index, PAGE_MAX)?;
            from = page.last().and_then(|unit| unit.id.index.checked_add(1));
            snapshot.units.extend(page);
        }
    }
    while let page = store.hosts(snapshot.hosts.keys().last().copied(), PAGE_MAX)?
        && !page.is_empty()
    {
        snapshot.hosts.extend(page.into_iter().map(|host| (host.id, host)));
    }
    while let page = store.disputes(snapshot.disputes.keys().last().copied(), PAGE_MAX)?
        && !page.is_empty()
    {
        snapshot.disputes.extend(page.into_iter().map(|dispute| (dispute.unit, dispute)));
    }
    Ok(snapshot)
}
