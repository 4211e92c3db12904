//! The receipt of a workflow, which links its outputs to its original inputs.
//!
//! It holds each stage's signed receipt, its manifest, and the digests of its outputs. It needs no
//! signature of its own, because the signed receipts commit to all of the rest.

mod verify;

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use data_encoding::BASE64;
use manyhands_core::unit::results::is_kept;
use manyhands_proto::convert::{canonical_outputs, encode_manifest};
use manyhands_proto::v1::{self, unit_outputs};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use thiserror::Error;

pub use self::verify::{ProvenanceError, Verified, VerifiedStage};
use crate::fetch::{self, FetchError};
use crate::receipt::{self, ReceiptError};
use crate::session::Session;
use crate::workflow;

/// The name and version of the document format.
pub const DOCUMENT: &str = "manyhands workflow receipt 1";

/// Maximum size of a receipt. Each output takes about 100 bytes.
pub const BYTES_MAX: u64 = 2 << 30;

/// The receipt of a workflow, not yet verified.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Provenance {
    /// The format name, which must be [`DOCUMENT`].
    pub document: String,
    /// The workflow's stages and all jobs that they read, in dependency order.
    pub stages: Vec<StageRecord>,
}

/// One job in a [`Provenance`].
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StageRecord {
    /// The job's results folder, relative to the workflow's folder. `None` for a job that is only
    /// read, which `fetch` does not download.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub folder: Option<String>,
    /// The job's receipt, as the coordinator signed it.
    pub receipt: Value,
    /// The job's manifest, in Base64.
    pub manifest: String,
    /// The units that have a result, in ascending order.
    pub units: Vec<UnitRecord>,
}

/// A unit's index, and the name, BLAKE3 digest and size of each of its outputs.
pub type UnitRecord = (u32, Vec<(String, String, u64)>);

/// An error while collecting a workflow's receipt.
#[derive(Debug, Error)]
pub enum CollectError {
    /// A stage is still being computed.
    #[error("job {0} has not ended, so the workflow has no receipt yet")]
    Open(u64),
    /// A stage's receipt cannot be downloaded.
    #[error(transparent)]
    Receipt(#[from] ReceiptError),
    /// A stage's manifest or list of outputs cannot be downloaded.
    #[error(transparent)]
    Fetch(#[from] FetchError),
}

impl Provenance {
    /// Whether a document's header identifies it as a workflow receipt of any version.
    #[must_use]
    pub fn has_header(bytes: &[u8]) -> bool {
        let start = &bytes[..bytes.len().min(128)];
        memchr::memmem::find(start, b"\"manyhands workflow receipt ").is_some()
    }

    /// The name of [`Self::has_header`] in earlier releases.
    #[must_use]
    pub fn is_claimed_by(bytes: &[u8]) -> bool {
        Self::has_header(bytes)
    }

    /// Collects the receipt of a job that has ended, with its stages and everything that they read.
    ///
    /// # Errors
    /// If a stage has not ended, or a download fails.
    pub async fn collect(session: &Session, job: &v1::Job) -> Result<Self, CollectError> {
        let stages = workflow::stages(job).cloned().zip(workflow::folders(job));
        let mut pending: BTreeMap<u64, _> =
            stages.map(|(it, folder)| (it.id, (it, Some(folder)))).collect();
        let mut records = Vec::new();
        // A job reads only older jobs, so descending order visits each job once.
        while let Some((id, (stage, folder))) = pending.pop_last() {
            stage.ended_at_ms.ok_or(CollectError::Open(id))?;
            let manifest = fetch::manifest(session, &stage).await?;
            // A job file that reads an expansion is linked to its deferred stage.
            let deferred = workflow::deferred_stage(&stage, &manifest).filter(|_| folder.is_none());
            for job in stage.sources.iter().copied().chain(deferred).filter(|it| *it < id) {
                if let Entry::Vacant(entry) = pending.entry(job) {
                    let source = session.jobs().get(v1::GetJobRequest { job }).await;
                    entry.insert((source.map_err(FetchError::from)?.into_inner(), None));
                }
            }
            let document = receipt::get(session, id).await?.document;
            let receipt = serde_json::from_slice(&document).unwrap_or_default();
            let (manifest, _) = encode_manifest(&manifest).map_err(FetchError::from)?;
            let (manifest, units) = (BASE64.encode(&manifest), units(session, id).await?);
            records.push(StageRecord { folder, receipt, manifest, units });
        }
        records.reverse();
        Ok(Self { document: DOCUMENT.to_owned(), stages: records })
    }
}

async fn units(session: &Session, job: u64) -> Result<Vec<UnitRecord>, FetchError> {
    let mut stream = session
        .jobs()
        .outputs(v1::OutputsRequest { job, from: 0, include_withdrawn: false })
        .await?
        .into_inner();
    let mut units = Vec::new();
    while let Some(unit) = stream.message().await? {
        if let Some(unit_outputs::End::Canonical(canonical)) = unit.end {
            let outputs = canonical_outputs(canonical)?.into_iter().filter(is_kept);
            let outputs = outputs.map(|it| (it.name, it.digest.to_string(), it.bytes));
            units.push((unit.unit, outputs.collect()));
        }
    }
    Ok(units)
}
