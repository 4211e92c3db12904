//! Hashes and compresses a canonical state behind its header, and verifies it when it is read.

use std::io::{self, BufReader, Read, Seek, Write};

use super::format::{self, HEADER_BYTES, Header};
use super::{CheckpointError, Identity};
use crate::codec::{Decoder, Encoder};

/// The fastest level: a checkpoint is read seldom, and the processor is wanted for the guest.
const ZSTD_LEVEL: i32 = 1;

/// Where a state goes, to be hashed and compressed.
pub(crate) type StateWriter<'a> = Encoder<&'a mut dyn Write>;

/// Writes a checkpoint of the state that `encode` produces.
pub(crate) fn write(
    file: &mut (impl Write + Seek),
    identity: &Identity,
    step: u64,
    encode: impl FnOnce(&mut StateWriter<'_>) -> io::Result<()>,
) -> io::Result<Header> {
    file.write_all(&[0; HEADER_BYTES])?;
    let mut hashed = Hashed::new(zstd::stream::write::Encoder::new(&mut *file, ZSTD_LEVEL)?);
    encode(&mut Encoder(&mut hashed as &mut dyn Write))?;
    let (zstd, state_hash, state_bytes) = hashed.finish();
    zstd.finish()?;
    let header = Header { identity: *identity, step, state_bytes, state_hash };
    format::write_header(file, &header)?;
    Ok(header)
}

/// The hash of the state that `encode` produces.
pub(crate) fn hash(
    encode: impl FnOnce(&mut StateWriter<'_>) -> io::Result<()>,
) -> Option<[u8; 32]> {
    let mut hashed = Hashed::new(io::sink());
    encode(&mut Encoder(&mut hashed as &mut dyn Write)).ok()?;
    Some(hashed.finish().1)
}

/// Passes the state of a checkpoint to `decode`, which returns its step.
pub(crate) fn read(
    mut file: impl Read,
    identity: &Identity,
    decode: impl FnOnce(&mut Decoder<&mut dyn Read>) -> io::Result<u64>,
) -> Result<u64, CheckpointError> {
    let header = format::read_header(&mut file)?;
    header.check(identity)?;
    let damaged = |error: io::Error| CheckpointError::Damaged { what: error.to_string() };
    let zstd = zstd::stream::read::Decoder::new(BufReader::new(file)).map_err(damaged)?;
    // No state is longer than its header says, and none is read further than that.
    let mut hashed = Hashed::new(zstd.take(header.state_bytes));
    let step = decode(&mut Decoder(&mut hashed)).map_err(damaged)?;
    let (mut rest, state_hash, state_bytes) = hashed.finish();
    rest.set_limit(1);
    let is_longer = rest.read(&mut [0]).map_err(damaged)? != 0;
    if is_longer || state_bytes != header.state_bytes || step != header.step {
        return Err(CheckpointError::Damaged { what: "header and state disagree".to_owned() });
    }
    if state_hash != header.state_hash {
        return Err(CheckpointError::Damaged { what: "the state hash differs".to_owned() });
    }
    Ok(step)
}

/// Passes bytes on, and hashes and counts them.
struct Hashed<T> {
    inner: T,
    hasher: blake3::Hasher,
    count: u64,
}

impl<T> Hashed<T> {
    fn new(inner: T) -> Self {
        Self { inner, hasher: blake3::Hasher::new(), count: 0 }
    }

    fn finish(self) -> (T, [u8; 32], u64) {
        (self.inner, self.hasher.finalize().into(), self.count)
    }
}

impl<W: Write> Write for Hashed<W> {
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

impl<R: Read> Read for Hashed<R> {
    fn read(&mut self, to: &mut [u8]) -> io::Result<usize> {
        let count = self.inner.read(to)?;
        self.hasher.update(&to[..count]);
        self.count += count as u64;
        Ok(count)
    }
}
