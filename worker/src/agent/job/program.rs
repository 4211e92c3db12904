//! Makes a job's program ready to run: prepares it, compiles it if it is large, and warms it up.
//!
//! A program that *warms up* runs its initialisation once, and units start from the resulting
//! memory *image*.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::{Input, Manifest, Source};
use manyhands_sandbox::eviction::IMAGE_EXTENSION;
use manyhands_sandbox::warm_image_id;

use super::error::JobError;
use super::image::NativeAllowance;
use super::prepared::{Prepared, PreparedModules, prepare};
use crate::agent::compiler::{CompilerHandle, Module, WarmUp};
use crate::agent::source::BlobSource;
use crate::cache::Pin;
use crate::slots::InputFile;

/// The compiler and caches for loading programs.
#[derive(Clone, Debug)]
pub(in crate::agent) struct Toolchain {
    pub(in crate::agent) compiler: CompilerHandle,
    /// Holds prepared modules and memory images.
    pub(in crate::agent) folder: PathBuf,
    pub(in crate::agent) prepared: PreparedModules,
    pub(in crate::agent) native: Option<Arc<NativeAllowance>>,
}

/// A module that slots can run.
#[derive(Debug)]
pub(in crate::agent) struct Program {
    /// The digest of the original module.
    original: Digest,
    prepared: Prepared,
    /// The prepared module.
    pub(in crate::agent) module: Pin,
    /// The path of the memory image, if the program warms up.
    pub(in crate::agent) image: Option<PathBuf>,
}

impl Program {
    /// Records the prepared module for later jobs.
    pub(in crate::agent) fn record_in(&self, modules: &mut PreparedModules) {
        modules.insert(self.original, self.prepared);
    }

    /// The digests with which the names of its files in `modules/` start.
    pub(in crate::agent) fn file_ids(&self) -> Vec<Digest> {
        let image = self.image.as_ref().and_then(|it| it.file_stem()?.to_str()?.parse().ok());
        [self.original, self.prepared.digest].into_iter().chain(image).collect()
    }

    /// Loads a job's program. `common` holds the blobs that every unit reads.
    pub(super) async fn load(
        blobs: &BlobSource,
        toolchain: &Toolchain,
        manifest: &Manifest,
        common: &BTreeMap<Digest, Arc<Pin>>,
    ) -> Result<Self, JobError> {
        let app = manifest.draft().app;
        let (prepared, module) =
            prepare(blobs, &toolchain.prepared, &toolchain.folder, &app).await?;
        let image = prepared.warms.then(|| {
            let name = image_name(manifest, &prepared.digest);
            toolchain.folder.join(format!("{name}.{IMAGE_EXTENSION}"))
        });
        let warm_up = image.clone().map(|image| WarmUp {
            inputs: common_inputs(manifest, common),
            memory_bytes: app.memory_bytes_max,
            image,
        });
        let job = manifest.draft().name.clone();
        let (path, digest, bytes) = (module.path(), prepared.digest.0, module.bytes());
        let memory_bytes = manifest.requirement().memory_bytes_max;
        let request = Module { job, path, digest, bytes, memory_bytes, warm_up };
        toolchain.compiler.compile(request).await?;
        Ok(Self { original: app.module, prepared, module, image })
    }
}

/// Identifies a memory image. Jobs with the same module, memory limit and common inputs share it.
fn image_name(manifest: &Manifest, module: &Digest) -> Digest {
    let inputs = manifest.draft().inputs.iter().filter_map(|input| match &input.source {
        Source::Fixed(artefact) => Some((input.path.as_str(), artefact.digest.as_bytes())),
        Source::Axis(_) => None,
    });
    Digest(warm_image_id(module.as_bytes(), manifest.draft().app.memory_bytes_max, inputs))
}

/// The input files common to all units. Private inputs are excluded, because data derived from them
/// must never be written to disk.
fn common_inputs(manifest: &Manifest, common: &BTreeMap<Digest, Arc<Pin>>) -> Vec<InputFile> {
    let file = |input: &Input| {
        let Source::Fixed(artefact) = &input.source else { return None };
        let pin = common.get(&artefact.digest).filter(|_| artefact.salt.is_none())?;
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
