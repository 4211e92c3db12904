//! The stored encoding of a unit and its replicas.

use manyhands_core::base::id::HostId;
use manyhands_core::base::time::Timestamp;
use manyhands_core::internal::CheckKind;
use manyhands_core::internal::inspect::UnitStatus;
use manyhands_core::job::Counts;
use manyhands_core::store::StoreError;
use manyhands_core::unit::{AuditAssignment, FailReason, UnitState, WorkUnit};
use prost::{Message, Oneof};

use super::raised_limits::RaisedBody;
use super::replica::{ReplicaBody, replica};
use super::workflow::DataflowBody;
use crate::codec::{corrupt, narrow, unit_id, unit_key, unsigned};

/// A `WorkUnit` without the fields that have columns; see [`Columns`].
#[derive(Clone, PartialEq, Message)]
pub(crate) struct UnitBody {
    /// The canonical replica's number, if the unit is validated or done.
    #[prost(uint32, tag = "1")]
    canonical: u32,
    #[prost(message, repeated, tag = "2")]
    replicas: Vec<ReplicaBody>,
    /// The reason, if the unit has failed.
    #[prost(oneof = "FailBody", tags = "3, 4, 5, 41, 12, 42")]
    fail: Option<FailBody>,
    #[prost(uint32, tag = "6")]
    reopened: u32,
    #[prost(uint32, tag = "7")]
    draws: u32,
    #[prost(uint32, tag = "8")]
    test: u32,
    #[prost(uint32, tag = "9")]
    first: u32,
    #[prost(int64, optional, tag = "10")]
    reused_from: Option<i64>,
    #[prost(message, optional, tag = "40")]
    raised: Option<RaisedBody>,
    #[prost(message, optional, tag = "11")]
    dataflow: Option<DataflowBody>,
    /// For a skipped unit: the last unit of its trajectory that ran.
    #[prost(uint32, optional, tag = "13")]
    last: Option<u32>,
}

#[derive(Clone, PartialEq, Oneof)]
enum FailBody {
    #[prost(string, tag = "3")]
    App(String),
    #[prost(message, tag = "4")]
    TooManyTries(TooManyTries),
    #[prost(message, tag = "5")]
    NoAgreement(NoAgreement),
    #[prost(string, tag = "41")]
    Limit(String),
    #[prost(string, tag = "12")]
    Input(String),
    #[prost(string, tag = "42")]
    Mismatch(String),
}

#[derive(Clone, PartialEq, Message)]
struct TooManyTries {
    #[prost(uint32, tag = "1")]
    replicas: u32,
    #[prost(string, tag = "2")]
    message: String,
}

#[derive(Clone, Copy, PartialEq, Message)]
struct NoAgreement {
    #[prost(uint32, tag = "1")]
    replicas: u32,
    #[prost(uint32, tag = "2")]
    answers: u32, // the number of different results
}

/// The value of the `state` column. Partial indexes depend on the values 1, 3 and 6.
pub(crate) fn unit_state_column(state: &UnitState) -> i64 {
    match state {
        UnitState::Open => 0,
        UnitState::Validated { .. } => 1,
        UnitState::Done { .. } => 2,
        UnitState::Failed { .. } => 3,
        UnitState::Cancelled => 4,
        UnitState::Blocked => 5,
        UnitState::Released => 6,
        UnitState::Skipped { .. } => 7,
    }
}

/// The count that includes a unit with this state column, unless the unit is still waiting.
pub(crate) fn started_count(counts: &mut Counts, state: i64) -> Option<&mut u32> {
    match state {
        0 => Some(&mut counts.open),
        1 => Some(&mut counts.validated),
        2 => Some(&mut counts.done),
        3 => Some(&mut counts.failed),
        4 => Some(&mut counts.cancelled),
        7 => Some(&mut counts.skipped),
        _ => None,
    }
}

/// The status of a unit with this state column, unless the unit is still waiting.
pub(crate) fn unit_status(state: i64) -> Option<UnitStatus> {
    match state {
        0 => Some(UnitStatus::InProgress),
        1 | 2 => Some(UnitStatus::Done),
        3 => Some(UnitStatus::Failed),
        4 => Some(UnitStatus::Cancelled),
        7 => Some(UnitStatus::Skipped),
        _ => None,
    }
}

impl From<&WorkUnit> for UnitBody {
    fn from(unit: &WorkUnit) -> Self {
        let (canonical, fail) = match &unit.state {
            UnitState::Blocked
            | UnitState::Released
            | UnitState::Open
            | UnitState::Cancelled
            | UnitState::Skipped { .. } => (0, None),
            UnitState::Validated { canonical } | UnitState::Done { canonical } => {
                (u32::from(*canonical), None)
            }
            UnitState::Failed { reason } => (0, Some(FailBody::from(reason))),
        };
        let replicas = unit.replicas.iter().map(ReplicaBody::from).collect();
        Self {
            canonical,
            replicas,
            fail,
            reopened: unit.reopened.into(),
            draws: unit.audit().map_or(0, |audit| audit.draws),
            test: test_number(unit.check()),
            first: unit.first.into(),
            reused_from: unit.reused_from.map(unit_key),
            raised: unit.raised.as_deref().map(|raised| (*raised).into()),
            dataflow: unit.dataflow.as_deref().map(Into::into),
            last: if let UnitState::Skipped { last } = unit.state { last } else { None },
        }
    }
}

impl From<&FailReason> for FailBody {
    fn from(reason: &FailReason) -> Self {
        match reason {
            FailReason::App { message } => Self::App(message.clone()),
            FailReason::Limit { message } => Self::Limit(message.clone()),
            FailReason::Input { message } => Self::Input(message.clone()),
            FailReason::Mismatch { message } => Self::Mismatch(message.clone()),
            FailReason::TooManyTries { replicas, message } => {
                let replicas = u32::from(*replicas);
                let message = message.clone();
                Self::TooManyTries(TooManyTries { replicas, message })
            }
            FailReason::NoAgreement { replicas, answers } => {
                let replicas = u32::from(*replicas);
                let answers = u32::from(*answers);
                Self::NoAgreement(NoAgreement { replicas, answers })
            }
        }
    }
}

impl TryFrom<FailBody> for FailReason {
    type Error = StoreError;

    fn try_from(body: FailBody) -> Result<Self, StoreError> {
        Ok(match body {
            FailBody::App(message) => Self::App { message },
            FailBody::Limit(message) => Self::Limit { message },
            FailBody::Input(message) => Self::Input { message },
            FailBody::Mismatch(message) => Self::Mismatch { message },
            FailBody::TooManyTries(TooManyTries { replicas, message }) => {
                Self::TooManyTries { replicas: narrow("replicas", replicas)?, message }
            }
            FailBody::NoAgreement(NoAgreement { replicas, answers }) => Self::NoAgreement {
                replicas: narrow("replicas", replicas)?,
                answers: narrow("answers", answers)?,
            },
        })
    }
}

/// Id, state, `ready_at`, `turn_host`, `draw_at`, body.
type Columns = (i64, i64, Option<i64>, Option<i64>, Option<i64>, Vec<u8>);

pub(crate) fn unit(columns: Columns) -> Result<WorkUnit, StoreError> {
    let (id, state, ready_at, turn_host, draw_at, body) = columns;
    let UnitBody {
        canonical,
        replicas,
        fail,
        reopened,
        draws,
        test,
        first,
        reused_from,
        raised,
        dataflow,
        last,
    } = UnitBody::decode(&*body).map_err(|error| corrupt("unit", error))?;
    let ready_at = ready_at.map(|at| unsigned("ready_at", at)).transpose()?;
    let numbered = replicas.into_iter().enumerate();
    let mut unit = WorkUnit {
        id: unit_id(id)?,
        reused_from: reused_from.map(unit_id).transpose()?,
        state: decode_state(state, narrow("canonical", canonical)?, fail, last)?,
        ready_at: ready_at.map(Timestamp),
        turn: draw_at.map(|at| audit(turn_host, at, draws)).transpose()?,
        test: decode_test(test)?,
        replicas: numbered.map(|(at, body)| replica(at, body)).collect::<Result<_, _>>()?,
        reopened: narrow("reopened", reopened)?,
        first: narrow("first", first)?,
        raised: raised.map(|raised| Box::new(raised.into())),
        dataflow: dataflow.map(TryInto::try_into).transpose()?.map(Box::new),
    };
    unit.discard_limit_votes();
    Ok(unit)
}

fn audit(host: Option<i64>, draw_at: i64, draws: u32) -> Result<AuditAssignment, StoreError> {
    let host = host.map(|host| unsigned("turn_host", host)).transpose()?.map(HostId);
    Ok(AuditAssignment { host, draw_at: Timestamp(unsigned("draw_at", draw_at)?), draws })
}

fn test_number(test: CheckKind) -> u32 {
    match test {
        CheckKind::None => 0,
        CheckKind::RECHECK => 1,
        CheckKind::Audit => 2,
        CheckKind::Vote => 3,
        CheckKind::Sample => 4,
    }
}

fn decode_test(number: u32) -> Result<CheckKind, StoreError> {
    match number {
        0 => Ok(CheckKind::None),
        1 => Ok(CheckKind::RECHECK),
        2 => Ok(CheckKind::Audit),
        3 => Ok(CheckKind::Vote),
        4 => Ok(CheckKind::Sample),
        other => Err(corrupt("test", other)),
    }
}

fn decode_state(
    column: i64,
    canonical: u16,
    fail: Option<FailBody>,
    last: Option<u32>,
) -> Result<UnitState, StoreError> {
    Ok(match (column, fail) {
        (0, None) => UnitState::Open,
        (1, None) => UnitState::Validated { canonical },
        (2, None) => UnitState::Done { canonical },
        (3, Some(fail)) => UnitState::Failed { reason: fail.try_into()? },
        (4, None) => UnitState::Cancelled,
        (5, None) => UnitState::Blocked,
        (6, None) => UnitState::Released,
        (7, None) => UnitState::Skipped { last },
        (other, _) => return Err(corrupt("unit state", other)),
    })
}
