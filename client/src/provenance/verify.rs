//! Checks a workflow's receipt without a coordinator.

use data_encoding::BASE64;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::path;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::job::manifest::dependency::InputsHasher;
use manyhands_core::unit::results::{Results, STDOUT, UnitInputs};
use manyhands_proto::convert::decode_manifest;
use manyhands_proto::document::receipt::Receipt;
use manyhands_proto::document::{DocumentError, Signed, canonical};
use manyhands_proto::identity::PublicKey;
use thiserror::Error;

use super::{DOCUMENT, Provenance, StageRecord};

/// A workflow's receipt that holds.
#[derive(Debug)]
pub struct Verified {
    /// Who signed the receipts of all stages.
    pub signer: PublicKey,
    /// The jobs, each after those that it reads.
    pub stages: Vec<VerifiedStage>,
    /// How many inputs were traced to the outputs that they came from.
    pub links: u64,
}

/// One job of a [`Verified`] receipt.
#[derive(Debug)]
pub struct VerifiedStage {
    /// See [`StageRecord::folder`]. It is a safe relative path, or empty.
    pub folder: Option<String>,
    /// What the coordinator signed.
    pub receipt: Receipt,
    /// Its manifest.
    pub manifest: Manifest,
    /// The manifest's digest.
    pub digest: Digest,
    /// The names of its outputs that other units read.
    pub intermediate: Vec<String>,
}

/// Why a workflow's receipt does not hold.
#[derive(Debug, Error)]
pub enum ProvenanceError {
    /// A layout of a later version.
    #[error("unknown layout: a newer version of manyhands can read it")]
    Layout,
    /// It has no stage whose results are fetched.
    #[error("it has no final stage")]
    Empty,
    /// A stage's signed receipt is invalid.
    #[error("stage {0}: {1}")]
    Receipt(usize, DocumentError),
    /// Something differs from what was signed.
    #[error("job {0}: {1}")]
    Stage(u64, &'static str),
    /// A unit has a result, and one of its inputs is not among the outputs.
    #[error(
        "unit {job}/{unit} read `{output}` of unit {source_job}/{source_unit}, which the receipt does not have"
    )]
    Input {
        /// The unit's job.
        job: u64,
        /// Its index.
        unit: u32,
        /// The input.
        output: String,
        /// The predecessor's job.
        source_job: u64,
        /// The predecessor's index.
        source_unit: u32,
    },
}

impl Provenance {
    /// Checks every signature, that manifests and outputs are the signed ones, and that every unit
    /// computed its outputs from the listed outputs of its predecessors.
    ///
    /// # Errors
    /// The first thing that does not hold.
    pub fn verify(&self) -> Result<Verified, ProvenanceError> {
        if self.document != DOCUMENT {
            return Err(ProvenanceError::Layout);
        }
        let (mut first_signer, mut stages, mut links) = (None, Vec::new(), 0);
        for (number, record) in self.stages.iter().enumerate() {
            let (signer, stage) = open(number, record)?;
            if *first_signer.get_or_insert(signer) != signer {
                return Err(ProvenanceError::Stage(
                    stage.receipt.job.id,
                    "another coordinator signed it",
                ));
            }
            stages.push(stage);
            links += self.trace(&mut stages)?;
        }
        let signer = first_signer.filter(|_| stages.last().is_some_and(|it| it.folder.is_some()));
        Ok(Verified { signer: signer.ok_or(ProvenanceError::Empty)?, stages, links })
    }

    /// Recomputes the digest of the last stage's inputs. Returns how many there are.
    fn trace(&self, stages: &mut [VerifiedStage]) -> Result<u64, ProvenanceError> {
        let own = stages.len() - 1;
        let (job, dependencies) =
            (stages[own].receipt.job.id, stages[own].manifest.dependencies().clone());
        let mut sources = Vec::new();
        for dependency in dependencies.list() {
            let source = dependency
                .source()
                .map_or(Some(own), |it| stages.iter().position(|stage| stage.digest == it));
            let source =
                source.ok_or(ProvenanceError::Stage(job, "a job that it reads is missing"))?;
            stages[source].intermediate.push(dependency.output.clone());
            sources.push(source);
        }
        let (mut inputs, mut links) = (UnitInputs::default(), 0);
        for (unit, _) in self.stages[own].units.iter().filter(|_| !dependencies.is_empty()) {
            let mut hasher = InputsHasher::default();
            for input in dependencies.predecessors(*unit) {
                let (source, name) =
                    (sources[input.dependency], &dependencies.list()[input.dependency].output);
                let (digest, bytes) =
                    output(&self.stages[source], input.unit, name).ok_or_else(|| {
                        ProvenanceError::Input {
                            job,
                            unit: *unit,
                            output: name.clone(),
                            source_job: stages[source].receipt.job.id,
                            source_unit: input.unit,
                        }
                    })?;
                hasher.add(&digest, bytes);
                links += 1;
            }
            inputs.add(*unit, &hasher.digest());
        }
        if inputs.digest().map(|it| it.to_string()) != stages[own].receipt.inputs {
            return Err(ProvenanceError::Stage(
                job,
                "its units were computed from other inputs than these",
            ));
        }
        Ok(links)
    }
}

/// Checks a stage's signature, and that its manifest and outputs are the signed ones.
fn open(
    number: usize,
    record: &StageRecord,
) -> Result<(PublicKey, VerifiedStage), ProvenanceError> {
    let document = canonical::write(&record.receipt).map_err(DocumentError::from);
    let Signed { signer, body: receipt } = document
        .and_then(|it| Receipt::open(&it))
        .map_err(|error| ProvenanceError::Receipt(number + 1, error))?;
    let wrong = |what| ProvenanceError::Stage(receipt.job.id, what);
    let encoded = BASE64.decode(record.manifest.as_bytes()).unwrap_or_default();
    let digest = Digest::of(&encoded);
    let manifest =
        decode_manifest(&encoded).ok().filter(|_| digest.to_string() == receipt.job.manifest);
    let manifest = manifest.ok_or_else(|| wrong("its manifest is not the signed one"))?;
    let mut results = Results::default();
    for (unit, outputs) in &record.units {
        for (name, digest, bytes) in outputs {
            results.add(
                *unit,
                name,
                &digest.parse().map_err(|_no_digest| wrong("an output has no digest"))?,
                *bytes,
            );
        }
    }
    let signed = receipt
        .outputs
        .as_ref()
        .ok_or_else(|| wrong("its receipt was written before it had ended"))?;
    let is_complete = record.units.len() as u64 == receipt.units.done
        && record.units.is_sorted_by(|a, b| a.0 < b.0)
        && record.units.last().is_none_or(|last| last.0 < manifest.units_total());
    if !is_complete || results.digest().digest.to_string() != signed.digest {
        return Err(wrong("its outputs are not the signed ones"));
    }
    if record.folder.as_ref().is_some_and(|it| !it.is_empty() && path::check(it).is_err()) {
        return Err(wrong("its folder is no plain relative path"));
    }
    let folder = record.folder.clone();
    Ok((signer, VerifiedStage { folder, receipt, manifest, digest, intermediate: Vec::new() }))
}

/// The digest and size of an output. An empty standard output is not listed.
fn output(record: &StageRecord, unit: u32, name: &str) -> Option<(Digest, u64)> {
    let (_, outputs) = &record.units[record.units.binary_search_by_key(&unit, |it| it.0).ok()?];
    match outputs.iter().find(|output| output.0 == name) {
        Some((_, digest, bytes)) => Some((digest.parse().ok()?, *bytes)),
        None => (name == STDOUT).then(|| (Digest::of(&[]), 0)),
    }
}
