//! Writes a new blob. It is hashed as it arrives, and is durable before it gets its final name.

use std::io::Write as _;

use manyhands_core::base::digest::Digest;
use tempfile::NamedTempFile;

use super::error::BlobError;
use super::store::Blobs;

/// A blob that is being written. Dropping it unfinished deletes the partial file.
#[derive(Debug)]
pub struct Incoming {
    blobs: Blobs,
    file: NamedTempFile,
    hasher: blake3::Hasher,
    digest: Digest,
    size_bytes: u64,
    received: u64,
}

impl Blobs {
    /// Starts writing a blob of exactly `size_bytes`.
    ///
    /// # Errors
    /// When the size is above the limit, or the store cannot be written.
    pub fn begin(&self, digest: Digest, size_bytes: u64) -> Result<Incoming, BlobError> {
        self.check_size(size_bytes)?;
        self.check_writable()?;
        self.check_space(size_bytes)?;
        let (blobs, file) = (self.clone(), NamedTempFile::new_in(self.incoming_dir())?);
        Ok(Incoming { blobs, file, hasher: blake3::Hasher::new(), digest, size_bytes, received: 0 })
    }

    /// Stores a byte slice and returns its digest.
    ///
    /// # Errors
    /// As [`Blobs::begin`] and [`Incoming::finish`].
    pub fn put(&self, bytes: &[u8]) -> Result<Digest, BlobError> {
        let digest = Digest::of(bytes);
        if !self.keep(&digest)? {
            let mut incoming = self.begin(digest, bytes.len() as u64)?;
            incoming.write(bytes)?;
            incoming.finish()?;
        }
        Ok(digest)
    }
}

impl Incoming {
    /// Appends bytes.
    ///
    /// # Errors
    /// When the declared size is exceeded, or the write fails.
    pub fn write(&mut self, bytes: &[u8]) -> Result<(), BlobError> {
        self.received += bytes.len() as u64;
        if self.received > self.size_bytes {
            return Err(self.wrong_size());
        }
        if (bytes.len() as u64) < self.size_bytes {
            // Other uploads may have used the space that was free at the start.
            self.blobs.check_space(bytes.len() as u64)?;
        }
        self.hasher.update(bytes);
        self.file.write_all(bytes)?;
        Ok(())
    }

    /// Verifies and stores the blob. When this returns, the blob survives power loss.
    ///
    /// # Errors
    /// When the size or the digest is not as declared, or the write fails.
    pub fn finish(self) -> Result<(), BlobError> {
        self.verify()?;
        self.blobs.backend().store(self.file, self.digest, self.size_bytes)
    }

    /// Checks that the received bytes have the declared size and digest.
    pub(crate) fn verify(&self) -> Result<(), BlobError> {
        if self.received != self.size_bytes {
            return Err(self.wrong_size());
        }
        let actual = Digest(self.hasher.finalize().into());
        if actual != self.digest {
            return Err(BlobError::Mismatch { declared: self.digest, actual });
        }
        Ok(())
    }

    /// The declared size.
    pub(crate) fn size_bytes(&self) -> u64 {
        self.size_bytes
    }

    fn wrong_size(&self) -> BlobError {
        BlobError::Size { declared: self.size_bytes, received: self.received }
    }
}
