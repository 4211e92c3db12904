//! Downloads and verifies a job, and the inputs of its units.

use std::collections::BTreeMap;

use bytes::Bytes;
use manyhands_core::host::browser::{MEMORY_BYTES_MAX, TRANSFER_BYTES_MAX};
use manyhands_core::job::manifest::dependency::InputsHasher;
use manyhands_core::job::manifest::{AppVersion, Artefact};
use manyhands_core::job::requirement::Kind;
use manyhands_core::unit::replica::Output;
use manyhands_core::worker::protocol::{Failure, FailureKind, Fetch, JobDescription};
use manyhands_prepare::PROFILES;
use manyhands_prepare::embedding::{Entry, Layout};
use manyhands_proto::convert::{self, MANIFEST_SIGNATURE};
use manyhands_proto::identity::PublicKey;
use manyhands_proto::v1;
use manyhands_sandbox::{Unit, guest};
use prost::Message as _;

use super::blobs;
use super::io::{Io, host_error};
use super::resources::{Browser, Job};
use crate::internal::RunRequest;
use crate::order::File;

pub(super) async fn load(io: &Io, job: &JobDescription) -> Result<Job, Failure> {
    let digest = job.manifest;
    let submitter = PublicKey::from_bytes(&job.submitter);
    let verification =
        submitter.map_err(host_error)?.verify(MANIFEST_SIGNATURE, &digest.0, &job.signature);
    verification.map_err(|_forged| host_error("refused the job: its signature is invalid"))?;
    let manifest = blobs::fetch(io, digest, job.manifest_bytes).await?;
    let manifest = convert::decode_manifest(&manifest).map_err(host_error)?;
    let app = manifest.draft().app;
    let bytes = manifest.fixed_files().fold(0, |sum: u64, file| sum.saturating_add(file.bytes));
    let is_small = app.memory_bytes_max <= MEMORY_BYTES_MAX && bytes <= TRANSFER_BYTES_MAX;
    let is_public = manifest.files().all(|file| file.salt.is_none());
    if !(is_small && is_public && PROFILES.contains(&app.profile)) {
        return Err(host_error("a browser cannot run this job: it is too large or unsupported"));
    }
    let mut common_files = BTreeMap::new();
    for file in manifest.fixed_files() {
        common_files.insert(file.digest, blobs::fetch(io, file.digest, file.bytes).await?);
    }
    Ok(Job { digest, program: compile(io, &app).await?, manifest, common_files })
}

/// Asks the script to prepare and compile the module, and returns its cache key.
async fn compile(io: &Io, app: &AppVersion) -> Result<String, Failure> {
    let key = format!("{}/{}", app.module, app.memory_bytes_max);
    let layout = match io.request("compile", &key, Bytes::new()).await {
        Ok(layout) => layout,
        Err(_not_cached) => {
            let module = blobs::fetch(io, app.module, app.module_bytes).await?;
            io.request("compile", &key, module).await?
        }
    };
    let matches_manifest = |layout: Layout| {
        let is_step = layout.entries.contains(&Entry::Step);
        layout.profile_min <= app.profile && is_step == (app.kind == Kind::Step)
    };
    match Layout::decode(&layout).is_some_and(matches_manifest) {
        true => Ok(key),
        false => Err(host_error("cannot run the job: its program does not match the job file")),
    }
}

/// Builds the [`RunRequest`] that asks a slot to run a leased unit, with its inputs and its newest
/// local checkpoint.
pub(super) async fn build_order(io: &Io, fetch: &Fetch<Browser>) -> Result<RunRequest, Failure> {
    let job = &fetch.job;
    let index = fetch.replica.unit.index;
    let spec = job
        .manifest
        .unit(index)
        .ok_or_else(|| host_error("the coordinator assigned a unit that the job does not have"))?;
    let content = async |file: &Artefact| match job.common_files.get(&file.digest) {
        Some(content) => Ok(content.clone()),
        None => blobs::fetch(io, file.digest, file.bytes).await,
    };
    let draft = job.manifest.draft();
    let environment = guest::environment(draft, &spec);
    let mut unit = Unit {
        args: guest::args(&spec),
        seed: job.manifest.unit_seed(&job.digest, index),
        limits: guest::limits(draft),
        furniture: environment,
        ..Unit::default()
    };
    let mut inputs = Vec::new();
    for (number, (name, file)) in spec.inputs.iter().enumerate() {
        let is_common = draft.inputs.get(number).is_some_and(|input| input.source.is_fixed());
        inputs.push(File { name: name.clone(), content: content(file).await?, is_common });
    }
    if let Some(file) = &spec.stdin {
        unit.stdin = content(file).await?;
    }
    for (path, content) in dependent_inputs(io, fetch).await? {
        match path {
            Some(name) => inputs.push(File { name, content, is_common: false }),
            None => unit.stdin = content,
        }
    }
    let mut order = RunRequest::new(unit, inputs);
    for checkpoint in fetch.retained.iter().chain(&fetch.resume) {
        if order.checkpoint.is_none() {
            order.checkpoint =
                blobs::load_cached(io, checkpoint.digest).await.map(|blob| blob.content);
        }
    }
    Ok(order)
}

/// Fetches the inputs that come from the unit's predecessors. An input without a path is stdin.
async fn dependent_inputs(
    io: &Io,
    fetch: &Fetch<Browser>,
) -> Result<Vec<(Option<String>, Bytes)>, Failure> {
    let dependencies = fetch.job.manifest.dependencies();
    if dependencies.is_empty() {
        return Ok(Vec::new());
    }
    let outdated =
        || Failure::new(FailureKind::Outdated, &"cannot run the unit: its inputs have changed");
    let predecessors = dependencies.predecessors(fetch.replica.unit.index);
    let paths: Vec<_> = predecessors.map(|predecessor| dependencies.path(predecessor)).collect();
    let mut files = fetch.inputs.clone().unwrap_or_default();
    while files.len() < paths.len() {
        let from = u32::try_from(files.len()).unwrap_or(u32::MAX);
        let request = v1::InputsRequest { replica: Some(fetch.replica.into()), from };
        let page = v1::UnitInputs::decode(io.call(v1::tab_call::Request::Inputs(request)).await?);
        let page = Vec::<Output>::try_from(page.map_err(host_error)?).map_err(host_error)?;
        if page.is_empty() {
            return Err(outdated());
        }
        files.extend(page);
    }
    let mut hasher = InputsHasher::default();
    files.iter().for_each(|file| hasher.add(&file.digest, file.bytes));
    if fetch.inputs_digest != Some(hasher.digest()) || files.len() != paths.len() {
        return Err(outdated());
    }
    if files.iter().fold(0, |sum: u64, file| sum.saturating_add(file.bytes)) > TRANSFER_BYTES_MAX {
        return Err(host_error("the unit's inputs are too large for a browser"));
    }
    let mut inputs = Vec::new();
    for (path, file) in paths.into_iter().zip(files) {
        let content = match file.inline {
            Some(inline) => inline.into(),
            None => blobs::fetch(io, file.digest, file.bytes).await?,
        };
        inputs.push((path, content));
    }
    Ok(inputs)
}
