//! Encodes and restores a wasmtime guest's canonical state: step, globals, host state and memory.

use std::io::{self, Read, Write};
use std::path::Path;

use manyhands_prepare::abi::PAGE_BYTES;
use wasmtime::{Global, Val};

use super::instance::GuestInstance;
use crate::checkpoint::{CheckpointError, Checkpointed, Identity, file, frame, memory};
use crate::codec::{Decoder, Encoder, malformed};

/// The type tags of globals.
const I32: u8 = 1;
const I64: u8 = 2;
const F32: u8 = 3;
const F64: u8 = 4;
const V128: u8 = 5;

impl GuestInstance<'_> {
    pub(super) fn write_checkpoint(
        &mut self,
        folder: &Path,
        identity: &Identity,
        step: u64,
    ) -> Result<Checkpointed, CheckpointError> {
        file::write(folder, identity, step, |encoder| self.encode(encoder, step))
    }

    /// Returns `None` if the state cannot be encoded, which preparation rules out.
    pub(super) fn state_hash(&mut self, step: u64) -> Option<[u8; 32]> {
        frame::hash(|encoder| self.encode(encoder, step))
    }

    pub(super) fn encode<W: Write>(
        &mut self,
        encoder: &mut Encoder<W>,
        step: u64,
    ) -> io::Result<()> {
        encoder.u64(step)?;
        self.encode_globals(encoder)?;
        self.store.data().host.encode(encoder)?;
        memory::encode(encoder, self.memory.data(&self.store))
    }

    /// Restores a state into a new instance, and returns its step count. After an error, the guest
    /// must not be called.
    pub(super) fn restore<R: Read>(&mut self, decoder: &mut Decoder<R>) -> io::Result<u64> {
        let step = decoder.u64()?;
        self.restore_globals(decoder)?;
        self.store.data_mut().host.restore(decoder)?;
        let size = decoder.length(self.store.data().host.limits.memory_bytes)?;
        memory::decode_runs(decoder, self.grow_memory_to(size)?)?;
        Ok(step)
    }

    pub(super) fn encode_globals<W: Write>(&mut self, encoder: &mut Encoder<W>) -> io::Result<()> {
        encoder.length(self.program.globals.len())?;
        for name in &self.program.globals {
            encode_value(encoder, &self.global(name)?.get(&mut self.store))?;
        }
        Ok(())
    }

    pub(super) fn restore_globals<R: Read>(&mut self, decoder: &mut Decoder<R>) -> io::Result<()> {
        let names = &self.program.globals;
        if decoder.length(names.len() as u64)? != names.len() {
            return Err(malformed("wrong number of saved variables"));
        }
        for name in names {
            let value = decode_value(decoder)?;
            let result = self.global(name)?.set(&mut self.store, value);
            result.map_err(|_wrong_type| malformed("a saved variable has the wrong type"))?;
        }
        Ok(())
    }

    fn global(&mut self, name: &str) -> io::Result<Global> {
        let global = self.instance.get_global(&mut self.store, name);
        global.ok_or_else(|| malformed("a saved variable does not exist in the program"))
    }

    /// Grows the memory to `size` bytes, and returns all of it.
    pub(super) fn grow_memory_to(&mut self, size: usize) -> io::Result<&mut [u8]> {
        let growth = size.checked_sub(self.memory.data_size(&self.store));
        let growth =
            growth.ok_or_else(|| malformed("the saved memory is below its initial size"))?;
        let result = self.memory.grow(&mut self.store, growth as u64 / PAGE_BYTES);
        result.map_err(|_refused| malformed("cannot allocate the saved memory"))?;
        let memory = self.memory.data_mut(&mut self.store);
        if memory.len() == size {
            Ok(memory)
        } else {
            Err(malformed("the saved memory is incomplete"))
        }
    }
}

fn encode_value<W: Write>(encoder: &mut Encoder<W>, value: &Val) -> io::Result<()> {
    let (tag, bits) = match value {
        Val::I32(bits) => (I32, u128::from(bits.cast_unsigned())),
        Val::I64(bits) => (I64, u128::from(bits.cast_unsigned())),
        Val::F32(bits) => (F32, u128::from(*bits)),
        Val::F64(bits) => (F64, u128::from(*bits)),
        Val::V128(bits) => (V128, bits.as_u128()),
        _ => return Err(malformed("global holds a reference")),
    };
    encoder.u8(tag)?;
    encoder.0.write_all(&bits.to_le_bytes())
}

fn decode_value<R: Read>(decoder: &mut Decoder<R>) -> io::Result<Val> {
    let tag = decoder.u8()?;
    let bits = u128::from_le_bytes(decoder.array()?);
    let bits32 =
        u32::try_from(bits).map_err(|_too_wide| malformed("a saved value is out of range"));
    let bits64 =
        u64::try_from(bits).map_err(|_too_wide| malformed("a saved value is out of range"));
    Ok(match tag {
        I32 => Val::I32(bits32?.cast_signed()),
        I64 => Val::I64(bits64?.cast_signed()),
        F32 => Val::F32(bits32?),
        F64 => Val::F64(bits64?),
        V128 => Val::V128(bits.into()),
        _ => return Err(malformed("a saved variable has an unknown type")),
    })
}
