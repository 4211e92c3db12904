//! Verifies the receipt of a workflow, with its outputs and its original inputs.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use manyhands::job_file::{FileCache, SourceJob, WorkflowFile};
use manyhands::provenance::{Provenance, Verified, VerifiedStage};
use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain;
use manyhands_core::job::manifest::{Manifest, Role};
use manyhands_core::job::private::JobSecret;
use manyhands_proto::identity::PublicKey;

use super::outputs::check_outputs;
use super::report::Report;
use crate::command::submit::submitted_digest;
use crate::context::Context;
use crate::plural::counted;
use crate::signer::Signer;

/// Maximum number of original inputs to list for one stage.
const FILES_SHOWN: usize = 5;

pub(super) struct Arguments<'a> {
    pub(super) receipt: &'a Path,
    pub(super) key: Option<PublicKey>,
    pub(super) outputs: Option<&'a Path>,
    pub(super) inputs: Option<&'a Path>,
}

pub(super) async fn verify(
    arguments: Arguments<'_>,
    context: &Context,
    bytes: &[u8],
) -> Result<(), Failure> {
    let file = arguments.receipt.display();
    let invalid = |message: String| Failure::bad_input(format!("{file}: {}", plain(&message)));
    let provenance: Provenance =
        serde_json::from_slice(bytes).map_err(|error| invalid(error.to_string()))?;
    let verified = provenance.verify().map_err(|error| invalid(error.to_string()))?;
    let signer = Signer::identify(context, verified.signer, arguments.key, arguments.receipt)?;
    let mut details: Vec<String> = verified.stages.iter().flat_map(describe).collect();
    let links = counted(verified.links, "input");
    details.push(format!("verified that {links} came from the outputs of earlier units"));
    if let Some(path) = arguments.inputs {
        check_inputs(context, &verified, path)?;
        details.push(format!("{} and its inputs match the submitted workflow", path.display()));
    }
    let mut assumptions = Vec::new();
    for stage in &verified.stages {
        assumptions.extend_from_slice(&stage.receipt.assurance.assumptions);
        if let Role::Expansion(_) = stage.manifest.role() {
            let job = stage.receipt.job.id;
            assumptions.push(format!(
                "the coordinator derived the units of job {job} correctly from earlier results"
            ));
        }
        let folder = stage.folder.as_ref().filter(|_| stage.manifest.plan().is_none());
        if let Some((dir, folder)) = arguments.outputs.zip(folder) {
            let dir = if folder.is_empty() { dir.to_owned() } else { dir.join(folder) };
            details.push(check_outputs(&stage.receipt, &dir, stage.intermediate.clone()).await?);
        }
    }
    let subject = format!("a workflow of {}", counted(verified.stages.len(), "job"));
    let has_outputs = arguments.outputs.is_some();
    Report { subject, has_outputs, signer, details, assumptions }.print(context.terminal)
}

/// Describes a stage's state, its program and its original inputs.
fn describe(stage: &VerifiedStage) -> Vec<String> {
    let (job, units) = (&stage.receipt.job, &stage.receipt.units);
    let done = format!("{} of {} done", units.done, counted(units.total, "unit"));
    let mut lines = vec![
        format!("job {} ({}) is {}, with {done}", job.id, job.name, job.state),
        format!("  {}", stage.receipt.assurance.claim),
        format!("  program {}", stage.manifest.draft().app.module),
    ];
    lines.extend(stage.receipt.gaps.iter().take(FILES_SHOWN).map(|gap| format!("  {gap}")));
    let files = stage.manifest.files().take(FILES_SHOWN);
    lines.extend(files.map(|file| format!("  input   {} {}", file.digest, file.name)));
    let more = stage.manifest.files().count().saturating_sub(FILES_SHOWN);
    lines.extend((more > 0).then(|| format!("  and {}", counted(more, "more input"))));
    lines
}

/// Checks that a job file resolves to the manifests of the workflow's stages.
fn check_inputs(context: &Context, verified: &Verified, path: &Path) -> Result<(), Failure> {
    let source = |it: &VerifiedStage| {
        (it.receipt.job.id, SourceJob { manifest: it.manifest.clone(), digest: it.digest })
    };
    let jobs: BTreeMap<u64, SourceJob> = verified.stages.iter().map(source).collect();
    let file = WorkflowFile::read(path).map_err(Failure::bad_input)?;
    // A workflow's own number follows that of its last stage.
    let find = |number| {
        let job = jobs.range(..=number).next_back()?.1;
        let digest = submitted_digest(&job.manifest, job.digest);
        Some((number, jobs.values().find(|it| it.digest == digest)?.clone()))
    };
    let sources = file.jobs_read().into_iter().filter_map(find).collect();
    let secret = context.job_secret().unwrap_or(JobSecret([0; 32]));
    let workflow =
        file.describe(secret, &FileCache::new(None), &sources).map_err(Failure::bad_input)?;
    let mut stages = verified.stages.iter().filter(|stage| stage.folder.is_some());
    let is_unmatched = |stage: &&VerifiedStage| {
        let submitted = submitted_digest(&stage.manifest, stage.digest);
        workflow.stages.iter().all(|it| it.job.digest != submitted)
    };
    let Some(stage) = stages.find(is_unmatched) else { return Ok(()) };
    let job = &stage.receipt.job;
    let mut local = workflow.stages.iter().map(|it| &it.job.manifest);
    let local = local.find(|it| it.draft().name == stage.manifest.draft().name);
    let cause = local.map_or_else(
        || "a name that is not in this job file".to_owned(),
        |local| difference(&stage.manifest, local),
    );
    let message = format!("job {} ({}) was submitted with {cause}", job.id, job.name);
    Err(Failure::bad_input(format!("{}: {}", path.display(), plain(&message))))
}

/// Describes the first difference between the submitted manifest and the local one.
fn difference(submitted: &Manifest, local: &Manifest) -> String {
    if submitted.draft().app.module != local.draft().app.module {
        return "a different program".to_owned();
    }
    let digests = |it: &Manifest| it.files().map(|file| file.digest).collect::<BTreeSet<_>>();
    let (submitted_digests, local_digests) = (digests(submitted), digests(local));
    let removed = submitted.files().filter(|file| !local_digests.contains(&file.digest));
    let added = local.files().filter(|file| !submitted_digests.contains(&file.digest));
    match removed.chain(added).next() {
        Some(file) => format!("different input files: `{}` differs", file.name),
        None => "different settings, such as arguments, axes or limits".to_owned(),
    }
}
