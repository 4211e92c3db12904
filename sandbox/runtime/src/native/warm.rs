//! Warm images: snapshots of a program after the set-up that all units of its job share, such as
//! starting an interpreter.
//!
//! If a step program exports `manyhands_warm`, it is called after `_initialize`, and sees only the
//! data common to all units. Each unit starts with the resulting memory and globals; files that the
//! program wrote or opened are discarded. So a unit has the same result whether the program has
//! just warmed up or starts from an image, which is mapped copy-on-write.

mod image;

use std::collections::BTreeMap;
use std::fs::File;
use std::io;

use thiserror::Error;

use self::image::MemoryImage;
use super::events::EventSink;
use super::instance::GuestInstance;
use super::program::Program;
use crate::codec::{Decoder, Encoder};
use crate::host::HostState;
use crate::unit::Unit;

/// The size limit of an image's metadata. A program has few globals.
const METADATA_BYTES_MAX: u64 = 1 << 20;

/// An error while creating or opening a [`WarmImage`].
#[derive(Debug, Error)]
pub enum WarmError {
    /// The program failed during warm-up. Each unit will fail likewise, and report the cause.
    #[error("the program failed during start-up, in `manyhands_warm`")]
    Program,
    /// The image cannot be written or read.
    #[error("cannot read or write the saved start-up snapshot of the program: {0}")]
    File(#[from] io::Error),
    /// The image belongs to another program or job.
    #[error("cannot use the saved start-up snapshot: it belongs to another program or job")]
    Foreign,
}

/// The memory and globals of a program after warm-up.
#[derive(Debug)]
pub struct WarmImage {
    /// See [`warm_image_id`].
    id: [u8; 32],
    globals: Vec<u8>,
    memory: MemoryImage,
}

impl WarmImage {
    /// Warms `program` up with the common inputs of `unit`, and saves it to the empty `file`.
    ///
    /// # Errors
    /// If the program fails, or the file cannot be written.
    pub fn make(program: &Program, unit: &Unit, file: File) -> Result<Self, WarmError> {
        Self::make_after(program, unit, file, |_| Ok(()))
    }

    /// Calls `before_writing` with the size of the memory.
    pub(crate) fn make_after(
        program: &Program,
        unit: &Unit,
        file: File,
        before_writing: fn(u64) -> io::Result<()>,
    ) -> Result<Self, WarmError> {
        let id = expected_id(program, unit);
        let host = HostState::new(unit.for_warm_up()).map_err(|_invalid| WarmError::Program)?;
        let guest = GuestInstance::new(program, host, EventSink::new(None));
        let mut guest = guest.map_err(|_failure| WarmError::Program)?;
        guest.initialize().and_then(|()| guest.warm_up()).map_err(|_failure| WarmError::Program)?;
        let mut globals = Vec::new();
        guest.encode_globals(&mut Encoder(&mut globals))?;
        let metadata = [&id[..], &globals].concat();
        before_writing(guest.memory.data(&guest.store).len() as u64)?;
        let memory = MemoryImage::write(file, guest.memory.data(&guest.store), &metadata)?;
        Ok(Self { id, globals, memory })
    }

    /// Opens an image that [`Self::make`] wrote, possibly in another process.
    ///
    /// # Errors
    /// If the file is unreadable or corrupt, or belongs to another program or job.
    pub fn open(program: &Program, unit: &Unit, file: File) -> Result<Self, WarmError> {
        let (memory, metadata) = MemoryImage::open(file, METADATA_BYTES_MAX)?;
        let (id, globals) = metadata.split_first_chunk().ok_or(WarmError::Foreign)?;
        let image = Self { id: *id, globals: globals.to_vec(), memory };
        if image.is_for(program, unit) { Ok(image) } else { Err(WarmError::Foreign) }
    }

    /// Whether `unit` of `program` can start from this image.
    #[must_use]
    pub fn is_for(&self, program: &Program, unit: &Unit) -> bool {
        program.has_warm_up && self.id == expected_id(program, unit)
    }

    /// Restores the image into a new instance, whose next call is then the first step.
    pub(super) fn restore(&self, guest: &mut GuestInstance<'_>) -> io::Result<()> {
        guest.restore_globals(&mut Decoder(self.globals.as_slice()))?;
        self.memory.copy_to(guest.grow_memory_to(self.memory.size)?)
    }
}

fn expected_id(program: &Program, unit: &Unit) -> [u8; 32] {
    let inputs = unit.inputs.iter().filter(|input| input.is_common());
    let inputs = inputs.map(|input| (input.path(), input.digest()));
    warm_image_id(&program.digest, unit.limits.memory_bytes, inputs)
}

/// Hashes everything that determines a program's state after warm-up: the module, the memory limit,
/// and the path and digest of each common input.
#[must_use]
pub fn warm_image_id<'a>(
    module: &[u8; 32],
    memory_bytes_max: u64,
    inputs: impl Iterator<Item = (&'a str, &'a [u8; 32])>,
) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new_derive_key("manyhands warm program v1");
    hasher.update(module).update(&memory_bytes_max.to_le_bytes());
    for (path, digest) in inputs.collect::<BTreeMap<_, _>>() {
        hasher.update(&(path.len() as u64).to_le_bytes()).update(path.as_bytes()).update(digest);
    }
    hasher.finalize().into()
}
