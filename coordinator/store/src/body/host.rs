//! The stored encoding of a host and its leases.

use std::sync::Arc;

use manyhands_core::base::id::{HostId, JobId, VolunteerId};
use manyhands_core::base::time::Timestamp;
use manyhands_core::credit::MicroCredits;
use manyhands_core::host::errors::{Backoff, HostErrors};
use manyhands_core::host::lease::Lease;
use manyhands_core::host::linked::LinkedAccount;
use manyhands_core::host::{Counters, Decided, Host, HostState, Reopening};
use manyhands_core::internal::TrustRecord;
use manyhands_core::job::requirement::Capabilities;
use manyhands_core::store::StoreError;
use manyhands_proto::v1;
use prost::Message;

use super::membership::MembershipBody;
use crate::codec::{block, block_bytes, corrupt, key, narrow, unit_id, unit_key, unsigned};

/// A `Host` without its id and key.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct HostBody {
    #[prost(uint64, tag = "1")]
    volunteer: u64,
    #[prost(string, tag = "2")]
    nickname: String,
    #[prost(message, required, tag = "3")]
    capabilities: CapabilitiesBody,
    #[prost(uint64, optional, tag = "4")]
    suspended_at: Option<u64>,
    /// Valid, invalid, error, expired.
    #[prost(uint32, repeated, tag = "5")]
    counters: Vec<u32>,
    #[prost(uint64, tag = "6")]
    credit: u64,
    #[prost(message, repeated, tag = "7")]
    leases: Vec<LeaseBody>,
    #[prost(uint64, tag = "8")]
    enrolled_at: u64,
    #[prost(uint64, tag = "9")]
    seen_at: u64,
    /// A unit id, encoded by `unit_key`.
    #[prost(int64, optional, tag = "10")]
    reopen_from: Option<i64>,
    /// Absent in older formats, where it equals `suspended_at`.
    #[prost(uint64, optional, tag = "11")]
    reopen_since: Option<u64>,
    /// The end of the suspension; `None` if it is permanent.
    #[prost(uint64, optional, tag = "12")]
    until: Option<u64>,
    /// The unit that caused the suspension, encoded by `unit_key`.
    #[prost(int64, optional, tag = "13")]
    suspended_for: Option<i64>,
    /// Absent in older formats.
    #[prost(message, optional, tag = "14")]
    trust: Option<TrustBody>,
    /// The public address block. Empty on the operator's networks, and in older formats.
    #[prost(bytes = "vec", tag = "15")]
    block: Vec<u8>,
    #[prost(message, optional, tag = "16")]
    pardoned: Option<DecisionBody>,
    #[prost(uint64, optional, tag = "17")]
    forgotten_at: Option<u64>,
    #[prost(message, optional, tag = "18")]
    revoked: Option<DecisionBody>,
    #[prost(message, optional, tag = "19")]
    errors: Option<ErrorsBody>,
    #[prost(message, optional, tag = "20")]
    linked: Option<LinkedBody>,
    #[prost(message, optional, tag = "21")]
    membership: Option<MembershipBody>,
}

#[derive(Clone, PartialEq, Message)]
struct LinkedBody {
    #[prost(uint64, repeated, tag = "1")]
    volunteers: Vec<u64>,
    #[prost(uint64, repeated, tag = "2")]
    banned: Vec<u64>,
    #[prost(uint64, tag = "3")]
    locked_until: u64,
}

#[derive(Clone, PartialEq, Message)]
struct ErrorsBody {
    #[prost(string, tag = "1")]
    message: String,
    #[prost(uint64, tag = "2")]
    reported_at: u64,
    #[prost(message, repeated, tag = "3")]
    jobs: Vec<BackoffBody>,
}

#[derive(Clone, Copy, PartialEq, Message)]
struct BackoffBody {
    #[prost(uint64, tag = "1")]
    job: u64,
    #[prost(uint32, tag = "2")]
    attempts: u32,
    #[prost(uint64, tag = "3")]
    retry_at: u64,
}

/// The time and reason of an operator's decision about a host.
#[derive(Clone, PartialEq, Message)]
struct DecisionBody {
    #[prost(uint64, tag = "1")]
    at: u64,
    #[prost(string, tag = "2")]
    reason: String,
}

#[derive(Clone, Copy, PartialEq, Message)]
struct TrustBody {
    #[prost(uint32, tag = "1")]
    epoch: u32,
    #[prost(uint32, tag = "2")]
    compared: u32, // results that matched a verified result
    #[prost(uint32, tag = "3")]
    strikes: u32, // results that differed from a quorum
    #[prost(uint32, tag = "4")]
    pardoned: u32,
    #[prost(bool, tag = "5")]
    lost_tier: bool,
}

#[derive(Clone, PartialEq, Message)]
struct CapabilitiesBody {
    #[prost(uint32, tag = "1")]
    slots: u32,
    #[prost(uint64, tag = "2")]
    memory_bytes: u64,
    #[prost(uint32, repeated, tag = "3")]
    profiles: Vec<u32>,
    #[prost(string, tag = "4")]
    isa: String,
    #[prost(string, tag = "5")]
    os: String,
    #[prost(string, tag = "6")]
    version: String,
    #[prost(bool, tag = "7")]
    applies_raised_limits: bool,
    #[prost(bool, tag = "8")]
    supports_confidential: bool,
    #[prost(message, optional, tag = "9")]
    native: Option<v1::NativeOffer>,
}

#[derive(Clone, Copy, PartialEq, Message)]
struct LeaseBody {
    #[prost(uint64, tag = "1")]
    job: u64,
    #[prost(uint32, tag = "2")]
    unit: u32,
    #[prost(uint32, tag = "3")]
    number: u32,
    #[prost(uint64, tag = "4")]
    deadline_at: u64,
    #[prost(uint64, tag = "5")]
    hard_deadline_at: u64,
    #[prost(uint32, tag = "6")]
    progress_ppm: u32,
}

impl From<&Host> for HostBody {
    fn from(host: &Host) -> Self {
        let Counters { valid, invalid, error, expired } = host.counters;
        let TrustRecord { life: epoch, compared, strikes, pardoned, lost_tier } = host.trust();
        let (suspended_at, until, unit) = match host.state {
            HostState::Active => (None, None, None),
            HostState::Suspended { suspended_at, until, unit } => (Some(suspended_at), until, unit),
        };
        Self {
            volunteer: host.volunteer.0,
            linked: host.linked.as_deref().map(LinkedBody::from),
            membership: host.membership.as_deref().map(MembershipBody::from),
            block: block_bytes(host.block),
            nickname: host.nickname.clone(),
            capabilities: CapabilitiesBody::from(&*host.capabilities),
            suspended_at: suspended_at.map(|at| at.0),
            until: until.map(|at| at.0),
            suspended_for: unit.map(unit_key),
            reopen_from: host.reopening.as_ref().map(|reopening| unit_key(reopening.from)),
            reopen_since: host.reopening.as_ref().map(|reopening| reopening.since.0),
            trust: Some(TrustBody { epoch, compared, strikes, pardoned, lost_tier }),
            counters: vec![valid, invalid, error, expired],
            errors: host.errors.as_deref().map(ErrorsBody::from),
            credit: host.credit.0,
            pardoned: host.pardoned.as_deref().map(DecisionBody::from),
            leases: host.leases.iter().map(LeaseBody::from).collect(),
            enrolled_at: host.enrolled_at.0,
            seen_at: host.seen_at.0,
            forgotten_at: host.forgotten_at.map(|at| at.0),
            revoked: host.revoked.as_deref().map(DecisionBody::from),
        }
    }
}

/// Id, key, body.
type Columns = (i64, Vec<u8>, Vec<u8>);

pub(crate) fn host(columns: Columns) -> Result<Host, StoreError> {
    let (id, public_key, body) = columns;
    let body = HostBody::decode(&*body).map_err(|error| corrupt("host", error))?;
    let counters = counters(&body.counters)?;
    let state = state(&body)?;
    let reopening = reopening(&body)?;
    let trust = body.trust.map_or_else(|| legacy_trust(state, counters), TrustRecord::from);
    Ok(Host {
        id: HostId(unsigned("host id", id)?),
        key: key(&public_key)?,
        volunteer: VolunteerId(body.volunteer),
        linked: body.linked.map(|linked| Box::new(linked.into())),
        membership: body.membership.map(|it| it.try_into().map(Box::new)).transpose()?,
        block: block(&body.block)?,
        nickname: body.nickname,
        capabilities: Arc::new(body.capabilities.try_into()?),
        state,
        standing: trust,
        reopening: reopening.map(Box::new),
        counters,
        errors: body.errors.map(|errors| Box::new(errors.into())),
        credit: MicroCredits(body.credit),
        pardoned: body.pardoned.map(|pardoned| Box::new(pardoned.into())),
        leases: body.leases.into_iter().map(Lease::try_from).collect::<Result<_, _>>()?,
        enrolled_at: Timestamp(body.enrolled_at),
        seen_at: Timestamp(body.seen_at),
        forgotten_at: body.forgotten_at.map(Timestamp),
        revoked: body.revoked.map(|revoked| Box::new(revoked.into())),
    })
}

fn state(body: &HostBody) -> Result<HostState, StoreError> {
    let Some(suspended_at) = body.suspended_at else { return Ok(HostState::Active) };
    Ok(HostState::Suspended {
        suspended_at: Timestamp(suspended_at),
        until: body.until.map(Timestamp),
        unit: body.suspended_for.map(unit_id).transpose()?,
    })
}

fn reopening(body: &HostBody) -> Result<Option<Reopening>, StoreError> {
    let Some(from) = body.reopen_from else { return Ok(None) };
    let since = body.reopen_since.or(body.suspended_at).unwrap_or(0);
    Ok(Some(Reopening { since: Timestamp(since), from: unit_id(from)? }))
}

/// Derives the trust record for a row that predates it. All replicas of that time belong to epoch
/// 0, so a suspended host moves to epoch 1.
fn legacy_trust(state: HostState, counters: Counters) -> TrustRecord {
    match state {
        HostState::Active => TrustRecord { strikes: counters.invalid, ..TrustRecord::default() },
        HostState::Suspended { .. } => TrustRecord { life: 1, ..TrustRecord::default() },
    }
}

impl From<&LinkedAccount> for LinkedBody {
    fn from(linked: &LinkedAccount) -> Self {
        Self {
            volunteers: linked.volunteers.iter().map(|id| id.0).collect(),
            banned: linked.banned.iter().map(|id| id.0).collect(),
            locked_until: linked.locked_until.0,
        }
    }
}

impl From<LinkedBody> for LinkedAccount {
    fn from(body: LinkedBody) -> Self {
        Self {
            volunteers: body.volunteers.into_iter().map(VolunteerId).collect(),
            banned: body.banned.into_iter().map(HostId).collect(),
            locked_until: Timestamp(body.locked_until),
        }
    }
}

impl From<&HostErrors> for ErrorsBody {
    fn from(errors: &HostErrors) -> Self {
        let jobs = errors.jobs.iter().map(|(job, backoff)| BackoffBody {
            job: job.0,
            attempts: backoff.attempts,
            retry_at: backoff.retry_at.0,
        });
        Self {
            message: errors.message.clone(),
            reported_at: errors.reported_at.0,
            jobs: jobs.collect(),
        }
    }
}

impl From<ErrorsBody> for HostErrors {
    fn from(body: ErrorsBody) -> Self {
        let jobs = body.jobs.into_iter().map(|BackoffBody { job, attempts, retry_at }| {
            (JobId(job), Backoff { attempts, retry_at: Timestamp(retry_at) })
        });
        Self {
            message: body.message,
            reported_at: Timestamp(body.reported_at),
            jobs: jobs.collect(),
        }
    }
}

impl From<&Decided> for DecisionBody {
    fn from(decision: &Decided) -> Self {
        Self { at: decision.at.0, reason: decision.reason.clone() }
    }
}

impl From<DecisionBody> for Decided {
    fn from(body: DecisionBody) -> Self {
        Self { at: Timestamp(body.at), reason: body.reason }
    }
}

impl From<TrustBody> for TrustRecord {
    fn from(body: TrustBody) -> Self {
        let TrustBody { epoch, compared, strikes, pardoned, lost_tier } = body;
        Self { life: epoch, compared, strikes, pardoned, lost_tier }
    }
}

fn counters(numbers: &[u32]) -> Result<Counters, StoreError> {
    match *numbers {
        [valid, invalid, error, expired] => Ok(Counters { valid, invalid, error, expired }),
        _ => Err(corrupt("counters", numbers.len())),
    }
}

impl From<&Capabilities> for CapabilitiesBody {
    fn from(capabilities: &Capabilities) -> Self {
        Self {
            slots: capabilities.slots.into(),
            memory_bytes: capabilities.memory_bytes,
            profiles: capabilities.profiles.iter().copied().collect(),
            isa: capabilities.isa.clone(),
            os: capabilities.os.clone(),
            version: capabilities.version.clone(),
            applies_raised_limits: capabilities.applies_raised_limits,
            supports_confidential: capabilities.supports_confidential,
            native: capabilities.native.clone().map(|offer| (*offer).into()),
        }
    }
}

impl TryFrom<CapabilitiesBody> for Capabilities {
    type Error = StoreError;

    fn try_from(body: CapabilitiesBody) -> Result<Self, StoreError> {
        let native = body.native.map(TryInto::try_into).transpose();
        Ok(Self {
            slots: narrow("slots", body.slots)?,
            memory_bytes: body.memory_bytes,
            profiles: body.profiles.into_iter().collect(),
            isa: body.isa,
            os: body.os,
            version: body.version,
            applies_raised_limits: body.applies_raised_limits,
            supports_confidential: body.supports_confidential,
            native: native.map_err(|error| corrupt("native", error))?.map(Box::new),
        })
    }
}

impl From<&Lease> for LeaseBody {
    fn from(lease: &Lease) -> Self {
        Self {
            job: lease.replica.unit.job.0,
            unit: lease.replica.unit.index,
            number: lease.replica.number.into(),
            deadline_at: lease.deadline_at.0,
            hard_deadline_at: lease.hard_deadline_at.0,
            progress_ppm: lease.progress_ppm,
        }
    }
}

impl TryFrom<LeaseBody> for Lease {
    type Error = StoreError;

    fn try_from(body: LeaseBody) -> Result<Self, StoreError> {
        let number = narrow("replica number", body.number)?;
        Ok(Self {
            replica: JobId(body.job).unit(body.unit).replica(number),
            deadline_at: Timestamp(body.deadline_at),
            hard_deadline_at: Timestamp(body.hard_deadline_at),
            progress_ppm: body.progress_ppm,
        })
    }
}
