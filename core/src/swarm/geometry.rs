//! How a blob is divided: a *piece* is the unit of request, a *group* the unit of verification.

use std::ops::Range;

/// The smallest range of a blob that can be verified against its digest.
pub const GROUP_BYTES: u64 = 16 * 1_024;
/// Smallest piece.
pub const PIECE_BYTES_MIN: u64 = 64 * 1_024;
/// Largest piece.
pub const PIECE_BYTES_MAX: u64 = 1_024 * 1_024;
/// Target number of pieces, subject to the limits on piece size.
const PIECES_TARGET: u64 = 256;
/// Maximum pieces per blob.
pub const PIECES_MAX: u32 = 65_536;
/// Largest blob that a swarm can transfer.
pub const BLOB_BYTES_MAX: u64 = PIECES_MAX as u64 * PIECE_BYTES_MAX;

/// A blob's division into pieces. It depends only on the size, so all hosts agree on it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Geometry {
    size_bytes: u64,
}

/// The blob is empty or too large for a swarm.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("workers can share files of 1 to {BLOB_BYTES_MAX} bytes, but this one has {size_bytes}")]
pub struct GeometryError {
    /// The blob's size.
    pub size_bytes: u64,
}

impl Geometry {
    /// The geometry of a blob of `size_bytes`.
    ///
    /// # Errors
    /// If the blob is empty, or larger than [`BLOB_BYTES_MAX`].
    pub fn new(size_bytes: u64) -> Result<Self, GeometryError> {
        let is_valid = (1..=BLOB_BYTES_MAX).contains(&size_bytes);
        if is_valid { Ok(Self { size_bytes }) } else { Err(GeometryError { size_bytes }) }
    }

    /// The blob's size.
    #[must_use]
    pub fn size_bytes(self) -> u64 {
        self.size_bytes
    }

    /// The size of each piece but the last: the largest power of two that makes at least 256
    /// pieces, within [`PIECE_BYTES_MIN`] and [`PIECE_BYTES_MAX`].
    #[must_use]
    pub fn piece_bytes(self) -> u64 {
        let target_bytes = (self.size_bytes / PIECES_TARGET).max(1);
        (1 << target_bytes.ilog2()).clamp(PIECE_BYTES_MIN, PIECE_BYTES_MAX)
    }

    /// The number of pieces, from 1 to [`PIECES_MAX`].
    #[must_use]
    pub fn pieces(self) -> u32 {
        let pieces = self.size_bytes.div_ceil(self.piece_bytes());
        u32::try_from(pieces).unwrap_or(PIECES_MAX)
    }

    /// A piece's byte range; `None` if the index is out of range.
    #[must_use]
    pub fn range(self, piece: u32) -> Option<Range<u64>> {
        let begin = u64::from(piece) * self.piece_bytes();
        let end = (begin + self.piece_bytes()).min(self.size_bytes);
        (piece < self.pieces()).then_some(begin..end)
    }

    /// The size of a piece; 0 if there is no such piece.
    #[must_use]
    pub fn bytes_of(self, piece: u32) -> u64 {
        self.range(piece).map_or(0, |range| range.end - range.start)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1_024 * 1_024;

    #[test]
    fn blobs_have_about_256_pieces() {
        let check = |size_bytes: u64, piece_bytes: u64, pieces: u32| {
            let geometry = Geometry::new(size_bytes).unwrap();
            assert_eq!((geometry.piece_bytes(), geometry.pieces()), (piece_bytes, pieces));
            let last = geometry.range(pieces - 1).unwrap();
            assert_eq!(last.end, size_bytes);
            assert_eq!(geometry.range(pieces), None);
            let sum: u64 = (0..pieces).map(|piece| geometry.bytes_of(piece)).sum();
            assert_eq!(sum, size_bytes);
        };
        check(1, PIECE_BYTES_MIN, 1);
        check(MIB, PIECE_BYTES_MIN, 16);
        check(MIB + 1, PIECE_BYTES_MIN, 17);
        check(64 * MIB, MIB / 4, 256);
        check(64 * MIB - 1, MIB / 8, 512);
        check(4_096 * MIB, MIB, 4_096);
        check(BLOB_BYTES_MAX, PIECE_BYTES_MAX, PIECES_MAX);
    }

    #[test]
    fn empty_and_oversized_blobs_are_rejected() {
        for size_bytes in [0, BLOB_BYTES_MAX + 1, u64::MAX] {
            assert_eq!(Geometry::new(size_bytes), Err(GeometryError { size_bytes }));
        }
    }
}
