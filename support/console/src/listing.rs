//! The records that `--json` prints. Scripts read them, so field names and units are stable.
#![expect(missing_docs, reason = "most fields are explained by their names")]

use manyhands_proto::document::receipt::{BrokenEngineFacts, DisputeFacts};
use manyhands_proto::identity::PublicKey;
use manyhands_proto::internal::{WireAdminRole, WireAuditLogEntry};
use manyhands_proto::v1;
use serde::Serialize;

/// A job.
#[derive(Debug, Serialize)]
pub struct JobRow {
    pub id: u64,
    pub name: String,
    /// Hexadecimal BLAKE3 hash of the manifest.
    pub manifest: String,
    pub state: &'static str,
    pub units: UnitsRow,
    pub replicas_leased: u32,
    pub credit_micro: u64,
    pub submitted_at_ms: u64,
    pub ended_at_ms: Option<u64>,
    /// Hexadecimal public key.
    pub submitter: String,
    /// Outcomes of the job's disputes; null if the job sets no confidence.
    pub disputes: Option<DisputeFacts>,
    /// Estimated remaining time; null if it is unknown or the job is blocked.
    pub left_ms: Option<u64>,
    /// The lower and upper bound of `left_ms`, if it is uncertain.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub left_range_ms: Option<(u64, u64)>,
    /// The reason that the job is blocked, if any.
    pub waits_for: Option<String>,
    /// When the job and its results will be deleted; null if unknown.
    pub kept_until_ms: Option<u64>,
    /// Warnings about corrupt files and about unfetched results that will be deleted.
    pub warnings: Vec<String>,
    /// The current priority; null if the coordinator is too old to report it.
    pub priority: Option<u32>,
    /// The current deadline of a unit; null if the coordinator is too old to report it.
    pub deadline_ms: Option<u64>,
    /// Done units whose results were copied from another job.
    pub reused: u64,
    /// The group whose hosts alone may compute it, if any.
    pub group: Option<String>,
    /// Whether it is hidden from other members.
    pub confidential: bool,
    /// For a workflow with its own number: the jobs of its stages, whose totals it has.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub stages: Vec<u64>,
}

/// Units of a job by state; they add up to `total`.
#[derive(Debug, Serialize)]
pub struct UnitsRow {
    pub total: u64,
    pub waiting: u64,
    pub open: u64,
    pub validated: u64,
    pub done: u64,
    pub failed: u64,
    pub cancelled: u64,
    pub skipped: u64,
}

/// A host, as the operator sees it.
#[derive(Debug, Serialize)]
pub struct HostRow {
    pub id: u64,
    pub nickname: String,
    pub volunteer: u64,
    /// The volunteer's name from their invite, if any.
    pub volunteer_name: Option<String>,
    pub connected: bool,
    pub suspended: bool,
    /// When the suspension ends; null if it is permanent or the host is not suspended.
    pub suspended_until_ms: Option<u64>,
    /// The unit that caused the suspension, as "job/unit".
    pub suspended_for: Option<String>,
    /// Number of results that matched a verified result since the host's last wrong result.
    pub compared: u32,
    /// Number of results that were proven wrong.
    pub caught: u32,
    pub slots: u32,
    pub memory_bytes: u64,
    pub engine: String,
    pub isa: String,
    pub os: String,
    pub leases: u32,
    pub valid: u64,
    pub invalid: u64,
    pub errors: u64,
    pub expired: u64,
    pub credit_micro: u64,
    pub seen_at_ms: u64,
    /// When the host's personal data was erased at its owner's request, if it was.
    pub forgotten_at_ms: Option<u64>,
    /// The operator's reason for revoking the host, if it is revoked.
    pub revoked_for: Option<String>,
    /// The host's group, if it has one.
    pub group: Option<String>,
    /// Whether it gets no work until the operator approves it.
    pub awaits_approval: bool,
    /// When it will be erased, if its owner has removed it.
    pub removed_until_ms: Option<u64>,
    /// The host's latest error; null if it has recovered.
    pub last_error: Option<String>,
    /// When the host's backoff after that error ends.
    pub retry_at_ms: Option<u64>,
    pub key: String,
}

/// A scientist, as the operator sees them. A null limit means unlimited.
#[derive(Debug, Serialize)]
pub struct ScientistRow {
    pub name: String,
    /// Hexadecimal public key.
    pub key: String,
    pub admitted_at_ms: u64,
    /// The administrative role, if any: `look` (read-only), `operate` or `own`.
    pub role: Option<&'static str>,
    /// When the right to submit jobs was revoked, if it was.
    pub revoked_at_ms: Option<u64>,
    /// The scientist's fair-share weight.
    pub share: u32,
    pub jobs_open: u32,
    pub jobs_max: Option<u32>,
    /// Number of the scientist's units that are in progress.
    pub units_begun: u32,
    pub units_max: Option<u32>,
    pub stored_bytes: u64,
    pub stored_bytes_max: Option<u64>,
}

impl From<v1::Scientist> for ScientistRow {
    fn from(scientist: v1::Scientist) -> Self {
        let quota = scientist.quota();
        Self {
            role: admin_role(scientist.admin_role()),
            revoked_at_ms: scientist.revoked_at_ms,
            name: scientist.name,
            key: hex(&scientist.key),
            admitted_at_ms: scientist.admitted_at_ms,
            share: quota.share,
            jobs_open: scientist.jobs_open,
            jobs_max: quota.jobs_max,
            units_begun: scientist.units_begun,
            units_max: quota.units_max,
            stored_bytes: scientist.stored_bytes,
            stored_bytes_max: quota.stored_bytes_max,
        }
    }
}

impl From<v1::Job> for JobRow {
    fn from(job: v1::Job) -> Self {
        Self {
            id: job.id,
            state: state(&job),
            name: job.name,
            manifest: hex(&job.manifest),
            units: job.units.unwrap_or_default().into(),
            replicas_leased: job.replicas_leased,
            credit_micro: job.credit_micro,
            submitted_at_ms: job.submitted_at_ms,
            ended_at_ms: job.ended_at_ms,
            submitter: hex(&job.submitter),
            disputes: job.disputes.map(dispute_facts),
            left_ms: job.left_ms,
            left_range_ms: job.left_min_ms.zip(job.left_max_ms),
            waits_for: Some(job.waits_for).filter(|wait| !wait.is_empty()),
            kept_until_ms: job.kept_until_ms,
            warnings: job.warnings.clone(),
            priority: job.priority,
            deadline_ms: job.deadline_ms,
            reused: job.reused,
            group: Some(job.group.clone()).filter(|name| !name.is_empty()),
            confidential: job.confidential,
            stages: job.stages.iter().filter(|_| job.is_header).map(|stage| stage.id).collect(),
        }
    }
}

/// Converts dispute statistics to the format of receipts.
fn dispute_facts(disputes: v1::Disputes) -> DisputeFacts {
    let v1::Disputes { settled, found_wrong, broken } = disputes;
    let facts = |v1::BrokenEngine { engine, isa, hosts }| BrokenEngineFacts { engine, isa, hosts };
    DisputeFacts { settled, found_wrong, broken_engines: broken.into_iter().map(facts).collect() }
}

impl From<v1::UnitCounts> for UnitsRow {
    fn from(units: v1::UnitCounts) -> Self {
        Self {
            total: units.total,
            waiting: units.waiting,
            open: units.open,
            validated: units.validated,
            done: units.done,
            failed: units.failed,
            cancelled: units.cancelled,
            skipped: units.skipped,
        }
    }
}

impl From<v1::Host> for HostRow {
    fn from(host: v1::Host) -> Self {
        let capabilities = host.capabilities.unwrap_or_default();
        Self {
            id: host.id,
            nickname: host.nickname,
            volunteer: host.volunteer,
            volunteer_name: Some(host.volunteer_name).filter(|name| !name.is_empty()),
            group: Some(host.group).filter(|name| !name.is_empty()),
            awaits_approval: host.awaits_approval,
            removed_until_ms: host.removed_until_ms,
            connected: host.connected,
            suspended: host.suspended,
            suspended_until_ms: host.suspended_until_ms,
            suspended_for: host.suspended_for.map(|at| format!("{}/{}", at.job, at.unit)),
            compared: host.compared,
            caught: host.caught,
            slots: capabilities.slots,
            memory_bytes: capabilities.memory_bytes,
            engine: capabilities.engine,
            isa: capabilities.isa,
            os: capabilities.os,
            leases: host.leases,
            valid: host.valid,
            invalid: host.invalid,
            errors: host.errors,
            expired: host.expired,
            credit_micro: host.credit_micro,
            seen_at_ms: host.seen_at_ms,
            forgotten_at_ms: host.forgotten_at_ms,
            revoked_for: host.revoked_for,
            retry_at_ms: host.last_error.as_ref().map(|error| error.retry_at_ms),
            last_error: host.last_error.map(|error| error.message),
            key: hex(&host.key),
        }
    }
}

/// An invite, as the operator sees it.
#[derive(Debug, Serialize)]
pub struct InviteRow {
    /// Hexadecimal BLAKE3 hash of the invite's secret.
    pub id: String,
    /// `worker` or `scientist`.
    pub role: &'static str,
    /// The volunteer who owns the hosts that join with this invite; null if each host counts as a
    /// separate volunteer.
    pub volunteer: Option<String>,
    /// The group that its hosts join, if any.
    pub group: Option<String>,
    pub uses_left: u32,
    /// Null if the invite never expires.
    pub expires_at_ms: Option<u64>,
}

impl From<v1::Invited> for InviteRow {
    fn from(invite: v1::Invited) -> Self {
        Self {
            id: hex(&invite.id),
            role: role(invite.role()),
            volunteer: Some(invite.volunteer).filter(|name| !name.is_empty()),
            group: Some(invite.group).filter(|name| !name.is_empty()),
            uses_left: invite.uses_left,
            expires_at_ms: Some(invite.expires_at_ms).filter(|at| *at < u64::MAX),
        }
    }
}

/// An entry of the audit log.
#[derive(Debug, Serialize)]
pub struct AuditLogRow {
    pub number: u64,
    pub at_ms: u64,
    /// The person who performed the action.
    pub by: PersonRow,
    /// A description of the action.
    pub what: String,
    /// The scientist whom the action affects, if any.
    pub scientist: Option<PersonRow>,
}

/// A person's name and key.
#[derive(Debug, Serialize)]
pub struct PersonRow {
    pub name: String,
    /// Public key, in its display format.
    pub key: String,
}

impl From<WireAuditLogEntry> for AuditLogRow {
    fn from(entry: WireAuditLogEntry) -> Self {
        let WireAuditLogEntry { number, at_ms, by, what, scientist } = entry;
        let by = PersonRow::from(by.unwrap_or_default());
        Self { number, at_ms, by, what, scientist: scientist.map(PersonRow::from) }
    }
}

impl From<v1::Person> for PersonRow {
    fn from(person: v1::Person) -> Self {
        Self { key: key_text(&person.key), name: person.name }
    }
}

/// The name of an invite's role.
pub fn role(role: v1::Role) -> &'static str {
    match role {
        v1::Role::Host => "worker",
        v1::Role::Scientist => "scientist",
        v1::Role::Unspecified => "unknown",
    }
}

/// The name of an administrative role.
pub fn admin_role(rank: WireAdminRole) -> Option<&'static str> {
    match rank {
        WireAdminRole::Unspecified => None,
        WireAdminRole::VIEWER => Some("look"),
        WireAdminRole::OPERATOR => Some("operate"),
        WireAdminRole::OWNER => Some("own"),
    }
}

/// The name of a job's state.
pub fn state(job: &v1::Job) -> &'static str {
    match job.state() {
        _ if job.held => "held",
        v1::JobState::Unspecified => "unknown",
        v1::JobState::Open => "open",
        v1::JobState::Auditing => "auditing",
        v1::JobState::Cancelling => "cancelling",
        v1::JobState::Cancelled => "cancelled",
        v1::JobState::Finished => "finished",
    }
}

/// Bytes as hexadecimal digits.
pub fn hex(bytes: &[u8]) -> String {
    data_encoding::HEXLOWER.encode(bytes)
}

/// Length of an abbreviated key, enough to distinguish users.
pub const SHORT_KEY_CHARS: usize = 8;

/// Formats a public key for display.
pub fn key_text(key: &[u8]) -> String {
    PublicKey::from_bytes(key).map_or_else(|_not_a_key| hex(key), |key| key.to_string())
}

/// Abbreviates a public key for display.
pub fn short_key(key: &[u8]) -> String {
    key_text(key).chars().take(SHORT_KEY_CHARS).collect()
}
