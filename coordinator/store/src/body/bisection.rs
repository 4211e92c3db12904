//! The stored state of a dispute's bisection. A `Moment` is a run's state after some step, and a
//! `Class` identifies a result.

use manyhands_core::base::digest::Digest;
use manyhands_core::store::StoreError;
use manyhands_core::trust::bisect::{Bisection, Claim, Moment};
use manyhands_core::trust::statement::Class;
use prost::{Message, Oneof};

use super::statement::ClassBody;
use crate::codec::{corrupt, digest, exactly_two};

#[derive(Clone, PartialEq, Message)]
pub(super) struct BisectionBody {
    /// One claim and one response for each of the two parties.
    #[prost(message, repeated, tag = "1")]
    claims: Vec<ClaimBody>,
    #[prost(uint64, tag = "2")]
    agreed_at: u64,
    #[prost(bytes = "vec", optional, tag = "3")]
    agreed: Option<Vec<u8>>,
    #[prost(uint64, tag = "4")]
    differ_at: u64, // the first step count at which the parties are known to differ
    #[prost(message, repeated, tag = "5")]
    responses: Vec<ResponseBody>,
}

#[derive(Clone, PartialEq, Message)]
struct ClaimBody {
    #[prost(message, required, tag = "1")]
    class: ClassBody,
    #[prost(uint64, tag = "2")]
    ended_by: u64, // the claimed total number of steps
    #[prost(message, optional, tag = "3")]
    state: Option<StateBody>,
}

#[derive(Clone, PartialEq, Message)]
struct StateBody {
    #[prost(uint64, tag = "1")]
    calls: u64,
    #[prost(bytes = "vec", tag = "2")]
    state: Vec<u8>,
}

/// `moment` is `None` if the party was not asked.
#[derive(Clone, PartialEq, Message)]
struct ResponseBody {
    #[prost(message, optional, tag = "1")]
    moment: Option<MomentBody>,
}

#[derive(Clone, PartialEq, Message)]
pub(super) struct MomentBody {
    #[prost(oneof = "PhaseBody", tags = "1, 2")]
    phase: Option<PhaseBody>,
}

#[derive(Clone, PartialEq, Oneof)]
enum PhaseBody {
    #[prost(bytes = "vec", tag = "1")]
    Running(Vec<u8>),
    #[prost(message, tag = "2")]
    Ended(ClassBody),
}

impl From<&Bisection> for BisectionBody {
    fn from(bisection: &Bisection) -> Self {
        let responses = bisection.responses().into_iter();
        Self {
            claims: bisection.claims.iter().map(ClaimBody::from).collect(),
            agreed_at: bisection.agreed_at,
            agreed: bisection.agreed.map(|state| state.0.to_vec()),
            differ_at: bisection.differ_at,
            responses: responses
                .map(|it| ResponseBody { moment: it.as_ref().map(Into::into) })
                .collect(),
        }
    }
}

impl TryFrom<BisectionBody> for Bisection {
    type Error = StoreError;

    fn try_from(body: BisectionBody) -> Result<Self, StoreError> {
        let responses =
            body.responses.into_iter().map(|it| it.moment.map(Moment::try_from).transpose());
        Ok(Self {
            claims: exactly_two("claims", body.claims.into_iter().map(Claim::try_from))?,
            agreed_at: body.agreed_at,
            agreed: body.agreed.as_deref().map(digest).transpose()?,
            differ_at: body.differ_at,
            said: exactly_two("responses", responses)?,
        })
    }
}

impl From<&Claim> for ClaimBody {
    fn from(claim: &Claim) -> Self {
        let state = claim
            .reported_state()
            .map(|(calls, Digest(state))| StateBody { calls, state: state.into() });
        Self { class: claim.class.into(), ended_by: claim.ended_by, state }
    }
}

impl TryFrom<ClaimBody> for Claim {
    type Error = StoreError;

    fn try_from(body: ClaimBody) -> Result<Self, StoreError> {
        let state = body.state.map(|StateBody { calls, state }| Ok((calls, digest(&state)?)));
        Ok(Self {
            class: Class::try_from(body.class)?,
            ended_by: body.ended_by,
            told: state.transpose()?,
        })
    }
}

impl From<&Moment> for MomentBody {
    fn from(moment: &Moment) -> Self {
        let phase = match *moment {
            Moment::Running(Digest(state)) => PhaseBody::Running(state.into()),
            Moment::Ended(class) => PhaseBody::Ended(class.into()),
        };
        Self { phase: Some(phase) }
    }
}

impl TryFrom<MomentBody> for Moment {
    type Error = StoreError;

    fn try_from(body: MomentBody) -> Result<Self, StoreError> {
        match body.phase {
            Some(PhaseBody::Running(state)) => Ok(Self::Running(digest(&state)?)),
            Some(PhaseBody::Ended(class)) => Ok(Self::Ended(class.try_into()?)),
            None => Err(corrupt("dispute", "a host's reported progress is missing")),
        }
    }
}
