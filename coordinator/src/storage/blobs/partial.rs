//! Uploads that can be resumed. Each has a file of its own, which survives a restart.
//!
//! The name depends on the uploader, so nobody can read or spoil another's bytes.

use std::fs::{self, File};
use std::io::{self, Seek as _, SeekFrom};
use std::path::PathBuf;
use std::time::SystemTime;

use manyhands_core::base::digest::Digest;
use manyhands_core::base::key::Key;
use manyhands_os::disk;
use tempfile::{NamedTempFile, TempPath};

use super::error::{BlobError, Result};
use super::store::Blobs;
use crate::sync::lock;

/// The exclusive right to write one file.
#[derive(Debug)]
pub(super) struct PartialLock {
    blobs: Blobs,
    path: PathBuf,
}

impl Drop for PartialLock {
    fn drop(&mut self) {
        lock(&self.blobs.inner.active_uploads).remove(&self.path);
    }
}

impl Blobs {
    /// The number of bytes of a blob that earlier uploads by this key have delivered.
    pub(crate) fn received(&self, uploader: &Key, digest: &Digest) -> u64 {
        fs::metadata(self.partial_path(uploader, digest)).map_or(0, |file| file.len())
    }

    /// Opens an upload's file at `offset`. Dropping the file does not remove it.
    pub(super) fn open_partial(
        &self,
        uploader: &Key,
        digest: &Digest,
        offset: u64,
    ) -> Result<(NamedTempFile, PartialLock)> {
        let path = self.partial_path(uploader, digest);
        let guard = self.lock_partial(path.clone()).ok_or(BlobError::CannotResume)?;
        if self.received(uploader, digest) < offset {
            return Err(BlobError::CannotResume);
        }
        fs::create_dir_all(self.backend().files().partial())?;
        let mut options = File::options();
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        let mut file = options.read(true).write(true).create(true).truncate(false).open(&path)?;
        file.set_len(offset)?;
        file.seek(SeekFrom::Start(offset))?;
        let mut file = NamedTempFile::from_parts(file, TempPath::try_from_path(path)?);
        file.disable_cleanup(true);
        Ok((file, guard))
    }

    /// Removes the interrupted uploads that have not grown since `before`.
    pub(super) fn sweep_partials(&self, before: SystemTime) -> io::Result<()> {
        for path in disk::entries(&self.backend().files().partial())? {
            if let Some(guard) = self.lock_partial(path)
                && fs::metadata(&guard.path)
                    .and_then(|it| it.modified())
                    .is_ok_and(|at| at < before)
            {
                disk::remove_file(&guard.path)?;
            }
        }
        Ok(())
    }

    fn lock_partial(&self, path: PathBuf) -> Option<PartialLock> {
        let is_free = lock(&self.inner.active_uploads).insert(path.clone());
        is_free.then(|| PartialLock { blobs: self.clone(), path })
    }

    fn partial_path(&self, uploader: &Key, digest: &Digest) -> PathBuf {
        let name = Digest::of(&[uploader.0, digest.0].concat());
        self.backend().files().partial().join(name.to_string())
    }
}
