//! Sample rows. Fields have distinct values, so that a store that swaps two of them fails.

use std::collections::BTreeSet;
use std::sync::Arc;

#[doc(hidden)]
pub use {
    audited_unit as turn, job_stats as part, job_with_confidence as sure_job, log_entry as act,
};

use crate::account::Account;
use crate::account::invite::{Invite, Role};
use crate::account::quota::Quota;
use crate::api::audit_log::AuditLogEntry;
use crate::base::address_block::AddressBlock;
use crate::base::digest::Digest;
use crate::base::id::{HostId, JobId, ReplicaId, UnitId, VolunteerId};
use crate::base::key::{Key, Signature};
use crate::base::time::{Span, Timestamp};
use crate::credit::MicroCredits;
use crate::credit::ledger::{Entry, Kind as LedgerKind};
use crate::host::errors::{Backoff, HostErrors};
use crate::host::lease::Lease;
use crate::host::volunteer::Volunteer;
use crate::host::{Counters, Decided, Host, HostState, Reopening};
use crate::internal::{AdminRole, CheckKind, TrustRecord};
use crate::job::file_axis::FileAxis;
use crate::job::native::{Isa, NativeApp, NativeOffer};
use crate::job::order::Order;
use crate::job::policy::Policy;
use crate::job::raised_limits::RaisedLimits;
use crate::job::requirement::{Capabilities, Kind, Requirement};
use crate::job::result_index::ReuseState;
use crate::job::shape::Shape;
use crate::job::workflow::WorkflowState;
use crate::job::{Counts, Expiry, Job, JobState, ReuseCursor, Settling, Tally};
use crate::store::Write;
use crate::trust::Confidence;
use crate::trust::job_stats::HostJobStats;
use crate::trust::statement::{Class, Equivocation, Path, Proof, SignedStatement, Statement};
use crate::unit::logs::Logs;
use crate::unit::replica::{CheckpointRef, Failure, Output, Replica, ReplicaState, Usage, Verdict};
use crate::unit::{AuditAssignment, FailReason, UnitState, WorkUnit};

pub(super) fn put_job(job: Job) -> Write {
    Write::PutJob(Box::new(job))
}

pub(super) fn put_host(host: Host) -> Write {
    Write::PutHost(Box::new(host))
}

/// A digest that is different for each number.
#[must_use]
pub fn digest(number: u64) -> Digest {
    Digest::of(&number.to_le_bytes())
}

/// A key that is different for each number.
#[must_use]
pub fn key(number: u64) -> Key {
    Key(digest(number).0)
}

/// An open job with a million units.
#[must_use]
pub fn job(id: u64) -> Job {
    Job {
        restrictions: Default::default(),
        withdrawals: Default::default(),
        id: JobId(id),
        manifest: digest(id),
        submitter: key(1_000),
        signature: Signature([7; 64]),
        name: format!("job № {id}"),
        units_total: 1_000_000,
        requirement: Requirement { kind: Kind::Step, memory_bytes_max: 1 << 32, profile: 3 },
        policy: Policy { priority: 200, ..Policy::default() },
        shape: Shape::new([50, 20_000]),
        order: Order(None),
        file_axis: Some(FileAxis { stride: 50, files: 20_000 }),
        begun_ahead: 0,
        parts: 0,
        state: JobState::Open,
        counts: Counts {
            waiting: 999_970,
            open: 1,
            validated: 2,
            done: 3,
            failed: 4,
            cancelled: 11,
            skipped: 9,
        },
        tally: Tally { leased: 30, compared: 6, valid: 20, invalid: 5, reopened: 2 },
        stored_bytes: 1 << 41,
        submitted_at: Timestamp(1_700_000_000_000),
        ended_at: None,
        deleted_at: None,
        held_at: None,
        suits_browsers: false,
        expiry: Expiry::default(),
        reusing: None,
        reused: 0,
        reuse: ReuseState::default(),
        optional_outputs: Vec::new(),
        workflow: WorkflowState::default(),
    }
}

fn native_offer() -> NativeOffer {
    NativeOffer {
        signers: BTreeSet::from([key(1_000), key(1_001)]),
        cores: 1_024,
        memory_bytes: 1 << 40,
        isa: Isa::Aarch64,
        has_pinned_level: true,
    }
}

/// A job in each state.
#[must_use]
pub fn jobs() -> Vec<Job> {
    let ended_at = Some(Timestamp(1_700_000_000_999));
    let command = Requirement { kind: Kind::Command, memory_bytes_max: 1, profile: 0 };
    let app = NativeApp { cores: 1_024, isa: Isa::Aarch64, is_pinned: true };
    let native = Requirement { kind: Kind::Native(app), memory_bytes_max: 1 << 40, profile: 8 };
    vec![
        job(1),
        Job { state: JobState::Cancelling { next: 77 }, requirement: command, ..job(2) },
        Job {
            state: JobState::Retrying { next: 5, raised: RAISED },
            requirement: native,
            ..job(6)
        },
        Job { state: JobState::Cancelled, ended_at, ..job(3) },
        Job { state: JobState::Finished, ended_at, submitter: key(1_001), ..job(4) },
        job_with_confidence(5),
    ]
}

/// A job with a confidence, whose audits are being drawn.
#[must_use]
pub fn job_with_confidence(id: u64) -> Job {
    let confidence =
        Confidence { error_ppb: 1_000_001, hostile_ppm: 200_002, colluding_ppm: 100_003 };
    let settling = Settling { host: HostId(1 << 40), next: 5, owed: 6, unseen: 7 };
    Job {
        policy: Policy { confidence: Some(confidence), ..Policy::default() },
        order: Order(Some(u64::MAX)),
        file_axis: None,
        begun_ahead: 70_001,
        parts: 70_000,
        held_at: Some(Timestamp(1_700_000_000_500)),
        suits_browsers: true,
        expiry: Expiry { fetched_end: Some(Timestamp(5)), announced_for: Some(Timestamp(6)) },
        reusing: Some(ReuseCursor { source: JobId(4), next: 9 }),
        reused: 2,
        state: JobState::Settling(settling),
        ..job(id)
    }
}

const RAISED: RaisedLimits = RaisedLimits { memory_bytes: Some(1 << 32), cpu_ms: Some(Span(7)) };

/// A leased replica.
#[must_use]
pub fn replica(number: u16) -> Replica {
    Replica {
        number,
        host: HostId(10 + u64::from(number)),
        volunteer: VolunteerId(20 + u64::from(number)),
        block: Some(AddressBlock::V4([198, 51, number.to_le_bytes()[0]])),
        life: 0,
        is_voice: true,
        is_overtaken: false,
        chain: number,
        lineage: Vec::new(),
        leased_at: Timestamp(1_700_000_000_100),
        reported_at: (number > 1).then_some(Timestamp(1_700_000_090_000)),
        logs: Logs::new("warning\0", "last line").filter(|_| number == 2),
        usage_at_limit: (number == 3).then(|| Box::new(Usage { cpu_ms: 9, ..Usage::default() })),
        resumed_from: None,
        checkpoint: None,
        sealed: (number == 3).then(|| Box::new(digest(33))),
        is_paid: false,
        signed: None,
        failure: None,
        state: ReplicaState::Leased,
    }
}

/// An open unit with one leased replica.
#[must_use]
pub fn unit(id: UnitId) -> WorkUnit {
    WorkUnit { replicas: vec![replica(0)], ..WorkUnit::new(id) }
}

/// An open unit that is ready from `ready_at` on.
#[must_use]
pub fn ready(id: UnitId, ready_at: u64) -> WorkUnit {
    WorkUnit { ready_at: Some(Timestamp(ready_at)), ..unit(id) }
}

/// An open unit whose next replica is reserved for `host`, with the next draw at `draw_at`.
#[must_use]
pub fn audited_unit(id: UnitId, host: Option<u64>, draw_at: u64) -> WorkUnit {
    let audit =
        AuditAssignment { host: host.map(HostId), draw_at: Timestamp(draw_at), draws: 70_000 };
    WorkUnit { turn: Some(audit), ..unit(id) }
}

/// A unit in each state, one of them with a replica in each state.
#[must_use]
pub fn units(job: JobId) -> Vec<WorkUnit> {
    let failed =
        |index, reason| WorkUnit { state: UnitState::Failed { reason }, ..unit(job.unit(index)) };
    let message = "division by zero".to_owned();
    vec![
        WorkUnit { replicas: replicas(), ..ready(job.unit(0), 1_700_000_000_200) },
        WorkUnit { state: UnitState::Validated { canonical: 1 }, ..unit(job.unit(1)) },
        WorkUnit {
            state: UnitState::Done { canonical: 300 },
            reopened: 3,
            reused_from: Some(JobId(77).unit(5)),
            ..unit(job.unit(2))
        },
        WorkUnit {
            test: CheckKind::RECHECK,
            ..audited_unit(job.unit(7), Some(3), 1_700_000_000_201)
        },
        WorkUnit { test: CheckKind::Audit, ..audited_unit(job.unit(8), None, 1_700_000_000_202) },
        WorkUnit { test: CheckKind::Vote, raised: Some(Box::new(RAISED)), ..unit(job.unit(9)) },
        WorkUnit { test: CheckKind::Sample, ..unit(job.unit(10)) },
        failed(3, FailReason::App { message: message.clone() }),
        failed(6, FailReason::Limit { message: message.clone() }),
        failed(11, FailReason::Mismatch { message: message.clone() }),
        failed(4, FailReason::TooManyTries { replicas: 300, message }),
        failed(5, FailReason::NoAgreement { replicas: 9, answers: 300 }),
        WorkUnit { state: UnitState::Cancelled, ..unit(job.unit(u32::MAX)) },
    ]
}

fn replicas() -> Vec<Replica> {
    let usage = Usage {
        cpu_ms: u64::MAX,
        wall_ms: 2,
        memory_bytes_peak: 3,
        work: 1 << 60,
        steps: 4,
        ignored_seed: true,
        had_enough_memory: false,
        file_bytes_peak: None,
        is_optimised: true,
    };
    let success = ReplicaState::Success {
        outputs: vec![Output::inline("a/b", vec![0, 255]), Output::blob("c", digest(5), 1 << 40)],
        answer: digest(6),
        usage,
        verdict: Verdict::Valid,
    };
    let error = digest(7);
    let message = "unreachable".to_owned();
    let app_error = |verdict| ReplicaState::AppError {
        error,
        message: message.clone(),
        usage: Usage::default(),
        verdict,
    };
    let checkpoint = Some(CheckpointRef {
        digest: digest(8),
        step: u64::MAX,
        bytes: 1 << 33,
        state_hash: digest(9),
    });
    let states = [
        ReplicaState::Leased,
        success,
        app_error(Verdict::Invalid),
        app_error(Verdict::Inconclusive),
        ReplicaState::HostError { message: String::new() },
        ReplicaState::Aborted,
        ReplicaState::Returned,
        ReplicaState::Expired,
    ];
    let numbered = (0..).zip(states);
    let mut all: Vec<_> =
        numbered.map(|(number, state)| Replica { state, ..replica(number) }).collect();
    let failures = [Failure::Limit, Failure::HostError, Failure::Deadline];
    for (replica, failure) in all.iter_mut().filter(|it| it.is_lost()).zip(failures) {
        replica.failure = Some(failure);
    }
    if let Some(last) = all.last_mut() {
        last.chain = 5;
        last.is_paid = true;
        last.set_epoch(70_000);
        last.set_has_vote(false);
        last.signed = Some(Box::new(proof(3)));
        last.lineage = vec![VolunteerId(25), VolunteerId(1 << 40)];
        last.resumed_from = checkpoint.map(Box::new);
        last.checkpoint = checkpoint.map(Box::new);
    }
    all
}

/// A signature, and a path of this length.
fn proof(levels: u64) -> Proof {
    let siblings = (0..levels).map(digest).collect();
    let path = Path::from_parts(1, siblings).unwrap_or_default();
    Proof { signature: Signature([9; 64]), path }
}

/// Two contradicting statements by one host: a failure, and a success with this work count.
#[must_use]
pub fn equivocation(work: u64) -> Equivocation {
    let signed_statement = |class, levels| SignedStatement {
        key: key(1),
        statement: Statement { manifest: digest(2), replica: JobId(3).unit(4).replica(5), class },
        proof: proof(levels),
    };
    Equivocation {
        first: signed_statement(Class::Error { error: digest(6), work: 0 }, 0),
        second: signed_statement(Class::Outputs { answer: digest(7), work }, 10),
    }
}

/// A host whose leases end at these times.
#[must_use]
pub fn host(id: u64, deadlines: &[u64]) -> Host {
    let lease = |(index, deadline_at): (u32, &u64)| Lease {
        replica: ReplicaId { unit: JobId(1).unit(index), number: 2 },
        deadline_at: Timestamp(*deadline_at),
        hard_deadline_at: Timestamp(deadline_at + 1),
        progress_ppm: 999_999,
    };
    Host {
        membership: None,
        id: HostId(id),
        key: key(id),
        volunteer: VolunteerId(id + 100),
        block: Some(AddressBlock::V6([0x20, 0x01, 0x0d, 0xb8, 0, id.to_le_bytes()[0]])),
        nickname: format!("höst-{id}"),
        capabilities: Arc::new(Capabilities {
            supports_confidential: false,
            native: (id % 2 == 1).then(|| Box::new(native_offer())),
            slots: u16::MAX,
            memory_bytes: 1 << 36,
            profiles: BTreeSet::from([1, 70_000]),
            isa: "aarch64".to_owned(),
            os: "linux".to_owned(),
            version: "1.2.3".to_owned(),
            applies_raised_limits: id % 2 == 1,
        }),
        state: HostState::Active,
        standing: TrustRecord { life: 5, compared: 6, strikes: 7, pardoned: 4, lost_tier: true },
        reopening: None,
        counters: Counters { valid: 1, invalid: 2, error: 3, expired: 4 },
        errors: (id % 2 == 1).then(|| Box::new(errors())),
        credit: MicroCredits(1 << 50),
        pardoned: (id % 2 == 1).then(|| Box::new(pardoned())),
        revoked: None,
        leases: (0..).zip(deadlines).map(lease).collect(),
        enrolled_at: Timestamp(1_700_000_000_300),
        seen_at: Timestamp(1_700_000_000_400),
        forgotten_at: None,
        linked: None,
    }
}

fn errors() -> HostErrors {
    let backoff = Backoff { attempts: 3, retry_at: Timestamp(1_700_000_000_380) };
    HostErrors {
        message: "disk full".to_owned(),
        reported_at: Timestamp(1_700_000_000_370),
        jobs: [(JobId(1 << 20), backoff)].into(),
    }
}

fn pardoned() -> Decided {
    Decided { at: Timestamp(1_700_000_000_350), reason: "the memory was bad".to_owned() }
}

fn revoked() -> Decided {
    Decided { at: Timestamp(1_700_000_000_360), reason: "it was sold".to_owned() }
}

/// Hosts in each state.
#[must_use]
pub fn hosts() -> Vec<Host> {
    let suspended_at = Timestamp(1_700_000_000_900);
    let suspended = |until, unit| HostState::Suspended { suspended_at, until, unit };
    let until = Some(Timestamp(1_800_000_000_000));
    let unit = Some(JobId(4).unit(5));
    let reopening = Some(Box::new(Reopening { since: suspended_at, from: JobId(0).unit(0) }));
    vec![
        host(40, &[]),
        Host { state: suspended(until, None), reopening: reopening.clone(), ..host(41, &[]) },
        Host { state: suspended(None, unit), ..host(42, &[]) },
        Host { reopening, ..host(43, &[7]) },
        forgotten(44, 144),
        Host { revoked: Some(Box::new(revoked())), ..host(45, &[]) },
    ]
}

/// A host that is forgotten.
#[must_use]
pub fn forgotten(id: u64, volunteer: u64) -> Host {
    let mut host = Host { volunteer: VolunteerId(volunteer), ..host(id, &[]) };
    host.forget(Timestamp(1_700_000_000_950));
    host
}

/// A host's audit counts in a job.
#[must_use]
pub fn job_stats(job: u64, host: u64) -> HostJobStats {
    HostJobStats { job: JobId(job), host: HostId(host), believed: u32::MAX, sampled: 7, audited: 9 }
}

/// A volunteer with an optional name.
#[must_use]
pub fn volunteer(id: u64, name: Option<&str>) -> Volunteer {
    let name = name.map(str::to_owned);
    Volunteer::new(VolunteerId(id), name, Timestamp(1_700_000_000_500))
}

/// An invite for each role.
#[must_use]
pub fn invites() -> Vec<Invite> {
    let invite = |number, role| Invite {
        group: None,
        token: digest(number),
        role,
        uses_left: u32::MAX,
        expires_at: Timestamp(1_700_000_000_600),
    };
    vec![
        invite(60, Role::Host { volunteer: Some("Ada".to_owned()) }),
        invite(61, Role::Host { volunteer: None }),
        invite(62, Role::Scientist),
    ]
}

/// A scientist with every quota limit set.
#[must_use]
pub fn account(number: u64) -> Account {
    let admitted_at = Timestamp(1_700_000_000_700);
    let quota = Quota {
        share: 70_000,
        jobs_max: Some(0),
        units_max: Some(u32::MAX),
        stored_bytes_max: Some(1 << 40),
    };
    let ranks = [None, Some(AdminRole::VIEWER), Some(AdminRole::OPERATOR), Some(AdminRole::OWNER)];
    Account {
        key: key(number),
        name: format!("Scientist {number}"),
        admitted_at,
        terms: quota,
        rank: ranks[usize::try_from(number % 4).unwrap_or(0)],
        revoked_at: (number % 5 == 4).then_some(Timestamp(1_700_000_000_710)),
    }
}

/// An audit log entry.
#[must_use]
pub fn log_entry(number: u64) -> AuditLogEntry {
    let what = format!("pardoned host {number}: \u{fc}berpr\u{fc}ft");
    let scientist = (number % 2 == 1).then(|| key(number + 1));
    AuditLogEntry {
        number,
        at: Timestamp(1_700_000_000_000 + number),
        by: key(number),
        what,
        scientist,
    }
}

/// A ledger entry that grants credit.
#[must_use]
pub fn grant(replica: ReplicaId, host: u64) -> Entry {
    Entry {
        kind: LedgerKind::Grant,
        replica,
        host: HostId(host),
        volunteer: VolunteerId(host + 100),
        amount: MicroCredits(8),
        at: Timestamp(1_700_000_000_800),
    }
}
