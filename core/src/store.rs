//! The storage trait through which the engine reads and writes rows.
//!
//! A store makes no decisions. It is synchronous, like the databases behind it, so that commands
//! never interleave. Several calls of [`Engine::handle`](crate::engine::Engine::handle) may share
//! one transaction, which the store's owner begins and ends.

#[cfg(any(test, feature = "conformance"))]
pub mod conformance;
#[cfg(feature = "model")]
pub mod invariant;
#[cfg(feature = "model")]
pub mod memory;

use std::sync::Arc;

use crate::account::Account;
use crate::account::invite::Invite;
use crate::api::audit_log::AuditLogEntry;
use crate::api::blob_access::BlobAccess;
use crate::base::digest::Digest;
use crate::base::id::{HostId, JobId, UnitId, VolunteerId};
use crate::base::key::Key;
use crate::base::time::Timestamp;
use crate::base::uptime::Uptime;
use crate::credit::ledger::{Head, LedgerRow};
use crate::host::Host;
use crate::host::volunteer::Volunteer;
use crate::job::Job;
use crate::job::result_index::IndexEntry;
use crate::job::workflow::{Links, Update};
use crate::trust::job_stats::HostJobStats;
use crate::trust::statement::Equivocation;
use crate::unit::WorkUnit;
use crate::unit::dispute::Dispute;

/// One row to be written. A `Put` replaces the row with the same id, or adds it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Write {
    /// Stores a job.
    PutJob(Box<Job>),
    /// Stores the dependencies of a new job.
    PutLinks(JobId, Arc<Links>),
    /// Appends to the queue of updates.
    PushUpdate(Update),
    /// Removes this many updates from the front of the queue.
    PopUpdates(usize),
    /// Adds entries to the index of results. Each replaces one with the same key and unit.
    IndexResults(Vec<IndexEntry>),
    /// Stores a unit with its replicas.
    PutUnit(WorkUnit),
    /// Stores a host with its leases.
    PutHost(Box<Host>),
    /// Stores a volunteer.
    PutVolunteer(Volunteer),
    /// Stores an invite, keyed by its token's digest.
    PutInvite(Invite),
    /// Stores a scientist's account, keyed by their public key.
    PutAccount(Account),
    /// Stores a host's audit counts in a job, keyed by job and host.
    PutPart(HostJobStats),
    /// Stores a unit's disputes, keyed by the unit's id.
    PutDispute(Box<Dispute>),
    /// Appends the next row to the ledger.
    AppendLedger(LedgerRow),
    /// Records that a host voted for a unit's accepted result. Repeating this has no effect.
    Vouch {
        /// The host.
        host: HostId,
        /// The unit.
        unit: UnitId,
    },
    /// Deletes the host invites of a volunteer.
    DropInvites {
        /// The volunteer's name.
        volunteer: String,
    },
    /// Appends the next entry to the audit log.
    KeepAct(AuditLogEntry),
    /// Stores proof that a host contradicted itself. Only each host's first proof is retained.
    KeepEvidence {
        /// The host.
        host: HostId,
        /// The contradicting statements.
        of: Box<Equivocation>,
    },
    /// Changes who may read blobs, at this time.
    SetBlobAccess(BlobAccess, Timestamp),
    /// Replaces the record of the coordinator's uptime.
    SetUptime(Uptime),
    /// Records that a host received a unit of a confidential job. Only the first time is retained.
    AddRecipient {
        /// The unit.
        unit: UnitId,
        /// The host.
        host: HostId,
        /// The time of the lease.
        at: Timestamp,
    },
}

/// The largest id in each table, or 0 if the table is empty. A new row gets the next id.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LastIds {
    /// The last job.
    pub job: u64,
    /// The last host.
    pub host: u64,
    /// The last volunteer.
    pub volunteer: u64,
    /// The last audit log entry.
    pub act: u64,
}

/// One host's contribution to a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Voucher {
    /// The host.
    pub host: HostId,
    /// The host's owner.
    pub volunteer: VolunteerId,
    /// The number of its replicas with an unrevoked grant of credit.
    pub replicas: u32,
}

/// The engine's persistent state. Reads see all earlier writes.
///
/// Lists have at most `limit` entries, and are ordered by id unless stated otherwise. A page starts
/// after the id `after`, at the id `from`, or else at the beginning. Methods marked *indexed* must
/// not scan rows that they do not return.
pub trait Store {
    /// Writes all rows or none.
    ///
    /// # Errors
    /// The rows cannot be written. The caller must roll back the enclosing transaction.
    fn apply(&mut self, writes: Vec<Write>) -> Result<(), StoreError>;

    /// Returns the largest ids in use.
    fn last_ids(&self) -> Result<LastIds, StoreError>;

    /// Returns a job, even if it was deleted.
    fn job(&self, id: JobId) -> Result<Option<Job>, StoreError>;
    /// Returns the newest undeleted job with this manifest, not counting headers.
    fn job_by_manifest(&self, manifest: &Digest) -> Result<Option<Job>, StoreError>;
    /// Like [`job_by_manifest`](Self::job_by_manifest), among the jobs of one submitter.
    fn job_of(&self, submitter: &Key, manifest: &Digest) -> Result<Option<Job>, StoreError>;
    /// Lists undeleted jobs, newest first, optionally filtered by `submitter` and `id < before`.
    fn jobs(
        &self,
        submitter: Option<&Key>,
        before: Option<JobId>,
        limit: usize,
    ) -> Result<Vec<Job>, StoreError>;
    /// Lists open jobs. Indexed.
    fn jobs_open(&self, limit: usize) -> Result<Vec<Job>, StoreError>;
    /// Lists the jobs whose final audits are being drawn. Indexed.
    fn jobs_settling(&self, limit: usize) -> Result<Vec<Job>, StoreError>;
    /// Lists the jobs that are being cancelled, retried or deleted in batches. Indexed.
    fn jobs_swept(&self, limit: usize) -> Result<Vec<Job>, StoreError>;

    /// Lists the jobs with this [unindexed scope](Job::unindexed_scope), newest first. Indexed.
    fn jobs_unindexed(&self, scope: &Digest, limit: usize) -> Result<Vec<Job>, StoreError>;
    /// Lists the index's entries with a key in this inclusive range, by descending key and unit.
    fn results(&self, keys: [&Digest; 2], limit: usize) -> Result<Vec<IndexEntry>, StoreError>;

    /// Returns a job's dependencies. Repeated calls must be cheap.
    fn links(&self, job: JobId) -> Result<Option<Arc<Links>>, StoreError>;
    /// Lists the queued updates of dependent units, oldest first.
    fn updates(&self, limit: usize) -> Result<Vec<Update>, StoreError>;

    /// Returns a unit, if it has a row.
    fn unit(&self, id: UnitId) -> Result<Option<WorkUnit>, StoreError>;
    /// Lists a job's units.
    fn units(&self, job: JobId, from: u32, limit: usize) -> Result<Vec<WorkUnit>, StoreError>;
    /// Lists a job's units that need a replica now (`ready_at <= now`).
    fn units_ready(
        &self,
        job: JobId,
        now: Timestamp,
        from: u32,
        limit: usize,
    ) -> Result<Vec<WorkUnit>, StoreError>;
    /// Lists a job's dependent units that are waiting for their first lease. Indexed.
    fn units_released(&self, job: JobId, limit: usize) -> Result<Vec<WorkUnit>, StoreError>;
    /// Lists the validated units of all jobs. Indexed.
    fn units_validated(
        &self,
        after: Option<UnitId>,
        limit: usize,
    ) -> Result<Vec<UnitId>, StoreError>;
    /// Counts each job's units that become ready in a time range (`after < ready_at <= until`).
    fn units_waking(
        &self,
        after: Timestamp,
        until: Timestamp,
    ) -> Result<Vec<(JobId, u32)>, StoreError>;
    /// Returns the earliest `ready_at` that is later than `after`.
    fn next_ready_at(&self, after: Timestamp) -> Result<Option<Timestamp>, StoreError>;

    /// Lists the units that this host is assigned to audit.
    fn units_of_turn(&self, host: HostId, limit: usize) -> Result<Vec<WorkUnit>, StoreError>;
    /// Counts the units that this host is assigned to audit, up to `limit`.
    fn turns_of(&self, host: HostId, limit: usize) -> Result<usize, StoreError>;
    /// Lists the units that need an auditor to be drawn (`draw_at <= now`), earliest first.
    fn units_to_draw(&self, now: Timestamp, limit: usize) -> Result<Vec<UnitId>, StoreError>;
    /// Returns the earliest [`draw_at`](crate::unit::AuditAssignment::draw_at) of all units.
    fn next_draw_at(&self) -> Result<Option<Timestamp>, StoreError>;

    /// Lists the units that a host has ever [voted for](crate::internal::RecordVote).
    fn units_vouched(
        &self,
        host: HostId,
        from: UnitId,
        limit: usize,
    ) -> Result<Vec<UnitId>, StoreError>;

    /// Returns a unit's disputes, if it has had any.
    fn dispute(&self, unit: UnitId) -> Result<Option<Dispute>, StoreError>;
    /// Lists the disputes of all units, ordered by unit.
    fn disputes(&self, after: Option<UnitId>, limit: usize) -> Result<Vec<Dispute>, StoreError>;
    /// Lists the units whose dispute has a [pending question](Dispute::called) for this host.
    fn disputes_calling(&self, host: HostId, limit: usize) -> Result<Vec<UnitId>, StoreError>;
    /// Lists the units whose dispute is [due](Dispute::due_at) at `now`, earliest first.
    fn disputes_due(&self, now: Timestamp, limit: usize) -> Result<Vec<UnitId>, StoreError>;
    /// Returns the earliest [`due_at`](Dispute::due_at) of all disputes.
    fn next_dispute_at(&self) -> Result<Option<Timestamp>, StoreError>;

    /// Returns the proof that a host signed conflicting results, if any.
    fn evidence(&self, host: HostId) -> Result<Option<Equivocation>, StoreError>;

    /// Returns a host.
    fn host(&self, id: HostId) -> Result<Option<Host>, StoreError>;
    /// Returns the host with this key.
    fn host_by_key(&self, key: &Key) -> Result<Option<Host>, StoreError>;
    /// Lists all hosts.
    fn hosts(&self, after: Option<HostId>, limit: usize) -> Result<Vec<Host>, StoreError>;
    /// Lists the hosts with this [owner](Host::owner), except [forgotten](Host::forgotten_at) ones.
    fn hosts_of(&self, volunteer: VolunteerId, limit: usize) -> Result<Vec<HostId>, StoreError>;
    /// Loads the hosts that [`hosts_of`](Self::hosts_of) lists.
    fn load_hosts_of(&self, volunteer: VolunteerId, limit: usize) -> Result<Vec<Host>, StoreError> {
        let ids = self.hosts_of(volunteer, limit)?;
        ids.into_iter().filter_map(|id| self.host(id).transpose()).collect()
    }
    /// Lists the hosts whose [next deadline](Host::next_deadline_at) has passed, earliest first.
    fn hosts_due(&self, now: Timestamp, limit: usize) -> Result<Vec<Host>, StoreError>;
    /// Returns the earliest [`next_deadline_at`](Host::next_deadline_at) of all hosts.
    fn next_deadline_at(&self) -> Result<Option<Timestamp>, StoreError>;

    /// Counts the [independent voters](crate::unit::party::Parties) among trusted hosts, up to
    /// `limit`. A host is included if it was seen since `seen_since` and has at least
    /// `compared_min` [verified results](crate::host::Standing::compared).
    fn parties_of_standing(
        &self,
        compared_min: u32,
        seen_since: Timestamp,
        limit: usize,
    ) -> Result<usize, StoreError>;

    /// Returns a host's audit counts in a job.
    fn part(&self, job: JobId, host: HostId) -> Result<Option<HostJobStats>, StoreError>;
    /// Lists the audit counts of a job's hosts, ordered by host.
    fn parts(
        &self,
        job: JobId,
        after: HostId,
        limit: usize,
    ) -> Result<Vec<HostJobStats>, StoreError>;

    /// Returns a volunteer.
    fn volunteer(&self, id: VolunteerId) -> Result<Option<Volunteer>, StoreError>;
    /// Returns the volunteer with this name.
    fn volunteer_by_name(&self, name: &str) -> Result<Option<Volunteer>, StoreError>;
    /// Returns the volunteer who [has this code](Volunteer::has_code). Indexed.
    fn volunteer_by_code(&self, code: &Digest) -> Result<Option<Volunteer>, StoreError>;

    /// Returns the invite whose secret has this digest.
    fn invite(&self, token: &Digest) -> Result<Option<Invite>, StoreError>;
    /// Lists invites, ordered by token digest, including expired and exhausted ones.
    fn invites(&self, after: Option<&Digest>, limit: usize) -> Result<Vec<Invite>, StoreError>;
    /// Lists audit log entries, newest first, optionally only those numbered below `before`.
    fn acts(&self, before: Option<u64>, limit: usize) -> Result<Vec<AuditLogEntry>, StoreError>;
    /// Returns a scientist's account.
    fn account(&self, key: &Key) -> Result<Option<Account>, StoreError>;
    /// Lists scientists' accounts, ordered by key.
    fn accounts(&self, after: Option<&Key>, limit: usize) -> Result<Vec<Account>, StoreError>;
    /// Sums the [`stored_bytes`](Job::stored_bytes) of a submitter's jobs.
    fn stored_bytes(&self, submitter: &Key) -> Result<u64, StoreError>;

    /// Returns the ledger's row count and last hash.
    fn ledger_head(&self) -> Result<Head, StoreError>;
    /// Lists ledger rows, oldest first, skipping the first `skip`.
    fn ledger(&self, skip: u64, limit: usize) -> Result<Vec<LedgerRow>, StoreError>;
    /// Lists a job's contributors: the hosts that have unrevoked credit for it.
    fn vouchers(&self, job: JobId, limit: usize) -> Result<Vec<Voucher>, StoreError>;
}

/// The store failed. The command had no effect, and the transaction must be rolled back.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The underlying database failed.
    #[error("the store failed: {0}")]
    Backend(#[source] Box<dyn std::error::Error + Send + Sync>),
    /// A row cannot be decoded.
    #[error("a stored {what} cannot be read: {reason}; the database may be corrupt")]
    Corrupt {
        /// The kind of row.
        what: &'static str,
        /// The decoding error.
        reason: String,
    },
    /// A row that other rows refer to does not exist.
    #[error("{what} is missing from the database, which may be corrupt")]
    Missing {
        /// The missing row.
        what: String,
    },
}
