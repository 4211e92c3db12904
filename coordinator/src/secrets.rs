//! The secrets of jobs with private inputs: a small file each, for this folder's owner only, or an
//! encrypted row in a shared database.
//!
//! A secret is on disk before its job is submitted, so that no unit is ever leased without its keys. There is
//! only one that fits a manifest, so keeping it twice changes nothing.

mod sealed;

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::SystemTime;

use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::job::private::{InputKey, JobSecret};
use manyhands_os::disk;
use manyhands_proto::convert::{MANIFEST_BYTES_MAX, decode_manifest};

pub(crate) use self::sealed::SealedSecrets;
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
    place: Arc<Place>,
    known: Arc<Mutex<BTreeMap<Digest, Private>>>,
}

#[derive(Debug)]
enum Place {
    Folder(PathBuf),
    Database(Box<SealedSecrets>),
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
        Self { place: Place::Folder(root).into(), known: Arc::default() }
    }

    /// Those in a shared database.
    pub(crate) fn sealed(table: SealedSecrets) -> Self {
        Self { place: Place::Database(table.into()).into(), known: Arc::default() }
    }

    /// The job's secret, if the stored one is what the manifest commits to. Blocks.
    ///
    /// # Errors
    /// If the database cannot be asked.
    pub(crate) fn verified(
        &self,
        manifest: &Digest,
        commitment: Digest,
    ) -> io::Result<Option<JobSecret>> {
        Ok(self.get(manifest)?.filter(|secret| secret.commitment() == commitment))
    }

    fn get(&self, manifest: &Digest) -> io::Result<Option<JobSecret>> {
        let bytes = match &*self.place {
            Place::Folder(root) => fs::read(root.join(manifest.to_string())).ok(),
            Place::Database(table) => table.get(manifest)?,
        };
        Ok(bytes.and_then(|bytes| bytes.try_into().ok()).map(JobSecret))
    }

    /// Stores all secrets in another place too. Blocks.
    pub(crate) fn copy_to(&self, other: &Self) -> io::Result<()> {
        for manifest in self.manifests()? {
            self.get(&manifest)?.map(|secret| other.keep(&manifest, &secret)).transpose()?;
        }
        Ok(())
    }

    fn manifests(&self) -> io::Result<Vec<Digest>> {
        match &*self.place {
            Place::Folder(root) => {
                let paths = disk::entries(root)?;
                Ok(paths.iter().filter_map(|it| it.file_name()?.to_str()?.parse().ok()).collect())
            }
            Place::Database(table) => table.manifests(),
        }
    }

    /// Keeps the secret of the job with that manifest; blocks until it is on disk.
    ///
    /// # Errors
    /// When it cannot be written.
    pub(crate) fn keep(&self, manifest: &Digest, secret: &JobSecret) -> io::Result<()> {
        match &*self.place {
            Place::Folder(root) => {
                disk::replace(&root.join(manifest.to_string()), &secret.0)?;
                disk::sync_folder(root)?;
            }
            Place::Database(table) => table.put(manifest, &secret.0)?,
        }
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
            let Some(secret) = self.verified(manifest, commitment)? else {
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

    /// Removes the secrets of jobs for which `referred` is false, unless they came since `before`:
    /// a submission may be under way. Blocks.
    ///
    /// # Errors
    /// When the folder cannot be read, or a file not be removed.
    pub(crate) fn sweep(
        &self,
        before: SystemTime,
        referred: impl Fn(&Digest) -> bool,
    ) -> io::Result<()> {
        for manifest in self.manifests()?.into_iter().filter(|manifest| !referred(manifest)) {
            let is_removed = match &*self.place {
                Place::Folder(root) => {
                    let path = root.join(manifest.to_string());
                    path.metadata()?.modified()? < before && fs::remove_file(path).map(|()| true)?
                }
                Place::Database(table) => table.remove(&manifest, clock::timestamp(before))?,
            };
            if is_removed {
                self.all_known().remove(&manifest);
            }
        }
        Ok(())
    }

    fn all_known(&self) -> MutexGuard<'_, BTreeMap<Digest, Private>> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
