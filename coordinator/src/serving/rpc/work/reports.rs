//! Validates a batch of reports. Each is checked separately, so a bad one does not block the
//! others.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use manyhands_core::api::command::{Outcome, Renewal, ReplicaReport};
use manyhands_core::api::reply::Reported;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId, ReplicaId};
use manyhands_core::host::Host;
use manyhands_core::internal::ReaderChange;
use manyhands_core::internal::access::Caller;
use manyhands_core::store::Store as _;
use manyhands_core::unit::replica::CheckpointRef;
use manyhands_proto::identity::PublicKey;
use manyhands_proto::v1::coordinator_message::Message as Out;
use manyhands_proto::v1::report;
use manyhands_proto::{statement, v1};
use tonic::Status;

use crate::serving::rpc::blob_access::{self, Readers};
use crate::shared::{Shared, stored_sizes, unexpected_reply};

/// How stale the credit in an acknowledgement may be. It is only displayed.
const CREDIT_AGE_MAX: Duration = Duration::from_secs(5);

/// A host's cached credit.
pub(super) struct Credit {
    micro: u64,
    read_at: Instant,
}

impl Credit {
    pub(super) fn new(host: &Host) -> Self {
        Self { micro: host.credit.0, read_at: Instant::now() }
    }

    /// The credit in millionths, refreshed if it is stale.
    pub(super) async fn micro(&mut self, shared: &Shared, id: HostId) -> Result<u64, Status> {
        if self.read_at.elapsed() >= CREDIT_AGE_MAX {
            let host = shared.read(move |store| store.host(id)).await;
            *self = Self::new(&host?.ok_or_else(unexpected_reply)?);
        }
        Ok(self.micro)
    }
}

/// A batch that awaits the engine's reply.
pub(super) struct Batch {
    number: u64,
    /// The reports that were sent to the engine, in order.
    pub(super) submitted: Vec<ReplicaId>,
    /// The reports that failed validation.
    refused: Vec<v1::RefusedReport>,
}

impl Batch {
    /// Builds the acknowledgement. Every report that it does not refuse is durable.
    pub(super) fn acknowledgement(self, outcomes: Vec<Reported>, credit_micro: u64) -> Out {
        let mut refused = self.refused;
        for (replica, outcome) in self.submitted.into_iter().zip(outcomes) {
            match outcome {
                Reported::Accepted | Reported::Duplicate => {}
                Reported::Refused(refusal) => {
                    refused.push(refused_report(replica, refusal.to_string()))
                }
            }
        }
        Out::Acknowledged(v1::Acknowledged { batch: self.number, refused, credit_micro })
    }
}

/// A batch after validation.
pub(super) struct Validated {
    pub(super) batch: Batch,
    pub(super) reports: Vec<ReplicaReport>,
    /// The checkpoints of aborted replicas. The engine must get these before the reports.
    pub(super) checkpoints: Vec<Renewal>,
}

/// Checks the signatures of a batch, and that the blobs it refers to are stored.
pub(super) async fn validate(
    shared: &Shared,
    caller: &Caller,
    key: PublicKey,
    wire: v1::Reports,
) -> Result<Validated, Status> {
    let (mut reports, mut checkpoints, mut refused) = (Vec::new(), Vec::new(), Vec::new());
    let heads = wire.reports.iter().map(|report| (report.replica, abort_checkpoint(report)));
    let (number, heads) = (wire.batch, Vec::from_iter(heads));
    for ((replica, checkpoint), result) in heads.into_iter().zip(statement::open(&key, wire)) {
        match result {
            Ok(report) => {
                let renewal = Renewal { replica: report.replica, progress_ppm: 0, checkpoint };
                checkpoints.extend(renewal.checkpoint.is_some().then_some(renewal));
                reports.push(report);
            }
            Err(error) => refused.push(v1::RefusedReport { replica, reason: error.to_string() }),
        }
    }
    let reports = check_blobs(shared, caller, reports, &mut refused).await?;
    let checkpoints = drop_missing_checkpoints(shared, caller, checkpoints).await?;
    let submitted = reports.iter().map(|report| report.replica).collect();
    Ok(Validated { batch: Batch { number, submitted, refused }, reports, checkpoints })
}

fn refused_report(replica: ReplicaId, reason: String) -> v1::RefusedReport {
    v1::RefusedReport { replica: Some(replica.into()), reason }
}

/// The checkpoint of an aborted replica, if it has one.
fn abort_checkpoint(message: &v1::Report) -> Option<CheckpointRef> {
    match &message.outcome {
        Some(report::Outcome::Aborted(v1::Aborted { checkpoint: Some(checkpoint), .. })) => {
            CheckpointRef::try_from(checkpoint.clone()).ok()
        }
        _ => None,
    }
}

/// Keeps the reports whose blobs are stored with the declared sizes, and refuses the others.
async fn check_blobs(
    shared: &Shared,
    caller: &Caller,
    reports: Vec<ReplicaReport>,
    refused: &mut Vec<v1::RefusedReport>,
) -> Result<Vec<ReplicaReport>, Status> {
    let digests = reports.iter().flat_map(referenced_blobs).collect::<BTreeSet<_>>();
    let (sizes, readers) = readable_sizes(shared, caller, digests.into_iter().collect()).await?;
    let mut complete = Vec::with_capacity(reports.len());
    for report in reports {
        let missing = referenced_blobs(&report).find(|digest| !sizes.contains_key(digest));
        let missing = missing.map(|digest| {
            format!("the coordinator lacks file {digest}: upload it, then resend the result")
        });
        match missing.or_else(|| size_mismatch(&report, &sizes)) {
            None => complete.push(report),
            Some(reason) => refused.push(refused_report(report.replica, reason)),
        }
    }
    share_outputs(shared, &complete, &readers).await?;
    Ok(complete)
}

/// The sizes of those blobs that are stored and that the host may name, and their readers.
async fn readable_sizes(
    shared: &Shared,
    caller: &Caller,
    blobs: Vec<Digest>,
) -> Result<(BTreeMap<Digest, u64>, Readers), Status> {
    let mut sizes = stored_sizes(&shared.blobs, blobs.clone()).await?;
    let readers = Readers::load(shared, blobs).await?;
    sizes.retain(|blob, _| !readers.hides(blob, caller));
    Ok((sizes, readers))
}

/// Lets the submitter of a confidential job read its outputs, and opens those of other jobs.
async fn share_outputs(
    shared: &Shared,
    reports: &[ReplicaReport],
    readers: &Readers,
) -> Result<(), Status> {
    let mut by_job = BTreeMap::<JobId, Vec<Digest>>::new();
    for report in reports {
        for blob in referenced_blobs(report).filter(|blob| readers.is_restricted(blob)) {
            by_job.entry(report.replica.unit.job).or_default().push(blob);
        }
    }
    for (id, blobs) in by_job {
        let Some(job) = shared.read(move |store| store.job(id)).await? else { continue };
        let change = match job.restrictions.is_confidential {
            true => ReaderChange::Add(job.submitter),
            false => ReaderChange::OPEN,
        };
        blob_access::change(shared, &blobs, change).await?;
    }
    Ok(())
}

/// Describes a wrong output size. Sizes must be right, since they count against the scientist's
/// quota.
fn size_mismatch(report: &ReplicaReport, sizes: &BTreeMap<Digest, u64>) -> Option<String> {
    let Outcome::Success { outputs, .. } = &report.outcome else { return None };
    outputs.iter().find_map(|output| {
        let bytes = sizes.get(&output.digest).filter(|bytes| **bytes != output.bytes)?;
        let (digest, declared) = (output.digest, output.bytes);
        Some(format!("output file {digest} has {bytes} bytes, but the worker reported {declared}"))
    })
}

/// The blobs that a report refers to: outputs that are not inline, and the state after a replay.
fn referenced_blobs(report: &ReplicaReport) -> impl Iterator<Item = Digest> {
    let (outputs, state) = match &report.outcome {
        Outcome::Success { outputs, .. } => (outputs.as_slice(), None),
        Outcome::Replayed { state, .. } => (&[][..], state.as_ref()),
        Outcome::AppError { .. }
        | Outcome::HostError { .. }
        | Outcome::Aborted
        | Outcome::Returned => (&[][..], None),
    };
    let blobs = outputs.iter().filter(|output| output.inline.is_none());
    blobs.map(|output| output.digest).chain(state.map(|state| state.digest))
}

/// Removes checkpoints that are not stored, since no host could resume from them.
pub(super) async fn drop_missing_checkpoints(
    shared: &Shared,
    caller: &Caller,
    mut renewals: Vec<Renewal>,
) -> Result<Vec<Renewal>, Status> {
    let digests = renewals.iter().filter_map(|renewal| Some(renewal.checkpoint?.digest));
    let (sizes, _) = readable_sizes(shared, caller, digests.collect()).await?;
    for renewal in &mut renewals {
        renewal.checkpoint = renewal.checkpoint.filter(|state| sizes.contains_key(&state.digest));
    }
    Ok(renewals)
}
