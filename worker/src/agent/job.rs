//! A job as a worker knows it: fetched, and believed only where the submitter's signature and the
//! digests say so. A coordinator that was broken into cannot pass other code off under a scientist's key.

mod prepared;
mod program;

use std::collections::BTreeMap;
use std::sync::Arc;

use manyhands_core::base::digest::Digest;
use manyhands_core::base::limits::MODULE_BYTES_MAX;
use manyhands_core::job::manifest::{Artefact, Input, Manifest, Source};
use manyhands_core::job::requirement::{Kind, Misfit, Requirement};
use manyhands_core::worker::protocol::JobDescription;
use manyhands_prepare::{PROFILES, Refusal};
use manyhands_proto::convert::{self, MANIFEST_BYTES_MAX, MANIFEST_SIGNATURE, WireError};
use manyhands_proto::identity::{BadSignature, KeyError, PublicKey};

pub(super) use self::prepared::PreparedModules;
use self::program::Program;
pub(super) use self::program::Toolchain;
use super::inputs::BlobSource;
use crate::cache::{CacheError, DownloadError, Pin};
use crate::sandbox::HostError;

/// A job that can be computed here.
#[derive(Debug)]
pub(super) struct Job {
    /// Its name everywhere.
    pub(super) digest: Digest,
    /// What it is.
    pub(super) manifest: Manifest,
    pub(super) program: Program,
    /// Blobs that all of its units read.
    pub(super) fixed: BTreeMap<Digest, Arc<Pin>>,
}

/// Why a job cannot be computed here.
#[derive(Debug, thiserror::Error)]
pub(super) enum JobError {
    /// A blob of it did not come.
    #[error(transparent)]
    Blob(#[from] DownloadError),
    /// The prepared module cannot be kept.
    #[error(transparent)]
    Cache(#[from] CacheError),
    /// The lease's description of it is wrong.
    #[error("the coordinator described the job wrongly: {0}")]
    Described(#[from] WireError),
    /// The submitter's key is none.
    #[error("the coordinator described the job wrongly: submitter: {0}")]
    Submitter(#[from] KeyError),
    /// The manifest is larger than any.
    #[error("a manifest of {0} bytes: at most {MANIFEST_BYTES_MAX} are taken")]
    ManifestBytes(u64),
    /// The signature is not the submitter's.
    #[error("the manifest {0} is not signed by its submitter: it is not run")]
    Forged(Digest),
    /// It needs more than this host offers.
    #[error("the unit does not fit this host: {0}")]
    Misfit(#[from] Misfit),
    /// The module cannot be compiled on this machine.
    #[error("the module cannot be compiled here: {0}")]
    Compile(#[from] HostError),
    /// The module is larger than any.
    #[error("a module of {0} bytes: at most {MODULE_BYTES_MAX} are taken")]
    ModuleBytes(u64),
    /// The module is not fit for the sandbox.
    #[error("the module is refused: {0}")]
    Module(#[from] Refusal),
    /// The module has what the job's profile does not allow.
    #[error("the module is refused: it needs profile {needed}, and the manifest says {said}")]
    Profile {
        /// As in the manifest.
        said: u32,
        /// What the module needs.
        needed: u32,
    },
    /// The module is of the other kind.
    #[error("the module is refused: the manifest says {said}, the module is a {found}")]
    Kind {
        /// As in the manifest.
        said: Kind,
        /// As in the module.
        found: manyhands_prepare::Kind,
    },
}

/// Fetches and verifies what `leased` names, for slots of `slot_memory_bytes`, and makes its program ready.
///
/// # Errors
/// [`JobError`].
pub(super) async fn load(
    blobs: &BlobSource,
    toolchain: &Toolchain,
    leased: &JobDescription,
    slot_memory_bytes: u64,
) -> Result<Job, JobError> {
    let digest = leased.manifest;
    verify(leased)?;
    if leased.manifest_bytes > MANIFEST_BYTES_MAX as u64 {
        return Err(JobError::ManifestBytes(leased.manifest_bytes));
    }
    let bytes = blobs.obtain(digest, leased.manifest_bytes).await?.read().await?;
    let manifest = convert::decode_manifest(&bytes)?;
    check_fit(&manifest, slot_memory_bytes)?;
    blobs.cache().check_fit(fixed_artefacts(&manifest))?;
    let wanted: Vec<_> = fixed_artefacts(&manifest).map(|it| (it.digest, it.bytes)).collect();
    let pins = blobs.obtain_all(wanted.clone()).await?;
    let fixed: BTreeMap<_, _> = wanted.into_iter().map(|(digest, _)| digest).zip(pins).collect();
    let program = Program::ready(blobs, toolchain, &manifest, &fixed).await?;
    Ok(Job { digest, manifest, program, fixed })
}

/// The coordinator knows what this host offers; it is not believed.
fn check_fit(manifest: &Manifest, offered_bytes: u64) -> Result<(), Misfit> {
    let Requirement { memory_bytes_max: needed_bytes, profile, .. } = manifest.requirement();
    if !PROFILES.contains(&profile) {
        return Err(Misfit::Profile { needed: profile });
    }
    if needed_bytes > offered_bytes {
        return Err(Misfit::Memory { needed_bytes, offered_bytes });
    }
    Ok(())
}

fn verify(leased: &JobDescription) -> Result<(), JobError> {
    let submitter = PublicKey::from_bytes(&leased.submitter)?;
    submitter
        .verify(MANIFEST_SIGNATURE, leased.manifest.as_bytes(), &leased.signature)
        .map_err(|BadSignature| JobError::Forged(leased.manifest))
}

fn fixed_artefacts(manifest: &Manifest) -> impl Iterator<Item = &Artefact> {
    let draft = manifest.draft();
    let sources = draft.inputs.iter().map(|Input { source, .. }| source).chain(&draft.stdin);
    sources.filter_map(|source| match source {
        Source::Fixed(artefact) => Some(artefact),
        Source::Axis(_) => None,
    })
}
