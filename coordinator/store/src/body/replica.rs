//! The stored encoding of a replica, which is part of its unit's row.

use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, VolunteerId};
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::internal::Logs;
use manyhands_core::store::StoreError;
use manyhands_core::trust::statement::Proof;
use manyhands_core::unit::replica::{
    CheckpointRef, Failure, Output, Replica, ReplicaState, Usage, Verdict,
};
use prost::{Message, Oneof};

use super::statement::ProofBody;
use crate::codec::{block, block_bytes, corrupt, digest, narrow};

/// A `Replica` without its number, which is its index in the unit.
#[derive(Clone, PartialEq, Message)]
pub(super) struct ReplicaBody {
    #[prost(uint64, tag = "1")]
    host: u64,
    #[prost(uint64, tag = "2")]
    volunteer: u64,
    #[prost(uint32, tag = "3")]
    chain: u32,
    #[prost(uint64, repeated, tag = "4")]
    lineage: Vec<u64>, // volunteers whose checkpoints this replica continues
    #[prost(uint64, tag = "5")]
    leased_at: u64,
    #[prost(message, optional, tag = "6")]
    resumed_from: Option<CheckpointBody>,
    #[prost(message, optional, tag = "7")]
    checkpoint: Option<CheckpointBody>,
    /// `None` while leased.
    #[prost(oneof = "EndBody", tags = "8, 9, 10, 11, 12, 23")]
    end: Option<EndBody>,
    /// Absent in the first format, in which exactly the valid replicas earned credit.
    #[prost(bool, optional, tag = "13")]
    is_paid: Option<bool>,
    #[prost(uint32, tag = "14")]
    epoch: u32,
    /// Whether the result has no vote (`!is_voice`). In older formats, every result has one.
    #[prost(bool, tag = "15")]
    is_only_compared: bool,
    /// Whether the unit stopped waiting for this replica. Always false in older formats.
    #[prost(bool, tag = "24")]
    is_overtaken: bool,
    /// The host's commitment to its result. Empty unless the replica is self-assigned.
    #[prost(bytes = "vec", tag = "22")]
    commitment: Vec<u8>,
    #[prost(message, optional, tag = "20")]
    proof: Option<ProofBody>,
    /// The public address block. Empty on the operator's networks, and in older formats.
    #[prost(bytes = "vec", tag = "21")]
    block: Vec<u8>,
    /// 0 if the replica does not count toward the unit's failure limit, and in older formats.
    #[prost(uint32, tag = "40")]
    failure: u32,
    /// The time from the lease to the report. Absent without a report, and in older formats.
    #[prost(uint64, optional, tag = "25")]
    reported_after_ms: Option<u64>,
    #[prost(string, tag = "26")]
    stderr: String,
    #[prost(string, tag = "27")]
    stdout: String,
    #[prost(message, optional, boxed, tag = "28")]
    usage_at_limit: Option<Box<UsageBody>>,
}

#[derive(Clone, PartialEq, Oneof)]
enum EndBody {
    #[prost(message, tag = "8")]
    Success(SuccessBody),
    #[prost(message, tag = "9")]
    AppError(AppErrorBody),
    #[prost(string, tag = "10")]
    HostError(String),
    #[prost(bool, tag = "11")]
    Aborted(bool),
    #[prost(bool, tag = "12")]
    Expired(bool),
    #[prost(bool, tag = "23")]
    Returned(bool),
}

#[derive(Clone, PartialEq, Message)]
struct SuccessBody {
    #[prost(message, repeated, tag = "1")]
    outputs: Vec<OutputBody>,
    #[prost(bytes = "vec", tag = "2")]
    outputs_digest: Vec<u8>,
    #[prost(message, required, tag = "3")]
    usage: UsageBody,
    #[prost(uint32, tag = "4")]
    verdict: u32,
}

#[derive(Clone, PartialEq, Message)]
struct AppErrorBody {
    #[prost(bytes = "vec", tag = "1")]
    error: Vec<u8>,
    #[prost(string, tag = "2")]
    message: String,
    #[prost(message, required, tag = "3")]
    usage: UsageBody,
    #[prost(uint32, tag = "4")]
    verdict: u32,
}

#[derive(Clone, PartialEq, Message)]
struct OutputBody {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(bytes = "vec", tag = "2")]
    digest: Vec<u8>,
    #[prost(uint64, tag = "3")]
    bytes: u64,
    #[prost(bytes = "vec", optional, tag = "4")]
    inline: Option<Vec<u8>>,
}

#[derive(Clone, Copy, PartialEq, Message)]
struct UsageBody {
    #[prost(uint64, tag = "1")]
    cpu_ms: u64,
    #[prost(uint64, tag = "2")]
    wall_ms: u64,
    #[prost(uint64, tag = "3")]
    memory_bytes_peak: u64,
    #[prost(uint64, tag = "4")]
    work: u64,
    #[prost(uint64, tag = "5")]
    steps: u64,
    #[prost(bool, tag = "6")]
    ignored_seed: bool,
    #[prost(bool, tag = "7")]
    had_enough_memory: bool,
    #[prost(uint64, optional, tag = "8")]
    file_bytes_peak: Option<u64>,
    #[prost(bool, tag = "9")]
    is_optimised: bool,
}

#[derive(Clone, PartialEq, Message)]
pub(super) struct CheckpointBody {
    #[prost(bytes = "vec", tag = "1")]
    digest: Vec<u8>,
    #[prost(uint64, tag = "2")]
    step: u64,
    #[prost(uint64, tag = "3")]
    bytes: u64,
    #[prost(bytes = "vec", tag = "4")]
    state_hash: Vec<u8>,
}

impl From<&Replica> for ReplicaBody {
    fn from(replica: &Replica) -> Self {
        Self {
            host: replica.host.0,
            volunteer: replica.volunteer.0,
            block: block_bytes(replica.block),
            chain: replica.chain.into(),
            lineage: replica.lineage.iter().map(|volunteer| volunteer.0).collect(),
            leased_at: replica.leased_at.0,
            reported_after_ms: replica.reported_at.map(|at| at.since(replica.leased_at).0),
            stderr: replica.logs.as_ref().map(|it| it.stderr.clone()).unwrap_or_default(),
            stdout: replica.logs.as_ref().map(|it| it.stdout.clone()).unwrap_or_default(),
            usage_at_limit: replica.usage_at_limit.as_deref().map(|it| Box::new(it.into())),
            resumed_from: replica.resumed_from.as_deref().map(CheckpointBody::from),
            checkpoint: replica.checkpoint.as_deref().map(CheckpointBody::from),
            end: end_body(&replica.state),
            commitment: replica.commitment().map_or_else(Vec::new, |hash| hash.0.to_vec()),
            is_paid: Some(replica.is_paid),
            epoch: replica.epoch(),
            failure: failure_number(replica.failure),
            is_only_compared: !replica.has_vote(),
            is_overtaken: replica.is_overtaken,
            proof: replica.signed.as_deref().map(ProofBody::from),
        }
    }
}

fn end_body(state: &ReplicaState) -> Option<EndBody> {
    Some(match state {
        ReplicaState::Leased => return None,
        ReplicaState::Success { outputs, answer, usage, verdict } => {
            EndBody::Success(SuccessBody {
                outputs: outputs.iter().map(OutputBody::from).collect(),
                outputs_digest: answer.0.to_vec(),
                usage: usage.into(),
                verdict: verdict_number(*verdict),
            })
        }
        ReplicaState::AppError { error, message, usage, verdict } => {
            EndBody::AppError(AppErrorBody {
                error: error.0.to_vec(),
                message: message.clone(),
                usage: usage.into(),
                verdict: verdict_number(*verdict),
            })
        }
        ReplicaState::HostError { message } => EndBody::HostError(message.clone()),
        ReplicaState::Aborted => EndBody::Aborted(true),
        ReplicaState::Expired => EndBody::Expired(true),
        ReplicaState::Returned => EndBody::Returned(true),
    })
}

/// Decodes the replica at `index` in its unit.
pub(super) fn replica(index: usize, body: ReplicaBody) -> Result<Replica, StoreError> {
    let state = body.end.map_or(Ok(ReplicaState::Leased), state)?;
    let replica = Replica {
        number: narrow("replica number", index)?,
        host: HostId(body.host),
        volunteer: VolunteerId(body.volunteer),
        block: block(&body.block)?,
        life: body.epoch,
        failure: failure(body.failure)?,
        is_voice: !body.is_only_compared,
        is_overtaken: body.is_overtaken,
        chain: narrow("chain", body.chain)?,
        lineage: body.lineage.into_iter().map(VolunteerId).collect(),
        leased_at: Timestamp(body.leased_at),
        reported_at: body.reported_after_ms.map(|ms| Timestamp(body.leased_at).plus(Span(ms))),
        logs: Logs::new(&body.stderr, &body.stdout),
        usage_at_limit: body.usage_at_limit.map(|it| Box::new((*it).into())),
        resumed_from: body.resumed_from.map(CheckpointRef::try_from).transpose()?.map(Box::new),
        checkpoint: body.checkpoint.map(CheckpointRef::try_from).transpose()?.map(Box::new),
        sealed: commitment(&body.commitment)?,
        is_paid: body.is_paid.unwrap_or(false),
        signed: body.proof.map(Proof::try_from).transpose()?.map(Box::new),
        state,
    };
    let is_valid = replica.verdict() == Some(Verdict::Valid);
    Ok(Replica { is_paid: body.is_paid.unwrap_or(is_valid), ..replica })
}

fn commitment(bytes: &[u8]) -> Result<Option<Box<Digest>>, StoreError> {
    (!bytes.is_empty()).then(|| digest(bytes).map(Box::new)).transpose()
}

fn state(end: EndBody) -> Result<ReplicaState, StoreError> {
    Ok(match end {
        EndBody::Success(body) => ReplicaState::Success {
            outputs: body.outputs.into_iter().map(Output::try_from).collect::<Result<_, _>>()?,
            answer: digest(&body.outputs_digest)?,
            usage: body.usage.into(),
            verdict: verdict(body.verdict)?,
        },
        EndBody::AppError(body) => ReplicaState::AppError {
            error: digest(&body.error)?,
            message: body.message,
            usage: body.usage.into(),
            verdict: verdict(body.verdict)?,
        },
        EndBody::HostError(message) => ReplicaState::HostError { message },
        EndBody::Aborted(_) => ReplicaState::Aborted,
        EndBody::Expired(_) => ReplicaState::Expired,
        EndBody::Returned(_) => ReplicaState::Returned,
    })
}

fn failure_number(failure: Option<Failure>) -> u32 {
    match failure {
        None => 0,
        Some(Failure::HostError) => 1,
        Some(Failure::Limit) => 2,
        Some(Failure::Deadline) => 3,
    }
}

fn failure(number: u32) -> Result<Option<Failure>, StoreError> {
    match number {
        0 => Ok(None),
        1 => Ok(Some(Failure::HostError)),
        2 => Ok(Some(Failure::Limit)),
        3 => Ok(Some(Failure::Deadline)),
        other => Err(corrupt("failure", other)),
    }
}

fn verdict_number(verdict: Verdict) -> u32 {
    match verdict {
        Verdict::Inconclusive => 0,
        Verdict::Valid => 1,
        Verdict::Invalid => 2,
    }
}

fn verdict(number: u32) -> Result<Verdict, StoreError> {
    match number {
        0 => Ok(Verdict::Inconclusive),
        1 => Ok(Verdict::Valid),
        2 => Ok(Verdict::Invalid),
        other => Err(corrupt("verdict", other)),
    }
}

impl From<&Output> for OutputBody {
    fn from(output: &Output) -> Self {
        Self {
            name: output.name.clone(),
            digest: output.digest.0.to_vec(),
            bytes: output.bytes,
            inline: output.inline.clone(),
        }
    }
}

impl TryFrom<OutputBody> for Output {
    type Error = StoreError;

    fn try_from(body: OutputBody) -> Result<Self, StoreError> {
        let OutputBody { name, digest: bytes_digest, bytes, inline } = body;
        Ok(Self { name, digest: digest(&bytes_digest)?, bytes, inline })
    }
}

impl From<&Usage> for UsageBody {
    fn from(usage: &Usage) -> Self {
        let Usage {
            cpu_ms,
            wall_ms,
            memory_bytes_peak,
            work,
            steps,
            ignored_seed,
            had_enough_memory,
            file_bytes_peak,
            is_optimised,
        } = *usage;
        Self {
            cpu_ms,
            wall_ms,
            memory_bytes_peak,
            work,
            steps,
            ignored_seed,
            had_enough_memory,
            file_bytes_peak,
            is_optimised,
        }
    }
}

impl From<UsageBody> for Usage {
    fn from(body: UsageBody) -> Self {
        Self {
            cpu_ms: body.cpu_ms,
            wall_ms: body.wall_ms,
            memory_bytes_peak: body.memory_bytes_peak,
            work: body.work,
            steps: body.steps,
            ignored_seed: body.ignored_seed,
            had_enough_memory: body.had_enough_memory,
            file_bytes_peak: body.file_bytes_peak,
            is_optimised: body.is_optimised,
        }
    }
}

impl From<&CheckpointRef> for CheckpointBody {
    fn from(checkpoint: &CheckpointRef) -> Self {
        Self {
            digest: checkpoint.digest.0.to_vec(),
            step: checkpoint.step,
            bytes: checkpoint.bytes,
            state_hash: checkpoint.state_hash.0.to_vec(),
        }
    }
}

impl TryFrom<CheckpointBody> for CheckpointRef {
    type Error = StoreError;

    fn try_from(body: CheckpointBody) -> Result<Self, StoreError> {
        let blob = digest(&body.digest)?;
        let state_hash = digest(&body.state_hash)?;
        Ok(Self { digest: blob, step: body.step, bytes: body.bytes, state_hash })
    }
}
