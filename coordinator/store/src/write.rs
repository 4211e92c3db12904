//! Applies the engine's writes as SQL statements. The `part` table holds each host's audit counts
//! in a job, `vouched` its votes, and `act` the audit log. `turn_host` is a unit's auditor.

use manyhands_core::account::Account;
use manyhands_core::account::invite::Invite;
use manyhands_core::api::audit_log::AuditLogEntry;
use manyhands_core::base::id::{HostId, UnitId};
use manyhands_core::host::Host;
use manyhands_core::host::volunteer::Volunteer;
use manyhands_core::internal::{AppendAuditLog, PutHostJobStats, RecordVote};
use manyhands_core::job::Job;
use manyhands_core::job::result_index::IndexEntry;
use manyhands_core::store::{StoreError, Write};
use manyhands_core::trust::job_stats::HostJobStats;
use manyhands_core::trust::statement::Equivocation;
use manyhands_core::unit::{UnitState, WorkUnit};
use prost::Message as _;

use super::codec::{signed, stamp, unit_key};
use super::sql::{Params, Queries as _, Sql, params};
use super::{SqlStore, body, columns, ledger};

impl<C: Sql> SqlStore<C> {
    pub(super) fn write(&self, write: Write) -> Result<(), StoreError> {
        match write {
            Write::PutJob(job) => self.put_job(&job),
            Write::PutLinks(job, links) => self.put_links(job, links),
            Write::PushUpdate(update) => self.push_update(update),
            Write::PopUpdates(count) => self.pop_updates(count),
            Write::IndexResults(entries) => entries.iter().try_for_each(|it| self.put_result(it)),
            Write::PutUnit(unit) => self.put_unit(unit),
            Write::PutHost(host) => self.put_host(*host),
            Write::PutVolunteer(volunteer) => self.put_volunteer(&volunteer),
            Write::PutInvite(invite) => self.put_invite(&invite),
            Write::DropInvites { volunteer } => self.drop_invites(&volunteer),
            Write::PutAccount(account) => self.put_account(&account),
            PutHostJobStats(stats) => self.put_job_stats(stats),
            Write::PutDispute(dispute) => self.put_dispute(&dispute),
            Write::AppendLedger(row) => ledger::append(&self.connection, &row),
            RecordVote { host, unit } => self.record_vote(host, unit),
            Write::KeepEvidence { host, of: evidence } => self.put_evidence(host, &evidence),
            Write::SetBlobAccess(access, at) => self.set_blob_access(&access, at),
            Write::SetUptime(uptime) => self.set_uptime(&uptime),
            Write::AddRecipient { unit, host, at } => self.add_recipient(unit, host, at),
            AppendAuditLog(entry) => self.put_audit_log_entry(&entry),
        }
    }

    fn put_job(&self, job: &Job) -> Result<(), StoreError> {
        let body = body::JobBody::from(job).encode_to_vec();
        let id = signed(job.id.0);
        let state = body::job_state_column(job);
        let manifest = body::manifest_column(job).0;
        let stored_bytes = signed(job.stored_bytes);
        let unindexed = job.unindexed_scope().map(|scope| scope.0);
        self.execute(
            "insert into job (id, manifest, submitter, state, body, stored_bytes, unindexed)
             values (?1, ?2, ?3, ?4, ?5, ?6, ?7)
             on conflict (id) do update set manifest = ?2, submitter = ?3, state = ?4, body = ?5,
             stored_bytes = ?6, unindexed = ?7",
            params![id, manifest, job.submitter.0, state, body, stored_bytes, unindexed],
        )
    }

    fn put_result(&self, entry: &IndexEntry) -> Result<(), StoreError> {
        self.execute(
            "insert into result (key, unit, inputs) values (?1, ?2, ?3)
             on conflict (key, unit) do update set inputs = ?3",
            columns::result(entry),
        )
    }

    fn put_unit(&self, unit: WorkUnit) -> Result<(), StoreError> {
        self.execute(
            "insert into unit (id, state, ready_at, turn_host, draw_at, body)
             values (?1, ?2, ?3, ?4, ?5, ?6)
             on conflict (id) do update
             set state = ?2, ready_at = ?3, turn_host = ?4, draw_at = ?5, body = ?6",
            columns::unit(&unit),
        )?;
        // Cache only active units: ended ones are rarely read again soon.
        if matches!(unit.state, UnitState::Open | UnitState::Validated { .. }) {
            self.recent.units.put(unit_key(unit.id), unit);
        } else {
            // Evict the old row, which is still cached if the unit was read by a range query.
            self.recent.units.take(unit_key(unit.id));
        }
        Ok(())
    }

    fn put_host(&self, host: Host) -> Result<(), StoreError> {
        self.execute(
            "insert into host (id, key, next_deadline_at, volunteer, compared, seen_at, body,
                               block, forgotten)
             values (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)
             on conflict (id) do update set key = ?2, next_deadline_at = ?3, volunteer = ?4,
             compared = ?5, seen_at = ?6, body = ?7, block = ?8, forgotten = ?9",
            columns::host(&host),
        )?;
        self.recent.hosts.put(signed(host.id.0), host);
        Ok(())
    }

    fn put_job_stats(&self, stats: HostJobStats) -> Result<(), StoreError> {
        let HostJobStats { job, host, believed: accepted, sampled, audited } = stats;
        self.execute(
            "insert into part (job, host, believed, sampled, audited) values (?1, ?2, ?3, ?4, ?5)
             on conflict (job, host) do update set believed = ?3, sampled = ?4, audited = ?5",
            params![signed(job.0), signed(host.0), accepted, sampled, audited],
        )
    }

    fn put_volunteer(&self, volunteer: &Volunteer) -> Result<(), StoreError> {
        self.execute(
            "insert into volunteer
                 (id, name, joined_at, merged_into, link, link_expires_at, recovery,
                  first_code_by, first_code_until)
             values (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)
             on conflict (id) do update set name = ?2, joined_at = ?3, merged_into = ?4,
                 link = ?5, link_expires_at = ?6, recovery = ?7, first_code_by = ?8,
                 first_code_until = ?9",
            params![
                signed(volunteer.id.0),
                volunteer.name,
                stamp(volunteer.joined_at),
                volunteer.merged_into.map(|owner| signed(owner.0)),
                volunteer.link.map(|(code, _)| code.0),
                volunteer.link.map(|(_, expires_at)| stamp(expires_at)),
                volunteer.recovery.map(|code| code.0),
                volunteer.first_code.map(|first| signed(first.by.0)),
                volunteer.first_code.map(|first| stamp(first.until)),
            ],
        )
    }

    fn put_invite(&self, invite: &Invite) -> Result<(), StoreError> {
        let body = body::InviteBody::from(invite).encode_to_vec();
        self.execute(
            "insert into invite (token, body, volunteer) values (?1, ?2, ?3)
             on conflict (token) do update set body = ?2, volunteer = ?3",
            params![invite.token.0, body, body::invited_volunteer(invite)],
        )
    }

    fn drop_invites(&self, volunteer: &str) -> Result<(), StoreError> {
        self.execute("delete from invite where volunteer = ?1", [volunteer])
    }

    fn put_account(&self, account: &Account) -> Result<(), StoreError> {
        let body = body::AccountBody::from(account).encode_to_vec();
        self.execute(
            "insert into account (key, body) values (?1, ?2)
             on conflict (key) do update set body = ?2",
            params![account.key.0, body],
        )
    }

    fn record_vote(&self, host: HostId, unit: UnitId) -> Result<(), StoreError> {
        let sql = "insert into vouched (host, unit) values (?1, ?2) on conflict do nothing";
        self.execute(sql, params![signed(host.0), unit_key(unit)])
    }

    fn put_evidence(&self, host: HostId, evidence: &Equivocation) -> Result<(), StoreError> {
        let body = body::EvidenceBody::from(evidence).encode_to_vec();
        let sql = "insert into evidence (host, body) values (?1, ?2) on conflict do nothing";
        self.execute(sql, params![signed(host.0), body])
    }

    fn put_audit_log_entry(&self, entry: &AuditLogEntry) -> Result<(), StoreError> {
        self.execute(
            "insert into act (number, at, \"by\", what, scientist) values (?1, ?2, ?3, ?4, ?5)
             on conflict (number) do update set at = ?2, \"by\" = ?3, what = ?4, scientist = ?5",
            params![
                signed(entry.number),
                stamp(entry.at),
                entry.by.0,
                entry.what, // the description
                entry.scientist.map(|key| key.0),
            ],
        )
    }

    pub(super) fn execute(&self, sql: &str, params: impl Params) -> Result<(), StoreError> {
        self.connection.execute(sql, params).map(drop)
    }
}
