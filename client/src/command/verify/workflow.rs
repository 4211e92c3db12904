//! Verifies the receipt of a workflow, with its outputs and its original inputs.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use manyhands::job_file::{FileCache, SourceJob, WorkflowFile};
use manyhands::provenance::{Provenance, Verified, VerifiedStage};
use manyhands_core::job::private::JobSecret;

use super::outputs::check_outputs;
use crate::context::{Context, shown};
use crate::failure::Failure;
use crate::signer::{self, Signer};
use crate::terminal::plain;
use manyhands_core::job::manifest::Manifest;
use manyhands_proto::identity::PublicKey;

/// Original inputs that are listed for one stage.
const FILES_SHOWN: usize = 5;

/// The arguments of `verify`.
pub(super) struct Arguments<'a> {
    pub(super) receipt: &'a Path,
    pub(super) key: Option<PublicKey>,
    pub(super) outputs: Option<&'a Path>,
    pub(super) inputs: Option<&'a Path>,
}

pub(super) async fn verify(
    command: Arguments<'_>,
    context: &Context,
    bytes: &[u8],
) -> Result<(), Failure> {
    let file = shown(command.receipt);
    let wrong = |what: String| Failure::bad_input(format!("{file}: {}", plain(&what)));
    let provenance: Provenance =
        serde_json::from_slice(bytes).map_err(|error| wrong(error.to_string()))?;
    let verified = provenance.verify().map_err(|error| wrong(error.to_string()))?;
    let signer = Signer::known(context, verified.signer, command.key, &file)?;
    let mut lines: Vec<String> = verified.stages.iter().flat_map(describe).collect();
    lines.push(format!(
        "all {} inputs that units took from other units are those units' outputs",
        verified.links
    ));
    if let Some(path) = command.inputs {
        check_inputs(context, &verified, path)?;
        lines.push(format!("{} and its files are the original inputs", shown(path)));
    }
    for stage in &verified.stages {
        let Some((dir, folder)) = command.outputs.zip(stage.folder.as_ref()) else {
            continue;
        };
        let dir = if folder.is_empty() { dir.to_owned() } else { dir.join(folder) };
        let (files, absent) =
            check_outputs(&stage.receipt, dir.clone(), stage.intermediate.clone()).await?;
        let absent = if absent > 0 {
            format!("; {absent} temporary ones were not fetched")
        } else {
            String::new()
        };
        lines.push(format!(
            "the {files} files that {} lists are outputs of job {}{absent}",
            shown(&dir),
            stage.receipt.job.id
        ));
    }
    let assumptions = verified.stages.iter().flat_map(|stage| &stage.receipt.assurance.assumptions);
    let assumptions: BTreeSet<String> = assumptions.map(|it| plain(it)).collect();
    lines.push(format!(
        "{signer}. It does not prove that {}.",
        Vec::from_iter(assumptions).join("; or that ")
    ));
    lines.iter().try_for_each(|line| context.terminal.line(line))?;
    signer::advise(context, &signer);
    Ok(())
}

/// A stage's state, its program and its original inputs.
fn describe(stage: &VerifiedStage) -> Vec<String> {
    let (receipt, job) = (&stage.receipt, &stage.receipt.job);
    let head = format!(
        "job {} ({}) is {} with {} of {} units done; {}",
        job.id,
        job.name,
        job.state,
        receipt.units.done,
        receipt.units.total,
        receipt.assurance.claim
    );
    let program = format!("  program {}", stage.manifest.draft().app.module);
    let files = stage
        .manifest
        .files()
        .take(FILES_SHOWN)
        .map(|it| format!("  input   {} {}", it.digest, it.name));
    let more = stage.manifest.files().count().checked_sub(FILES_SHOWN).filter(|more| *more > 0);
    let more = more.map(|more| format!("  and {more} more inputs"));
    [head, program].into_iter().chain(files).chain(more).map(|line| plain(&line)).collect()
}

/// Checks that a job file gives the manifests of the workflow's stages.
fn check_inputs(context: &Context, verified: &Verified, path: &Path) -> Result<(), Failure> {
    let source = |it: &VerifiedStage| {
        (it.receipt.job.id, SourceJob { manifest: it.manifest.clone(), digest: it.digest })
    };
    let sources: BTreeMap<u64, SourceJob> = verified.stages.iter().map(source).collect();
    let secret = context.job_secret().unwrap_or(JobSecret([0; 32]));
    let workflow = WorkflowFile::read(path)?.describe(secret, &FileCache::new(None), &sources)?;
    let mut stages = verified.stages.iter().filter(|stage| stage.folder.is_some());
    let is_other =
        |stage: &&VerifiedStage| workflow.stages.iter().all(|it| it.job.digest != stage.digest);
    let Some(stage) = stages.find(is_other) else { return Ok(()) };
    let job = &stage.receipt.job;
    let mut local = workflow.stages.iter().map(|it| &it.job.manifest);
    let local = local.find(|it| it.draft().name == stage.manifest.draft().name);
    let what = local.map_or_else(
        || "a name that the file does not have".to_owned(),
        |local| difference(&stage.manifest, local),
    );
    let message = format!("job {} ({}) was submitted with {what}", job.id, job.name);
    Err(Failure::bad_input(format!("{}: {}", shown(path), plain(&message))))
}

/// The first thing in which the submitted manifest differs from the local one.
fn difference(submitted: &Manifest, local: &Manifest) -> String {
    if submitted.draft().app.module != local.draft().app.module {
        return "another program".to_owned();
    }
    let digests = |it: &Manifest| it.files().map(|file| file.digest).collect::<BTreeSet<_>>();
    let (theirs, ours) = (digests(submitted), digests(local));
    let removed = submitted.files().filter(|file| !ours.contains(&file.digest));
    let added = local.files().filter(|file| !theirs.contains(&file.digest));
    match removed.chain(added).next() {
        Some(file) => format!("other input files: `{}` differs", file.name),
        None => "other settings, such as arguments, axes or limits".to_owned(),
    }
}
