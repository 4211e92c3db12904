//! The stored encoding of a unit's disputes. A question asks a host for a run's state after some
//! step; it is `Called` until the host leases it.

use manyhands_core::base::id::{HostId, UnitId, VolunteerId};
use manyhands_core::base::time::Timestamp;
use manyhands_core::internal::ActiveDispute;
use manyhands_core::store::StoreError;
use manyhands_core::trust::bisect::Finding;
use manyhands_core::unit::dispute::{Dispute, Ended, Party, Question, Stage};
use manyhands_core::unit::replica::CheckpointRef;
use prost::{Message, Oneof};

use super::bisection::{BisectionBody, MomentBody};
use super::replica::CheckpointBody;
use crate::codec::{corrupt, exactly_two, narrow};

/// A `Dispute` without its unit id.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct DisputeBody {
    #[prost(uint32, tag = "1")]
    question_count: u32,
    #[prost(message, optional, tag = "2")]
    active: Option<ActiveBody>,
    #[prost(message, repeated, tag = "3")]
    ended: Vec<EndedBody>,
}

#[derive(Clone, PartialEq, Message)]
struct ActiveBody {
    /// Exactly two entries.
    #[prost(message, repeated, tag = "1")]
    parties: Vec<PartyBody>,
    #[prost(message, required, tag = "2")]
    bisection: BisectionBody,
    #[prost(uint32, tag = "3")]
    rounds: u32,
    #[prost(uint64, tag = "4")]
    until: u64,
    #[prost(uint64, optional, tag = "5")]
    draw_at: Option<u64>,
    #[prost(message, repeated, tag = "6")]
    questions: Vec<QuestionBody>,
    #[prost(uint32, tag = "7")]
    draws: u32,
}

#[derive(Clone, PartialEq, Message)]
struct PartyBody {
    #[prost(uint32, tag = "1")]
    replica: u32,
    #[prost(uint64, tag = "2")]
    host: u64,
    #[prost(message, optional, tag = "3")]
    state: Option<CheckpointBody>,
}

#[derive(Clone, PartialEq, Message)]
struct QuestionBody {
    #[prost(uint32, tag = "1")]
    number: u32,
    #[prost(uint64, tag = "2")]
    host: u64,
    #[prost(uint64, tag = "3")]
    volunteer: u64,
    #[prost(uint32, tag = "4")]
    tries: u32,
    /// `None` while leased.
    #[prost(oneof = "StageBody", tags = "5, 6, 7")]
    stage: Option<StageBody>,
}

#[derive(Clone, PartialEq, Oneof)]
enum StageBody {
    #[prost(uint64, tag = "5")]
    Called(u64),
    #[prost(message, tag = "6")]
    Answered(AnsweredBody),
    #[prost(bool, tag = "7")]
    Unanswered(bool),
}

#[derive(Clone, PartialEq, Message)]
struct AnsweredBody {
    #[prost(message, required, tag = "1")]
    moment: MomentBody,
    #[prost(message, optional, tag = "2")]
    state: Option<CheckpointBody>,
}

#[derive(Clone, PartialEq, Message)]
struct EndedBody {
    /// Exactly two entries, like `findings`.
    #[prost(uint64, repeated, tag = "1")]
    hosts: Vec<u64>,
    #[prost(uint32, repeated, tag = "2")]
    findings: Vec<u32>,
    #[prost(uint64, tag = "3")]
    call: u64,
    #[prost(uint32, tag = "4")]
    rounds: u32,
    #[prost(uint64, repeated, tag = "5")]
    judges: Vec<u64>,
    #[prost(uint64, tag = "6")]
    ended_at: u64,
}

impl From<&Dispute> for DisputeBody {
    fn from(dispute: &Dispute) -> Self {
        Self {
            question_count: dispute.asked.into(),
            active: dispute.under_way.as_ref().map(ActiveBody::from),
            ended: dispute.ended.iter().map(EndedBody::from).collect(),
        }
    }
}

impl From<&ActiveDispute> for ActiveBody {
    fn from(active: &ActiveDispute) -> Self {
        Self {
            parties: active.parties.iter().map(PartyBody::from).collect(),
            bisection: (&active.bisection).into(),
            rounds: active.rounds.into(),
            until: active.until.0,
            draw_at: active.draw_at.map(|at| at.0),
            draws: active.draws,
            questions: active.questions.iter().map(QuestionBody::from).collect(),
        }
    }
}

impl From<&Party> for PartyBody {
    fn from(party: &Party) -> Self {
        let state = party.state.as_ref().map(CheckpointBody::from);
        Self { replica: party.replica.into(), host: party.host.0, state }
    }
}

impl From<&Question> for QuestionBody {
    fn from(question: &Question) -> Self {
        let stage = match &question.stage {
            Stage::Called { until } => Some(StageBody::Called(until.0)),
            Stage::Leased => None,
            Stage::Answered { moment, state } => Some(StageBody::Answered(AnsweredBody {
                moment: moment.into(),
                state: state.as_ref().map(CheckpointBody::from),
            })),
            Stage::Unanswered => Some(StageBody::Unanswered(true)),
        };
        Self {
            number: question.number.into(),
            host: question.host.0,
            volunteer: question.volunteer.0,
            tries: question.tries.into(),
            stage,
        }
    }
}

impl From<&Ended> for EndedBody {
    fn from(ended: &Ended) -> Self {
        Self {
            hosts: ended.hosts.iter().map(|host| host.0).collect(),
            findings: ended.findings.iter().map(|finding| finding_number(*finding)).collect(),
            call: ended.call,
            rounds: ended.rounds.into(),
            judges: ended.judges.iter().map(|host| host.0).collect(),
            ended_at: ended.ended_at.0,
        }
    }
}

/// Decodes the disputes of `unit`.
pub(crate) fn dispute(unit: UnitId, body: &[u8]) -> Result<Dispute, StoreError> {
    let body = DisputeBody::decode(body).map_err(|error| corrupt("dispute", error))?;
    Ok(Dispute {
        unit,
        asked: narrow("question count", body.question_count)?,
        under_way: body.active.map(decode_active).transpose()?,
        ended: body.ended.into_iter().map(decode_ended).collect::<Result<_, _>>()?,
    })
}

fn decode_active(body: ActiveBody) -> Result<ActiveDispute, StoreError> {
    Ok(ActiveDispute {
        parties: exactly_two("parties", body.parties.into_iter().map(party))?,
        bisection: body.bisection.try_into()?,
        rounds: narrow("rounds", body.rounds)?,
        until: Timestamp(body.until),
        draw_at: body.draw_at.map(Timestamp),
        draws: body.draws,
        questions: body.questions.into_iter().map(question).collect::<Result<_, _>>()?,
    })
}

fn party(body: PartyBody) -> Result<Party, StoreError> {
    let state = body.state.map(CheckpointRef::try_from).transpose()?;
    Ok(Party { replica: narrow("party", body.replica)?, host: HostId(body.host), state })
}

fn question(body: QuestionBody) -> Result<Question, StoreError> {
    let stage = match body.stage {
        None => Stage::Leased,
        Some(StageBody::Called(until)) => Stage::Called { until: Timestamp(until) },
        Some(StageBody::Answered(AnsweredBody { moment, state })) => Stage::Answered {
            moment: moment.try_into()?,
            state: state.map(CheckpointRef::try_from).transpose()?,
        },
        Some(StageBody::Unanswered(_)) => Stage::Unanswered,
    };
    Ok(Question {
        number: narrow("question", body.number)?,
        host: HostId(body.host),
        volunteer: VolunteerId(body.volunteer),
        tries: narrow("tries", body.tries)?,
        stage,
    })
}

fn decode_ended(body: EndedBody) -> Result<Ended, StoreError> {
    Ok(Ended {
        hosts: exactly_two("hosts", body.hosts.into_iter().map(|host| Ok(HostId(host))))?,
        findings: exactly_two("findings", body.findings.into_iter().map(finding))?,
        call: body.call,
        rounds: narrow("rounds", body.rounds)?,
        judges: body.judges.into_iter().map(HostId).collect(),
        ended_at: Timestamp(body.ended_at),
    })
}

fn finding_number(finding: Finding) -> u32 {
    match finding {
        Finding::NOT_REFUTED => 0,
        Finding::TIMED_OUT => 1,
        Finding::Contradicted => 2,
        Finding::Refuted => 3,
    }
}

fn finding(number: u32) -> Result<Finding, StoreError> {
    match number {
        0 => Ok(Finding::NOT_REFUTED),
        1 => Ok(Finding::TIMED_OUT),
        2 => Ok(Finding::Contradicted),
        3 => Ok(Finding::Refuted),
        other => Err(corrupt("finding", other)),
    }
}
