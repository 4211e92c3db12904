//! Implements the core's [`Store`] trait, which documents each method, with SQL queries. Some
//! tables have historical names: `part` holds each host's audit counts in a job, `voucher` its
//! credit in a job, `vouched` its votes, `called` its pending dispute questions, and `act` the
//! audit log. The column `turn_host` is a unit's auditor.

use std::sync::Arc;

use manyhands_core::account::Account;
use manyhands_core::account::invite::Invite;
use manyhands_core::api::audit_log::AuditLogEntry;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId, UnitId, VolunteerId};
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Timestamp;
use manyhands_core::credit::MicroCredits;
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

use super::codec::{narrow, signed, stamp, unit_id, unit_key, unsigned};
use super::decode::{audit_log_entry, index_entry, job_stats};
use super::sql::{Params, Queries as _, Sql, params};
use super::{SqlStore, body, disputes, ledger};

/// Builds a query for complete rows of one table at compile time.
macro_rules! rows {
    (job $tail:literal) => {
        concat!("select id, manifest, submitter, state, body, stored_bytes from job ", $tail)
    };
    (unit $tail:literal) => {
        concat!("select id, state, ready_at, turn_host, draw_at, body from unit ", $tail)
    };
    (host $tail:literal) => {
        concat!("select id, key, body from host ", $tail)
    };
    (volunteer $tail:literal) => {
        concat!(
            "select id, name, joined_at, merged_into, link, link_expires_at, recovery, ",
            "first_code_by, first_code_until ",
            "from volunteer ",
            $tail
        )
    };
}

impl<C: Sql> SqlStore<C> {
    fn unit_ids(&self, sql: &str, params: impl Params) -> Result<Vec<UnitId>, StoreError> {
        self.connection.list(sql, params, |(key,)| unit_id(key))
    }

    fn jobs_where(&self, sql: &str, params: impl Params) -> Result<Vec<Job>, StoreError> {
        self.connection.list(sql, params, body::job)
    }

    fn jobs_in(&self, state: i64, limit: usize) -> Result<Vec<Job>, StoreError> {
        let sql = rows!(job "where state = ?1 order by id limit ?2");
        self.jobs_where(sql, [state, signed(limit as u64)])
    }

    fn units_where(&self, sql: &str, params: impl Params) -> Result<Vec<WorkUnit>, StoreError> {
        self.connection.list(sql, params, body::unit)
    }

    fn hosts_where(&self, sql: &str, params: impl Params) -> Result<Vec<Host>, StoreError> {
        self.connection.list(sql, params, body::host)
    }

    fn job_stats_where(
        &self,
        sql: &str,
        params: impl Params,
    ) -> Result<Vec<HostJobStats>, StoreError> {
        self.connection.list(sql, params, job_stats)
    }

    fn volunteer_where(
        &self,
        sql: &str,
        params: impl Params,
    ) -> Result<Option<Volunteer>, StoreError> {
        self.connection.one(sql, params, body::volunteer)
    }

    /// The net credit that hosts have earned for a job.
    ///
    /// # Errors
    ///
    /// If the database fails.
    pub fn credit_of(&self, job: JobId) -> Result<MicroCredits, StoreError> {
        let sql = "select cast(sum(credit) as bigint) from voucher where job = ?1";
        Ok(MicroCredits(self.connection.number(sql, [signed(job.0)])?.unwrap_or(0)))
    }
}

/// The inclusive key range of a job's units, starting at index `from`.
fn keys(job: JobId, from: u32) -> (i64, i64) {
    (unit_key(job.unit(from)), unit_key(job.unit(u32::MAX)))
}

impl<C: Sql> Store for SqlStore<C> {
    fn apply(&mut self, writes: Vec<Write>) -> Result<(), StoreError> {
        writes.into_iter().try_for_each(|write| self.write(write))
    }

    fn last_ids(&self) -> Result<LastIds, StoreError> {
        Ok(LastIds {
            job: self.connection.number("select max(id) from job", ())?.unwrap_or(0),
            host: self.connection.number("select max(id) from host", ())?.unwrap_or(0),
            volunteer: self.connection.number("select max(id) from volunteer", ())?.unwrap_or(0),
            act: self.connection.number("select max(number) from act", ())?.unwrap_or(0),
        })
    }

    fn job(&self, id: JobId) -> Result<Option<Job>, StoreError> {
        Ok(self.jobs_where(rows!(job "where id = ?1"), [signed(id.0)])?.pop())
    }

    fn job_by_manifest(&self, manifest: &Digest) -> Result<Option<Job>, StoreError> {
        // A deleted job or a header does not have its manifest in this column.
        let sql = rows!(job "where manifest = ?1 order by id desc limit 1");
        Ok(self.jobs_where(sql, [manifest.0])?.pop())
    }

    fn job_of(&self, submitter: &Key, manifest: &Digest) -> Result<Option<Job>, StoreError> {
        let sql = rows!(job "indexed by job_by_manifest
                        where manifest = ?1 and submitter = ?2 order by id desc limit 1");
        Ok(self.jobs_where(sql, [manifest.0, submitter.0])?.pop())
    }

    fn jobs_unindexed(&self, scope: &Digest, limit: usize) -> Result<Vec<Job>, StoreError> {
        let sql = rows!(job "indexed by job_unindexed
                        where unindexed = ?1 order by id desc limit ?2");
        self.jobs_where(sql, params![scope.0, signed(limit as u64)])
    }

    fn results(&self, keys: [&Digest; 2], limit: usize) -> Result<Vec<IndexEntry>, StoreError> {
        let sql = "select key, unit, inputs from result where key between ?1 and ?2
                   order by key desc, unit desc limit ?3";
        self.connection.list(sql, params![keys[0].0, keys[1].0, signed(limit as u64)], index_entry)
    }

    fn jobs(
        &self,
        submitter: Option<&Key>,
        before: Option<JobId>,
        limit: usize,
    ) -> Result<Vec<Job>, StoreError> {
        let before = before.map_or(i64::MAX, |id| signed(id.0));
        let limit = signed(limit as u64);
        match submitter {
            Some(key) => self.jobs_where(
                rows!(job "where submitter = ?1 and id < ?2 and state < 5
                 order by id desc limit ?3"),
                params![key.0, before, limit],
            ),
            None => self.jobs_where(
                rows!(job "indexed by job_listed
                 where state < 5 and id < ?1 order by id desc limit ?2"),
                params![before, limit],
            ),
        }
    }

    fn jobs_open(&self, limit: usize) -> Result<Vec<Job>, StoreError> {
        self.jobs_in(body::JOB_OPEN, limit)
    }

    fn jobs_settling(&self, limit: usize) -> Result<Vec<Job>, StoreError> {
        self.jobs_in(body::JOB_SETTLING, limit)
    }

    fn jobs_swept(&self, limit: usize) -> Result<Vec<Job>, StoreError> {
        let sql = rows!(job "where state in (?1, ?2) order by id limit ?3");
        self.jobs_where(sql, [body::JOB_SWEEPING, body::JOB_DELETING, signed(limit as u64)])
    }

    fn links(&self, job: JobId) -> Result<Option<Arc<Links>>, StoreError> {
        self.cached_links(job)
    }

    fn updates(&self, limit: usize) -> Result<Vec<Update>, StoreError> {
        let sql = "select body from update_queue order by id limit ?1";
        self.connection.list(sql, [signed(limit as u64)], body::update)
    }

    fn unit(&self, id: UnitId) -> Result<Option<WorkUnit>, StoreError> {
        if let Some(unit) = self.recent.units.take(unit_key(id)) {
            return Ok(Some(unit));
        }
        Ok(self.units_where(rows!(unit "where id = ?1"), [unit_key(id)])?.pop())
    }

    fn units(&self, job: JobId, from: u32, limit: usize) -> Result<Vec<WorkUnit>, StoreError> {
        let (first, last) = keys(job, from);
        let sql = rows!(unit "where id between ?1 and ?2 order by id limit ?3");
        self.units_where(sql, params![first, last, signed(limit as u64)])
    }

    fn units_ready(
        &self,
        job: JobId,
        now: Timestamp,
        from: u32,
        limit: usize,
    ) -> Result<Vec<WorkUnit>, StoreError> {
        let (first, last) = keys(job, from);
        self.units_where(
            rows!(unit "indexed by unit_ready
             where ready_at <= ?1 and id between ?2 and ?3 order by id limit ?4"),
            params![stamp(now), first, last, signed(limit as u64)],
        )
    }

    fn units_released(&self, job: JobId, limit: usize) -> Result<Vec<WorkUnit>, StoreError> {
        let (first, last) = keys(job, 0);
        self.units_where(
            rows!(unit "indexed by unit_released
             where state = 6 and id between ?1 and ?2 order by id limit ?3"),
            params![first, last, signed(limit as u64)],
        )
    }

    fn units_validated(
        &self,
        after: Option<UnitId>,
        limit: usize,
    ) -> Result<Vec<UnitId>, StoreError> {
        let sql = "select id from unit indexed by unit_validated
                   where state = 1 and id > ?1 order by id limit ?2";
        self.unit_ids(sql, params![after.map_or(-1, unit_key), signed(limit as u64)])
    }

    fn units_waking(
        &self,
        after: Timestamp,
        until: Timestamp,
    ) -> Result<Vec<(JobId, u32)>, StoreError> {
        self.connection.list(
            "select id >> 32, count(*) from unit indexed by unit_waking
             where ready_at > ?1 and ready_at <= ?2 group by 1 order by 1",
            [stamp(after), stamp(until)],
            |(job, count): (i64, i64)| {
                Ok((JobId(unsigned("job id", job)?), narrow("count", count)?))
            },
        )
    }

    fn next_ready_at(&self, after: Timestamp) -> Result<Option<Timestamp>, StoreError> {
        let sql = "select min(ready_at) from unit indexed by unit_waking where ready_at > ?1";
        Ok(self.connection.number(sql, [stamp(after)])?.map(Timestamp))
    }

    fn units_of_turn(&self, host: HostId, limit: usize) -> Result<Vec<WorkUnit>, StoreError> {
        self.units_where(
            rows!(unit "indexed by unit_turn where turn_host = ?1 order by id limit ?2"),
            [signed(host.0), signed(limit as u64)],
        )
    }

    fn turns_of(&self, host: HostId, limit: usize) -> Result<usize, StoreError> {
        let sql = "select count(*) from (select 1 from unit indexed by unit_turn
                   where turn_host = ?1 limit ?2) as found";
        let count = self.connection.number(sql, params![signed(host.0), signed(limit as u64)])?;
        narrow("audit count", count.unwrap_or(0))
    }

    fn units_to_draw(&self, now: Timestamp, limit: usize) -> Result<Vec<UnitId>, StoreError> {
        let sql = "select id from unit indexed by unit_draw
                   where draw_at <= ?1 order by draw_at, id limit ?2";
        self.unit_ids(sql, [stamp(now), signed(limit as u64)])
    }

    fn next_draw_at(&self) -> Result<Option<Timestamp>, StoreError> {
        let sql = "select min(draw_at) from unit indexed by unit_draw where draw_at is not null";
        Ok(self.connection.number(sql, ())?.map(Timestamp))
    }

    fn units_vouched(
        &self,
        host: HostId,
        from: UnitId,
        limit: usize,
    ) -> Result<Vec<UnitId>, StoreError> {
        self.unit_ids(
            "select unit from vouched where host = ?1 and unit >= ?2 order by unit limit ?3",
            params![signed(host.0), unit_key(from), signed(limit as u64)],
        )
    }

    fn dispute(&self, unit: UnitId) -> Result<Option<Dispute>, StoreError> {
        let sql = "select unit, body from dispute where unit = ?1";
        self.connection.one(sql, [unit_key(unit)], disputes::decode)
    }

    fn disputes(&self, after: Option<UnitId>, limit: usize) -> Result<Vec<Dispute>, StoreError> {
        self.connection.list(
            "select unit, body from dispute where unit > ?1 order by unit limit ?2",
            [after.map_or(-1, unit_key), signed(limit as u64)],
            disputes::decode,
        )
    }

    fn disputes_calling(&self, host: HostId, limit: usize) -> Result<Vec<UnitId>, StoreError> {
        self.unit_ids(
            "select unit from called indexed by called_host where host = ?1 order by unit limit ?2",
            [signed(host.0), signed(limit as u64)],
        )
    }

    fn disputes_due(&self, now: Timestamp, limit: usize) -> Result<Vec<UnitId>, StoreError> {
        let sql = "select unit from dispute indexed by dispute_due
                   where due_at <= ?1 order by due_at, unit limit ?2";
        self.unit_ids(sql, [stamp(now), signed(limit as u64)])
    }

    fn next_dispute_at(&self) -> Result<Option<Timestamp>, StoreError> {
        let sql = "select min(due_at) from dispute indexed by dispute_due where due_at is not null";
        Ok(self.connection.number(sql, ())?.map(Timestamp))
    }

    fn evidence(&self, host: HostId) -> Result<Option<Equivocation>, StoreError> {
        let sql = "select body from evidence where host = ?1";
        self.connection.one(sql, [signed(host.0)], |(body,): (Vec<u8>,)| body::evidence(&body))
    }

    fn host(&self, id: HostId) -> Result<Option<Host>, StoreError> {
        if let Some(host) = self.recent.hosts.take(signed(id.0)) {
            return Ok(Some(host));
        }
        Ok(self.hosts_where(rows!(host "where id = ?1"), [signed(id.0)])?.pop())
    }

    fn host_by_key(&self, key: &Key) -> Result<Option<Host>, StoreError> {
        Ok(self.hosts_where(rows!(host "where key = ?1"), [key.0])?.pop())
    }

    fn hosts(&self, after: Option<HostId>, limit: usize) -> Result<Vec<Host>, StoreError> {
        let after = after.map_or(-1, |id| signed(id.0));
        let limit = signed(limit as u64);
        self.hosts_where(rows!(host "where id > ?1 order by id limit ?2"), [after, limit])
    }

    fn hosts_of(&self, volunteer: VolunteerId, limit: usize) -> Result<Vec<HostId>, StoreError> {
        self.connection.list(
            "select id from host indexed by host_volunteer
             where volunteer = ?1 and forgotten = 0 order by id limit ?2",
            [signed(volunteer.0), signed(limit as u64)],
            |(id,)| Ok(HostId(unsigned("host id", id)?)),
        )
    }

    fn hosts_due(&self, now: Timestamp, limit: usize) -> Result<Vec<Host>, StoreError> {
        self.hosts_where(
            rows!(host "indexed by host_due
             where next_deadline_at <= ?1 order by next_deadline_at, id limit ?2"),
            [stamp(now), signed(limit as u64)],
        )
    }

    fn next_deadline_at(&self) -> Result<Option<Timestamp>, StoreError> {
        let sql = "select min(next_deadline_at) from host indexed by host_due
                   where next_deadline_at is not null";
        Ok(self.connection.number(sql, ())?.map(Timestamp))
    }

    fn parties_of_standing(
        &self,
        compared_min: u32,
        seen_since: Timestamp,
        limit: usize,
    ) -> Result<usize, StoreError> {
        let volunteers = "select count(*) from (
            select distinct volunteer from host indexed by host_standing
            where compared > 0 and compared >= ?1 and seen_at >= ?2 limit ?3) as found";
        let blocks = "select count(*) from (
            select distinct block, case when block is null then id end
            from host indexed by host_standing
            where compared > 0 and compared >= ?1 and seen_at >= ?2 limit ?3) as found";
        let params = params![compared_min, stamp(seen_since), signed(limit as u64)];
        let count = |sql| self.connection.number(sql, params);
        narrow("parties", count(volunteers)?.min(count(blocks)?).unwrap_or(0))
    }

    fn part(&self, job: JobId, host: HostId) -> Result<Option<HostJobStats>, StoreError> {
        let sql =
            "select job, host, believed, sampled, audited from part where job = ?1 and host = ?2";
        Ok(self.job_stats_where(sql, [signed(job.0), signed(host.0)])?.pop())
    }

    fn parts(
        &self,
        job: JobId,
        after: HostId,
        limit: usize,
    ) -> Result<Vec<HostJobStats>, StoreError> {
        self.job_stats_where(
            "select job, host, believed, sampled, audited from part
             where job = ?1 and host > ?2 order by host limit ?3",
            [signed(job.0), signed(after.0), signed(limit as u64)],
        )
    }

    fn volunteer(&self, id: VolunteerId) -> Result<Option<Volunteer>, StoreError> {
        self.volunteer_where(rows!(volunteer "where id = ?1"), [signed(id.0)])
    }

    fn volunteer_by_code(&self, code: &Digest) -> Result<Option<Volunteer>, StoreError> {
        self.volunteer_where(rows!(volunteer "where link = ?1 or recovery = ?1"), [code.0])
    }

    fn volunteer_by_name(&self, name: &str) -> Result<Option<Volunteer>, StoreError> {
        self.volunteer_where(rows!(volunteer "where name = ?1"), [name])
    }

    fn invite(&self, token: &Digest) -> Result<Option<Invite>, StoreError> {
        let sql = "select token, body from invite where token = ?1";
        self.connection.one(sql, [token.0], body::invite)
    }

    fn invites(&self, after: Option<&Digest>, limit: usize) -> Result<Vec<Invite>, StoreError> {
        self.connection.list(
            "select token, body from invite where token > ?1 order by token limit ?2",
            // The empty blob sorts first.
            params![after.map_or(&[][..], |token| &token.0[..]), signed(limit as u64)],
            body::invite,
        )
    }

    fn acts(&self, before: Option<u64>, limit: usize) -> Result<Vec<AuditLogEntry>, StoreError> {
        self.connection.list(
            "select number, at, \"by\", what, scientist from act
             where number < ?1 order by number desc limit ?2",
            [before.map_or(i64::MAX, signed), signed(limit as u64)],
            audit_log_entry,
        )
    }

    fn account(&self, key: &Key) -> Result<Option<Account>, StoreError> {
        self.connection.one("select key, body from account where key = ?1", [key.0], body::account)
    }

    fn accounts(&self, after: Option<&Key>, limit: usize) -> Result<Vec<Account>, StoreError> {
        self.connection.list(
            "select key, body from account where key > ?1 order by key limit ?2",
            // The empty blob sorts first.
            params![after.map_or(&[][..], |key| &key.0[..]), signed(limit as u64)],
            body::account,
        )
    }

    fn stored_bytes(&self, submitter: &Key) -> Result<u64, StoreError> {
        let sql = "select cast(sum(stored_bytes) as bigint) from job indexed by job_by_submitter
                   where submitter = ?1";
        Ok(self.connection.number(sql, [submitter.0])?.unwrap_or(0))
    }

    fn ledger_head(&self) -> Result<Head, StoreError> {
        ledger::head(&self.connection)
    }

    fn ledger(&self, skip: u64, limit: usize) -> Result<Vec<LedgerRow>, StoreError> {
        ledger::rows(&self.connection, skip, limit as u64)
    }

    fn vouchers(&self, job: JobId, limit: usize) -> Result<Vec<Contributor>, StoreError> {
        self.connection.list(
            "select host, volunteer, replicas from voucher
             where job = ?1 and replicas > 0 order by host limit ?2",
            [signed(job.0), signed(limit as u64)],
            |(host, volunteer, replicas): (i64, i64, i64)| {
                Ok(Contributor {
                    host: HostId(unsigned("host id", host)?),
                    volunteer: VolunteerId(unsigned("volunteer id", volunteer)?),
                    replicas: narrow("replicas", replicas)?,
                })
            },
        )
    }
}
