//! The secrets of jobs with private inputs: a small file each, for this folder's owner only.
//!
//! A secret is on disk before its job is submitted, so that no unit is ever leased without its keys. There is
//! only one that fits a manifest, so keeping it twice changes nothing.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, UNIX_EPOCH};

use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::job::private::{InputKey, JobSecret};
use manyhands_os::disk;
use manyhands_proto::convert::{MANIFEST_BYTES_MAX, decode_manifest};

use crate::blobs::{BlobError, Blobs};
use crate::clock;

/// Jobs that are remembered, with their manifests or as jobs without private inputs.
const KNOWN_MAX: usize = 256;

/// What is asked for each lease: the job's manifest and secret, if it has one.
#[derive(Clone, Debug)]
pub(crate) struct Private(Option<Arc<(Manifest, JobSecret)>>);

impl Private {
    /// The keys of the private inputs of a unit.
    pub(crate) fn keys(&self, unit: u32) -> Vec<InputKey> {
        let Some(job) = &self.0 else { return Vec::new() };
        job.0.input_keys(&job.1, unit)
    }
}

/// All secrets that this coordinator holds.
#[derive(Clone, Debug)]
pub(crate) struct Secrets {
    root: PathBuf,
    known: Arc<Mutex<BTreeMap<Digest, Private>>>,
}

impl Secrets {
    /// Those in the folder `root`, which is made if it is missing.
    ///
    /// # Errors
    /// When it cannot be made.
    pub(crate) fn open(root: PathBuf) -> io::Result<Self> {
        disk::private_folder(&root)?;
        Ok(Self::existing(root))
    }

    /// Those in the folder `root`, which is not created.
    pub(crate) fn existing(root: PathBuf) -> Self {
        Self { root, known: Arc::default() }
    }

    /// The job's secret, if its file has the one that the manifest commits to. Blocks.
    pub(crate) fn verified(&self, manifest: &Digest, commitment: Digest) -> Option<JobSecret> {
        let secret = JobSecret(fs::read(self.path(manifest)).ok()?.try_into().ok()?);
        (secret.commitment() == commitment).then_some(secret)
    }

    /// Keeps the secret of the job with that manifest; blocks until it is on disk.
    ///
    /// # Errors
    /// When it cannot be written.
    pub(crate) fn keep(&self, manifest: &Digest, secret: &JobSecret) -> io::Result<()> {
        disk::replace(&self.path(manifest), &secret.0)?;
        disk::sync_folder(&self.root)?;
        self.all_known().remove(manifest);
        Ok(())
    }

    /// The private side of a job, if it was asked about lately; reads nothing.
    pub(crate) fn known(&self, manifest: &Digest) -> Option<Private> {
        self.all_known().get(manifest).cloned()
    }

    /// The private side of a job, from the disk; blocks. A damaged secret would decrypt inputs to
    /// noise on every host alike, so then there are no keys, and hosts report an error.
    ///
    /// # Errors
    /// When the file system fails.
    pub(crate) fn learn(&self, blobs: &Blobs, manifest: &Digest) -> Result<Private, BlobError> {
        let described = match blobs.get(manifest, MANIFEST_BYTES_MAX as u64) {
            Err(BlobError::NotHeld(_) | BlobError::Damaged(_)) => return Ok(Private(None)),
            bytes => decode_manifest(&bytes?).map_err(io::Error::other)?,
        };
        let mut private = Private(None);
        if let Some(commitment) = described.draft().secret {
            let Some(secret) = self.verified(manifest, commitment) else {
                blobs.raise_suspicion();
                return Ok(private);
            };
            private = Private(Some(Arc::new((described, secret))));
        }
        let mut known = self.all_known();
        if known.len() >= KNOWN_MAX {
            known.clear();
        }
        known.insert(*manifest, private.clone());
        Ok(private)
    }

    /// Removes the secrets of jobs for which `referred` is false, unless they came within the grace: a submission may be under
    /// way. Blocks.
    ///
    /// # Errors
    /// When the folder cannot be read, or a file not be removed.
    pub(crate) fn sweep(
        &self,
        grace: Duration,
        referred: impl Fn(&Digest) -> bool,
    ) -> io::Result<()> {
        let before = clock::file_time().checked_sub(grace).unwrap_or(UNIX_EPOCH);
        for entry in fs::read_dir(&self.root)? {
            let entry = entry?;
            let manifest = entry.file_name().to_str().and_then(|name| name.parse().ok());
            let Some(manifest) = manifest.filter(|manifest| !referred(manifest)) else { continue };
            if entry.metadata()?.modified()? < before {
                fs::remove_file(entry.path())?;
                self.all_known().remove(&manifest);
            }
        }
        Ok(())
    }

    fn path(&self, manifest: &Digest) -> PathBuf {
        self.root.join(manifest.to_string())
    }

    fn all_known(&self) -> MutexGuard<'_, BTreeMap<Digest, Private>> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
