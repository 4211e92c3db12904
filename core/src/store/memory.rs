//! A store in memory, for tests and for simulation: ordered maps, and the indexes that its reads
//! need.
//!
//! A simulation holds 100,000 hosts and millions of units, so rows have no spare capacity, and
//! values that many rows share are interned.

mod disputes;
mod queries;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use self::disputes::Disputes;
use super::Write;
use crate::account::Account;
use crate::account::invite::{Invite, Role};
use crate::api::audit_log::AuditLogEntry;
use crate::base::digest::Digest;
use crate::base::id::{HostId, JobId, UnitId, VolunteerId};
use crate::base::key::Key;
use crate::base::time::Timestamp;
use crate::credit::ledger::LedgerRow;
use crate::host::Host;
use crate::host::volunteer::Volunteer;
use crate::internal::{AppendAuditLog, PutHostJobStats, RecordVote};
use crate::job::requirement::Capabilities;
use crate::job::result_index::IndexEntry;
use crate::job::workflow::{Links, Update};
use crate::job::{Job, JobState};
use crate::trust::job_stats::HostJobStats;
use crate::trust::statement::Equivocation;
use crate::unit::{UnitState, WorkUnit};

/// A store of ordered maps. A clone is a snapshot that shares unchanged rows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MemoryStore {
    jobs: BTreeMap<JobId, Job>,
    jobs_by_manifest: BTreeSet<(Digest, JobId)>,
    jobs_open: BTreeSet<JobId>,
    jobs_settling: BTreeSet<JobId>,
    jobs_being_swept: BTreeSet<JobId>,
    links: BTreeMap<JobId, Arc<Links>>,
    updates: VecDeque<Update>,
    results: BTreeMap<(Digest, UnitId), IndexEntry>,
    units: BTreeMap<UnitId, Arc<WorkUnit>>,
    units_ready: BTreeMap<UnitId, Timestamp>,
    units_by_ready_at: BTreeSet<(Timestamp, UnitId)>,
    units_released: BTreeSet<UnitId>,
    units_validated: BTreeSet<UnitId>,
    units_by_auditor: BTreeSet<(HostId, UnitId)>,
    units_by_draw_at: BTreeSet<(Timestamp, UnitId)>,
    hosts: BTreeMap<HostId, Arc<Host>>,
    /// Keyed by a prefix of the host's key, which rarely collides.
    hosts_by_key: BTreeSet<(u64, HostId)>,
    hosts_by_deadline_at: BTreeSet<(Timestamp, HostId)>,
    hosts_by_compared: BTreeSet<(u32, HostId)>,
    /// The interned capabilities of all hosts.
    capabilities: BTreeSet<Arc<Capabilities>>,
    job_stats: BTreeMap<(JobId, HostId), HostJobStats>,
    /// Boxed, because nodes of a map that only grows at its end are half empty.
    volunteers: BTreeMap<VolunteerId, Box<Volunteer>>,
    volunteers_by_name: BTreeMap<String, VolunteerId>,
    invites: BTreeMap<Digest, Invite>,
    accounts: BTreeMap<Key, Account>,
    ledger: Vec<LedgerRow>,
    votes: BTreeSet<(HostId, UnitId)>,
    disputes: Disputes,
    evidence: BTreeMap<HostId, Equivocation>,
    audit_log: BTreeMap<u64, AuditLogEntry>,
}

impl MemoryStore {
    /// An empty store.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    fn assigned_units(&self, host: HostId) -> impl Iterator<Item = UnitId> {
        let assigned_units = self.units_by_auditor.range((host, JobId(0).unit(0))..);
        assigned_units.take_while(move |(other, _)| *other == host).map(|(_, unit)| *unit)
    }

    fn all_jobs(&self, ids: &BTreeSet<JobId>, limit: usize) -> Vec<Job> {
        ids.iter().filter_map(|id| self.jobs.get(id)).take(limit).cloned().collect()
    }

    /// The undeleted jobs with this manifest, newest first.
    fn jobs_with(&self, manifest: &Digest) -> impl Iterator<Item = &Job> {
        let ids = self.jobs_by_manifest.range((*manifest, JobId(0))..=(*manifest, JobId(u64::MAX)));
        let jobs = ids.rev().filter_map(|(_, id)| self.jobs.get(id));
        jobs.filter(|job| job.deleted_at.is_none() && !job.is_header())
    }

    fn write(&mut self, write: Write) {
        match write {
            Write::PutJob(job) => self.put_job(*job),
            Write::PutLinks(job, links) => {
                self.links.insert(job, links);
            }
            Write::PushUpdate(update) => self.updates.push_back(update),
            Write::PopUpdates(count) => drop(self.updates.drain(..count.min(self.updates.len()))),
            Write::IndexResults(entries) => {
                self.results.extend(entries.into_iter().map(|it| ((it.key, it.unit), it)));
            }
            Write::PutUnit(unit) => self.put_unit(unit),
            Write::PutHost(host) => self.put_host(*host),
            Write::PutVolunteer(volunteer) => {
                let id = volunteer.id;
                let name = volunteer.name.clone();
                let old = self.volunteers.insert(id, Box::new(volunteer));
                if let Some(old) = old.and_then(|old| old.name) {
                    self.volunteers_by_name.remove(&old);
                }
                self.volunteers_by_name.extend(name.map(|name| (name, id)));
            }
            Write::PutInvite(invite) => {
                self.invites.insert(invite.token, invite);
            }
            Write::DropInvites { volunteer } => {
                let role = Role::Host { volunteer: Some(volunteer) };
                self.invites.retain(|_, invite| invite.role != role);
            }
            Write::PutAccount(account) => {
                self.accounts.insert(account.key, account);
            }
            PutHostJobStats(stats) => {
                self.job_stats.insert((stats.job, stats.host), stats);
            }
            Write::PutDispute(dispute) => self.disputes.put(*dispute),
            Write::AppendLedger(row) => self.ledger.push(row),
            RecordVote { host, unit } => {
                self.votes.insert((host, unit));
            }
            // The engine never reads these, so only the coordinator's stores keep them.
            Write::SetBlobAccess(..) | Write::SetUptime(_) | Write::AddRecipient { .. } => {}
            AppendAuditLog(entry) => {
                self.audit_log.insert(entry.number, entry);
            }
            Write::KeepEvidence { host, of: evidence } => {
                self.evidence.entry(host).or_insert(*evidence);
            }
        }
    }

    fn put_job(&mut self, job: Job) {
        self.jobs_open.remove(&job.id);
        self.jobs_settling.remove(&job.id);
        self.jobs_being_swept.remove(&job.id);
        match job.state {
            JobState::Open => {
                self.jobs_open.insert(job.id);
            }
            JobState::Settling(_) => {
                self.jobs_settling.insert(job.id);
            }
            JobState::Cancelling { .. } | JobState::Retrying { .. } => {
                self.jobs_being_swept.insert(job.id);
            }
            JobState::Cancelled | JobState::Finished => {}
        }
        self.jobs_by_manifest.insert((job.manifest, job.id));
        self.jobs.insert(job.id, job);
    }

    fn put_unit(&mut self, mut unit: WorkUnit) {
        unit.replicas.shrink_to_fit();
        if let Some(ready_at) = self.units_ready.remove(&unit.id) {
            self.units_by_ready_at.remove(&(ready_at, unit.id));
        }
        if let Some(ready_at) = unit.ready_at {
            self.units_ready.insert(unit.id, ready_at);
            self.units_by_ready_at.insert((ready_at, unit.id));
        }
        if let Some(audit) = self.units.get(&unit.id).and_then(|unit| unit.audit()) {
            self.units_by_draw_at.remove(&(audit.draw_at, unit.id));
            audit.host.map(|host| self.units_by_auditor.remove(&(host, unit.id)));
        }
        if let Some(audit) = unit.audit() {
            self.units_by_draw_at.insert((audit.draw_at, unit.id));
            audit.host.map(|host| self.units_by_auditor.insert((host, unit.id)));
        }
        if matches!(unit.state, UnitState::Validated { .. }) {
            self.units_validated.insert(unit.id);
        } else {
            self.units_validated.remove(&unit.id);
        }
        if unit.state == UnitState::Released {
            self.units_released.insert(unit.id);
        } else {
            self.units_released.remove(&unit.id);
        }
        self.units.insert(unit.id, Arc::new(unit));
    }

    fn put_host(&mut self, mut host: Host) {
        host.leases.shrink_to_fit();
        host.capabilities = self.intern(host.capabilities);
        let id = host.id;
        let key = host.key;
        let deadline_at = host.next_deadline_at();
        let compared = host.trust().compared;
        let old = self.hosts.insert(id, Arc::new(host));
        let old_deadline_at = old.as_ref().and_then(|old| old.next_deadline_at());
        if let Some(at) = old_deadline_at.filter(|at| Some(*at) != deadline_at) {
            self.hosts_by_deadline_at.remove(&(at, id));
        }
        if let Some(at) = deadline_at.filter(|at| Some(*at) != old_deadline_at) {
            self.hosts_by_deadline_at.insert((at, id));
        }
        let old_compared = old.as_ref().map_or(0, |old| old.trust().compared);
        if old_compared != compared {
            self.hosts_by_compared.remove(&(old_compared, id));
            if compared > 0 {
                self.hosts_by_compared.insert((compared, id));
            }
        }
        if old.is_none_or(|old| old.key != key) {
            self.hosts_by_key.insert((first_bytes(&key), id));
        }
    }

    fn intern(&mut self, capabilities: Arc<Capabilities>) -> Arc<Capabilities> {
        if let Some(interned) = self.capabilities.get(&capabilities) {
            return Arc::clone(interned);
        }
        self.capabilities.insert(Arc::clone(&capabilities));
        capabilities
    }
}

fn first_bytes(key: &Key) -> u64 {
    let [a, b, c, d, e, f, g, h, ..] = key.0;
    u64::from_be_bytes([a, b, c, d, e, f, g, h])
}

/// The least key of `units_by_ready_at` whose time is after `at`.
fn first_after(at: Timestamp) -> (Timestamp, UnitId) {
    (Timestamp(at.0.saturating_add(1)), JobId(0).unit(0))
}

#[cfg(test)]
mod tests;
