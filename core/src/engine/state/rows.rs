//! The row cache of one command. `load` fills it, `decide` changes it, and the changed rows are
//! written once at the end.
//!
//! Accessors that return a plain reference panic if the row was not loaded. The `_mut` accessors
//! mark the row as changed.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Range;

use crate::base::id::{HostId, JobId, ReplicaId, UnitId};
use crate::credit::ledger::{Entry, Head, LedgerRow};
use crate::host::Host;
use crate::internal::{PutHostJobStats, RecordVote};
use crate::job::Job;
use crate::store::{Store, StoreError, Write};
use crate::trust::job_stats::HostJobStats;
use crate::trust::statement::Equivocation;
use crate::unit::WorkUnit;
use crate::unit::dispute::Dispute;
use crate::unit::replica::Replica;

#[derive(Debug, Default)]
pub(crate) struct Rows {
    jobs: Table<JobId, Job>,
    units: Table<UnitId, WorkUnit>,
    hosts: Table<HostId, Host>,
    stats: Table<(JobId, HostId), HostJobStats>,
    disputes: Table<UnitId, Dispute>,
    /// The ledger's head after appending `ledger`, or `None` if it has not been loaded.
    ledger_head: Option<Head>,
    ledger: Vec<LedgerRow>,
    votes: BTreeSet<(HostId, UnitId)>,
    evidence: BTreeMap<HostId, Equivocation>,
}

impl Rows {
    /// Loads a job that must exist.
    pub(crate) fn load_job(&mut self, store: &dyn Store, id: JobId) -> Result<(), StoreError> {
        if self.jobs.contains(id) {
            return Ok(());
        }
        let job = store.job(id)?.ok_or_else(|| missing("job", &id))?;
        self.add_job(job);
        Ok(())
    }

    /// Loads a host that must exist.
    pub(crate) fn load_host(&mut self, store: &dyn Store, id: HostId) -> Result<(), StoreError> {
        if self.try_load_host(store, id)? { Ok(()) } else { Err(missing("host", &id)) }
    }

    /// Loads a host, and returns whether it exists.
    pub(crate) fn try_load_host(
        &mut self,
        store: &dyn Store,
        id: HostId,
    ) -> Result<bool, StoreError> {
        if self.hosts.contains(id) {
            return Ok(true);
        }
        let host = store.host(id)?;
        Ok(host.map(|host| self.add_host(host)).is_some())
    }

    /// Loads a host's statistics for a job. Only jobs with a confidence have any.
    fn load_stats(
        &mut self,
        store: &dyn Store,
        job: JobId,
        host: HostId,
    ) -> Result<(), StoreError> {
        let id = (job, host);
        if self.job(job).policy.confidence.is_some() && !self.stats.contains(id) {
            let stats =
                store.host_job_stats(job, host)?.unwrap_or_else(|| HostJobStats::new(job, host));
            self.stats.add(id, stats);
        }
        Ok(())
    }

    /// Loads a unit and its job, if the unit has a row.
    pub(crate) fn load_unit(&mut self, store: &dyn Store, id: UnitId) -> Result<(), StoreError> {
        if self.units.contains(id) {
            return Ok(());
        }
        let Some(unit) = store.unit(id)? else { return Ok(()) };
        self.load_job(store, id.job)?;
        self.add_unit(unit);
        Ok(())
    }

    /// Loads a unit with all rows that ending it can change: its job, its hosts and their
    /// statistics, its disputes, and the ledger's head.
    pub(crate) fn load_unit_and_hosts(
        &mut self,
        store: &dyn Store,
        id: UnitId,
    ) -> Result<(), StoreError> {
        self.load_unit(store, id)?;
        if self.ledger_head.is_none() {
            self.ledger_head = Some(store.ledger_head()?);
        }
        let hosts: Vec<HostId> = self.unit(id).into_iter().flat_map(WorkUnit::hosts).collect();
        for host in hosts {
            self.load_host(store, host)?;
            self.load_stats(store, id.job, host)?;
        }
        self.load_dispute(store, id)
    }

    /// Loads the disputes of a loaded unit, and the hosts that they are questioning.
    pub(crate) fn load_dispute(&mut self, store: &dyn Store, id: UnitId) -> Result<(), StoreError> {
        let may_have_disputes = self.unit(id).is_some() && self.job(id.job).may_have_disputes();
        if !may_have_disputes || self.disputes.contains(id) {
            return Ok(());
        }
        let Some(dispute) = store.dispute(id)? else { return Ok(()) };
        dispute.questions().try_for_each(|question| self.load_host(store, question.host))?;
        self.disputes.add(id, dispute);
        Ok(())
    }

    /// Like [`Self::load_unit_and_hosts`], for a unit that the caller has already read.
    pub(crate) fn add_unit_and_hosts(
        &mut self,
        store: &dyn Store,
        unit: WorkUnit,
    ) -> Result<(), StoreError> {
        let id = unit.id;
        self.load_job(store, id.job)?;
        self.add_unit(unit);
        self.load_unit_and_hosts(store, id)
    }

    /// Caches a job as it was read from the store.
    pub(crate) fn add_job(&mut self, job: Job) {
        self.jobs.add(job.id, job);
    }

    /// Caches a unit as it was read from the store.
    pub(crate) fn add_unit(&mut self, unit: WorkUnit) {
        self.units.add(unit.id, unit);
    }

    /// Caches a host as it was read from the store.
    pub(crate) fn add_host(&mut self, host: Host) {
        self.hosts.add(host.id, host);
    }

    /// Adds a unit, unless it is already cached, and marks it as changed.
    pub(crate) fn create_unit(&mut self, unit: WorkUnit) {
        let id = unit.id;
        self.units.add(id, unit);
        self.units.get_mut(id);
    }

    pub(crate) fn unit(&self, id: UnitId) -> Option<&WorkUnit> {
        self.units.find(id)
    }

    /// The cached units in a range.
    pub(crate) fn units_in(&self, range: Range<UnitId>) -> impl Iterator<Item = &WorkUnit> {
        self.units.0.range(range).map(|(_, (unit, _))| &**unit)
    }

    pub(crate) fn replica(&self, id: ReplicaId) -> Option<&Replica> {
        self.unit(id.unit)?.replica(id.number)
    }

    pub(crate) fn replica_mut(&mut self, id: ReplicaId) -> Option<&mut Replica> {
        self.unit_mut(id.unit).replica_mut(id.number)
    }

    pub(crate) fn get_host(&self, id: HostId) -> Option<&Host> {
        self.hosts.find(id)
    }

    pub(crate) fn job(&self, id: JobId) -> &Job {
        self.jobs.get(id)
    }

    pub(crate) fn host(&self, id: HostId) -> &Host {
        self.hosts.get(id)
    }

    pub(crate) fn job_mut(&mut self, id: JobId) -> &mut Job {
        self.jobs.get_mut(id)
    }

    pub(crate) fn unit_mut(&mut self, id: UnitId) -> &mut WorkUnit {
        self.units.get_mut(id)
    }

    pub(crate) fn host_mut(&mut self, id: HostId) -> &mut Host {
        self.hosts.get_mut(id)
    }

    /// A host's statistics for a job. They are loaded with any unit that the host has a replica of.
    pub(crate) fn host_stats(&self, job: JobId, host: HostId) -> &HostJobStats {
        self.stats.get((job, host))
    }

    pub(crate) fn host_stats_mut(&mut self, job: JobId, host: HostId) -> &mut HostJobStats {
        self.stats.get_mut((job, host))
    }

    pub(crate) fn dispute(&self, id: UnitId) -> Option<&Dispute> {
        self.disputes.find(id)
    }

    /// The disputes of a loaded unit. Creates the row if there is none.
    pub(crate) fn dispute_mut(&mut self, id: UnitId) -> &mut Dispute {
        self.disputes.add(id, Dispute::new(id));
        self.disputes.get_mut(id)
    }

    /// Borrows a unit mutably, together with its job.
    pub(crate) fn unit_in_job(&mut self, id: UnitId) -> (&mut WorkUnit, &Job) {
        (self.units.get_mut(id), self.jobs.get(id.job))
    }

    /// Borrows a unit's job mutably, together with the unit.
    pub(crate) fn unit_and_job_mut(&mut self, id: UnitId) -> (&WorkUnit, &mut Job) {
        (self.units.get(id), self.jobs.get_mut(id.job))
    }

    /// The unit's *tainted* chains: those with a replica whose host was suspended after it was
    /// leased. They have no vote. The unit and its hosts must be loaded.
    pub(crate) fn tainted_chains(&self, id: UnitId) -> BTreeSet<u16> {
        let replicas = self.units.get(id).replicas.iter();
        let epoch = |host| self.hosts.get(host).epoch();
        let tainted = replicas.filter(|replica| replica.epoch() != epoch(replica.host));
        tainted.map(|replica| replica.chain).collect()
    }

    /// Appends to the ledger, whose head must be loaded.
    pub(crate) fn append(&mut self, entry: Entry) {
        let head = self.ledger_head.as_mut().unwrap_or_else(|| not_loaded(&"the ledger's head"));
        self.ledger.push(head.append(entry));
    }

    /// Records that a unit's result depends on this host, so that it can be rechecked later.
    pub(crate) fn record_vote(&mut self, host: HostId, unit: UnitId) {
        self.votes.insert((host, unit));
    }

    /// Stores the proof that a host contradicted itself.
    pub(crate) fn record_evidence(&mut self, host: HostId, proof: Equivocation) {
        self.evidence.entry(host).or_insert(proof);
    }

    /// Returns one write for each changed row.
    pub(crate) fn into_writes(self) -> Vec<Write> {
        let jobs = self.jobs.into_changed().map(Write::PutJob);
        let units = self.units.into_changed().map(|unit| Write::PutUnit(*unit));
        let hosts = self.hosts.into_changed().map(Write::PutHost);
        let stats = self.stats.into_changed().map(|row| PutHostJobStats(*row));
        let ledger = self.ledger.into_iter().map(Write::AppendLedger);
        let votes = self.votes.into_iter().map(|(host, unit)| RecordVote { host, unit });
        let evidence = self.evidence.into_iter();
        let evidence = evidence.map(|(host, it)| Write::KeepEvidence { host, of: Box::new(it) });
        let disputes = self.disputes.into_changed().map(Write::PutDispute);
        let rows = jobs.chain(units).chain(hosts).chain(stats).chain(disputes);
        rows.chain(ledger).chain(votes).chain(evidence).collect()
    }
}

/// Rows of one kind, each with a dirty flag. They are boxed, because a B-tree node reserves space
/// for eleven values, and most commands use only one or two.
#[derive(Debug)]
struct Table<Id, Row>(BTreeMap<Id, (Box<Row>, bool)>);

impl<Id, Row> Default for Table<Id, Row> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<Id: Ord + Copy + fmt::Debug, Row> Table<Id, Row> {
    fn contains(&self, id: Id) -> bool {
        self.0.contains_key(&id)
    }

    /// Inserts a row unless it is already cached, since the cached copy may have changes.
    fn add(&mut self, id: Id, row: Row) {
        self.0.entry(id).or_insert_with(|| (Box::new(row), false));
    }

    fn find(&self, id: Id) -> Option<&Row> {
        self.0.get(&id).map(|(row, _)| &**row)
    }

    fn get(&self, id: Id) -> &Row {
        self.find(id).unwrap_or_else(|| not_loaded(&id))
    }

    fn get_mut(&mut self, id: Id) -> &mut Row {
        let (row, is_dirty) = self.0.get_mut(&id).unwrap_or_else(|| not_loaded(&id));
        *is_dirty = true;
        row
    }

    fn into_changed(self) -> impl Iterator<Item = Box<Row>> {
        self.0.into_values().filter(|(_, is_dirty)| *is_dirty).map(|(row, _)| row)
    }
}

fn missing(kind: &str, id: &dyn fmt::Display) -> StoreError {
    StoreError::Missing { what: format!("{kind} {id}") }
}

/// `load` must read every row that `decide` can touch. Continuing without one would corrupt data.
fn not_loaded(id: &dyn fmt::Debug) -> ! {
    panic!("database row {id:?} was used before it was loaded; this is a bug in Manyhands")
}
