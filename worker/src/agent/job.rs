//! Loads a job and verifies it against the submitter's signature and the digests, so that a
//! compromised coordinator cannot run other code under a scientist's key.

mod error;
mod image;
mod prepared;
mod program;

use std::collections::BTreeMap;
use std::sync::Arc;

use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::profile::{NATURAL_ORDER, PIPELINE};
use manyhands_core::job::manifest::{Artefact, Input, Manifest, Source};
use manyhands_core::job::requirement::{Misfit, Requirement};
use manyhands_core::worker::protocol::JobDescription;
use manyhands_prepare::PROFILES;
use manyhands_proto::convert::{self, MANIFEST_BYTES_MAX, MANIFEST_SIGNATURE};
use manyhands_proto::identity::{BadSignature, PublicKey};

pub(super) use self::error::JobError;
pub(super) use self::image::Image;
pub(crate) use self::image::NativeAllowance;
pub(super) use self::prepared::PreparedModules;
pub(super) use self::program::{Program, Toolchain};
use super::memory::MemoryCheck;
use super::source::BlobSource;
use crate::cache::Pin;

/// A verified job that is ready to run.
#[derive(Debug)]
pub(super) struct Job {
    /// The manifest's digest.
    pub(super) digest: Digest,
    pub(super) manifest: Manifest,
    pub(super) is_confidential: bool,
    pub(super) code: Code,
    /// The blobs that every unit reads.
    pub(super) common: BTreeMap<Digest, Arc<Pin>>,
}

/// What a job runs.
#[derive(Debug)]
pub(super) enum Code {
    Module(Program),
    Image(Image),
}

impl Job {
    /// Its WebAssembly program, unless it is native.
    pub(super) fn program(&self) -> Option<&Program> {
        if let Code::Module(program) = &self.code { Some(program) } else { None }
    }
}

/// Fetches and verifies a job, checks that it fits a slot, and prepares its program.
pub(super) async fn load(
    blobs: &BlobSource,
    toolchain: &Toolchain,
    description: &JobDescription,
    (slot_memory_bytes, memory): (u64, MemoryCheck),
) -> Result<Job, JobError> {
    let digest = description.manifest;
    verify_signature(description)?;
    if description.manifest_bytes > MANIFEST_BYTES_MAX as u64 {
        return Err(JobError::ManifestBytes(description.manifest_bytes));
    }
    let bytes = blobs.obtain(digest, description.manifest_bytes).await?.read().await?;
    let manifest = convert::decode_manifest(&bytes)?;
    let version = manifest.draft().app;
    let native = match version.kind.native() {
        Some(app) => {
            let allowance = toolchain.native.clone().ok_or(Misfit::Native)?;
            allowance.check(description, app, version.memory_bytes_max)?;
            Some((allowance, app))
        }
        None => {
            check_fit(&manifest, slot_memory_bytes)?;
            memory.check(version.memory_bytes_max, total_bytes(common_artefacts(&manifest)))?;
            None
        }
    };
    blobs.cache.check_fit(common_artefacts(&manifest))?;
    let sizes: Vec<_> = common_artefacts(&manifest).map(|it| (it.digest, it.bytes)).collect();
    let is_ready = match &native {
        Some((it, _)) => it.images.get(version.module, description.is_confidential).is_some(),
        None => toolchain.prepared.contains(&version.module),
    };
    let module = (!is_ready).then_some((version.module, version.module_bytes));
    blobs.cache.check_download(sizes.iter().copied().chain(module))?;
    let pins = blobs.obtain_all(sizes.clone()).await?;
    let common: BTreeMap<_, _> = sizes.into_iter().map(|(digest, _)| digest).zip(pins).collect();
    let is_confidential = description.is_confidential;
    let code = match native {
        Some((it, app)) => Code::Image(it.load(blobs, (version, app), is_confidential).await?),
        None => Code::Module(Program::load(blobs, toolchain, &manifest, &common).await?),
    };
    Ok(Job { digest, manifest, is_confidential, code, common })
}

/// Repeats the coordinator's check of the job's requirements, since the coordinator is untrusted.
fn check_fit(manifest: &Manifest, offered_bytes: u64) -> Result<(), Misfit> {
    let Requirement { memory_bytes_max: needed_bytes, profile, .. } = manifest.requirement();
    if !PROFILES.contains(&profile) && !(PIPELINE..=NATURAL_ORDER).contains(&profile) {
        return Err(Misfit::Profile { needed: profile });
    }
    if needed_bytes > offered_bytes {
        return Err(Misfit::Memory { needed_bytes, offered_bytes });
    }
    Ok(())
}

fn verify_signature(description: &JobDescription) -> Result<(), JobError> {
    let submitter = PublicKey::from_bytes(&description.submitter)?;
    submitter
        .verify(MANIFEST_SIGNATURE, description.manifest.as_bytes(), &description.signature)
        .map_err(|BadSignature| JobError::Forged(description.manifest))
}

pub(super) fn total_bytes<'a>(blobs: impl Iterator<Item = &'a Artefact>) -> u64 {
    blobs.fold(0, |sum, blob| sum.saturating_add(blob.bytes))
}

fn common_artefacts(manifest: &Manifest) -> impl Iterator<Item = &Artefact> {
    let draft = manifest.draft();
    let sources = draft.inputs.iter().map(|Input { source, .. }| source).chain(&draft.stdin);
    sources.filter_map(|source| match source {
        Source::Fixed(artefact) => Some(artefact),
        Source::Axis(_) => None,
    })
}
