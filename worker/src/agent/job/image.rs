//! Makes a native job's image ready, if the machine's owner allows the job.

use std::sync::Arc;

use manyhands_core::base::key::Key;
use manyhands_core::internal::{NativeApp, NativeOffer};
use manyhands_core::job::manifest::AppVersion;
use manyhands_core::job::requirement::Misfit;
use manyhands_core::worker::protocol::JobDescription;

use super::error::JobError;
use crate::agent::source::BlobSource;
use crate::cache::blocking;
use crate::slots::native::{ImageStore, UnpackedImage};

/// What the owner allows native jobs of one project.
#[derive(Debug)]
pub(crate) struct NativeAllowance {
    pub(crate) offer: NativeOffer,
    pub(crate) scratch_bytes: u64,
    pub(crate) images: ImageStore,
}

/// A native job's program.
#[derive(Debug)]
pub(in crate::agent) struct Image {
    pub(in crate::agent) app: NativeApp,
    pub(in crate::agent) unpacked: Arc<UnpackedImage>,
    pub(in crate::agent) scratch_bytes: u64,
}

impl NativeAllowance {
    /// Checks a job whose signature is verified. The coordinator names the key that has signed it,
    /// so only the owner's list says whether that key is trusted.
    pub(super) fn check(
        &self,
        job: &JobDescription,
        app: NativeApp,
        bytes: u64,
    ) -> Result<(), Misfit> {
        let signer = job.submitter[..].try_into().map(Key).or(Err(Misfit::Signer))?;
        self.offer.accepts(&signer).and_then(|()| self.offer.fits(app, bytes))
    }

    /// Downloads and unpacks the image, unless it is unpacked.
    pub(super) async fn load(
        self: Arc<Self>,
        blobs: &BlobSource,
        (version, app): (AppVersion, NativeApp),
        is_confidential: bool,
    ) -> Result<Image, JobError> {
        let scratch_bytes = self.scratch_bytes;
        if let Some(unpacked) = self.images.get(version.module, is_confidential) {
            return Ok(Image { app, unpacked, scratch_bytes });
        }
        blobs.cache.check_size(version.module_bytes)?;
        let blob = blobs.obtain(version.module, version.module_bytes).await?;
        let unpack = move || self.images.add(&blob.path(), version.module, is_confidential);
        Ok(Image { app, unpacked: blocking(unpack).await?, scratch_bytes })
    }
}
