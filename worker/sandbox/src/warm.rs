//! What a program does once for many units: it starts its interpreter, reads its libraries, computes its tables.
//!
//! A step program that exports `manyhands_warm` is called there after `_initialize`, and finds only what all units of its job have
//! in common. Memory and globals are then what each unit begins with; files that it wrote or left open are gone. So a unit is the
//! same whether its program has just warmed up, or long ago and its memory was kept: as an [image](Image), of which a unit copies only the pages that it writes.

mod image;

use std::collections::BTreeMap;
use std::fs::File;
use std::io;

use thiserror::Error;

use self::image::Image;
use crate::checkpoint::state::{decode_globals, encode_globals, grown};
use crate::codec::{Decoder, Encoder};
use crate::control::Teller;
use crate::failure::{HostError, HostErrorKind};
use crate::host::Host;
use crate::instance::{Guest, Running};
use crate::program::Program;
use crate::unit::Unit;

/// Longest description of what is beside the memory: a program has few globals.
const TAIL_BYTES_MAX: u64 = 1 << 20;

/// Why there is nothing that units could begin with.
#[derive(Debug, Error)]
pub enum WarmError {
    /// The program fails, as it will in each unit, which then tells why.
    #[error("the program does not warm up")]
    Program,
    /// The image cannot be written or read.
    #[error("the memory of a warm program: {0}")]
    File(#[from] io::Error),
    /// The file is of something else.
    #[error("this is not the memory of this program")]
    Foreign,
}

/// A program that has warmed up.
#[derive(Debug)]
pub struct Warm {
    /// Of the program, and of what it found.
    identity: [u8; 32],
    globals: Vec<u8>,
    memory: Image,
}

impl Warm {
    /// Lets `program` warm up with what `unit` has in common with others, and keeps its state in `file`, which is empty.
    ///
    /// # Errors
    /// [`WarmError`].
    pub fn make(program: &Program, unit: &Unit, file: File) -> Result<Self, WarmError> {
        let common = unit.common();
        let identity = identity(program, unit);
        let host = Host::new(common).map_err(|_refused| WarmError::Program)?;
        let running = Running::new(program, Guest::new(host, Teller::new(None)));
        let mut running = running.map_err(|_ended| WarmError::Program)?;
        let warmed = running.initialize().and_then(|()| running.warm_up());
        warmed.map_err(|_ended| WarmError::Program)?;
        let mut globals = Vec::new();
        encode_globals(&mut Encoder(&mut globals), program, &mut running)?;
        let tail = [&identity[..], &globals].concat();
        let memory = Image::write(file, running.memory.data(&running.store), &tail)?;
        Ok(Self { identity, globals, memory })
    }

    /// Takes up what `make` wrote, in whatever process.
    ///
    /// # Errors
    /// [`WarmError`]: a damaged file is one.
    pub fn open(program: &Program, unit: &Unit, file: File) -> Result<Self, WarmError> {
        let (memory, tail) = Image::open(file, TAIL_BYTES_MAX)?;
        let (found, globals) = tail.split_first_chunk().ok_or(WarmError::Foreign)?;
        let warm = Self { identity: *found, globals: globals.to_vec(), memory };
        if warm.is_for(program, unit) { Ok(warm) } else { Err(WarmError::Foreign) }
    }

    /// Whether units such as this one begin with it.
    #[must_use]
    pub fn is_for(&self, program: &Program, unit: &Unit) -> bool {
        program.warms && self.identity == identity(program, unit)
    }

    /// Brings a new instance to where its next call is the first step.
    pub(super) fn restore(
        &self,
        program: &Program,
        running: &mut Running,
    ) -> Result<(), HostError> {
        self.put(program, running).map_err(|error| HostError::new(HostErrorKind::Memory, error))
    }

    fn put(&self, program: &Program, running: &mut Running) -> io::Result<()> {
        decode_globals(&mut Decoder(self.globals.as_slice()), program, running)?;
        self.memory.copy_to(grown(running, self.memory.bytes())?)
    }
}

fn identity(program: &Program, unit: &Unit) -> [u8; 32] {
    let common = unit.inputs.iter().filter(|input| input.is_common());
    let common = common.map(|input| (input.path(), input.digest()));
    identify(&program.digest, unit.limits.memory_bytes, common)
}

/// Names all that decides what a program's memory is when it has warmed up: itself, how much it may have, and the files that all
/// units of the job find, by path.
#[must_use]
pub fn identify<'a>(
    module: &[u8; 32],
    memory_bytes_max: u64,
    common: impl Iterator<Item = (&'a str, &'a [u8; 32])>,
) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new_derive_key("manyhands warm program v1");
    hasher.update(module).update(&memory_bytes_max.to_le_bytes());
    for (path, digest) in common.collect::<BTreeMap<_, _>>() {
        hasher.update(&(path.len() as u64).to_le_bytes()).update(path.as_bytes()).update(digest);
    }
    hasher.finalize().into()
}
