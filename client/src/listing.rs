//! What `--json` prints. Names and units of these fields are kept stable: scripts read them.

use manyhands_proto::document::receipt::{BrokenEngineFacts, DisputeFacts};
use manyhands_proto::identity::PublicKey;
use manyhands_proto::v1;
use serde::Serialize;

/// A job.
#[derive(Debug, Serialize)]
pub(crate) struct JobRow {
    pub(crate) id: u64,
    pub(crate) name: String,
    /// Hexadecimal BLAKE3 of the manifest.
    pub(crate) manifest: String,
    pub(crate) state: &'static str,
    pub(crate) units: UnitsRow,
    pub(crate) replicas_leased: u32,
    pub(crate) credit_micro: u64,
    pub(crate) submitted_at_ms: u64,
    pub(crate) ended_at_ms: Option<u64>,
    /// Hexadecimal public key.
    pub(crate) submitter: String,
    /// What disputes about steps came to; null of a job without a confidence.
    pub(crate) disputes: Option<DisputeFacts>,
    /// How long it is likely to take still; null if that is not known, or the job waits.
    pub(crate) left_ms: Option<u64>,
    /// What it waits for; null if nothing but computing is left to do.
    pub(crate) waits_for: Option<String>,
    /// When it will be deleted with its results; null if nobody can say.
    pub(crate) kept_until_ms: Option<u64>,
    /// About damaged files, and unfetched results that will be deleted.
    pub(crate) warnings: Vec<String>,
    /// The current priority; null if the coordinator is too old to report it.
    pub(crate) priority: Option<u32>,
    /// The current deadline of a unit; null if the coordinator is too old to report it.
    pub(crate) deadline_ms: Option<u64>,
    /// Done units whose results were copied from another job.
    pub(crate) reused: u64,
}

/// Units of a job by state; they add up to `total`.
#[derive(Debug, Serialize)]
pub(crate) struct UnitsRow {
    pub(crate) total: u64,
    pub(crate) waiting: u64,
    pub(crate) open: u64,
    pub(crate) validated: u64,
    pub(crate) done: u64,
    pub(crate) failed: u64,
    pub(crate) cancelled: u64,
}

/// A host, as the operator sees it.
#[derive(Debug, Serialize)]
pub(crate) struct HostRow {
    pub(crate) id: u64,
    pub(crate) nickname: String,
    pub(crate) volunteer: u64,
    /// What the volunteer's invites call them; null if they have no name.
    pub(crate) volunteer_name: Option<String>,
    pub(crate) connected: bool,
    pub(crate) suspended: bool,
    /// Of a suspended host: until when; null is for good.
    pub(crate) suspended_until_ms: Option<u64>,
    /// Of a suspended host: for what, as "job/unit".
    pub(crate) suspended_for: Option<String>,
    /// Answers that were compared with what was sure, and agreed, since it was last caught.
    pub(crate) compared: u32,
    /// How often it was caught with a wrong answer.
    pub(crate) caught: u32,
    pub(crate) slots: u32,
    pub(crate) memory_bytes: u64,
    pub(crate) engine: String,
    pub(crate) isa: String,
    pub(crate) os: String,
    pub(crate) leases: u32,
    pub(crate) valid: u64,
    pub(crate) invalid: u64,
    pub(crate) errors: u64,
    pub(crate) expired: u64,
    pub(crate) credit_micro: u64,
    pub(crate) seen_at_ms: u64,
    /// Since when it is forgotten, as its owner asked; null otherwise.
    pub(crate) forgotten_at_ms: Option<u64>,
    /// Why the operator gives it no more work; null otherwise.
    pub(crate) revoked_for: Option<String>,
    /// The host error that it has not recovered from; null otherwise.
    pub(crate) last_error: Option<String>,
    /// When its backoff after that error ends.
    pub(crate) retry_at_ms: Option<u64>,
    pub(crate) key: String,
}

/// A scientist, as the operator sees them. A bound that is null is none.
#[derive(Debug, Serialize)]
pub(crate) struct ScientistRow {
    pub(crate) name: String,
    /// Hexadecimal public key.
    pub(crate) key: String,
    pub(crate) admitted_at_ms: u64,
    /// What they may do who help to run the grid: `look`, `operate` or `own`; null for others.
    pub(crate) role: Option<&'static str>,
    /// Since when they may submit no more jobs; null if they may.
    pub(crate) revoked_at_ms: Option<u64>,
    pub(crate) share: u32,
    pub(crate) jobs_open: u32,
    pub(crate) jobs_max: Option<u32>,
    pub(crate) units_begun: u32,
    pub(crate) units_max: Option<u32>,
    pub(crate) stored_bytes: u64,
    pub(crate) stored_bytes_max: Option<u64>,
}

impl From<v1::Scientist> for ScientistRow {
    fn from(scientist: v1::Scientist) -> Self {
        let terms = scientist.terms.unwrap_or_default();
        Self {
            role: rank(scientist.rank()),
            revoked_at_ms: scientist.revoked_at_ms,
            name: scientist.name,
            key: hex(&scientist.key),
            admitted_at_ms: scientist.admitted_at_ms,
            share: terms.share,
            jobs_open: scientist.jobs_open,
            jobs_max: terms.jobs_max,
            units_begun: scientist.units_begun,
            units_max: terms.units_max,
            stored_bytes: scientist.stored_bytes,
            stored_bytes_max: terms.stored_bytes_max,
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
            waits_for: Some(job.waits_for).filter(|wait| !wait.is_empty()),
            kept_until_ms: job.kept_until_ms,
            warnings: job.warnings.clone(),
            priority: job.priority,
            deadline_ms: job.deadline_ms,
            reused: job.reused,
        }
    }
}

/// Disputes in the form that receipts have them.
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
        }
    }
}

impl From<v1::Host> for HostRow {
    fn from(host: v1::Host) -> Self {
        let has = host.capabilities.unwrap_or_default();
        Self {
            id: host.id,
            nickname: host.nickname,
            volunteer: host.volunteer,
            volunteer_name: Some(host.volunteer_name).filter(|name| !name.is_empty()),
            connected: host.connected,
            suspended: host.suspended,
            suspended_until_ms: host.suspended_until_ms,
            suspended_for: host.suspended_for.map(|at| format!("{}/{}", at.job, at.unit)),
            compared: host.compared,
            caught: host.caught,
            slots: has.slots,
            memory_bytes: has.memory_bytes,
            engine: has.engine,
            isa: has.isa,
            os: has.os,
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
pub(crate) struct InviteRow {
    /// Hexadecimal BLAKE3 of its secret.
    pub(crate) id: String,
    /// `worker` or `scientist`.
    pub(crate) role: &'static str,
    /// To whom its workers belong; null if each has an owner of its own.
    pub(crate) volunteer: Option<String>,
    pub(crate) uses_left: u32,
    /// Null is never.
    pub(crate) expires_at_ms: Option<u64>,
}

impl From<v1::Invited> for InviteRow {
    fn from(invite: v1::Invited) -> Self {
        Self {
            id: hex(&invite.id),
            role: role(invite.role()),
            volunteer: Some(invite.volunteer).filter(|name| !name.is_empty()),
            uses_left: invite.uses_left,
            expires_at_ms: Some(invite.expires_at_ms).filter(|at| *at < u64::MAX),
        }
    }
}

/// Something that was decided by somebody who runs the grid.
#[derive(Debug, Serialize)]
pub(crate) struct ActRow {
    pub(crate) number: u64,
    pub(crate) at_ms: u64,
    pub(crate) by: PersonRow,
    pub(crate) what: String,
    /// Null if it is about nobody who submits jobs.
    pub(crate) scientist: Option<PersonRow>,
}

/// Who somebody is.
#[derive(Debug, Serialize)]
pub(crate) struct PersonRow {
    pub(crate) name: String,
    /// Public key, as people write it.
    pub(crate) key: String,
}

impl From<v1::Act> for ActRow {
    fn from(act: v1::Act) -> Self {
        let v1::Act { number, at_ms, by, what, scientist } = act;
        let by = PersonRow::from(by.unwrap_or_default());
        Self { number, at_ms, by, what, scientist: scientist.map(PersonRow::from) }
    }
}

impl From<v1::Person> for PersonRow {
    fn from(person: v1::Person) -> Self {
        Self { key: key_text(&person.key), name: person.name }
    }
}

/// Whom an invite is for.
pub(crate) fn role(role: v1::Role) -> &'static str {
    match role {
        v1::Role::Host => "worker",
        v1::Role::Scientist => "scientist",
        v1::Role::Unspecified => "unknown",
    }
}

/// What somebody may do who helps to run the grid.
pub(crate) fn rank(rank: v1::Rank) -> Option<&'static str> {
    match rank {
        v1::Rank::Unspecified => None,
        v1::Rank::Look => Some("look"),
        v1::Rank::Operate => Some("operate"),
        v1::Rank::Own => Some("own"),
    }
}

/// A job's state as a word.
pub(crate) fn state(job: &v1::Job) -> &'static str {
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
pub(crate) fn hex(bytes: &[u8]) -> String {
    data_encoding::HEXLOWER.encode(bytes)
}

/// So many characters of a key tell people apart.
pub(crate) const SHORT_KEY_CHARS: usize = 8;

/// A public key as people write it.
pub(crate) fn key_text(key: &[u8]) -> String {
    PublicKey::from_bytes(key).map_or_else(|_not_a_key| hex(key), |key| key.to_string())
}

/// How a public key begins.
pub(crate) fn short_key(key: &[u8]) -> String {
    key_text(key).chars().take(SHORT_KEY_CHARS).collect()
}
