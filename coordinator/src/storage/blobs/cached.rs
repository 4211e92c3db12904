//! Blobs in a bucket, with a folder that caches verified copies.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::Write as _;
use std::path::Path;
use std::time::{Duration, Instant};
use std::{fs, io};

use manyhands_core::base::digest::Digest;
use manyhands_core::base::time::Timestamp;
use manyhands_os::disk;
use tempfile::{NamedTempFile, TempDir};

use super::backend::Backend;
use super::bucket::{CONCURRENT_REQUESTS, retry_read};
use super::cache::Cache;
use super::catalogue::Object;
use super::error::{BlobError, Result, Sink};
use super::folder::intact_size;
use super::layout::{Files, OWNER};
use super::remote::Remote;
use super::stats::{BlobStats, Sweep, Swept};
use super::{collect, listing};
use crate::config::BlobPolicy;

/// The cache of a command that runs beside the coordinator. It only needs manifests.
const SCRATCH_BYTES: u64 = 64 << 20;

/// The timeout for confirming objects. A later read detects any loss that this misses.
const CONFIRM_MAX: Duration = Duration::from_secs(8);

#[derive(Debug)]
pub(super) struct Cached {
    remote: Remote,
    files: Files,
    cache: Cache,
    /// How long an unused file stays cached, so that deleted blobs leave the cache too.
    idle_max: Duration,
    _scratch: Option<TempDir>,
}

impl Backend for Cached {
    fn files(&self) -> &Files {
        &self.files
    }

    fn name(&self, digest: &Digest) -> String {
        format!("file {digest}")
    }

    fn transfers(&self) -> usize {
        CONCURRENT_REQUESTS
    }

    fn size(&self, digest: &Digest) -> Result<Option<u64>> {
        Ok(self.remote.object(digest)?.map(|object| object.bytes))
    }

    fn mark_used(&self, digests: &[Digest]) -> Result<BTreeMap<Digest, u64>> {
        self.remote.mark_used(digests)
    }

    fn is_local(&self, digest: &Digest) -> bool {
        self.files.path(digest).is_file()
    }

    fn fetch(&self, digest: &Digest) -> Result<()> {
        let object = self.object(digest)?;
        let _download = self.cache.download(*digest);
        self.touch(*digest, object.bytes);
        if self.is_local(digest) {
            return Ok(());
        }
        let file = retry_read(|| {
            let mut file = NamedTempFile::new_in(self.files.incoming())?;
            self.remote.download(&object, &mut |bytes| Ok(file.write_all(bytes)?)).map(|()| file)
        })?;
        Ok(self.insert(file, *digest, object.bytes)?)
    }

    /// The file is also cached, since it is usually read soon.
    fn store(&self, file: NamedTempFile, digest: Digest, bytes: u64) -> Result<()> {
        self.remote.upload(digest, bytes, &File::open(file.path())?)?;
        Ok(self.insert(file, digest, bytes)?)
    }

    fn stream(&self, digest: &Digest, sink: Sink<'_>) -> Result<()> {
        self.remote.download(&self.object(digest)?, sink)
    }

    fn verify(&self, digest: &Digest) -> Result<u64> {
        if matches!(intact_size(&self.files.path(digest), digest), Err(BlobError::Damaged(_))) {
            self.evict(digest);
        }
        let object = self.object(digest)?;
        retry_read(|| self.remote.download(&object, &mut |_| Ok(()))).map(|()| object.bytes)
    }

    fn shard(&self, first: u8) -> Result<Vec<Digest>> {
        self.remote.digests(&format!("{first:02x}"))
    }

    /// Reading a bucket costs money, so the scrub only lists it, once per pass.
    fn to_scrub(&self, first: u8) -> Result<Vec<Digest>> {
        if first > 0 {
            return Ok(Vec::new());
        }
        let differences = listing::compare(&self.remote)?;
        if !differences.orphans.is_empty() {
            tracing::warn!(
                objects = differences.orphans.len(),
                "the bucket has objects that the database does not list, possibly after a restore: \
                 run `manyhands coordinator reconcile`"
            );
        }
        Ok(differences.missing.iter().map(|object| object.digest).collect())
    }

    fn stats(&self) -> Result<BlobStats> {
        self.remote.catalogue.stats()
    }

    fn sweep(&self, sweep: &Sweep<'_>) -> Result<Swept> {
        collect::sweep(&self.remote, sweep)
    }

    fn end_grace(&self, digest: &Digest) -> Result<()> {
        let catalogue = &self.remote.catalogue;
        let mark = |object: &Object| catalogue.mark(&object.name, Some(Timestamp(0))).map(drop);
        catalogue.live(&[*digest])?.iter().try_for_each(mark)
    }

    fn read_owner(&self) -> Result<Option<Vec<u8>>> {
        self.remote.bucket.get_small(OWNER)
    }

    fn write_owner(&self, record: Vec<u8>) -> Result<()> {
        self.remote.restore_marker()?;
        self.remote.bucket.put(OWNER, record)
    }

    fn inventory(&self) -> Result<BTreeSet<Digest>> {
        Ok(self.remote.digests("")?.into_iter().collect())
    }

    fn confirm(&self, digests: &[Digest]) -> Result<()> {
        let absent = |objects| listing::absent(&self.remote, objects, CONFIRM_MAX);
        // An outage is not a loss, and must not fail a caller that needs no transfer.
        let lost = absent(self.remote.catalogue.live(digests)?).and_then(absent);
        self.remote.drop_lost(&lost.unwrap_or_default())
    }

    fn expire_cache(&self) {
        self.cache.expire(self.idle_max, Instant::now(), |old| self.evict(old));
    }

    fn empty_cache(&self) {
        self.cache.expire(Duration::ZERO, Instant::now(), |old| self.evict(old));
    }

    fn remote(&self) -> Option<&Remote> {
        Some(&self.remote)
    }
}

impl Cached {
    /// Caches in `folder`, which is emptied first, except for interrupted uploads.
    pub(super) fn new(remote: Remote, folder: &Path, policy: &BlobPolicy) -> io::Result<Self> {
        let (files, cache) = (Files(folder.to_owned()), Cache::new(policy.cache_bytes_max));
        let entries = disk::entries(folder)?.into_iter();
        entries.filter(|path| *path != files.partial()).try_for_each(|path| disk::remove(&path))?;
        fs::create_dir_all(files.incoming())?;
        Ok(Self { remote, files, cache, idle_max: policy.grace, _scratch: None })
    }

    /// Caches in a small temporary folder.
    pub(super) fn scratch(remote: Remote) -> io::Result<Self> {
        let scratch = tempfile::tempdir()?;
        let (files, cache) = (Files(scratch.path().to_owned()), Cache::new(SCRATCH_BYTES));
        fs::create_dir_all(files.incoming())?;
        Ok(Self { remote, files, cache, idle_max: Duration::MAX, _scratch: Some(scratch) })
    }

    fn object(&self, digest: &Digest) -> Result<Object> {
        self.remote.object(digest)?.ok_or(BlobError::NotHeld(*digest))
    }

    fn insert(&self, file: NamedTempFile, digest: Digest, bytes: u64) -> io::Result<()> {
        let path = self.files.path(&digest);
        path.parent().map(fs::create_dir_all).transpose()?;
        self.touch(digest, bytes);
        disk::persist(file.into_temp_path(), &path)
    }

    fn touch(&self, digest: Digest, bytes: u64) {
        self.cache.touch(digest, bytes, Instant::now(), |old| self.evict(old));
    }

    fn evict(&self, digest: &Digest) {
        let paths = [self.files.outboard(digest), self.files.path(digest)];
        if let Err(error) = paths.iter().try_for_each(|path| disk::remove_file(path)) {
            tracing::warn!(%digest, %error, "cannot delete a file from the local cache");
        }
    }
}
