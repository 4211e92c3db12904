//! Reads blobs, and verifies those that are read completely.

use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom};

use manyhands_core::base::digest::Digest;

use super::error::BlobError;
use super::store::Blobs;

/// Reads a range of a blob in chunks. The blob stays readable even if it is swept meanwhile. If the
/// range is the whole blob and it is damaged, reading the last chunk fails.
#[derive(Debug)]
pub struct BlobReader {
    file: File,
    remaining: u64,
    blobs: Blobs,
    digest: Digest,
    /// The running hash, if the range is the whole blob.
    hasher: Option<Box<blake3::Hasher>>,
}

impl Blobs {
    /// Opens `length` bytes from `offset`; a `length` of 0 means to the end.
    ///
    /// # Errors
    /// When the blob is not stored, or the range is not within it.
    pub fn read(&self, digest: &Digest, offset: u64, length: u64) -> Result<BlobReader, BlobError> {
        self.backend().fetch(digest).map_err(|error| self.note_loss(error))?;
        let mut file = File::open(self.path(digest)).map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => self.note_loss(BlobError::NotHeld(*digest)),
            _ => BlobError::from(error),
        })?;
        let size = file.metadata()?.len();
        let rest = size.checked_sub(offset).filter(|rest| length <= *rest);
        let rest = rest.ok_or(BlobError::Range { offset, length, size })?;
        let remaining = if length == 0 { rest } else { length };
        file.seek(SeekFrom::Start(offset))?;
        let hasher = (remaining == size).then(Box::default);
        Ok(BlobReader { file, remaining, blobs: self.clone(), digest: *digest, hasher })
    }

    /// Reads a whole blob of at most `bytes_max` bytes.
    ///
    /// # Errors
    /// As [`Blobs::read`], and when the blob is longer.
    pub fn get(&self, digest: &Digest, bytes_max: u64) -> Result<Vec<u8>, BlobError> {
        let mut reader = self.read(digest, 0, 0)?;
        if reader.remaining() > bytes_max {
            return Err(BlobError::TooLarge { size: reader.remaining(), max: bytes_max });
        }
        Ok(reader.next_piece(usize::MAX)?.unwrap_or_default())
    }
}

impl BlobReader {
    /// The number of unread bytes in the range.
    #[must_use]
    pub fn remaining(&self) -> u64 {
        self.remaining
    }

    /// The next piece of at most `bytes_max` bytes, `None` at the end of the range.
    ///
    /// # Errors
    /// When the blob is damaged, or the file system fails.
    pub fn next_piece(&mut self, bytes_max: usize) -> Result<Option<Vec<u8>>, BlobError> {
        let length = usize::try_from(self.remaining).unwrap_or(usize::MAX).min(bytes_max);
        let mut piece = vec![0; length];
        if let Err(error) = self.file.read_exact(&mut piece) {
            self.blobs.verify(&self.digest)?;
            return Err(error.into());
        }
        self.remaining -= length as u64;
        if let Some(hasher) = &mut self.hasher {
            hasher.update(&piece);
        }
        if let Some(hasher) = self.hasher.take_if(|_| self.remaining == 0)
            && Digest(hasher.finalize().into()) != self.digest
        {
            self.blobs.verify(&self.digest)?;
            return Err(BlobError::Damaged(self.digest));
        }
        Ok(Some(piece).filter(|piece| !piece.is_empty()))
    }
}
