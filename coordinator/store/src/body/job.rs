//! The stored encoding of a job.

use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::base::key::Signature;
use manyhands_core::base::time::Timestamp;
use manyhands_core::internal::Withdrawals;
use manyhands_core::job::file_axis::FileAxis;
use manyhands_core::job::order::Order;
use manyhands_core::job::policy::Policy;
use manyhands_core::job::raised_limits::RaisedLimits;
use manyhands_core::job::requirement::{Kind, Requirement};
use manyhands_core::job::result_index::ReuseState;
use manyhands_core::job::shape::Shape;
use manyhands_core::job::workflow::WorkflowState;
use manyhands_core::job::{Counts, Expiry, Job, JobState, ReuseCursor, Settling, Tally};
use manyhands_core::store::StoreError;
use manyhands_proto::v1;
use prost::Message;

use super::raised_limits::RaisedBody;
use super::restrictions::RestrictionsBody;
use super::reuse::ReuseBody;
use super::workflow::WorkflowBody;
use crate::codec::{corrupt, digest, key, unsigned};

/// A `Job` without its id, manifest, submitter, state and stored size.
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
    /// Shares the manifest's wire message, whose field numbers are never reused either.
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
    /// The next unit to cancel or retry.
    #[prost(uint32, tag = "12")]
    sweep_next: u32,
    /// The secret seed of the order in which units start.
    #[prost(uint64, optional, tag = "13")]
    order: Option<u64>,
    /// The number of hosts that have audit counts in this job.
    #[prost(uint32, tag = "14")]
    host_count: u32,
    /// The number of units that started out of order.
    #[prost(uint32, tag = "16")]
    started_ahead: u32,
    /// Present while the job's audits are being chosen.
    #[prost(message, optional, tag = "15")]
    settling: Option<SettlingBody>,
    /// Absent in older formats, whose units start in index order.
    #[prost(message, optional, tag = "17")]
    file_axis: Option<FileAxisBody>,
    /// The lengths of the sweep's axes. Empty in older formats, which implies a single axis.
    #[prost(uint32, repeated, tag = "18")]
    shape: Vec<u32>,
    /// Distinguishes retrying from cancelling, which share the state `JOB_SWEEPING`.
    #[prost(bool, tag = "19")]
    is_retried: bool,
    #[prost(message, optional, tag = "40")]
    raised: Option<RaisedBody>,
    #[prost(message, optional, tag = "20")]
    deleted: Option<DeletedBody>,
    #[prost(uint64, optional, tag = "21")]
    held_at: Option<u64>, // when the job was put on hold
    #[prost(uint64, optional, tag = "22")]
    reuse_source: Option<u64>,
    #[prost(uint32, tag = "23")]
    reuse_next: u32,
    #[prost(uint32, tag = "24")]
    reused: u32,
    #[prost(uint64, optional, tag = "25")]
    fetched_end: Option<u64>, // `ended_at` when all results were last fetched
    #[prost(uint64, optional, tag = "26")]
    announced_for: Option<u64>, // the announced time of deletion
    #[prost(message, optional, tag = "27")]
    workflow: Option<WorkflowBody>,
    #[prost(bool, tag = "28")]
    suits_browsers: bool,
    #[prost(uint32, tag = "29")]
    skipped: u32,
    #[prost(message, optional, tag = "30")]
    reuse: Option<ReuseBody>,
    #[prost(string, repeated, tag = "31")]
    optional_outputs: Vec<String>,
    /// The manifest of a header, which is not in the `manifest` column.
    #[prost(bytes = "vec", optional, tag = "32")]
    header_manifest: Option<Vec<u8>>,
    #[prost(message, optional, tag = "33")]
    restrictions: Option<RestrictionsBody>,
    #[prost(uint32, tag = "34")]
    withdrawals: u32,
    #[prost(message, optional, tag = "35")]
    native: Option<v1::NativeApp>,
}

#[derive(Clone, PartialEq, Message)]
struct DeletedBody {
    #[prost(uint64, tag = "1")]
    at: u64,
    /// Stored here because a deleted job is not found by its manifest.
    #[prost(bytes = "vec", tag = "2")]
    manifest: Vec<u8>,
}

#[derive(Clone, Copy, PartialEq, Message)]
struct FileAxisBody {
    #[prost(uint32, tag = "1")]
    stride: u32, // consecutive units with the same file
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
    owed: u32, // audits still to draw
    #[prost(uint32, tag = "4")]
    unseen: u32, // results still to scan
}

/// The value of the `state` column for an open job. The other values follow.
pub(crate) const JOB_OPEN: i64 = 0;
/// The job's units are being cancelled or retried in batches.
pub(crate) const JOB_SWEEPING: i64 = 1;
const JOB_CANCELLED: i64 = 2;
const JOB_FINISHED: i64 = 3;
/// The job's audits are being chosen.
pub(crate) const JOB_SETTLING: i64 = 4;
/// The outputs of a deleted job are being removed. This and higher values mark deleted jobs.
pub(crate) const JOB_DELETING: i64 = 5;
const JOB_DELETED: i64 = 6;

pub(crate) fn job_state_column(job: &Job) -> i64 {
    match job.state {
        JobState::Cancelling { .. } if job.deleted_at.is_some() => JOB_DELETING,
        _ if job.deleted_at.is_some() => JOB_DELETED,
        JobState::Open => JOB_OPEN,
        JobState::Settling(_) => JOB_SETTLING, // drawing its final audits
        JobState::Cancelling { .. } | JobState::Retrying { .. } => JOB_SWEEPING,
        JobState::Cancelled => JOB_CANCELLED,
        JobState::Finished => JOB_FINISHED,
    }
}

/// The value of the `manifest` column. A deleted job or a header gets a placeholder, so that it is
/// not found by its manifest.
pub(crate) fn manifest_column(job: &Job) -> Digest {
    match job.deleted_at.is_some() || job.is_header() {
        true => Digest::of(&[&job.manifest.0[..], &job.id.0.to_le_bytes()].concat()),
        false => job.manifest,
    }
}

impl From<&Job> for JobBody {
    fn from(job: &Job) -> Self {
        let Counts { waiting, open, validated, done, failed, cancelled, skipped } = job.counts;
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
            is_step: job.requirement.kind == Kind::Step,
            native: job.requirement.kind.native().map(Into::into),
            memory_bytes_max: job.requirement.memory_bytes_max,
            profile: job.requirement.profile,
            policy: job.policy.into(),
            counts: vec![waiting, open, validated, done, failed, cancelled],
            tally: vec![leased, valid, invalid, reopened, compared],
            submitted_at: job.submitted_at.0,
            ended_at: job.ended_at.map(|at| at.0),
            sweep_next,
            order: job.order.0,
            started_ahead: job.started_ahead(),
            host_count: job.hosts_with_results(),
            held_at: job.held_at.map(|at| at.0),
            reuse_source: job.reusing.map(|cursor| cursor.source.0),
            reuse_next: job.reusing.map_or(0, |cursor| cursor.next),
            reused: job.reused,
            skipped,
            reuse: (job.reuse != ReuseState::default()).then(|| job.reuse.into()),
            optional_outputs: job.optional_outputs.clone(),
            header_manifest: job.is_header().then(|| job.manifest.0.to_vec()),
            suits_browsers: job.suits_browsers,
            restrictions: RestrictionsBody::of(&job.restrictions),
            withdrawals: job.withdrawals.0,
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
        Self { stride: axis.stride, files: axis.files }
    }
}

impl From<FileAxisBody> for FileAxis {
    fn from(body: FileAxisBody) -> Self {
        Self { stride: body.stride, files: body.files }
    }
}

impl From<SettlingBody> for Settling {
    fn from(body: SettlingBody) -> Self {
        let SettlingBody { host, next, owed, unseen } = body;
        Self { host: HostId(host), next, owed, unseen }
    }
}

/// Id, manifest, submitter, state, body, stored bytes.
type Columns = (i64, Vec<u8>, Vec<u8>, i64, Vec<u8>, i64);

pub(crate) fn job(columns: Columns) -> Result<Job, StoreError> {
    let (id, manifest, submitter, state, body, stored_bytes) = columns;
    let body = JobBody::decode(&*body).map_err(|error| corrupt("job", error))?;
    let signature: [u8; 64] =
        body.signature.as_slice().try_into().map_err(|error| corrupt("signature", error))?;
    let retry = body.is_retried.then(|| body.raised.unwrap_or_default().into());
    let hidden = body.deleted.as_ref().map(|it| &it.manifest).or(body.header_manifest.as_ref());
    Ok(Job {
        id: JobId(unsigned("job id", id)?),
        manifest: digest(hidden.unwrap_or(&manifest))?,
        submitter: key(&submitter)?,
        signature: Signature(signature),
        name: body.name,
        units_total: body.units_total,
        requirement: Requirement {
            kind: kind(body.is_step, body.native)?,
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
        begun_ahead: body.started_ahead,
        parts: body.host_count,
        state: decode_state(state, body.sweep_next, retry, body.settling)?,
        counts: Counts { skipped: body.skipped, ..counts(&body.counts)? },
        tally: tally(&body.tally)?,
        stored_bytes: unsigned("stored_bytes", stored_bytes)?,
        submitted_at: Timestamp(body.submitted_at),
        ended_at: body.ended_at.map(Timestamp),
        deleted_at: body.deleted.map(|deleted| Timestamp(deleted.at)),
        held_at: body.held_at.map(Timestamp),
        suits_browsers: body.suits_browsers,
        restrictions: body.restrictions.unwrap_or_default().decode()?,
        withdrawals: Withdrawals(body.withdrawals),
        reusing: body
            .reuse_source
            .map(|source| ReuseCursor { source: JobId(source), next: body.reuse_next }),
        reused: body.reused,
        reuse: body.reuse.map(TryInto::try_into).transpose()?.unwrap_or_default(),
        optional_outputs: body.optional_outputs,
        workflow: body.workflow.map(Into::into).unwrap_or_default(),
        expiry: Expiry {
            fetched_end: body.fetched_end.map(Timestamp),
            announced_for: body.announced_for.map(Timestamp),
        },
    })
}

fn decode_state(
    column: i64,
    next: u32,
    retry: Option<RaisedLimits>,
    settling: Option<SettlingBody>,
) -> Result<JobState, StoreError> {
    match (column, settling) {
        (JOB_OPEN, None) => Ok(JobState::Open),
        (JOB_SETTLING, Some(settling)) => Ok(JobState::Settling(settling.into())),
        (JOB_SWEEPING, None) if let Some(raised) = retry => Ok(JobState::Retrying { next, raised }),
        (JOB_SWEEPING | JOB_DELETING, None) => Ok(JobState::Cancelling { next }),
        (JOB_CANCELLED | JOB_DELETED, None) => Ok(JobState::Cancelled),
        (JOB_FINISHED, None) => Ok(JobState::Finished),
        (other, _) => Err(corrupt("job state", other)),
    }
}

fn counts(numbers: &[u32]) -> Result<Counts, StoreError> {
    match *numbers {
        [waiting, open, validated, done, failed, cancelled] => {
            Ok(Counts { waiting, open, validated, done, failed, cancelled, skipped: 0 })
        }
        _ => Err(corrupt("counts", numbers.len())),
    }
}

fn tally(numbers: &[u32]) -> Result<Tally, StoreError> {
    let (&[leased, valid, invalid], later) =
        numbers.split_first_chunk().ok_or_else(|| corrupt("tally", numbers.len()))?;
    // Older formats lack the `reopened` and `compared` counters.
    let (reopened, compared) = match *later {
        [] => (0, 0),
        [reopened] => (reopened, 0),
        [reopened, compared] => (reopened, compared),
        _ => return Err(corrupt("tally", numbers.len())),
    };
    Ok(Tally { leased, compared, valid, invalid, reopened })
}

fn kind(is_step: bool, native: Option<v1::NativeApp>) -> Result<Kind, StoreError> {
    match native {
        Some(app) => app.try_into().map(Kind::Native).map_err(|error| corrupt("native", error)),
        None => Ok(if is_step { Kind::Step } else { Kind::Command }),
    }
}

#[cfg(test)]
mod tests {
    use manyhands_core::trust::Confidence;

    use super::*;

    /// A policy as the first release encoded it.
    const STORED: [u8; 44] = [
        8, 2, 0x10, 8, 0x18, 0x80, 0x88, 0xb2, 0xa0, 2, 0x20, 0xc0, 0xcf, 0x24, 0x28, 0x80, 0xb8,
        0x99, 0x29, 0x30, 0x80, 0x80, 0x80, 0x20, 0x38, 0x80, 0x80, 4, 0x40, 3, 0x4a, 0x0c, 8,
        0xc0, 0x84, 0x3d, 0x10, 0xc0, 0x9a, 0x0c, 0x18, 0xf0, 0x93, 9,
    ];

    #[test]
    fn policy_encoding_is_stable() {
        let confidence =
            Confidence { error_ppb: 1_000_000, hostile_ppm: 200_000, colluding_ppm: 150_000 };
        let policy = Policy { confidence: Some(confidence), priority: 3, ..Policy::default() };
        assert_eq!(v1::Policy::from(policy).encode_to_vec(), STORED);
        let read = v1::Policy::decode(&STORED[..]).unwrap();
        assert_eq!(Policy::try_from(read).unwrap(), policy);
    }
}
