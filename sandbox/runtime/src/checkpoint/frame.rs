//! Hashes and compresses the state of a checkpoint, and verifies it on reading.

use std::io::{self, BufReader, Read, Seek, Write};

use super::format::{self, HEADER_BYTES, Header};
use super::{CheckpointError, Identity};
use crate::codec::{Decoder, Encoder};

/// The fastest level: checkpoints are rarely read, and the guest needs the CPU.
const ZSTD_LEVEL: i32 = 1;

pub(crate) type StateWriter<'a> = Encoder<&'a mut dyn Write>;
pub(crate) type StateReader<'a> = Decoder<&'a mut dyn Read>;

/// Writes a checkpoint of the state that `encode` produces.
pub(crate) fn write(
    file: &mut (impl Write + Seek),
    identity: &Identity,
    step: u64,
    encode: impl FnOnce(&mut StateWriter<'_>) -> io::Result<()>,
) -> io::Result<Header> {
    file.write_all(&[0; HEADER_BYTES])?;
    let mut stream = Hashing::new(zstd::stream::write::Encoder::new(&mut *file, ZSTD_LEVEL)?);
    encode(&mut Encoder(&mut stream as &mut dyn Write))?;
    let (zstd, state_hash, state_bytes) = stream.finish();
    zstd.finish()?;
    let header = Header { identity: *identity, step, state_bytes, state_hash };
    format::write_header(file, &header)?;
    Ok(header)
}

/// Hashes the state that `encode` produces. Returns `None` if the state cannot be encoded.
pub(crate) fn hash(
    encode: impl FnOnce(&mut StateWriter<'_>) -> io::Result<()>,
) -> Option<[u8; 32]> {
    let mut stream = Hashing::new(io::sink());
    encode(&mut Encoder(&mut stream as &mut dyn Write)).ok()?;
    Some(stream.finish().1)
}

/// Passes the state of a checkpoint to `decode`, which returns its step count, and then verifies
/// the hash. After an error, the decoded state must be discarded.
pub(crate) fn read(
    mut file: impl Read,
    identity: &Identity,
    decode: impl FnOnce(&mut StateReader<'_>) -> io::Result<u64>,
) -> Result<u64, CheckpointError> {
    let header = format::read_header(&mut file)?;
    header.check(identity)?;
    let corrupt = |error: io::Error| CheckpointError::Damaged { what: error.to_string() };
    let zstd = zstd::stream::read::Decoder::new(BufReader::new(file)).map_err(corrupt)?;
    // Never read beyond the length that the header declares.
    let mut stream = Hashing::new(zstd.take(header.state_bytes));
    let step = decode(&mut Decoder(&mut stream)).map_err(corrupt)?;
    let (mut rest, state_hash, state_bytes) = stream.finish();
    rest.set_limit(1);
    let has_trailing_bytes = rest.read(&mut [0]).map_err(corrupt)? != 0;
    if has_trailing_bytes || state_bytes != header.state_bytes || step != header.step {
        return Err(CheckpointError::Damaged { what: "its header and data disagree".to_owned() });
    }
    if state_hash != header.state_hash {
        return Err(CheckpointError::Damaged { what: "its checksum is wrong".to_owned() });
    }
    Ok(step)
}

/// A reader or writer that hashes and counts the bytes that pass through it.
struct Hashing<T> {
    inner: T,
    hasher: blake3::Hasher,
    count: u64,
}

impl<T> Hashing<T> {
    fn new(inner: T) -> Self {
        Self { inner, hasher: blake3::Hasher::new(), count: 0 }
    }

    fn finish(self) -> (T, [u8; 32], u64) {
        (self.inner, self.hasher.finalize().into(), self.count)
    }
}

impl<W: Write> Write for Hashing<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let count = self.inner.write(bytes)?;
        self.hasher.update(&bytes[..count]);
        self.count += count as u64;
        Ok(count)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.inner.flush()
    }
}

impl<R: Read> Read for Hashing<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.inner.read(buffer)?;
        self.hasher.update(&buffer[..count]);
        self.count += count as u64;
        Ok(count)
    }
}
