//! The canonical form of linear memory.
//!
//! Memory is written as its size and the maximal runs of grains that are not all zero. Which grains
//! are zero is a fact about the state, so the form is canonical; and untouched memory, most of it in
//! many programs, costs a look.

use std::io::{self, Read, Write};

use crate::codec::{Decoder, Encoder, malformed};

const GRAIN: usize = 4096;
const ZEROS: [u8; GRAIN] = [0; GRAIN];

pub(crate) fn encode<W: Write>(to: &mut Encoder<W>, memory: &[u8]) -> io::Result<()> {
    to.length(memory.len())?;
    let mut rest = memory;
    while !rest.is_empty() {
        let zeros = grains_while(rest, |grain| grain == ZEROS);
        let run = &rest[zeros * GRAIN..];
        let length = grains_while(run, |grain| grain != ZEROS);
        if length > 0 {
            to.length(zeros)?;
            to.bytes(&run[..length * GRAIN])?;
        }
        rest = &run[length * GRAIN..];
    }
    // A run of no bytes ends the list.
    to.length(0)?;
    to.length(0)
}

/// How many grains at the beginning of `memory` satisfy `wanted`. Memory is whole pages, and a page
/// is whole grains.
fn grains_while(memory: &[u8], wanted: impl Fn(&[u8]) -> bool) -> usize {
    memory.chunks_exact(GRAIN).take_while(|grain| wanted(grain)).count()
}

/// Reads what follows the size into a memory of that size.
pub(crate) fn decode_runs<R: Read>(from: &mut Decoder<R>, mut rest: &mut [u8]) -> io::Result<()> {
    loop {
        let skipped = from.length((rest.len() / GRAIN) as u64)?;
        let (gap, after) = rest.split_at_mut(skipped * GRAIN);
        clear(gap);
        let length = from.length(after.len() as u64)?;
        let (run, after) = after.split_at_mut(length);
        from.0.read_exact(run)?;
        if length == 0 {
            clear(after);
            return Ok(());
        }
        if length % GRAIN != 0 {
            return Err(malformed("a run that is not whole grains"));
        }
        rest = after;
    }
}

/// Makes memory zero, without touching what already is.
fn clear(memory: &mut [u8]) {
    for grain in memory.chunks_exact_mut(GRAIN) {
        if grain != ZEROS {
            grain.fill(0);
        }
    }
}
