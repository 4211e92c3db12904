//! A range of a blob on its way out.

use std::fs::File;
use std::io::{Read as _, Seek as _, SeekFrom};

use manyhands_core::base::digest::Digest;

use super::{BlobError, Blobs};

/// Reads a range of one blob piece by piece. The blob stays readable to its end even if it is
/// swept meanwhile. Reading a whole blob that is damaged fails instead of giving the last piece.
#[derive(Debug)]
pub struct BlobReader {
    file: File,
    remaining: u64,
    blobs: Blobs,
    digest: Digest,
    /// Of the bytes so far, if the range is the whole blob.
    hasher: Option<Box<blake3::Hasher>>,
}

impl BlobReader {
    pub(super) fn open(
        blobs: Blobs,
        digest: Digest,
        mut file: File,
        offset: u64,
        length: u64,
    ) -> Result<Self, BlobError> {
        let size = file.metadata()?.len();
        let outside = BlobError::Range { offset, length, size };
        let Some(rest) = size.checked_sub(offset).filter(|rest| length <= *rest) else {
            return Err(outside);
        };
        let remaining = if length == 0 { rest } else { length };
        file.seek(SeekFrom::Start(offset))?;
        let hasher = (remaining == size).then(Box::default);
        Ok(Self { file, remaining, blobs, digest, hasher })
    }

    /// Bytes of the range not read yet.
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

    /// All that remains, at once.
    pub(super) fn read_to_end(&mut self) -> Result<Vec<u8>, BlobError> {
        Ok(self.next_piece(usize::MAX)?.unwrap_or_default())
    }
}
