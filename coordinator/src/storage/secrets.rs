//! Stores the secrets of jobs with private inputs: as private files, or as encrypted rows in a
//! shared database.
//!
//! A secret is durable before its job is submitted, so no unit is leased without its keys. Only one
//! secret matches a manifest, so storing it is idempotent.

mod sealed;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::SystemTime;
use std::{fs, io};

use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::job::private::{InputKey, JobSecret};
use manyhands_os::disk;
use manyhands_proto::convert::{MANIFEST_BYTES_MAX, decode_manifest};

pub(crate) use self::sealed::SealedSecrets;
use super::blobs::{BlobError, Blobs};
use crate::clock;
use crate::sync::lock;

/// The size of the cache, which also remembers jobs that have no private inputs.
const CACHE_MAX: usize = 256;

/// A job's manifest and secret, if it has private inputs. Every lease needs this.
#[derive(Clone, Debug)]
pub(crate) struct JobKeys(Option<Arc<(Manifest, JobSecret)>>);

impl JobKeys {
    /// The keys of the private inputs of a unit.
    pub(crate) fn keys(&self, unit: u32) -> Vec<InputKey> {
        let Some(job) = &self.0 else { return Vec::new() };
        let (manifest, secret) = &**job;
        manifest.input_keys(secret, unit)
    }
}

/// Clones share the storage and the cache.
#[derive(Clone, Debug)]
pub(crate) struct Secrets {
    backend: Arc<Backend>,
    cache: Arc<Mutex<BTreeMap<Digest, JobKeys>>>,
}

#[derive(Debug)]
enum Backend {
    Folder(PathBuf),
    Database(Box<SealedSecrets>),
}

impl Secrets {
    /// Uses the folder `root`, and creates it if needed.
    pub(crate) fn open(root: PathBuf) -> io::Result<Self> {
        disk::private_folder(&root)?;
        Ok(Self::existing(root))
    }

    /// Uses the folder `root` without creating it.
    pub(crate) fn existing(root: PathBuf) -> Self {
        Self { backend: Backend::Folder(root).into(), cache: Arc::default() }
    }

    pub(crate) fn sealed(table: SealedSecrets) -> Self {
        Self { backend: Backend::Database(table.into()).into(), cache: Arc::default() }
    }

    /// The job's secret, if the stored one is what the manifest commits to. Blocks.
    pub(crate) fn verified(
        &self,
        manifest: &Digest,
        commitment: Digest,
    ) -> io::Result<Option<JobSecret>> {
        Ok(self.get(manifest)?.filter(|secret| secret.commitment() == commitment))
    }

    fn get(&self, manifest: &Digest) -> io::Result<Option<JobSecret>> {
        let bytes = match &*self.backend {
            Backend::Folder(root) => fs::read(root.join(manifest.to_string())).ok(),
            Backend::Database(table) => table.get(manifest)?,
        };
        Ok(bytes.and_then(|bytes| bytes.try_into().ok()).map(JobSecret))
    }

    /// Copies all secrets to `other`. Blocks.
    pub(crate) fn copy_to(&self, other: &Self) -> io::Result<()> {
        for manifest in self.manifests()? {
            self.get(&manifest)?.map(|secret| other.store(&manifest, &secret)).transpose()?;
        }
        Ok(())
    }

    fn manifests(&self) -> io::Result<Vec<Digest>> {
        match &*self.backend {
            Backend::Folder(root) => {
                let paths = disk::entries(root)?;
                Ok(paths
                    .iter()
                    .filter_map(|path| path.file_name()?.to_str()?.parse().ok())
                    .collect())
            }
            Backend::Database(table) => table.manifests(),
        }
    }

    /// Durably stores a job's secret. Blocks.
    pub(crate) fn store(&self, manifest: &Digest, secret: &JobSecret) -> io::Result<()> {
        match &*self.backend {
            Backend::Folder(root) => {
                let path = root.join(manifest.to_string());
                disk::replace(&path, &secret.0)?;
                fs::File::options().append(true).open(path)?.set_modified(clock::file_time())?;
                disk::sync_folder(root)?;
            }
            Backend::Database(table) => table.put(manifest, &secret.0)?,
        }
        lock(&self.cache).remove(manifest);
        Ok(())
    }

    pub(crate) fn cached(&self, manifest: &Digest) -> Option<JobKeys> {
        lock(&self.cache).get(manifest).cloned()
    }

    /// Loads and caches a job's keys. Blocks. A damaged secret would decrypt inputs to the same
    /// garbage on every host, so it yields no keys, and hosts report an error.
    pub(crate) fn load(&self, blobs: &Blobs, manifest: &Digest) -> Result<JobKeys, BlobError> {
        let decoded = match blobs.get(manifest, MANIFEST_BYTES_MAX as u64) {
            Err(BlobError::NotHeld(_) | BlobError::Damaged(_)) => return Ok(JobKeys(None)),
            bytes => decode_manifest(&bytes?).map_err(io::Error::other)?,
        };
        let mut keys = JobKeys(None);
        if let Some(commitment) = decoded.draft().secret {
            let Some(secret) = self.verified(manifest, commitment)? else {
                blobs.request_scan();
                return Ok(keys);
            };
            keys = JobKeys(Some(Arc::new((decoded, secret))));
        }
        let mut cache = lock(&self.cache);
        if cache.len() >= CACHE_MAX {
            cache.clear();
        }
        cache.insert(*manifest, keys.clone());
        Ok(keys)
    }

    /// Removes the secrets of unreferenced manifests. Secrets stored since `before` are retained,
    /// because their submission may be in progress. Blocks.
    pub(crate) fn sweep(
        &self,
        before: SystemTime,
        is_referenced: impl Fn(&Digest) -> bool,
    ) -> io::Result<()> {
        for manifest in self.manifests()?.into_iter().filter(|manifest| !is_referenced(manifest)) {
            let is_removed = match &*self.backend {
                Backend::Folder(root) => {
                    let path = root.join(manifest.to_string());
                    path.metadata()?.modified()? < before && fs::remove_file(path).map(|()| true)?
                }
                Backend::Database(table) => table.remove(&manifest, clock::timestamp(before))?,
            };
            if is_removed {
                lock(&self.cache).remove(&manifest);
            }
        }
        Ok(())
    }
}
