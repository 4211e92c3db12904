//! The canonical encoding of linear memory.
//!
//! Memory is encoded as its size, followed by the maximal runs of non-zero 4 KiB blocks. The runs
//! depend only on the content, so the encoding is canonical. Untouched memory, which is the larger
//! part in many programs, is only scanned.

use std::io::{self, Read, Write};

use crate::codec::{Decoder, Encoder, malformed};

const BLOCK_BYTES: usize = 4096;
const ZEROS: [u8; BLOCK_BYTES] = [0; BLOCK_BYTES];

pub(crate) fn encode<W: Write>(encoder: &mut Encoder<W>, memory: &[u8]) -> io::Result<()> {
    encoder.length(memory.len())?;
    let mut rest = memory;
    while !rest.is_empty() {
        let zeros = count_blocks_while(rest, |block| block == ZEROS);
        let run = &rest[zeros * BLOCK_BYTES..];
        let length = count_blocks_while(run, |block| block != ZEROS);
        if length > 0 {
            encoder.length(zeros)?;
            encoder.bytes(&run[..length * BLOCK_BYTES])?;
        }
        rest = &run[length * BLOCK_BYTES..];
    }
    // An empty run ends the list.
    encoder.length(0)?;
    encoder.length(0)
}

/// Counts the leading blocks that satisfy `predicate`. A page is a whole number of blocks.
fn count_blocks_while(memory: &[u8], predicate: impl Fn(&[u8]) -> bool) -> usize {
    memory.as_chunks::<BLOCK_BYTES>().0.iter().take_while(|block| predicate(*block)).count()
}

/// Decodes the runs into a memory that already has the encoded size.
pub(crate) fn decode_runs<R: Read>(
    decoder: &mut Decoder<R>,
    mut rest: &mut [u8],
) -> io::Result<()> {
    loop {
        let skipped = decoder.length((rest.len() / BLOCK_BYTES) as u64)?;
        let (gap, after) = rest.split_at_mut(skipped * BLOCK_BYTES);
        zero_fill(gap);
        let length = decoder.length(after.len() as u64)?;
        let (run, after) = after.split_at_mut(length);
        decoder.0.read_exact(run)?;
        if length == 0 {
            zero_fill(after);
            return Ok(());
        }
        if length % BLOCK_BYTES != 0 {
            return Err(malformed("the saved memory has an incomplete block"));
        }
        rest = after;
    }
}

/// Zeroes memory without dirtying the blocks that are already zero.
fn zero_fill(memory: &mut [u8]) {
    for block in memory.as_chunks_mut::<BLOCK_BYTES>().0 {
        if *block != ZEROS {
            block.fill(0);
        }
    }
}
