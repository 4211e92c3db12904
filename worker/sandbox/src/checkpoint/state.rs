//! The canonical state: step, globals, host, memory.

use std::io::{self, Read, Write};

use manyhands_prepare::abi::PAGE_BYTES;
use wasmtime::{Global, Val};

use super::memory;
use crate::codec::{Decoder, Encoder, malformed};
use crate::instance::Running;
use crate::program::Program;

const I32: u8 = 1;
const I64: u8 = 2;
const F32: u8 = 3;
const F64: u8 = 4;
const V128: u8 = 5;

pub(super) fn encode<W: Write>(
    to: &mut Encoder<W>,
    program: &Program,
    running: &mut Running,
    step: u64,
) -> io::Result<()> {
    to.u64(step)?;
    encode_globals(to, program, running)?;
    running.store.data().host.encode(to)?;
    memory::encode(to, running.memory.data(&running.store))
}

/// Puts a state into a fresh instance and returns its step.
pub(super) fn decode<R: Read>(
    from: &mut Decoder<R>,
    program: &Program,
    running: &mut Running,
) -> io::Result<u64> {
    let step = from.u64()?;
    decode_globals(from, program, running)?;
    running.store.data_mut().host.restore(from)?;
    decode_memory(from, running)?;
    Ok(step)
}

/// Writes the values of all mutable globals.
pub(crate) fn encode_globals<W: Write>(
    to: &mut Encoder<W>,
    program: &Program,
    running: &mut Running,
) -> io::Result<()> {
    to.length(program.globals.len())?;
    for name in &program.globals {
        let value = global(running, name)?.get(&mut running.store);
        encode_value(to, &value)?;
    }
    Ok(())
}

/// Gives all mutable globals the values that were written.
pub(crate) fn decode_globals<R: Read>(
    from: &mut Decoder<R>,
    program: &Program,
    running: &mut Running,
) -> io::Result<()> {
    if from.length(program.globals.len() as u64)? != program.globals.len() {
        return Err(malformed("another number of globals"));
    }
    for name in &program.globals {
        let value = decode_value(from)?;
        global(running, name)?
            .set(&mut running.store, value)
            .map_err(|_wrong_type| malformed("a global of another type"))?;
    }
    Ok(())
}

fn global(running: &mut Running, name: &str) -> io::Result<Global> {
    running
        .instance
        .get_global(&mut running.store, name)
        .ok_or_else(|| malformed("a global that is not exported"))
}

fn encode_value<W: Write>(to: &mut Encoder<W>, value: &Val) -> io::Result<()> {
    let (tag, bits) = match value {
        Val::I32(bits) => (I32, u128::from(bits.cast_unsigned())),
        Val::I64(bits) => (I64, u128::from(bits.cast_unsigned())),
        Val::F32(bits) => (F32, u128::from(*bits)),
        Val::F64(bits) => (F64, u128::from(*bits)),
        Val::V128(bits) => (V128, bits.as_u128()),
        _ => return Err(malformed("a global that holds a reference")),
    };
    to.u8(tag)?;
    to.0.write_all(&bits.to_le_bytes())
}

fn decode_value<R: Read>(from: &mut Decoder<R>) -> io::Result<Val> {
    let tag = from.u8()?;
    let bits = u128::from_le_bytes(from.array()?);
    let narrow = u32::try_from(bits).map_err(|_too_wide| malformed("a global beyond its type"));
    let wide = u64::try_from(bits).map_err(|_too_wide| malformed("a global beyond its type"));
    Ok(match tag {
        I32 => Val::I32(narrow?.cast_signed()),
        I64 => Val::I64(wide?.cast_signed()),
        F32 => Val::F32(narrow?),
        F64 => Val::F64(wide?),
        V128 => Val::V128(bits.into()),
        _ => return Err(malformed("a global of an unknown type")),
    })
}

fn decode_memory<R: Read>(from: &mut Decoder<R>, running: &mut Running) -> io::Result<()> {
    let granted = running.store.data().host.limits.memory_bytes;
    let size = from.length(granted)?;
    memory::decode_runs(from, grown(running, size)?)
}

/// All memory, once there are `size` bytes of it.
pub(crate) fn grown(running: &mut Running, size: usize) -> io::Result<&mut [u8]> {
    let size_now = running.memory.data_size(&running.store);
    let growth =
        size.checked_sub(size_now).ok_or_else(|| malformed("less memory than at first"))?;
    let pages = growth as u64 / PAGE_BYTES;
    running
        .memory
        .grow(&mut running.store, pages)
        .map_err(|_refused| malformed("more memory than the program can have"))?;
    let memory = running.memory.data_mut(&mut running.store);
    if memory.len() == size { Ok(memory) } else { Err(malformed("memory that is not whole pages")) }
}
