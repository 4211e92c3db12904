//! Writes a new blob. It is hashed as it arrives, and is durable before it gets its final name.

use std::io::{Seek as _, Write as _};

use manyhands_core::base::digest::Digest;
use manyhands_core::base::key::Key;
use tempfile::NamedTempFile;

use super::error::BlobError;
use super::partial::PartialLock;
use super::store::Blobs;
use crate::clock;

/// A blob that is being written. Dropping it unfinished deletes the partial file, unless the
/// upload can be resumed.
#[derive(Debug)]
pub struct Incoming {
    blobs: Blobs,
    file: NamedTempFile,
    hasher: blake3::Hasher,
    digest: Digest,
    size_bytes: u64,
    received: u64,
    /// Declared last, so that the file is closed first.
    lock: Option<PartialLock>,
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
        Ok(self.incoming(NamedTempFile::new_in(self.incoming_dir())?, digest, size_bytes))
    }

    /// Like [`Blobs::begin`], but continues this key's earlier upload at `offset`, and can be
    /// continued in turn.
    pub(crate) fn resume(
        &self,
        uploader: &Key,
        digest: Digest,
        size_bytes: u64,
        offset: u64,
    ) -> Result<Incoming, BlobError> {
        self.check_size(size_bytes)?;
        self.check_writable()?;
        self.check_space(size_bytes.checked_sub(offset).ok_or(BlobError::CannotResume)?)?;
        let (file, lock) = self.open_partial(uploader, &digest, offset)?;
        let incoming = self.incoming(file, digest, size_bytes);
        Ok(Incoming { received: offset, lock: Some(lock), ..incoming })
    }

    fn incoming(&self, file: NamedTempFile, digest: Digest, size_bytes: u64) -> Incoming {
        let (blobs, hasher) = (self.clone(), blake3::Hasher::new());
        Incoming { blobs, file, hasher, digest, size_bytes, received: 0, lock: None }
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
        self.append(bytes).inspect_err(|_| self.file.disable_cleanup(false))
    }

    fn append(&mut self, bytes: &[u8]) -> Result<(), BlobError> {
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
        if self.lock.is_some() {
            self.file.as_file().set_modified(clock::file_time())?;
        }
        Ok(())
    }

    /// Verifies and stores the blob. When this returns, the blob survives power loss.
    ///
    /// # Errors
    /// When the size or the digest is not as declared, or the write fails.
    pub fn finish(mut self) -> Result<(), BlobError> {
        self.verify()?;
        self.blobs.backend().store(self.file, self.digest, self.size_bytes)
    }

    /// Checks that the received bytes have the declared size and digest. Blocks.
    pub(crate) fn verify(&mut self) -> Result<(), BlobError> {
        if self.received != self.size_bytes {
            return Err(self.wrong_size());
        }
        let is_resumed = self.hasher.count() < self.received;
        if is_resumed {
            self.file.rewind()?;
            self.hasher.reset().update_reader(self.file.as_file())?;
        }
        let actual = Digest(self.hasher.finalize().into());
        if actual == self.digest {
            return Ok(());
        }
        self.file.disable_cleanup(false);
        // The earlier bytes were not synced, so a power failure may have damaged them.
        Err(if is_resumed {
            BlobError::CannotResume
        } else {
            BlobError::Mismatch { declared: self.digest, actual }
        })
    }

    /// The declared size.
    pub(crate) fn size_bytes(&self) -> u64 {
        self.size_bytes
    }

    fn wrong_size(&self) -> BlobError {
        BlobError::Size { declared: self.size_bytes, received: self.received }
    }
}
