//! The program of a job in the form that slots run: prepared, compiled if that takes long, and warm if it warms up.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::{Input, Manifest, Source};

use super::JobError;
use super::prepared::{Prepared, PreparedModules, prepare};
use crate::agent::inputs::BlobSource;
use crate::agent::slots::{Module, ToCompiler, Warming};
use crate::cache::Pin;
use crate::sandbox::eviction::IMAGE_EXTENSION;
use crate::sandbox::identify;
use crate::slots::InputFile;

/// What makes programs ready on this machine.
#[derive(Clone, Debug)]
pub(in crate::agent) struct Toolchain {
    pub(in crate::agent) compiler: ToCompiler,
    /// Where what becomes of programs is kept: other forms, and the memory of those that warm up.
    pub(in crate::agent) folder: PathBuf,
    pub(in crate::agent) prepared: PreparedModules,
}

/// A module that slots can run.
#[derive(Debug)]
pub(in crate::agent) struct Program {
    /// The module as the manifest names it.
    pub(super) given: Digest,
    pub(super) prepared: Prepared,
    /// What slots compile.
    pub(in crate::agent) module: Pin,
    /// Where its memory is, if it warms up.
    pub(in crate::agent) image: Option<PathBuf>,
}

impl Program {
    /// Brings the program of a job to where slots can run it; `fixed` has the blobs that all units read.
    ///
    /// # Errors
    /// [`JobError`].
    pub(super) async fn ready(
        blobs: &BlobSource,
        toolchain: &Toolchain,
        manifest: &Manifest,
        fixed: &BTreeMap<Digest, Arc<Pin>>,
    ) -> Result<Self, JobError> {
        let app = manifest.draft().app;
        let (prepared, module) = prepare(blobs, toolchain, &app).await?;
        let image = prepared.warms.then(|| {
            let name = image_name(manifest, &prepared.digest);
            toolchain.folder.join(format!("{name}.{IMAGE_EXTENSION}"))
        });
        let warming = image.clone().map(|image| Warming {
            inputs: common_inputs(manifest, fixed),
            memory_bytes: app.memory_bytes_max,
            image,
        });
        let job = manifest.draft().name.clone();
        let (path, digest, bytes) = (module.path(), prepared.digest.0, module.bytes());
        toolchain.compiler.compile(Module { job, path, digest, bytes, warming }).await?;
        Ok(Self { given: app.module, prepared, module, image })
    }
}

/// Names the memory of the program once it has warmed up: one for all jobs in which it finds the same.
fn image_name(manifest: &Manifest, module: &Digest) -> Digest {
    let inputs = manifest.draft().inputs.iter().filter_map(|input| match &input.source {
        Source::Fixed(artefact) => Some((input.path.as_str(), artefact.digest.as_bytes())),
        Source::Axis(_) => None,
    });
    Digest(identify(module.as_bytes(), manifest.draft().app.memory_bytes_max, inputs))
}

/// The files that all units find. Private ones are left out: what follows from them is never written down.
fn common_inputs(manifest: &Manifest, fixed: &BTreeMap<Digest, Arc<Pin>>) -> Vec<InputFile> {
    let file = |input: &Input| {
        let Source::Fixed(artefact) = &input.source else { return None };
        let pin = fixed.get(&artefact.digest).filter(|_| artefact.salt.is_none())?;
        Some(InputFile {
            guest_path: input.path.clone(),
            host_path: pin.path(),
            digest: pin.digest().0,
            key: None,
            is_common: true,
        })
    };
    manifest.draft().inputs.iter().filter_map(file).collect()
}
