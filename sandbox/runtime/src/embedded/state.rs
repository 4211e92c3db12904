//! Snapshots the globals and memory of an embedded guest, and encodes them as the canonical state.

use std::io::{self, Read, Write};

use manyhands_prepare::abi::PAGE_BYTES;
use manyhands_prepare::embedding::Layout;

use crate::checkpoint::memory;
use crate::codec::{Decoder, Encoder};
use crate::failure::{HostError, HostErrorKind};
use crate::host::HostState;
use crate::wasi::memory::ForeignMemory;

/// The type tag of `v128` globals, the only ones that use their second word.
const V128: u8 = 5;

/// The limit that engines place on the number of globals.
const GLOBALS_MAX: u64 = 1_000_000;

/// An instance of an embedded module. Its globals are accessed as numbered 64-bit words.
pub trait Instance: ForeignMemory {
    /// Reads a word by calling the export `manyhands:get`.
    fn get(&self, word: u32) -> u64;
    /// Writes a word by calling the export `manyhands:set`.
    fn set(&self, word: u32, value: u64);
    /// Grows the memory by `pages`, if the engine allows it.
    fn grow(&self, pages: u32);
}

#[derive(Debug, Default)]
pub(super) struct Snapshot {
    /// The type tag and the two 64-bit words of each global.
    globals: Vec<(u8, [u64; 2])>,
    memory: Vec<u8>,
}

impl Snapshot {
    /// Returns `None` if the copy cannot be allocated.
    pub(super) fn take(instance: &impl Instance, layout: &Layout) -> Option<Self> {
        let mut memory = try_alloc_zeroed(usize::try_from(instance.size()).ok()?)?;
        instance.read(0, &mut memory);
        let global = |(word, ty): (u32, &u8)| {
            (*ty, [instance.get(word), if *ty == V128 { instance.get(word + 1) } else { 0 }])
        };
        Some(Self { globals: (0..).step_by(2).zip(&layout.globals).map(global).collect(), memory })
    }

    /// Restores the snapshot into a new instance.
    pub(super) fn restore(
        &self,
        instance: &impl Instance,
        layout: &Layout,
    ) -> Result<(), HostError> {
        let size = self.memory.len() as u64;
        let types_match = self.globals.iter().map(|(ty, _)| ty).eq(&layout.globals);
        if !types_match || size < instance.size() || !size.is_multiple_of(PAGE_BYTES) {
            return Err(HostError::new(
                HostErrorKind::Checkpoint,
                "the checkpoint does not match the program",
            ));
        }
        instance.grow(u32::try_from((size - instance.size()) / PAGE_BYTES).unwrap_or(u32::MAX));
        if instance.size() != size {
            return Err(out_of_memory());
        }
        instance.write(0, &self.memory);
        for (word, (ty, [low, high])) in (0..).step_by(2).zip(&self.globals) {
            instance.set(word, *low);
            if *ty == V128 {
                instance.set(word + 1, *high);
            }
        }
        Ok(())
    }

    /// Writes the same bytes as `native::state` does for wasmtime.
    pub(super) fn encode<W: Write>(
        &self,
        encoder: &mut Encoder<W>,
        step: u64,
        host: &HostState,
    ) -> io::Result<()> {
        encoder.u64(step)?;
        encoder.length(self.globals.len())?;
        for (ty, words) in &self.globals {
            encoder.u8(*ty)?;
            words.iter().try_for_each(|word| encoder.u64(*word))?;
        }
        host.encode(encoder)?;
        memory::encode(encoder, &self.memory)
    }

    /// Decodes a canonical state into `self` and `host`, and returns its step count.
    pub(super) fn decode<R: Read>(
        &mut self,
        decoder: &mut Decoder<R>,
        host: &mut HostState,
    ) -> io::Result<u64> {
        let step = decoder.u64()?;
        for _ in 0..decoder.length(GLOBALS_MAX)? {
            self.globals.push((decoder.u8()?, [decoder.u64()?, decoder.u64()?]));
        }
        host.restore(decoder)?;
        let size = decoder.length(host.limits.memory_bytes)?;
        self.memory = try_alloc_zeroed(size).ok_or(io::ErrorKind::OutOfMemory)?;
        memory::decode_runs(decoder, &mut self.memory)?;
        Ok(step)
    }
}

pub(super) fn out_of_memory() -> HostError {
    HostError::new(HostErrorKind::Memory, "the browser cannot provide the memory for this unit")
}

fn try_alloc_zeroed(length: usize) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    bytes.try_reserve_exact(length).ok()?;
    bytes.resize(length, 0);
    Some(bytes)
}
