//! Primitives of the canonical state encoding: little-endian integers and length-prefixed bytes.

use std::io::{self, Read, Write};

pub(crate) struct Encoder<W>(pub(crate) W);

impl<W: Write> Encoder<W> {
    pub(crate) fn u8(&mut self, value: u8) -> io::Result<()> {
        self.0.write_all(&[value])
    }

    pub(crate) fn u32(&mut self, value: u32) -> io::Result<()> {
        self.0.write_all(&value.to_le_bytes())
    }

    pub(crate) fn u64(&mut self, value: u64) -> io::Result<()> {
        self.0.write_all(&value.to_le_bytes())
    }

    pub(crate) fn length(&mut self, length: usize) -> io::Result<()> {
        self.u64(length as u64)
    }

    pub(crate) fn bytes(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.length(bytes.len())?;
        self.0.write_all(bytes)
    }
}

/// Decodes untrusted input. Every length is checked against a limit before it is used.
pub(crate) struct Decoder<R>(pub(crate) R);

impl<R: Read> Decoder<R> {
    pub(crate) fn array<const N: usize>(&mut self) -> io::Result<[u8; N]> {
        let mut bytes = [0; N];
        self.0.read_exact(&mut bytes)?;
        Ok(bytes)
    }

    pub(crate) fn u8(&mut self) -> io::Result<u8> {
        Ok(self.array::<1>()?[0])
    }

    pub(crate) fn flag(&mut self) -> io::Result<bool> {
        match self.u8()? {
            0 => Ok(false),
            1 => Ok(true),
            _ => Err(malformed("invalid boolean")),
        }
    }

    pub(crate) fn u32(&mut self) -> io::Result<u32> {
        self.array().map(u32::from_le_bytes)
    }

    pub(crate) fn u64(&mut self) -> io::Result<u64> {
        self.array().map(u64::from_le_bytes)
    }

    pub(crate) fn length(&mut self, max: u64) -> io::Result<usize> {
        let length = self.u64()?;
        match usize::try_from(length) {
            Ok(value) if length <= max => Ok(value),
            _ => Err(malformed("a saved value is too long")),
        }
    }

    /// Reads up to `max` bytes. The buffer grows with the data, not with the declared length.
    pub(crate) fn bytes(&mut self, max: u64) -> io::Result<Vec<u8>> {
        let length = self.length(max)?;
        let mut bytes = Vec::new();
        self.0.by_ref().take(length as u64).read_to_end(&mut bytes)?;
        if bytes.len() < length {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        Ok(bytes)
    }

    pub(crate) fn string(&mut self, max: u64) -> io::Result<String> {
        String::from_utf8(self.bytes(max)?)
            .map_err(|_not_utf8| malformed("a saved name is not valid UTF-8"))
    }
}

pub(crate) fn malformed(message: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, message)
}
