//! Copies blobs between stores.

use manyhands_core::base::digest::Digest;

use super::bucket::retry_read;
use super::error::BlobError;
use super::store::Blobs;

impl Blobs {
    /// Copies a blob from another store, and verifies it. Returns its size.
    pub(crate) fn copy_from(&self, from: &Self, digest: &Digest) -> Result<u64, BlobError> {
        let bytes = from.size(digest)?.ok_or(BlobError::NotHeld(*digest))?;
        let result = retry_read(|| {
            let mut incoming = self.begin(*digest, bytes)?;
            from.backend().stream(digest, &mut |piece| incoming.write(piece))?;
            incoming.finish()
        });
        match result {
            Err(BlobError::Mismatch { .. } | BlobError::Size { .. }) => {
                Err(BlobError::Damaged(*digest))
            }
            other => other.map(|()| bytes),
        }
    }

    /// Stores a lost blob again, if the cache has a copy.
    pub(crate) fn restore_from_cache(&self, digest: &Digest) -> Result<(), BlobError> {
        let cache = Self::existing(&self.backend().files().0);
        if cache.contains(digest) && !self.contains(digest) {
            self.copy_from(&cache, digest)?;
        }
        Ok(())
    }

    /// The number of blobs to copy concurrently between the two stores.
    pub(crate) fn transfers_with(&self, other: &Self) -> usize {
        self.backend().transfers().max(other.backend().transfers())
    }
}
