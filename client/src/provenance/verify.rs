//! Verifies a workflow's receipt offline.

use data_encoding::BASE64;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::path;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::job::manifest::dependency::{InputsHasher, PathsHasher, Wanted};
use manyhands_core::job::manifest::output_pattern::matches;
use manyhands_core::job::manifest::parameters::replace;
use manyhands_core::unit::results::{Results, STDOUT, UnitInputs};
use manyhands_proto::convert::decode_manifest;
use manyhands_proto::document::receipt::Receipt;
use manyhands_proto::document::{DocumentError, Signed, canonical};
use manyhands_proto::identity::PublicKey;
use thiserror::Error;

use super::{DOCUMENT, Provenance, StageRecord};

/// A workflow's receipt that passed verification.
#[derive(Debug)]
pub struct Verified {
    /// The key that signed the receipts of all stages.
    pub signer: PublicKey,
    /// The jobs in dependency order.
    pub stages: Vec<VerifiedStage>,
    /// The number of inputs that were traced to other units' outputs.
    pub links: u64,
}

/// One job of a [`Verified`] receipt.
#[derive(Debug)]
pub struct VerifiedStage {
    /// See [`StageRecord::folder`]. It is a safe relative path, or empty.
    pub folder: Option<String>,
    /// The signed receipt.
    pub receipt: Receipt,
    /// The job's manifest.
    pub manifest: Manifest,
    /// The manifest's digest.
    pub digest: Digest,
    /// The names or patterns of its outputs that other units read.
    pub intermediate: Vec<String>,
}

/// An error in a workflow's receipt.
#[derive(Debug, Error)]
pub enum ProvenanceError {
    /// The document has an unknown format version.
    #[error("unknown receipt format; update manyhands to read it")]
    Layout,
    /// The receipt does not end with a stage of the workflow.
    #[error("the receipt is incomplete: its last stage is missing")]
    Empty,
    /// A stage's signed receipt is invalid.
    #[error("stage {0}: {1}")]
    Receipt(usize, DocumentError),
    /// A job's record does not match its signed receipt.
    #[error("job {0}: {1}")]
    Stage(u64, &'static str),
    /// A unit has a result, but one of its inputs is not among the listed outputs.
    #[error(
        "unit {job}/{unit} read `{output}` of unit {source_job}/{source_unit}, which is missing \
         from the receipt"
    )]
    Input {
        /// The unit's job.
        job: u64,
        /// The unit's index.
        unit: u32,
        /// The name of the missing output.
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
    /// The first check that fails.
    pub fn verify(&self) -> Result<Verified, ProvenanceError> {
        if self.document != DOCUMENT {
            return Err(ProvenanceError::Layout);
        }
        let (mut first_signer, mut stages, mut links) = (None, Vec::new(), 0);
        for (number, record) in self.stages.iter().enumerate() {
            let (signer, stage) = verify_stage(number, record)?;
            if *first_signer.get_or_insert(signer) != signer {
                let job = stage.receipt.job.id;
                return Err(ProvenanceError::Stage(job, "not signed by the first job's key"));
            }
            stages.push(stage);
            links += self.verify_inputs(&mut stages)?;
        }
        let signer = first_signer.filter(|_| stages.last().is_some_and(|it| it.folder.is_some()));
        Ok(Verified { signer: signer.ok_or(ProvenanceError::Empty)?, stages, links })
    }

    /// Checks the last stage's inputs against its signed digest, and returns their number.
    fn verify_inputs(&self, stages: &mut [VerifiedStage]) -> Result<u64, ProvenanceError> {
        let current = stages.len() - 1;
        let (job, dependencies) =
            (stages[current].receipt.job.id, stages[current].manifest.dependencies().clone());
        let mut sources = Vec::new();
        for dependency in dependencies.list() {
            let source = dependency
                .source()
                .map_or(Some(current), |it| stages.iter().position(|stage| stage.digest == it));
            let source =
                source.ok_or(ProvenanceError::Stage(job, "its input job is not in the receipt"))?;
            let pattern = replace(&dependency.output, |_| dependencies.is_named().then_some("*"));
            stages[source]
                .intermediate
                .extend((!dependency.is_control).then(|| pattern.into_owned()));
            sources.push(source);
        }
        let (mut inputs, mut links) = (UnitInputs::default(), 0);
        for (unit, _) in self.stages[current].units.iter().filter(|_| !dependencies.is_empty()) {
            let (mut contents, mut paths) = (InputsHasher::default(), PathsHasher::default());
            for input in dependencies.predecessors(*unit) {
                let (source, wanted) = (sources[input.dependency], dependencies.wanted(input));
                let files =
                    read(&self.stages[source], &stages[source].manifest, input.unit, &wanted);
                // Named inputs may be absent. The signed digest shows whether they were.
                if files.is_empty() && !wanted.is_named() {
                    let (unit, output) = (*unit, wanted.output.into_owned());
                    let (source_job, source_unit) = (stages[source].receipt.job.id, input.unit);
                    return Err(ProvenanceError::Input {
                        job,
                        unit,
                        output,
                        source_job,
                        source_unit,
                    });
                }
                for (name, digest, bytes) in files {
                    contents.add(&digest, bytes);
                    paths.add(wanted.path(name).as_deref());
                    links += 1;
                }
            }
            let contents = contents.digest();
            inputs.add(
                *unit,
                &if dependencies.is_named() { paths.digest(&contents) } else { contents },
            );
        }
        if inputs.digest().map(|it| it.to_string()) != stages[current].receipt.inputs {
            return Err(ProvenanceError::Stage(job, "its inputs do not match its signature"));
        }
        Ok(links)
    }
}

/// Checks a stage's signature, and that its manifest and outputs are the signed ones.
fn verify_stage(
    number: usize,
    record: &StageRecord,
) -> Result<(PublicKey, VerifiedStage), ProvenanceError> {
    let document = canonical::write(&record.receipt).map_err(DocumentError::from);
    let Signed { signer, body: receipt } = document
        .and_then(|it| Receipt::open(&it))
        .map_err(|error| ProvenanceError::Receipt(number + 1, error))?;
    let invalid = |message| ProvenanceError::Stage(receipt.job.id, message);
    let encoded = BASE64.decode(record.manifest.as_bytes()).unwrap_or_default();
    let digest = Digest::of(&encoded);
    let manifest =
        decode_manifest(&encoded).ok().filter(|_| digest.to_string() == receipt.job.manifest);
    let manifest = manifest.ok_or_else(|| invalid("its settings do not match its signature"))?;
    let mut results = Results::default();
    for (unit, outputs) in &record.units {
        for (name, digest, bytes) in outputs {
            let digest =
                digest.parse().map_err(|_error| invalid("an output's checksum is malformed"))?;
            results.add(*unit, name, &digest, *bytes);
        }
    }
    let signed = receipt.outputs.as_ref();
    let signed = signed.ok_or_else(|| invalid("its receipt was issued before the job ended"))?;
    let is_complete = record.units.len() as u64 == receipt.units.done
        && record.units.is_sorted_by(|a, b| a.0 < b.0)
        && record.units.last().is_none_or(|last| last.0 < manifest.units_total());
    if !is_complete || results.digest().digest.to_string() != signed.digest {
        return Err(invalid("its outputs do not match its signature"));
    }
    if record.folder.as_ref().is_some_and(|it| !it.is_empty() && path::check(it).is_err()) {
        return Err(invalid("its output folder is not a plain relative path"));
    }
    let folder = record.folder.clone();
    Ok((signer, VerifiedStage { folder, receipt, manifest, digest, intermediate: Vec::new() }))
}

/// The name, digest and size of each file that a unit reads from the unit `index` of a job.
fn read<'a>(
    record: &'a StageRecord,
    manifest: &Manifest,
    index: u32,
    wanted: &Wanted<'_>,
) -> Vec<(&'a str, Digest, u64)> {
    let is_end = wanted.is_named() && wanted.dependency.reads_last_generation();
    let stand_in = || converged_at(record, manifest, index).filter(|_| is_end);
    let unit = outputs(record, index).or_else(|| outputs(record, stand_in()?));
    let Some(outputs) = unit.filter(|_| !wanted.dependency.is_control) else { return Vec::new() };
    let files = wanted.select(outputs.iter(), |(name, ..)| name).into_iter();
    let files =
        files.filter_map(|(name, digest, bytes)| Some((&**name, digest.parse().ok()?, *bytes)));
    match files.collect::<Vec<_>>() {
        // An empty standard output is not listed.
        none if none.is_empty() && wanted.output == STDOUT => vec![(STDOUT, Digest::of(&[]), 0)],
        files => files,
    }
}

fn outputs(record: &StageRecord, unit: u32) -> Option<&[(String, String, u64)]> {
    Some(&record.units[record.units.binary_search_by_key(&unit, |it| it.0).ok()?].1)
}

/// The last unit that ran in the trajectory of unit `index`, if it stopped on convergence.
fn converged_at(record: &StageRecord, manifest: &Manifest, index: u32) -> Option<u32> {
    let (dependencies, pattern) = (manifest.dependencies(), manifest.stop().output.as_ref()?);
    let width = dependencies.generation_units()?;
    let mut earlier = std::iter::successors(Some(index), |index| index.checked_sub(width));
    let last = earlier.find(|index| outputs(record, *index).is_some())?;
    let read = dependencies.predecessors(last + width);
    let read = read.filter(|input| dependencies.list()[input.dependency].source().is_none());
    let mut written = read.filter_map(|input| outputs(record, input.unit)).flatten();
    written.any(|(name, ..)| matches(pattern, name)).then_some(last)
}
