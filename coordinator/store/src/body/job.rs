//! A job's row.

use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::base::key::Signature;
use manyhands_core::base::time::Timestamp;
use manyhands_core::job::file_axis::FileAxis;
use manyhands_core::job::order::Order;
use manyhands_core::job::policy::Policy;
use manyhands_core::job::raised_limits::RaisedLimits;
use manyhands_core::job::requirement::{Kind, Requirement};
use manyhands_core::job::shape::Shape;
use manyhands_core::job::workflow::WorkflowState;
use manyhands_core::job::{Counts, Expiry, Job, JobState, ReuseCursor, Settling, Tally};
use manyhands_core::store::StoreError;
use manyhands_proto::v1;
use prost::Message;

use super::raised_limits::RaisedBody;
use super::workflow::WorkflowBody;
use crate::codec::{corrupt, digest, key, unsigned};

/// A job but for its id, manifest, submitter, state and what it holds.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct JobBody {
    #[prost(bytes = "vec", tag = "1")]
    signature: Vec<u8>,
    #[prost(string, tag = "2")]
    name: String,
    #[prost(uint32, tag = "3")]
    units_total: u32,
    #[prost(bool, tag = "4")]
    is_step: bool,
    #[prost(uint64, tag = "5")]
    memory_bytes_max: u64,
    #[prost(uint32, tag = "6")]
    profile: u32,
    #[prost(message, required, tag = "7")]
    /// As in a manifest: numbers of either are never reused.
    policy: v1::Policy,
    /// Waiting, open, validated, done, failed, cancelled.
    #[prost(uint32, repeated, tag = "8")]
    counts: Vec<u32>,
    /// Leased, valid, invalid, reopened, compared.
    #[prost(uint32, repeated, tag = "9")]
    tally: Vec<u32>,
    #[prost(uint64, tag = "10")]
    submitted_at: u64,
    #[prost(uint64, optional, tag = "11")]
    ended_at: Option<u64>,
    /// Of a job whose units are gone through.
    #[prost(uint32, tag = "12")]
    sweep_next: u32,
    /// The secret of the order in which units are begun.
    #[prost(uint64, optional, tag = "13")]
    order: Option<u64>,
    #[prost(uint32, tag = "14")]
    parts: u32,
    /// Units that were begun before the order came to them.
    #[prost(uint32, tag = "16")]
    begun_ahead: u32,
    /// Of a job whose audits are drawn.
    #[prost(message, optional, tag = "15")]
    settling: Option<SettlingBody>,
    /// None in earlier formats: then units are begun in their order.
    #[prost(message, optional, tag = "17")]
    file_axis: Option<FileAxisBody>,
    /// The lengths of its grid's axes. None in earlier formats, as if all units were on one axis.
    #[prost(uint32, repeated, tag = "18")]
    shape: Vec<u32>,
    /// Of a job whose units are gone through: to be computed again, not to be cancelled.
    #[prost(bool, tag = "19")]
    is_retried: bool,
    #[prost(message, optional, tag = "40")]
    raised: Option<RaisedBody>,
    /// Of a job that was deleted.
    #[prost(message, optional, tag = "20")]
    deleted: Option<DeletedBody>,
    #[prost(uint64, optional, tag = "21")]
    held_at: Option<u64>,
    #[prost(uint64, optional, tag = "22")]
    reuse_source: Option<u64>,
    #[prost(uint32, tag = "23")]
    reuse_next: u32,
    #[prost(uint32, tag = "24")]
    reused: u32,
    #[prost(uint64, optional, tag = "25")]
    fetched_end: Option<u64>,
    #[prost(uint64, optional, tag = "26")]
    announced_for: Option<u64>,
    #[prost(message, optional, tag = "27")]
    workflow: Option<WorkflowBody>,
    #[prost(bool, tag = "28")]
    suits_browsers: bool,
}

#[derive(Clone, PartialEq, Message)]
struct DeletedBody {
    #[prost(uint64, tag = "1")]
    at: u64,
    /// Another job may have it by now, so it is not in its column.
    #[prost(bytes = "vec", tag = "2")]
    manifest: Vec<u8>,
}

#[derive(Clone, Copy, PartialEq, Message)]
struct FileAxisBody {
    #[prost(uint32, tag = "1")]
    stride: u32,
    #[prost(uint32, tag = "2")]
    files: u32,
}

#[derive(Clone, Copy, PartialEq, Message)]
struct SettlingBody {
    #[prost(uint64, tag = "1")]
    host: u64,
    #[prost(uint32, tag = "2")]
    next: u32,
    #[prost(uint32, tag = "3")]
    owed: u32,
    #[prost(uint32, tag = "4")]
    unseen: u32,
}

/// Column of an open job.
pub(crate) const JOB_OPEN: i64 = 0;
/// Column of a job whose units are gone through, to be taken back or opened again.
pub(crate) const JOB_SWEPT: i64 = 1;
const JOB_CANCELLED: i64 = 2;
const JOB_FINISHED: i64 = 3;
/// Column of a job whose audits are drawn.
pub(crate) const JOB_SETTLING: i64 = 4;
/// Columns of deleted jobs begin here: this one's units are emptied.
pub(crate) const JOB_DELETING: i64 = 5;
const JOB_DELETED: i64 = 6;

/// A job's state as a column.
pub(crate) fn job_state_column(job: &Job) -> i64 {
    match job.state {
        JobState::Cancelling { .. } if job.deleted_at.is_some() => JOB_DELETING,
        _ if job.deleted_at.is_some() => JOB_DELETED,
        JobState::Open => JOB_OPEN,
        JobState::Settling(_) => JOB_SETTLING,
        JobState::Cancelling { .. } | JobState::Retrying { .. } => JOB_SWEPT,
        JobState::Cancelled => JOB_CANCELLED,
        JobState::Finished => JOB_FINISHED,
    }
}

/// What the column of manifests says: each is there once, so a deleted job has something else that nobody asks for.
pub(crate) fn manifest_column(job: &Job) -> Digest {
    match job.deleted_at {
        Some(_) => Digest::of(&[&job.manifest.0[..], &job.id.0.to_le_bytes()].concat()),
        None => job.manifest,
    }
}

impl From<&Job> for JobBody {
    fn from(job: &Job) -> Self {
        let Counts { waiting, open, validated, done, failed, cancelled } = job.counts;
        let Tally { leased, compared, valid, invalid, reopened } = job.tally;
        let (settling, sweep_next, raised) = match job.state {
            JobState::Settling(settling) => (Some(settling), 0, None),
            JobState::Cancelling { next } => (None, next, None),
            JobState::Retrying { next, raised } => (None, next, Some(raised.into())),
            JobState::Open | JobState::Cancelled | JobState::Finished => (None, 0, None),
        };
        Self {
            signature: job.signature.0.to_vec(),
            name: job.name.clone(),
            units_total: job.units_total,
            is_step: match job.requirement.kind {
                Kind::Command => false,
                Kind::Step => true,
            },
            memory_bytes_max: job.requirement.memory_bytes_max,
            profile: job.requirement.profile,
            policy: job.policy.into(),
            counts: vec![waiting, open, validated, done, failed, cancelled],
            tally: vec![leased, valid, invalid, reopened, compared],
            submitted_at: job.submitted_at.0,
            ended_at: job.ended_at.map(|at| at.0),
            sweep_next,
            order: job.order.0,
            begun_ahead: job.begun_ahead,
            parts: job.parts,
            held_at: job.held_at.map(|at| at.0),
            reuse_source: job.reusing.map(|cursor| cursor.source.0),
            reuse_next: job.reusing.map_or(0, |cursor| cursor.next),
            reused: job.reused,
            suits_browsers: job.suits_browsers,
            fetched_end: job.expiry.fetched_end.map(|at| at.0),
            announced_for: job.expiry.announced_for.map(|at| at.0),
            workflow: (job.workflow != WorkflowState::default()).then(|| (&job.workflow).into()),
            settling: settling.map(SettlingBody::from),
            file_axis: job.file_axis.map(FileAxisBody::from),
            shape: job.shape.lengths().collect(),
            raised,
            is_retried: matches!(job.state, JobState::Retrying { .. }),
            deleted: job
                .deleted_at
                .map(|at| DeletedBody { at: at.0, manifest: job.manifest.0.to_vec() }),
        }
    }
}

impl From<Settling> for SettlingBody {
    fn from(settling: Settling) -> Self {
        let Settling { host, next, owed, unseen } = settling;
        Self { host: host.0, next, owed, unseen }
    }
}

impl From<FileAxis> for FileAxisBody {
    fn from(axis: FileAxis) -> Self {
        let FileAxis { stride, files } = axis;
        Self { stride, files }
    }
}

impl From<FileAxisBody> for FileAxis {
    fn from(body: FileAxisBody) -> Self {
        let FileAxisBody { stride, files } = body;
        Self { stride, files }
    }
}

impl From<SettlingBody> for Settling {
    fn from(body: SettlingBody) -> Self {
        let SettlingBody { host, next, owed, unseen } = body;
        Self { host: HostId(host), next, owed, unseen }
    }
}

/// Id, manifest, submitter, state, body, what it holds.
type Columns = (i64, Vec<u8>, Vec<u8>, i64, Vec<u8>, i64);

/// A job from its columns.
pub(crate) fn job(columns: Columns) -> Result<Job, StoreError> {
    let (id, manifest, submitter, state, body, stored_bytes) = columns;
    let body = JobBody::decode(&*body).map_err(|error| corrupt("job", error))?;
    let signature: [u8; 64] =
        body.signature.as_slice().try_into().map_err(|error| corrupt("signature", error))?;
    let retry = body.is_retried.then(|| body.raised.unwrap_or_default().into());
    Ok(Job {
        id: JobId(unsigned("job id", id)?),
        manifest: digest(body.deleted.as_ref().map_or(&manifest, |deleted| &deleted.manifest))?,
        submitter: key(&submitter)?,
        signature: Signature(signature),
        name: body.name,
        units_total: body.units_total,
        requirement: Requirement {
            kind: if body.is_step { Kind::Step } else { Kind::Command },
            memory_bytes_max: body.memory_bytes_max,
            profile: body.profile,
        },
        policy: Policy::try_from(body.policy).map_err(|error| corrupt("policy", error))?,
        shape: match &body.shape[..] {
            [] => Shape::new([body.units_total]),
            lengths => Shape::new(lengths.iter().copied()),
        },
        order: Order(body.order),
        file_axis: body.file_axis.map(FileAxis::from),
        begun_ahead: body.begun_ahead,
        parts: body.parts,
        state: state_of(state, body.sweep_next, retry, body.settling)?,
        counts: counts(&body.counts)?,
        tally: tally(&body.tally)?,
        stored_bytes: unsigned("stored_bytes", stored_bytes)?,
        submitted_at: Timestamp(body.submitted_at),
        ended_at: body.ended_at.map(Timestamp),
        deleted_at: body.deleted.map(|deleted| Timestamp(deleted.at)),
        held_at: body.held_at.map(Timestamp),
        suits_browsers: body.suits_browsers,
        reusing: body
            .reuse_source
            .map(|source| ReuseCursor { source: JobId(source), next: body.reuse_next }),
        reused: body.reused,
        workflow: body.workflow.map(Into::into).unwrap_or_default(),
        expiry: Expiry {
            fetched_end: body.fetched_end.map(Timestamp),
            announced_for: body.announced_for.map(Timestamp),
        },
    })
}

fn state_of(
    column: i64,
    next: u32,
    retry: Option<RaisedLimits>,
    settling: Option<SettlingBody>,
) -> Result<JobState, StoreError> {
    match (column, settling) {
        (JOB_OPEN, None) => Ok(JobState::Open),
        (JOB_SETTLING, Some(settling)) => Ok(JobState::Settling(settling.into())),
        (JOB_SWEPT, None) if let Some(raised) = retry => Ok(JobState::Retrying { next, raised }),
        (JOB_SWEPT | JOB_DELETING, None) => Ok(JobState::Cancelling { next }),
        (JOB_CANCELLED | JOB_DELETED, None) => Ok(JobState::Cancelled),
        (JOB_FINISHED, None) => Ok(JobState::Finished),
        (other, _) => Err(corrupt("job state", other)),
    }
}

fn counts(numbers: &[u32]) -> Result<Counts, StoreError> {
    match *numbers {
        [waiting, open, validated, done, failed, cancelled] => {
            Ok(Counts { waiting, open, validated, done, failed, cancelled })
        }
        _ => Err(corrupt("counts", numbers.len())),
    }
}

fn tally(numbers: &[u32]) -> Result<Tally, StoreError> {
    let (&[leased, valid, invalid], later) =
        numbers.split_first_chunk().ok_or_else(|| corrupt("tally", numbers.len()))?;
    // Earlier formats knew of no units that were opened again, or of no newcomers.
    let (reopened, compared) = match *later {
        [] => (0, 0),
        [reopened] => (reopened, 0),
        [reopened, compared] => (reopened, compared),
        _ => return Err(corrupt("tally", numbers.len())),
    };
    Ok(Tally { leased, compared, valid, invalid, reopened })
}

#[cfg(test)]
mod tests {
    use manyhands_core::trust::Confidence;

    use super::*;

    /// A policy as databases have had it from the beginning.
    const STORED: [u8; 44] = [
        8, 2, 0x10, 8, 0x18, 0x80, 0x88, 0xb2, 0xa0, 2, 0x20, 0xc0, 0xcf, 0x24, 0x28, 0x80, 0xb8,
        0x99, 0x29, 0x30, 0x80, 0x80, 0x80, 0x20, 0x38, 0x80, 0x80, 4, 0x40, 3, 0x4a, 0x0c, 8,
        0xc0, 0x84, 0x3d, 0x10, 0xc0, 0x9a, 0x0c, 0x18, 0xf0, 0x93, 9,
    ];

    #[test]
    fn a_policy_is_written_and_read_as_ever() {
        let confidence =
            Confidence { error_ppb: 1_000_000, hostile_ppm: 200_000, colluding_ppm: 150_000 };
        let policy = Policy { confidence: Some(confidence), priority: 3, ..Policy::default() };
        assert_eq!(v1::Policy::from(policy).encode_to_vec(), STORED);
        let read = v1::Policy::decode(&STORED[..]).unwrap();
        assert_eq!(Policy::try_from(read).unwrap(), policy);
    }
}
