//! Verifies stored blobs, and moves damaged ones aside.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::PoisonError;

use manyhands_core::base::digest::Digest;
use manyhands_os::disk;

use super::bucket::repeating;
use super::{BlobError, Blobs, outboard};

/// What reading a bad sector returns on Unix.
const EIO: i32 = 5;

impl Blobs {
    /// Hashes a blob and returns its size. A damaged one is quarantined, and is then not held.
    ///
    /// # Errors
    /// [`BlobError::Damaged`], [`BlobError::NotHeld`], or the file system's.
    pub(crate) fn verify(&self, digest: &Digest) -> Result<u64, BlobError> {
        let path = self.path(digest);
        if self.remote().is_some() {
            if matches!(intact_size(&path, digest), Ok(None)) {
                self.evict(digest);
            }
            return repeating(|| self.download(digest, &mut |_| Ok(())));
        }
        if let Some(bytes) = intact_size(&path, digest)? {
            return Ok(bytes);
        }
        let _alone = self.shared.quarantining.lock().unwrap_or_else(PoisonError::into_inner);
        // Another reader may have quarantined it meanwhile, and a good copy may have come.
        if let Some(bytes) = intact_size(&path, digest)? {
            return Ok(bytes);
        }
        fs::create_dir_all(self.quarantine_dir())?;
        fs::rename(&path, self.quarantine_dir().join(digest.to_string()))?;
        disk::remove_file(&outboard(&path))?;
        tracing::error!(file = %path.display(), "a damaged blob was moved to quarantine");
        self.raise_suspicion();
        Err(BlobError::Damaged(*digest))
    }

    pub(super) fn clear_quarantine(
        &self,
        is_unneeded: impl Fn(&Digest) -> bool,
    ) -> Result<(), BlobError> {
        for path in disk::entries(&self.quarantine_dir())? {
            let digest = path.file_name().and_then(|name| name.to_str()?.parse().ok());
            if digest.is_some_and(|digest| is_unneeded(&digest)) {
                disk::remove_file(&path)?;
            }
        }
        Ok(())
    }

    fn quarantine_dir(&self) -> PathBuf {
        self.shared.root.join("quarantine")
    }
}

/// The size of the file, if it has this digest.
fn intact_size(path: &Path, digest: &Digest) -> Result<Option<u64>, BlobError> {
    let mut hasher = blake3::Hasher::new();
    match File::open(path).and_then(|file| hasher.update_reader(file).map(drop)) {
        Ok(()) => Ok((Digest(hasher.finalize().into()) == *digest).then(|| hasher.count())),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Err(BlobError::NotHeld(*digest)),
        Err(error) if cfg!(unix) && error.raw_os_error() == Some(EIO) => Ok(None),
        Err(error) => Err(error.into()),
    }
}
