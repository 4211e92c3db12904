//! A blob on its way in: bounded, hashed as it comes, durable before it has its name.

use std::io::Write as _;

use manyhands_core::base::digest::Digest;
use tempfile::NamedTempFile;

use super::{BlobError, Blobs};

/// A blob that is being written. Dropped unfinished, it leaves nothing.
#[derive(Debug)]
pub struct Incoming {
    blobs: Blobs,
    file: NamedTempFile,
    hasher: blake3::Hasher,
    digest: Digest,
    size_bytes: u64,
    received: u64,
}

impl Incoming {
    pub(super) fn create(blobs: Blobs, digest: Digest, size_bytes: u64) -> Result<Self, BlobError> {
        let file = NamedTempFile::new_in(blobs.incoming_dir())?;
        Ok(Self { blobs, file, hasher: blake3::Hasher::new(), digest, size_bytes, received: 0 })
    }

    /// Appends bytes.
    ///
    /// # Errors
    /// When more come than were announced, or the disk refuses them.
    pub fn write(&mut self, bytes: &[u8]) -> Result<(), BlobError> {
        self.received += bytes.len() as u64;
        if self.received > self.size_bytes {
            return Err(self.wrong_size());
        }
        if (bytes.len() as u64) < self.size_bytes {
            // Other uploads may have taken the room that there was at the start.
            self.blobs.check_room(bytes.len() as u64)?;
        }
        self.hasher.update(bytes);
        self.file.write_all(bytes)?;
        Ok(())
    }

    /// Verifies the blob and gives it its name. When this returns, the blob survives power loss.
    ///
    /// # Errors
    /// When bytes are missing or have another digest, or the disk refuses them.
    pub fn finish(self) -> Result<(), BlobError> {
        if self.received != self.size_bytes {
            return Err(self.wrong_size());
        }
        let actual = Digest(self.hasher.finalize().into());
        if actual != self.digest {
            return Err(BlobError::Mismatch { declared: self.digest, actual });
        }
        self.blobs.backend().store(self.file, self.digest, self.size_bytes)
    }

    /// The announced size.
    pub(crate) fn size_bytes(&self) -> u64 {
        self.size_bytes
    }

    fn wrong_size(&self) -> BlobError {
        BlobError::Size { declared: self.size_bytes, received: self.received }
    }
}
