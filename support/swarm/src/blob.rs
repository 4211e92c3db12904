//! Stores a blob piece by piece, verifying each piece against the blob's digest.
//!
//! A second file holds the blob's Bao *outboard*: the BLAKE3 tree's hashes down to groups of 16
//! KiB, 0.4 % of the blob's size. With it, a piece can be sent with a proof, and verified by
//! itself.

use std::fs::{self, File, OpenOptions};
use std::io;
use std::path::Path;

use bao_tree::io::outboard::PreOrderOutboard;
use bao_tree::io::sync::{CreateOutboard, decode_ranges, encode_ranges_validated};
use bao_tree::io::{DecodeError, EncodeError, round_up_to_chunks};
use bao_tree::{BaoTree, BlockSize, ByteRanges, ChunkRanges};
use manyhands_core::base::digest::Digest;
use manyhands_core::swarm::{GROUP_BYTES, Geometry, GeometryError, Pieces};
use manyhands_os::advice;

/// Groups of 16 KiB: 16 of BLAKE3's chunks.
const BLOCK: BlockSize = BlockSize::from_chunk_log(4);
const _: () = assert!(BLOCK.bytes() as u64 == GROUP_BYTES, "block and group size must match");

/// Size of one hash pair in a proof.
const PAIR_BYTES: u64 = 64;

/// An upper bound on the hash pairs between the root and a group.
const PATH_PAIRS_MAX: u64 = 64;

/// An error from reading or storing a blob.
#[derive(Debug, thiserror::Error)]
pub enum BlobError {
    /// The blob is empty or too large.
    #[error(transparent)]
    Geometry(#[from] GeometryError),
    /// The piece index is out of range.
    #[error("part {0} of a shared file was requested, but the file has no such part")]
    Unknown(u32),
    /// A piece does not match the digest.
    #[error("part {piece} of the shared file {digest} is corrupt")]
    Corrupt {
        /// The blob's digest.
        digest: Digest,
        /// The piece's index.
        piece: u32,
    },
    /// The file has a different digest.
    #[error("a shared file is corrupt: its checksum is {found} instead of {expected}")]
    Other {
        /// The expected digest.
        expected: Digest,
        /// The file's actual digest.
        found: Digest,
    },
    /// An I/O error.
    #[error("cannot read or write a shared file: {}", advice::describe(.0))]
    Io(#[from] io::Error),
}

/// A complete or partially downloaded blob on disk.
#[derive(Debug)]
pub struct Blob {
    digest: Digest,
    geometry: Geometry,
    data: File,
    outboard: File,
    held: Pieces,
}

impl Blob {
    /// Opens a complete blob. Reuses an existing outboard, or hashes the blob to build one.
    ///
    /// # Errors
    /// [`BlobError::Other`] if hashing gives a different digest, or an I/O or size error.
    pub fn complete(data: &Path, outboard: &Path, digest: Digest) -> Result<Self, BlobError> {
        let data = File::open(data)?;
        let geometry = Geometry::new(data.metadata()?.len())?;
        let held = Pieces::all(geometry.pieces());
        let blob = Self { digest, geometry, data, outboard: open(outboard)?, held };
        // Checking one piece is enough here, because every piece is verified when it is sent.
        if blob.is_valid(0) { Ok(blob) } else { blob.build_outboard(outboard) }
    }

    /// Hashes the blob to build its outboard, which appears atomically at `path`.
    fn build_outboard(self, path: &Path) -> Result<Self, BlobError> {
        let Self { digest, geometry, data, held, .. } = self;
        let temporary = path.with_extension("unfinished");
        let outboard = open(&temporary)?;
        outboard.set_len(0)?;
        let mut tree = PreOrderOutboard {
            root: blake3::Hash::from_bytes([0; 32]),
            tree: BaoTree::new(geometry.size_bytes(), BLOCK),
            data: outboard.try_clone()?,
        };
        tree.init_from(io::BufReader::with_capacity(1 << 20, &data))?;
        let actual = Digest(*tree.root.as_bytes());
        if actual != digest {
            fs::remove_file(&temporary)?;
            return Err(BlobError::Other { expected: digest, found: actual }); // wrong digest
        }
        fs::rename(&temporary, path)?;
        Ok(Self { digest, geometry, data, outboard, held })
    }

    /// Opens a blob for downloading. Pieces from an earlier attempt are kept if they pass
    /// verification.
    pub fn partial(
        data: &Path,
        outboard: &Path,
        digest: Digest,
        size_bytes: u64,
    ) -> Result<Self, BlobError> {
        let geometry = Geometry::new(size_bytes)?;
        let (data, outboard) = (open(data)?, open(outboard)?);
        let is_new = data.metadata()?.len() == 0;
        data.set_len(size_bytes)?;
        outboard.set_len(BaoTree::new(size_bytes, BLOCK).outboard_size())?;
        let held = Pieces::none(geometry.pieces());
        let mut blob = Self { digest, geometry, data, outboard, held };
        if !is_new {
            for piece in 0..geometry.pieces() {
                if blob.is_valid(piece) {
                    blob.held.insert(piece);
                }
            }
        }
        Ok(blob)
    }

    /// The blob's digest.
    #[must_use]
    pub fn digest(&self) -> Digest {
        self.digest
    }

    /// The blob's size and its division into pieces.
    #[must_use]
    pub fn geometry(&self) -> Geometry {
        self.geometry
    }

    /// The valid pieces that were on disk when the blob was opened.
    #[must_use]
    pub fn held(&self) -> &Pieces {
        &self.held
    }

    /// Encodes a piece with its proof. The piece is verified first, so that local disk corruption
    /// does not get this host banned.
    ///
    /// # Errors
    /// If the piece is corrupt or missing.
    pub fn encode(&self, piece: u32) -> Result<Vec<u8>, BlobError> {
        let ranges = self.ranges(piece)?;
        let mut encoded = Vec::with_capacity(self.encoded_bytes_max(piece));
        encode_ranges_validated(&self.data, self.tree(&self.outboard), &ranges, &mut encoded)
            .map_err(|error| self.encode_error(piece, error))?;
        Ok(encoded)
    }

    /// Verifies an encoded piece and writes it to disk.
    ///
    /// # Errors
    /// [`BlobError::Corrupt`] if verification fails. Unverified data is never written.
    pub fn store(&self, piece: u32, encoded: &[u8]) -> Result<(), BlobError> {
        let ranges = self.ranges(piece)?;
        let mut remaining = encoded;
        let corrupt = BlobError::Corrupt { digest: self.digest, piece };
        // The decoder needs owned handles to write to.
        let data = self.data.try_clone()?;
        let mut tree = self.tree(self.outboard.try_clone()?);
        match decode_ranges(&mut remaining, &ranges, data, &mut tree) {
            Ok(()) if remaining.is_empty() => Ok(()),
            Err(DecodeError::Io(error)) => Err(error.into()),
            // The encoding is too long, truncated or corrupt.
            Ok(()) | Err(_) => Err(corrupt),
        }
    }

    /// An upper bound on the size of a piece with its proof.
    #[must_use]
    pub fn encoded_bytes_max(&self, piece: u32) -> usize {
        let bytes = self.geometry.bytes_of(piece);
        let pairs = bytes.div_ceil(GROUP_BYTES) + PATH_PAIRS_MAX;
        usize::try_from(bytes + pairs * PAIR_BYTES).unwrap_or(usize::MAX)
    }

    /// Syncs the stored pieces to disk.
    pub fn sync(&self) -> io::Result<()> {
        self.data.sync_data()
    }

    fn is_valid(&self, piece: u32) -> bool {
        let Ok(ranges) = self.ranges(piece) else { return false };
        encode_ranges_validated(&self.data, self.tree(&self.outboard), &ranges, io::sink()).is_ok()
    }

    fn ranges(&self, piece: u32) -> Result<ChunkRanges, BlobError> {
        let range = self.geometry.range(piece).ok_or(BlobError::Unknown(piece))?;
        Ok(round_up_to_chunks(&ByteRanges::from(range)))
    }

    fn tree<F>(&self, outboard: F) -> PreOrderOutboard<F> {
        PreOrderOutboard {
            root: blake3::Hash::from_bytes(self.digest.0),
            tree: BaoTree::new(self.geometry.size_bytes(), BLOCK),
            data: outboard,
        }
    }

    fn encode_error(&self, piece: u32, error: EncodeError) -> BlobError {
        match error {
            EncodeError::Io(error) => error.into(),
            _ => BlobError::Corrupt { digest: self.digest, piece },
        }
    }
}

fn open(path: &Path) -> io::Result<File> {
    OpenOptions::new().read(true).write(true).create(true).truncate(false).open(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Five pieces, of which the last is short.
    const SIZE: usize = 4 * 65_536 + 1_000;

    struct Fixture(tempfile::TempDir);

    impl Fixture {
        fn new() -> Self {
            let fixture = Self(tempfile::tempdir().unwrap());
            fs::write(fixture.path("complete"), content()).unwrap();
            fixture
        }

        fn path(&self, name: &str) -> std::path::PathBuf {
            self.0.path().join(name)
        }

        fn complete(&self) -> Blob {
            Blob::complete(&self.path("complete"), &self.path("complete.bao"), digest()).unwrap()
        }

        fn partial(&self) -> Blob {
            let (data, outboard) = (self.path("partial"), self.path("partial.bao"));
            Blob::partial(&data, &outboard, digest(), SIZE as u64).unwrap()
        }
    }

    fn content() -> Vec<u8> {
        (0..SIZE).map(|index| u8::try_from(index * index % 251).unwrap()).collect()
    }

    fn digest() -> Digest {
        Digest::of(&content())
    }

    #[test]
    fn pieces_can_be_stored_in_any_order() {
        let fixture = Fixture::new();
        let (complete, partial) = (fixture.complete(), fixture.partial());
        for piece in [4, 0, 3, 1, 2] {
            let encoded = complete.encode(piece).unwrap();
            assert!(encoded.len() <= partial.encoded_bytes_max(piece));
            partial.store(piece, &encoded).unwrap();
        }
        assert_eq!(fs::read(fixture.path("partial")).unwrap(), content());
        assert_eq!(partial.encode(2).unwrap(), complete.encode(2).unwrap());
    }

    #[test]
    fn flipped_bit_is_detected_and_not_stored() {
        let fixture = Fixture::new();
        let (complete, partial) = (fixture.complete(), fixture.partial());
        let encoded = complete.encode(1).unwrap();
        for index in (0..encoded.len()).step_by(7_919) {
            let mut corrupted = encoded.clone();
            corrupted[index] ^= 1;
            let error = partial.store(1, &corrupted).unwrap_err();
            assert!(matches!(error, BlobError::Corrupt { piece: 1, .. }), "byte {index}: {error}");
            assert!(partial.encode(1).is_err());
        }
    }

    #[test]
    fn truncated_oversized_or_wrong_piece_is_rejected() {
        let fixture = Fixture::new();
        let (complete, partial) = (fixture.complete(), fixture.partial());
        let encoded = complete.encode(1).unwrap();
        let longer = [&encoded, [0].as_slice()].concat();
        let other = complete.encode(2).unwrap();
        for corrupted in [&encoded[..encoded.len() - 1], &longer, &other, &[]] {
            let error = partial.store(1, corrupted).unwrap_err();
            assert!(matches!(error, BlobError::Corrupt { .. }), "{error}");
        }
        assert!(matches!(complete.encode(5), Err(BlobError::Unknown(5))));
    }

    #[test]
    fn reopening_keeps_only_valid_pieces() {
        let fixture = Fixture::new();
        let complete = fixture.complete();
        let partial = fixture.partial();
        assert!(partial.held().is_empty());
        for piece in [0, 2, 4] {
            partial.store(piece, &complete.encode(piece).unwrap()).unwrap();
        }
        let damaged = OpenOptions::new().write(true).open(fixture.path("partial")).unwrap();
        std::os::unix::fs::FileExt::write_all_at(&damaged, b"damage", 2 * 65_536 + 5).unwrap();
        assert_eq!(fixture.partial().held().iter().collect::<Vec<_>>(), [0, 4]);
    }

    #[test]
    fn existing_outboard_is_reused_and_corrupt_one_is_rebuilt() {
        let fixture = Fixture::new();
        drop(fixture.complete());
        let mtime = |path: &str| fs::metadata(fixture.path(path)).unwrap().modified().unwrap();
        let before = mtime("complete.bao");
        drop(fixture.complete());
        assert_eq!(mtime("complete.bao"), before, "the outboard was rewritten");
        fs::write(fixture.path("complete.bao"), [0; 64]).unwrap();
        fixture.complete().encode(4).unwrap();
    }

    #[test]
    fn file_with_wrong_digest_is_rejected() {
        let fixture = Fixture::new();
        let other = Digest::of(b"something else");
        let result = Blob::complete(&fixture.path("complete"), &fixture.path("bao"), other);
        assert!(matches!(result, Err(BlobError::Other { .. })));
    }
}
