//! The engine's reads on the leader: frequent ones from memory, the others from the database. The
//! [`Store`] trait documents each method.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;

use manyhands_core::account::Account;
use manyhands_core::account::invite::Invite;
use manyhands_core::api::audit_log::AuditLogEntry;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId, UnitId, VolunteerId};
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Timestamp;
use manyhands_core::credit::ledger::{Head, LedgerRow};
use manyhands_core::host::Host;
use manyhands_core::host::volunteer::Volunteer;
use manyhands_core::internal::Contributor;
use manyhands_core::job::Job;
use manyhands_core::job::result_index::IndexEntry;
use manyhands_core::job::workflow::{Links, Update};
use manyhands_core::store::{LastIds, Store, StoreError, Write};
use manyhands_core::trust::job_stats::HostJobStats;
use manyhands_core::trust::statement::Equivocation;
use manyhands_core::unit::WorkUnit;
use manyhands_core::unit::dispute::Dispute;

use super::Writer;
use crate::sql::Result;

/// Reads that always go to the database.
macro_rules! uncached {
    ($($name:ident($($param:ident: $type:ty),*) -> $result:ty;)*) => {$(
        fn $name(&self, $($param: $type),*) -> Result<$result> {
            self.database()?.$name($($param),*)
        }
    )*};
}

impl Writer {
    fn indexed_units(&self, ids: impl Iterator<Item = UnitId>) -> Result<Vec<WorkUnit>> {
        ids.map(|id| self.unit(id)?.ok_or_else(|| missing(format!("unit {id}")))).collect()
    }
}

fn missing(what: String) -> StoreError {
    StoreError::Missing { what }
}

impl Store for Writer {
    fn apply(&mut self, writes: Vec<Write>) -> Result<()> {
        writes.into_iter().try_for_each(|write| self.write(write))
    }

    fn last_ids(&self) -> Result<LastIds> {
        Ok(self.memory.last_ids)
    }

    fn job(&self, id: JobId) -> Result<Option<Job>> {
        self.cached_job(id)
    }

    fn jobs_open(&self, limit: usize) -> Result<Vec<Job>> {
        let ids = self.memory.index.open_jobs.iter().take(limit);
        ids.map(|id| self.job(*id)?.ok_or_else(|| missing(format!("job {id}")))).collect()
    }

    fn links(&self, job: JobId) -> Result<Option<Arc<Links>>> {
        self.memory.links.get(job, || self.database()?.links(job))
    }

    /// Entries are sent when they are written, so other changed rows can stay in memory.
    fn results(&self, keys: [&Digest; 2], limit: usize) -> Result<Vec<IndexEntry>> {
        self.store.results(keys, limit)
    }

    fn unit(&self, id: UnitId) -> Result<Option<WorkUnit>> {
        if self.last_unit(id.job)? < Some(id.index) {
            return Ok(None);
        }
        self.memory.units.get(id, || self.database()?.unit(id))
    }

    fn units(&self, job: JobId, from: u32, limit: usize) -> Result<Vec<WorkUnit>> {
        if self.last_unit(job)? < Some(from) {
            return Ok(Vec::new());
        }
        // Auditors are drawn by sampling single units.
        if limit == 1
            && let Some(unit) = self.unit(job.unit(from))?
        {
            return Ok(vec![unit]);
        }
        self.database()?.units(job, from, limit)
    }

    fn units_ready(
        &self,
        job: JobId,
        now: Timestamp,
        from: u32,
        limit: usize,
    ) -> Result<Vec<WorkUnit>> {
        let units = self.memory.index.ready_at.by_unit.range(job.unit(from)..=job.unit(u32::MAX));
        self.indexed_units(units.filter(|(_, at)| **at <= now).map(|(id, _)| *id).take(limit))
    }

    fn units_released(&self, job: JobId, limit: usize) -> Result<Vec<WorkUnit>> {
        let units = self.memory.index.released.range(job.unit(0)..=job.unit(u32::MAX));
        self.indexed_units(units.copied().take(limit))
    }

    fn units_validated(&self, after: Option<UnitId>, limit: usize) -> Result<Vec<UnitId>> {
        let range = (after.map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded);
        Ok(self.memory.index.validated.range(range).copied().take(limit).collect())
    }

    fn units_waking(&self, after: Timestamp, until: Timestamp) -> Result<Vec<(JobId, u32)>> {
        let mut counts: BTreeMap<JobId, u32> = BTreeMap::new();
        for (_, unit) in self.memory.index.ready_at.after(after).take_while(|it| it.0 <= until) {
            *counts.entry(unit.job).or_default() += 1;
        }
        Ok(counts.into_iter().collect())
    }

    fn next_ready_at(&self, after: Timestamp) -> Result<Option<Timestamp>> {
        Ok(self.memory.index.ready_at.after(after).next().map(|(at, _)| at))
    }

    fn units_of_turn(&self, host: HostId, limit: usize) -> Result<Vec<WorkUnit>> {
        self.indexed_units(self.memory.index.auditor.equal_to(host).take(limit))
    }

    fn turns_of(&self, host: HostId, limit: usize) -> Result<usize> {
        Ok(self.memory.index.auditor.equal_to(host).take(limit).count())
    }

    fn units_to_draw(&self, now: Timestamp, limit: usize) -> Result<Vec<UnitId>> {
        let due = self.memory.index.draw_at.by_value.iter().take_while(|(at, _)| *at <= now);
        Ok(due.map(|(_, unit)| *unit).take(limit).collect())
    }

    fn next_draw_at(&self) -> Result<Option<Timestamp>> {
        Ok(self.memory.index.draw_at.by_value.first().map(|(at, _)| *at))
    }

    fn dispute(&self, unit: UnitId) -> Result<Option<Dispute>> {
        match self.memory.index.disputes.contains_key(&unit) {
            true => self.database()?.dispute(unit),
            false => Ok(None),
        }
    }

    fn disputes_calling(&self, host: HostId, limit: usize) -> Result<Vec<UnitId>> {
        Ok(self.memory.index.disputes_awaiting(host).take(limit).collect())
    }

    fn host(&self, id: HostId) -> Result<Option<Host>> {
        self.memory.hosts.get(id, || self.database()?.host(id))
    }

    fn host_by_key(&self, key: &Key) -> Result<Option<Host>> {
        let hinted = self.memory.host_ids.peek(*key).map(|id| self.host(id)).transpose()?;
        match hinted.flatten().filter(|host| host.key == *key) {
            Some(host) => Ok(Some(host)),
            None => self.database()?.host_by_key(key),
        }
    }

    /// Also warms the cache: a new leader reads all hosts just before they request work.
    fn hosts(&self, after: Option<HostId>, limit: usize) -> Result<Vec<Host>> {
        let hosts = self.database()?.hosts(after, limit)?;
        for host in &hosts {
            self.memory.hosts.offer(host.id, host);
            self.memory.host_ids.offer(host.key, &host.id);
        }
        Ok(hosts)
    }

    fn parties_of_standing(
        &self,
        compared_min: u32,
        seen_since: Timestamp,
        limit: usize,
    ) -> Result<usize> {
        match self.memory.trusted.covers(compared_min, seen_since, limit) {
            true => Ok(limit),
            false => self.database()?.parties_of_standing(compared_min, seen_since, limit),
        }
    }

    fn part(&self, job: JobId, host: HostId) -> Result<Option<HostJobStats>> {
        self.memory.job_stats.get((job, host), || self.database()?.part(job, host))
    }

    fn account(&self, key: &Key) -> Result<Option<Account>> {
        self.memory.accounts.get(*key, || self.database()?.account(key))
    }

    fn stored_bytes(&self, submitter: &Key) -> Result<u64> {
        self.cached_stored_bytes(submitter)
    }

    fn ledger_head(&self) -> Result<Head> {
        Ok(self.memory.head)
    }

    uncached! {
        job_by_manifest(manifest: &Digest) -> Option<Job>;
        job_of(submitter: &Key, manifest: &Digest) -> Option<Job>;
        jobs_unindexed(scope: &Digest, limit: usize) -> Vec<Job>;
        jobs(submitter: Option<&Key>, before: Option<JobId>, limit: usize) -> Vec<Job>;
        jobs_settling(limit: usize) -> Vec<Job>; // jobs that are drawing their final audits
        jobs_swept(limit: usize) -> Vec<Job>;
        updates(limit: usize) -> Vec<Update>;
        // The units that a host voted on.
        units_vouched(host: HostId, from: UnitId, limit: usize) -> Vec<UnitId>;
        disputes(after: Option<UnitId>, limit: usize) -> Vec<Dispute>;
        disputes_due(now: Timestamp, limit: usize) -> Vec<UnitId>;
        next_dispute_at() -> Option<Timestamp>;
        evidence(host: HostId) -> Option<Equivocation>;
        hosts_of(volunteer: VolunteerId, limit: usize) -> Vec<HostId>;
        hosts_due(now: Timestamp, limit: usize) -> Vec<Host>;
        next_deadline_at() -> Option<Timestamp>;
        parts(job: JobId, after: HostId, limit: usize) -> Vec<HostJobStats>;
        volunteer(id: VolunteerId) -> Option<Volunteer>;
        volunteer_by_name(name: &str) -> Option<Volunteer>;
        volunteer_by_code(code: &Digest) -> Option<Volunteer>;
        invite(token: &Digest) -> Option<Invite>;
        invites(after: Option<&Digest>, limit: usize) -> Vec<Invite>;
        acts(before: Option<u64>, limit: usize) -> Vec<AuditLogEntry>;
        accounts(after: Option<&Key>, limit: usize) -> Vec<Account>;
        ledger(skip: u64, limit: usize) -> Vec<LedgerRow>;
        vouchers(job: JobId, limit: usize) -> Vec<Contributor>;
    }
}
