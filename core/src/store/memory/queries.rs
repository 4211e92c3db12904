//! Implements [`Store`], which documents each method, on the in-memory rows and indexes.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;

use super::{MemoryStore, first_after, first_bytes};
use crate::account::Account;
use crate::account::invite::Invite;
use crate::api::audit_log::AuditLogEntry;
use crate::base::digest::Digest;
use crate::base::id::{HostId, JobId, UnitId, VolunteerId};
use crate::base::key::Key;
use crate::base::time::Timestamp;
use crate::credit::ledger::{Head, Kind, LedgerRow};
use crate::host::Host;
use crate::host::volunteer::Volunteer;
use crate::internal::Contributor;
use crate::job::Job;
use crate::job::result_index::IndexEntry;
use crate::job::workflow::{Links, Update};
use crate::store::{LastIds, Store, StoreError, Write};
use crate::trust::job_stats::HostJobStats;
use crate::trust::statement::Equivocation;
use crate::unit::WorkUnit;
use crate::unit::dispute::Dispute;
use crate::unit::party::Parties;

impl Store for MemoryStore {
    fn apply(&mut self, writes: Vec<Write>) -> Result<(), StoreError> {
        writes.into_iter().for_each(|write| self.write(write));
        Ok(())
    }

    fn last_ids(&self) -> Result<LastIds, StoreError> {
        Ok(LastIds {
            job: self.jobs.last_key_value().map_or(0, |(id, _)| id.0),
            host: self.hosts.last_key_value().map_or(0, |(id, _)| id.0),
            volunteer: self.volunteers.last_key_value().map_or(0, |(id, _)| id.0),
            act: self.audit_log.last_key_value().map_or(0, |(number, _)| *number),
        })
    }

    fn job(&self, id: JobId) -> Result<Option<Job>, StoreError> {
        Ok(self.jobs.get(&id).cloned())
    }

    fn job_by_manifest(&self, manifest: &Digest) -> Result<Option<Job>, StoreError> {
        Ok(self.jobs_with(manifest).next().cloned())
    }

    fn job_of(&self, submitter: &Key, manifest: &Digest) -> Result<Option<Job>, StoreError> {
        Ok(self.jobs_with(manifest).find(|job| job.submitter == *submitter).cloned())
    }

    fn jobs_unindexed(&self, scope: &Digest, limit: usize) -> Result<Vec<Job>, StoreError> {
        let jobs = self.jobs.values().rev().filter(|job| job.unindexed_scope() == Some(*scope));
        Ok(jobs.take(limit).cloned().collect())
    }

    fn results(&self, keys: [&Digest; 2], limit: usize) -> Result<Vec<IndexEntry>, StoreError> {
        let range = (*keys[0], JobId(0).unit(0))..=(*keys[1], JobId(u64::MAX).unit(u32::MAX));
        Ok(self.results.range(range).rev().take(limit).map(|(_, entry)| *entry).collect())
    }

    fn jobs(
        &self,
        submitter: Option<&Key>,
        before: Option<JobId>,
        limit: usize,
    ) -> Result<Vec<Job>, StoreError> {
        let end = before.map_or(Bound::Unbounded, Bound::Excluded);
        let jobs = self.jobs.range((Bound::Unbounded, end)).rev().map(|(_, job)| job);
        let matches_submitter = |job: &&Job| submitter.is_none_or(|key| job.submitter == *key);
        let listed = jobs.filter(|job| job.deleted_at.is_none());
        Ok(listed.filter(matches_submitter).take(limit).cloned().collect())
    }

    fn jobs_open(&self, limit: usize) -> Result<Vec<Job>, StoreError> {
        Ok(self.all_jobs(&self.jobs_open, limit))
    }

    fn jobs_settling(&self, limit: usize) -> Result<Vec<Job>, StoreError> {
        Ok(self.all_jobs(&self.jobs_settling, limit))
    }

    fn jobs_swept(&self, limit: usize) -> Result<Vec<Job>, StoreError> {
        Ok(self.all_jobs(&self.jobs_being_swept, limit))
    }

    fn links(&self, job: JobId) -> Result<Option<Arc<Links>>, StoreError> {
        Ok(self.links.get(&job).map(Arc::clone))
    }

    fn updates(&self, limit: usize) -> Result<Vec<Update>, StoreError> {
        Ok(self.updates.iter().take(limit).copied().collect())
    }

    fn unit(&self, id: UnitId) -> Result<Option<WorkUnit>, StoreError> {
        Ok(self.units.get(&id).map(|unit| WorkUnit::clone(unit)))
    }

    fn units(&self, job: JobId, from: u32, limit: usize) -> Result<Vec<WorkUnit>, StoreError> {
        let units = self.units.range(job.unit(from)..=job.unit(u32::MAX));
        Ok(units.map(|(_, unit)| WorkUnit::clone(unit)).take(limit).collect())
    }

    fn units_ready(
        &self,
        job: JobId,
        now: Timestamp,
        from: u32,
        limit: usize,
    ) -> Result<Vec<WorkUnit>, StoreError> {
        let ready = self.units_ready.range(job.unit(from)..=job.unit(u32::MAX));
        let due = ready.filter(|(_, ready_at)| **ready_at <= now).map(|(id, _)| id);
        let units = due.filter_map(|id| self.units.get(id)).take(limit);
        Ok(units.map(|unit| WorkUnit::clone(unit)).collect())
    }

    fn units_released(&self, job: JobId, limit: usize) -> Result<Vec<WorkUnit>, StoreError> {
        let ids = self.units_released.range(job.unit(0)..=job.unit(u32::MAX)).take(limit);
        Ok(ids.filter_map(|id| self.units.get(id)).map(|unit| WorkUnit::clone(unit)).collect())
    }

    fn units_validated(
        &self,
        after: Option<UnitId>,
        limit: usize,
    ) -> Result<Vec<UnitId>, StoreError> {
        let start = after.map_or(Bound::Unbounded, Bound::Excluded);
        let units = self.units_validated.range((start, Bound::Unbounded));
        Ok(units.take(limit).copied().collect())
    }

    fn units_waking(
        &self,
        after: Timestamp,
        until: Timestamp,
    ) -> Result<Vec<(JobId, u32)>, StoreError> {
        let mut counts: BTreeMap<JobId, u32> = BTreeMap::new();
        let units = self.units_by_ready_at.range(first_after(after)..);
        for (_, id) in units.take_while(|(ready_at, _)| *ready_at <= until) {
            *counts.entry(id.job).or_default() += 1;
        }
        Ok(counts.into_iter().collect())
    }

    fn next_ready_at(&self, after: Timestamp) -> Result<Option<Timestamp>, StoreError> {
        let mut units = self.units_by_ready_at.range(first_after(after)..);
        Ok(units.next().map(|(ready_at, _)| *ready_at))
    }

    fn units_of_turn(&self, host: HostId, limit: usize) -> Result<Vec<WorkUnit>, StoreError> {
        let units = self.assigned_units(host).filter_map(|unit| self.units.get(&unit)).take(limit);
        Ok(units.map(|unit| WorkUnit::clone(unit)).collect())
    }

    fn turns_of(&self, host: HostId, limit: usize) -> Result<usize, StoreError> {
        Ok(self.assigned_units(host).take(limit).count())
    }

    fn units_to_draw(&self, now: Timestamp, limit: usize) -> Result<Vec<UnitId>, StoreError> {
        let due = self.units_by_draw_at.iter().take_while(|(at, _)| *at <= now);
        Ok(due.map(|(_, unit)| *unit).take(limit).collect())
    }

    fn next_draw_at(&self) -> Result<Option<Timestamp>, StoreError> {
        Ok(self.units_by_draw_at.first().map(|(at, _)| *at))
    }

    fn units_vouched(
        &self,
        host: HostId,
        from: UnitId,
        limit: usize,
    ) -> Result<Vec<UnitId>, StoreError> {
        let units = self.votes.range((host, from)..);
        let matching = units.take_while(|(other, _)| *other == host);
        Ok(matching.map(|(_, unit)| *unit).take(limit).collect())
    }

    fn dispute(&self, unit: UnitId) -> Result<Option<Dispute>, StoreError> {
        Ok(self.disputes.get(unit))
    }

    fn disputes(&self, after: Option<UnitId>, limit: usize) -> Result<Vec<Dispute>, StoreError> {
        Ok(self.disputes.page(after, limit))
    }

    fn disputes_calling(&self, host: HostId, limit: usize) -> Result<Vec<UnitId>, StoreError> {
        Ok(self.disputes.awaiting(host, limit))
    }

    fn disputes_due(&self, now: Timestamp, limit: usize) -> Result<Vec<UnitId>, StoreError> {
        Ok(self.disputes.due(now, limit))
    }

    fn next_dispute_at(&self) -> Result<Option<Timestamp>, StoreError> {
        Ok(self.disputes.next_at())
    }

    fn evidence(&self, host: HostId) -> Result<Option<Equivocation>, StoreError> {
        Ok(self.evidence.get(&host).cloned())
    }

    fn host(&self, id: HostId) -> Result<Option<Host>, StoreError> {
        Ok(self.hosts.get(&id).map(|host| Host::clone(host)))
    }

    fn host_by_key(&self, key: &Key) -> Result<Option<Host>, StoreError> {
        let first = first_bytes(key);
        let candidates = self.hosts_by_key.range((first, HostId(0))..=(first, HostId(u64::MAX)));
        let mut hosts = candidates.filter_map(|(_, id)| self.hosts.get(id));
        Ok(hosts.find(|host| host.key == *key).map(|host| Host::clone(host)))
    }

    fn hosts(&self, after: Option<HostId>, limit: usize) -> Result<Vec<Host>, StoreError> {
        let start = after.map_or(Bound::Unbounded, Bound::Excluded);
        let hosts = self.hosts.range((start, Bound::Unbounded));
        Ok(hosts.map(|(_, host)| Host::clone(host)).take(limit).collect())
    }

    fn hosts_of(&self, volunteer: VolunteerId, limit: usize) -> Result<Vec<HostId>, StoreError> {
        let matching = |host: &&Arc<Host>| host.owner() == volunteer && !host.is_forgotten();
        Ok(self.hosts.values().filter(matching).map(|host| host.id).take(limit).collect())
    }

    fn hosts_due(&self, now: Timestamp, limit: usize) -> Result<Vec<Host>, StoreError> {
        let due = self.hosts_by_deadline_at.iter().take_while(|(at, _)| *at <= now);
        let hosts = due.filter_map(|(_, id)| self.hosts.get(id)).take(limit);
        Ok(hosts.map(|host| Host::clone(host)).collect())
    }

    fn next_deadline_at(&self) -> Result<Option<Timestamp>, StoreError> {
        Ok(self.hosts_by_deadline_at.first().map(|(at, _)| *at))
    }

    fn parties_of_standing(
        &self,
        compared_min: u32,
        seen_since: Timestamp,
        limit: usize,
    ) -> Result<usize, StoreError> {
        let mut parties = Parties::default();
        for (_, id) in self.hosts_by_compared.range((compared_min.max(1), HostId(0))..) {
            let host = self.hosts.get(id).filter(|host| host.seen_at >= seen_since);
            host.into_iter().for_each(|host| parties.add(host));
            if parties.count() >= limit {
                return Ok(limit);
            }
        }
        Ok(parties.count())
    }

    fn part(&self, job: JobId, host: HostId) -> Result<Option<HostJobStats>, StoreError> {
        Ok(self.job_stats.get(&(job, host)).copied())
    }

    fn parts(
        &self,
        job: JobId,
        after: HostId,
        limit: usize,
    ) -> Result<Vec<HostJobStats>, StoreError> {
        let first = (Bound::Excluded((job, after)), Bound::Included((job, HostId(u64::MAX))));
        Ok(self.job_stats.range(first).map(|(_, stats)| *stats).take(limit).collect())
    }

    fn volunteer(&self, id: VolunteerId) -> Result<Option<Volunteer>, StoreError> {
        Ok(self.volunteers.get(&id).map(|volunteer| Volunteer::clone(volunteer)))
    }

    fn volunteer_by_code(&self, code: &Digest) -> Result<Option<Volunteer>, StoreError> {
        let volunteer = self.volunteers.values().find(|volunteer| volunteer.has_code(code));
        Ok(volunteer.map(|volunteer| Volunteer::clone(volunteer)))
    }

    fn volunteer_by_name(&self, name: &str) -> Result<Option<Volunteer>, StoreError> {
        let id = self.volunteers_by_name.get(name);
        let volunteer = id.and_then(|id| self.volunteers.get(id));
        Ok(volunteer.map(|volunteer| Volunteer::clone(volunteer)))
    }

    fn invite(&self, token: &Digest) -> Result<Option<Invite>, StoreError> {
        Ok(self.invites.get(token).cloned())
    }

    fn invites(&self, after: Option<&Digest>, limit: usize) -> Result<Vec<Invite>, StoreError> {
        let start = after.map_or(Bound::Unbounded, Bound::Excluded);
        let invites = self.invites.range((start, Bound::Unbounded));
        Ok(invites.map(|(_, invite)| invite.clone()).take(limit).collect())
    }

    fn acts(&self, before: Option<u64>, limit: usize) -> Result<Vec<AuditLogEntry>, StoreError> {
        let end = before.map_or(Bound::Unbounded, Bound::Excluded);
        let entries = self.audit_log.range((Bound::Unbounded, end)).rev();
        Ok(entries.map(|(_, entry)| entry.clone()).take(limit).collect())
    }

    fn account(&self, key: &Key) -> Result<Option<Account>, StoreError> {
        Ok(self.accounts.get(key).cloned())
    }

    fn accounts(&self, after: Option<&Key>, limit: usize) -> Result<Vec<Account>, StoreError> {
        let start = after.map_or(Bound::Unbounded, Bound::Excluded);
        let accounts = self.accounts.range((start, Bound::Unbounded));
        Ok(accounts.map(|(_, account)| account.clone()).take(limit).collect())
    }

    fn stored_bytes(&self, submitter: &Key) -> Result<u64, StoreError> {
        let matching = self.jobs.values().filter(|job| job.submitter == *submitter);
        Ok(matching.fold(0, |sum, job| sum.saturating_add(job.stored_bytes)))
    }

    fn ledger_head(&self) -> Result<Head, StoreError> {
        let last = self.ledger.last();
        Ok(last.map_or(Head::EMPTY, |row| Head { rows: row.seq, chain: row.chain }))
    }

    fn ledger(&self, skip: u64, limit: usize) -> Result<Vec<LedgerRow>, StoreError> {
        let skip = usize::try_from(skip).unwrap_or(usize::MAX);
        Ok(self.ledger.iter().skip(skip).take(limit).copied().collect())
    }

    fn vouchers(&self, job: JobId, limit: usize) -> Result<Vec<Contributor>, StoreError> {
        let mut contributors: BTreeMap<HostId, Contributor> = BTreeMap::new();
        let entries = self.ledger.iter().map(|row| &row.entry);
        for entry in entries.filter(|entry| entry.replica.unit.job == job) {
            let empty = Contributor { host: entry.host, volunteer: entry.volunteer, replicas: 0 };
            let replicas = &mut contributors.entry(entry.host).or_insert(empty).replicas;
            *replicas = match entry.kind {
                Kind::Grant => *replicas + 1,
                Kind::REVOCATION => replicas.saturating_sub(1),
            };
        }
        let credited = contributors.into_values().filter(|contributor| contributor.replicas > 0);
        Ok(credited.take(limit).collect())
    }
}
