//! Deterministic random bytes, derived from the unit's seed.

use std::io::{self, Read, Write};

use crate::codec::{Decoder, Encoder};

/// BLAKE3's extendable output, keyed with the seed. The only state is the stream position, which
/// takes 8 bytes in a checkpoint.
#[derive(Debug)]
pub(crate) struct Random {
    seed: [u8; 32],
    position: u64,
}

impl Random {
    pub(crate) const fn new(seed: [u8; 32]) -> Self {
        Self { seed, position: 0 }
    }

    pub(crate) fn fill(&mut self, bytes: &mut [u8]) {
        let mut stream = blake3::Hasher::new_keyed(&self.seed).finalize_xof();
        stream.set_position(self.position);
        stream.fill(bytes);
        self.position = self.position.wrapping_add(bytes.len() as u64);
    }

    pub(crate) const fn is_unused(&self) -> bool {
        self.position == 0
    }

    pub(crate) fn encode<W: Write>(&self, encoder: &mut Encoder<W>) -> io::Result<()> {
        encoder.u64(self.position)
    }

    pub(crate) fn restore<R: Read>(&mut self, decoder: &mut Decoder<R>) -> io::Result<()> {
        self.position = decoder.u64()?;
        Ok(())
    }
}
