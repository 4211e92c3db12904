//! The leader's store: a write-back cache in front of one fenced connection.
//!
//! No other connection changes the engine's rows, so cached rows stay valid. Lease requests and
//! reports read only from memory, unless they miss. A row that changes several times in a
//! transaction is sent once, and the rows of the large tables are sent as arrays.

mod cache;
mod index;
mod pipeline;
mod reads;
mod trusted;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use manyhands_core::account::Account;
use manyhands_core::base::id::{HostId, JobId, UnitId};
use manyhands_core::base::key::Key;
use manyhands_core::credit::ledger::{Head, Kind, LedgerRow};
use manyhands_core::host::Host;
use manyhands_core::host::lease::Lease;
use manyhands_core::internal::{AppendAuditLog, PutHostJobStats, RecordVote};
use manyhands_core::job::Job;
use manyhands_core::job::workflow::Links;
use manyhands_core::store::{LastIds, Store as _, Write};
use manyhands_core::trust::job_stats::HostJobStats;
use manyhands_core::unit::WorkUnit;
use manyhands_core::unit::replica::Replica;

use self::cache::Cache;
use self::index::{Index, set_member};
pub use self::pipeline::Commit;
use self::pipeline::Pipeline;
use self::trusted::TrustedSample;
use super::url::DatabaseUrl;
use crate::codec::{signed, unit_key};
use crate::sql::{Queries as _, Result, Value};
use crate::{SqlStore, body, columns};

const PUT_UNITS: &str = "
    insert into unit (id, state, ready_at, turn_host, draw_at, body)
    select * from unnest(?1::bigint[], ?2::bigint[], ?3::bigint[], ?4::bigint[], ?5::bigint[],
                         ?6::bytea[])
    on conflict (id) do update
    set state = excluded.state, ready_at = excluded.ready_at, turn_host = excluded.turn_host,
        draw_at = excluded.draw_at, body = excluded.body";

const PUT_HOSTS: &str = "
    insert into host (id, key, next_deadline_at, volunteer, compared, seen_at, body, block,
                      forgotten)
    select * from unnest(?1::bigint[], ?2::bytea[], ?3::bigint[], ?4::bigint[], ?5::bigint[],
                         ?6::bigint[], ?7::bytea[], ?8::bytea[], ?9::bigint[])
    on conflict (id) do update
    set key = excluded.key, next_deadline_at = excluded.next_deadline_at,
        volunteer = excluded.volunteer, compared = excluded.compared, seen_at = excluded.seen_at,
        body = excluded.body, block = excluded.block, forgotten = excluded.forgotten";

const PUT_RESULTS: &str = "
    insert into result (key, unit, inputs)
    select * from unnest(?1::bytea[], ?2::bigint[], ?3::bytea[])
    on conflict (key, unit) do update set inputs = excluded.inputs";

const APPEND_LEDGER: &str = "
    insert into ledger (seq, unit, number, host, volunteer, kind, amount, at, chain)
    select * from unnest(?1::bigint[], ?2::bigint[], ?3::bigint[], ?4::bigint[], ?5::bigint[],
                         ?6::bigint[], ?7::bigint[], ?8::bigint[], ?9::bytea[])";

/// Adds to the credit totals per job and host.
const ADD_CREDIT_TOTALS: &str = "
    insert into voucher (job, host, volunteer, replicas, credit)
    select * from unnest(?1::bigint[], ?2::bigint[], ?3::bigint[], ?4::bigint[], ?5::bigint[])
    on conflict (job, host) do update
    set replicas = voucher.replicas + excluded.replicas, credit = voucher.credit + excluded.credit";

/// Records which hosts voted for which units.
const ADD_VOTES: &str = "
    insert into vouched (host, unit) select * from unnest(?1::bigint[], ?2::bigint[])
    on conflict do nothing";

/// The leader's store. The first write after a commit implicitly begins a transaction.
#[derive(Debug)]
pub struct Writer {
    store: SqlStore<Pipeline>,
    memory: Memory,
}

/// Everything that a rollback invalidates.
#[derive(Debug)]
struct Memory {
    index: Index,
    trusted: TrustedSample,
    last_ids: LastIds,
    head: Head,
    jobs: Cache<JobId, Job>,
    units: Cache<UnitId, WorkUnit>,
    /// The highest unit index that has a row, per job. Higher indexes need no lookup.
    last_units: Cache<JobId, u32>,
    hosts: Cache<HostId, Host>,
    /// Only a hint: erasing a host changes its key.
    host_ids: Cache<Key, HostId>,
    job_stats: Cache<(JobId, HostId), HostJobStats>,
    accounts: Cache<Key, Account>,
    stored_bytes: Cache<Key, u64>,
    links: Cache<JobId, Arc<Links>>,
    /// Append-only rows that have not been sent yet.
    grants: RefCell<Vec<LedgerRow>>,
    votes: RefCell<Vec<(HostId, UnitId)>>,
}

impl Memory {
    fn load(store: &SqlStore<Pipeline>) -> Result<Self> {
        Ok(Self {
            index: Index::load(store.connection())?,
            trusted: TrustedSample::default(),
            last_ids: store.last_ids()?,
            head: store.ledger_head()?,
            jobs: Cache::new(|_| 1 << 10),
            units: Cache::new(unit_bytes),
            last_units: Cache::new(|_| 0),
            hosts: Cache::new(|host| 512 + host.leases.len() * size_of::<Lease>()),
            host_ids: Cache::new(|_| 0),
            job_stats: Cache::new(|_| 0),
            accounts: Cache::new(|account| account.name.len()),
            stored_bytes: Cache::new(|_| 0),
            links: Cache::new(|_| 256 << 10),
            grants: RefCell::default(),
            votes: RefCell::default(),
        })
    }

    fn trim(&self) {
        self.jobs.trim();
        self.units.trim();
        self.last_units.trim();
        self.hosts.trim();
        self.host_ids.trim();
        self.job_stats.trim();
        self.accounts.trim();
        self.stored_bytes.trim();
        self.links.trim();
    }
}

fn unit_bytes(unit: &WorkUnit) -> usize {
    let outputs = unit.replicas.iter().flat_map(Replica::outputs);
    let outputs = outputs.map(|it| 128 + it.inline.as_ref().map_or(0, Vec::len));
    outputs.sum::<usize>() + unit.replicas.len() * (size_of::<Replica>() + 256)
}

impl Writer {
    /// Takes over the database for an epoch from [`lease::acquire`](super::lease::acquire). Once
    /// this returns, no earlier writer can commit.
    ///
    /// # Errors
    ///
    /// If the database fails, or a later epoch has taken over.
    pub fn open(url: &DatabaseUrl, epoch: u64) -> Result<Self> {
        let store = SqlStore::new(Pipeline::open(url, epoch)?);
        Ok(Self { memory: Memory::load(&store)?, store })
    }

    /// Starts committing the current transaction. The next one can begin immediately.
    pub fn commit(&mut self) -> Result<Commit> {
        self.database()?;
        self.memory.trim();
        Ok(self.store.connection.commit())
    }

    /// Discards all writes since the last commit.
    ///
    /// # Errors
    ///
    /// If the database fails. The writer is then unusable.
    pub fn rollback(&mut self) -> Result<()> {
        self.store.connection.rollback()?;
        self.store.recent.clear();
        self.memory = Memory::load(&self.store)?;
        Ok(())
    }

    /// Fails if the connection is lost. The writer is then unusable.
    pub fn check_connection(&self) -> Result<()> {
        self.store.connection.check()
    }

    /// Whether the operator has paused the grid.
    pub fn is_paused(&self) -> Result<bool> {
        Ok(self.store.connection.number("select is_paused from grid", ())? == Some(1))
    }

    /// Stores the flag with the current transaction.
    pub fn set_paused(&mut self, is_paused: bool) -> Result<()> {
        self.store.execute("update grid set is_paused = ?1", [is_paused])
    }

    fn write(&mut self, write: Write) -> Result<()> {
        match write {
            Write::PutJob(job) => self.put_job(*job)?,
            Write::PutUnit(unit) => {
                if self.last_unit(unit.id.job)? < Some(unit.id.index) {
                    self.memory.last_units.set(unit.id.job, unit.id.index);
                }
                self.memory.index.put_unit(&unit);
                self.memory.units.set_dirty(unit.id, unit);
            }
            Write::PutHost(host) => {
                self.memory.last_ids.host = self.memory.last_ids.host.max(host.id.0);
                self.memory.host_ids.offer(host.key, &host.id);
                self.memory.trusted.put(&host);
                self.memory.hosts.set_dirty(host.id, *host);
            }
            PutHostJobStats(stats) => {
                self.memory.job_stats.set_dirty((stats.job, stats.host), stats)
            }
            Write::IndexResults(entries) => {
                self.store.connection.push_rows(PUT_RESULTS, entries.iter().map(columns::result));
            }
            RecordVote { host, unit } => self.memory.votes.get_mut().push((host, unit)),
            Write::AppendLedger(row) => {
                self.memory.head = Head { rows: row.seq, chain: row.chain };
                match row.entry.kind {
                    Kind::Grant => self.memory.grants.get_mut().push(row),
                    // Totals are clamped at zero, so a revocation must follow the earlier grants.
                    Kind::REVOCATION => self.database()?.write(Write::AppendLedger(row))?,
                }
            }
            other => {
                self.update_caches(&other);
                self.store.write(other)?;
            }
        }
        Ok(())
    }

    fn put_job(&mut self, job: Job) -> Result<()> {
        if let Some(old) = self.cached_job(job.id)? {
            let sum = self.cached_stored_bytes(&old.submitter)?.saturating_sub(old.stored_bytes);
            self.memory.stored_bytes.set(old.submitter, sum);
        }
        let sum = self.cached_stored_bytes(&job.submitter)?.saturating_add(job.stored_bytes);
        let memory = &mut self.memory;
        memory.stored_bytes.set(job.submitter, sum);
        memory.last_ids.job = memory.last_ids.job.max(job.id.0);
        let is_open = body::job_state_column(&job) == body::JOB_OPEN;
        set_member(&mut memory.index.open_jobs, job.id, is_open);
        memory.jobs.set_dirty(job.id, job);
        Ok(())
    }

    /// Updates the caches for a write that is sent as a separate statement.
    fn update_caches(&mut self, write: &Write) {
        let Memory { last_ids, index, accounts, links, .. } = &mut self.memory;
        match write {
            Write::PutLinks(job, new) => links.set(*job, Arc::clone(new)), // job dependencies
            Write::PutAccount(account) => accounts.set(account.key, account.clone()),
            Write::PutDispute(dispute) => index.put_dispute(dispute),
            Write::PutVolunteer(it) => last_ids.volunteer = last_ids.volunteer.max(it.id.0),
            // Only the number of an audit log entry is tracked in memory.
            AppendAuditLog(log_entry) => {
                last_ids.set_audit_log_entry(last_ids.audit_log_entry().max(log_entry.number));
            }
            _ => {}
        }
    }

    fn cached_job(&self, id: JobId) -> Result<Option<Job>> {
        self.memory.jobs.get(id, || self.database()?.job(id))
    }

    fn cached_stored_bytes(&self, submitter: &Key) -> Result<u64> {
        let load = || self.database()?.stored_bytes(submitter).map(Some);
        Ok(self.memory.stored_bytes.get(*submitter, load)?.unwrap_or(0))
    }

    fn last_unit(&self, job: JobId) -> Result<Option<u32>> {
        self.memory.last_units.get(job, || {
            let sql = "select max(id) from unit where id between ?1 and ?2";
            let keys = [0, u32::MAX].map(|index| unit_key(job.unit(index)));
            let key = self.database()?.connection.number(sql, keys)?;
            Ok(key.and_then(|key| u32::try_from(key & u64::from(u32::MAX)).ok()))
        })
    }

    /// Queues all changed rows, so that later queries see them, and returns the database.
    fn database(&self) -> Result<&SqlStore<Pipeline>> {
        let memory = &self.memory;
        let pipeline = &self.store.connection;
        for job in memory.jobs.drain_dirty(|job| Box::new(job.clone())) {
            self.store.write(Write::PutJob(job))?;
        }
        for stats in memory.job_stats.drain_dirty(|stats| *stats) {
            self.store.write(PutHostJobStats(stats))?;
        }
        pipeline.push_rows(PUT_UNITS, memory.units.drain_dirty(columns::unit).into_iter());
        pipeline.push_rows(PUT_HOSTS, memory.hosts.drain_dirty(columns::host).into_iter());
        let grants = memory.grants.take();
        pipeline.push_rows(APPEND_LEDGER, grants.iter().map(columns::ledger));
        pipeline.push_rows(ADD_CREDIT_TOTALS, credit_totals(&grants));
        let vote =
            |(host, unit): (HostId, UnitId)| [signed(host.0), unit_key(unit)].map(Value::from);
        pipeline.push_rows(ADD_VOTES, memory.votes.take().into_iter().map(vote));
        Ok(&self.store)
    }
}

/// Sums grants by job and host.
fn credit_totals(grants: &[LedgerRow]) -> impl Iterator<Item = [Value; 5]> {
    let mut sums: BTreeMap<[i64; 2], [i64; 3]> = BTreeMap::new();
    for LedgerRow { entry, .. } in grants {
        let key = [entry.replica.unit.job.0, entry.host.0].map(signed);
        let [_, replicas, credit] =
            sums.entry(key).or_insert_with(|| [signed(entry.volunteer.0), 0, 0]);
        *replicas += 1;
        *credit += columns::capped_amount(entry);
    }
    sums.into_iter().map(|([job, host], [volunteer, replicas, credit])| {
        [job, host, volunteer, replicas, credit].map(Value::from)
    })
}
