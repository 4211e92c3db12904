//! Copies the globals and memory of an embedded guest, and encodes them as the canonical state.

use std::io::{self, Read, Write};

use manyhands_prepare::abi::PAGE_BYTES;
use manyhands_prepare::embedding::Layout;

use super::Instance;
use crate::checkpoint::memory;
use crate::codec::{Decoder, Encoder};
use crate::failure::{HostError, HostErrorKind};
use crate::host::Host;

/// The type of the globals that have a second word.
const V128: u8 = 5;

/// Engines allow no more globals.
const GLOBALS_MAX: u64 = 1_000_000;

#[derive(Debug, Default)]
pub(super) struct Snapshot {
    /// The type and the two words of each global.
    globals: Vec<(u8, [u64; 2])>,
    memory: Vec<u8>,
}

impl Snapshot {
    /// `None` if there is no memory for the copy.
    pub(super) fn take(instance: &impl Instance, layout: &Layout) -> Option<Self> {
        let mut memory = zeros(usize::try_from(instance.size()).ok()?)?;
        instance.read(0, &mut memory);
        let global = |(word, ty): (u32, &u8)| {
            (*ty, [instance.get(word), if *ty == V128 { instance.get(word + 1) } else { 0 }])
        };
        Some(Self { globals: (0..).step_by(2).zip(&layout.globals).map(global).collect(), memory })
    }

    /// Puts the state into a new instance.
    pub(super) fn restore(
        &self,
        instance: &impl Instance,
        layout: &Layout,
    ) -> Result<(), HostError> {
        let size = self.memory.len() as u64;
        let is_same = self.globals.iter().map(|(ty, _)| ty).eq(&layout.globals);
        if !is_same || size < instance.size() || !size.is_multiple_of(PAGE_BYTES) {
            return Err(HostError::new(HostErrorKind::Checkpoint, "it does not fit the program"));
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

    /// Writes the same bytes as `checkpoint::state` does for wasmtime.
    pub(super) fn encode<W: Write>(
        &self,
        to: &mut Encoder<W>,
        step: u64,
        host: &Host,
    ) -> io::Result<()> {
        to.u64(step)?;
        to.length(self.globals.len())?;
        for (ty, words) in &self.globals {
            to.u8(*ty)?;
            words.iter().try_for_each(|word| to.u64(*word))?;
        }
        host.encode(to)?;
        memory::encode(to, &self.memory)
    }

    /// Reads a canonical state into this and `host`, and returns its step.
    pub(super) fn decode<R: Read>(
        &mut self,
        from: &mut Decoder<R>,
        host: &mut Host,
    ) -> io::Result<u64> {
        let step = from.u64()?;
        for _ in 0..from.length(GLOBALS_MAX)? {
            self.globals.push((from.u8()?, [from.u64()?, from.u64()?]));
        }
        host.restore(from)?;
        let size = from.length(host.limits.memory_bytes)?;
        self.memory = zeros(size).ok_or(io::ErrorKind::OutOfMemory)?;
        memory::decode_runs(from, &mut self.memory)?;
        Ok(step)
    }
}

pub(super) fn out_of_memory() -> HostError {
    HostError::new(HostErrorKind::Memory, "the engine refused memory within the unit's limit")
}

fn zeros(length: usize) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    bytes.try_reserve_exact(length).ok()?;
    bytes.resize(length, 0);
    Some(bytes)
}
