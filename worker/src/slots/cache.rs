//! Caches what the units of a job share inside a slot's process: common inputs and warm memory.

use std::collections::{BTreeMap, VecDeque};
use std::fmt::Display;
use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::sync::Arc;

use manyhands_core::base::digest::Digest;
use manyhands_core::job::private::InputKey;
use manyhands_proto::private::Cipher;

use crate::sandbox::{Content, HostError, HostErrorKind, Input, Output, Program, Unit, Warm};
use crate::slots::command::InputFile;

/// Inputs of one unit together; they are held in memory.
const INPUT_BYTES_MAX: u64 = 4 << 30;

/// Common files are kept up to here; others are read for each unit.
const COMMON_BYTES_MAX: u64 = 256 << 20;

/// Programs whose memory is kept: most often a slot computes one job.
const WARM_MAX: usize = 2;

/// A slot's in-memory cache.
#[derive(Default)]
pub(super) struct SlotCache {
    /// Files of the last unit that its job's others have too, by digest; private ones never.
    common: BTreeMap<[u8; 32], Input>,
    /// The one used last at the front.
    warm: VecDeque<Arc<Warm>>,
}

impl SlotCache {
    /// Reads the inputs of a unit, and checks that they are what they are said to be.
    pub(super) fn read(&mut self, files: &[InputFile]) -> Result<Vec<Input>, HostError> {
        let (mut room, mut common_room) = (INPUT_BYTES_MAX, COMMON_BYTES_MAX);
        let (mut inputs, mut common) = (Vec::new(), BTreeMap::new());
        for file in files {
            let known = self.common.get(&file.digest).filter(|_| file.is_common);
            let input = match known.filter(|_| file.key.is_none()) {
                Some(known) => known.at(&file.guest_path),
                None => read(file, room)?,
            };
            let bytes = input.bytes().len() as u64;
            room = room.saturating_sub(bytes);
            if !file.is_common {
                inputs.push(input);
                continue;
            }
            let input = input.common();
            if file.key.is_none() && bytes <= common_room {
                common_room -= bytes;
                common.insert(*input.digest(), input.clone());
            }
            inputs.push(input);
        }
        self.common = common;
        Ok(inputs)
    }

    /// What units such as this one begin with, if the program warms up. Where it fails to, the unit's run tells why.
    pub(super) fn warm(
        &mut self,
        program: &Program,
        unit: &Unit,
        image: Option<&Path>,
    ) -> Option<Arc<Warm>> {
        if !program.warms() {
            return None;
        }
        let known = self.warm.iter().position(|warm| warm.is_for(program, unit));
        let warm = match known.and_then(|at| self.warm.remove(at)) {
            Some(warm) => warm,
            None => Arc::new(match image.and_then(|image| open(program, unit, image)) {
                Some(warm) => warm,
                None => Warm::make(program, unit, memory().ok()?).ok()?,
            }),
        };
        self.warm.truncate(WARM_MAX - 1);
        self.warm.push_front(Arc::clone(&warm));
        Some(warm)
    }

    /// Writes the memory of a program that warms up to a file in `folder`, for all slots; nothing if `image` has it.
    pub(super) fn write(
        &self,
        program: &Program,
        unit: &Unit,
        image: Option<&Path>,
        folder: &Path,
    ) -> Option<Output> {
        let is_there = image.is_some_and(|image| open(program, unit, image).is_some());
        if !program.warms() || is_there {
            return None;
        }
        let path = folder.join("image");
        let file = File::options().read(true).write(true).create(true).truncate(true).open(&path);
        Warm::make(program, unit, file.ok()?).ok()?;
        let size_bytes = fs::metadata(&path).ok()?.len();
        let (name, digest, content) = ("image".to_owned(), [0; 32], Content::File(path));
        Some(Output { name, digest, size_bytes, content })
    }
}

fn open(program: &Program, unit: &Unit, image: &Path) -> Option<Warm> {
    Warm::open(program, unit, File::open(image).ok()?).ok()
}

/// A file that is only in memory, so that nothing private reaches the disk.
#[cfg(target_os = "linux")]
fn memory() -> io::Result<File> {
    use rustix::fs::{MemfdFlags, memfd_create};

    Ok(memfd_create("warm", MemfdFlags::CLOEXEC)?.into())
}

/// Where there are no such files, programs warm up for each unit.
#[cfg(not(target_os = "linux"))]
fn memory() -> io::Result<File> {
    Err(io::ErrorKind::Unsupported.into())
}

fn read(file: &InputFile, room: u64) -> Result<Input, HostError> {
    let InputFile { guest_path, host_path, digest, key, is_common: _ } = file;
    let refused = |cause: &dyn Display| {
        HostError::new(HostErrorKind::Input, format!("`{guest_path}`: {cause}"))
    };
    let size = fs::metadata(host_path).map_err(|e| refused(&e))?.len();
    if size > room {
        let message = format!("all inputs together have more than {INPUT_BYTES_MAX} bytes");
        return Err(refused(&message));
    }
    let blob = fs::read(host_path).map_err(|e| refused(&e))?;
    let input = match key {
        Some(key) => {
            let is_blob = Digest::of(&blob).as_bytes() == digest;
            is_blob.then(|| Input::new(guest_path, decrypted(blob, key)))
        }
        None => Some(Input::new(guest_path, blob)).filter(|input| input.digest() == digest),
    };
    input.ok_or_else(|| refused(&"its bytes are not those of its digest; fetch it again"))
}

fn decrypted(mut blob: Vec<u8>, key: &InputKey) -> Vec<u8> {
    Cipher::new(key).apply(&mut blob);
    blob
}
