//! Caches the data that a job's units share inside a slot process: common input files, and the
//! memory image that a program's warm-up function produces.

use std::collections::{BTreeMap, VecDeque};
use std::fmt::Display;
use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::Path;
use std::sync::Arc;

use manyhands_core::base::digest::Digest;
use manyhands_core::job::private::InputKey;
use manyhands_proto::private::Cipher;
use manyhands_sandbox::internal::{FileAccess, file_size};
use manyhands_sandbox::{
    Content, HostError, HostErrorKind, Input, Output, Program, Unit, WarmImage,
};

use crate::slots::command::InputFile;

/// The limit on a unit's total input size. Inputs are held in memory.
const INPUT_BYTES_MAX: u64 = 4 << 30;

/// The limit on cached common files. Files beyond it are read again for each unit.
const COMMON_BYTES_MAX: u64 = 256 << 20;

/// The number of cached warm-up images. A slot usually works on one job.
const IMAGES_MAX: usize = 2;

#[derive(Default)]
pub(super) struct SlotCache {
    /// The previous unit's common files, by digest. Private files are never cached.
    common: BTreeMap<[u8; 32], Input>,
    /// Most recently used first.
    warm: VecDeque<Arc<WarmImage>>,
}

impl SlotCache {
    /// Reads a unit's inputs and verifies their digests.
    pub(super) fn read_inputs(&mut self, files: &[InputFile]) -> Result<Vec<Input>, HostError> {
        let (mut bytes_left, mut common_bytes_left) = (INPUT_BYTES_MAX, COMMON_BYTES_MAX);
        let (mut inputs, mut common) = (Vec::new(), BTreeMap::new());
        for file in files {
            let cached = self.common.get(&file.digest).filter(|_| file.is_common);
            let input = match cached.filter(|_| file.key.is_none()) {
                Some(cached) => cached.at(&file.guest_path),
                None => read_input(file, bytes_left)?,
            };
            let bytes = input.bytes().len() as u64;
            bytes_left = bytes_left.saturating_sub(bytes);
            if !file.is_common {
                inputs.push(input);
                continue;
            }
            let input = input.common();
            if file.key.is_none() && bytes <= common_bytes_left {
                common_bytes_left -= bytes;
                common.insert(*input.digest(), input.clone());
            }
            inputs.push(input);
        }
        self.common = common;
        Ok(inputs)
    }

    /// Returns the warm-up image for this unit, if the program has a warm-up function. A failed
    /// warm-up is ignored here, because the run itself reports the failure.
    pub(super) fn warm_image(
        &mut self,
        program: &Program,
        unit: &Unit,
        image: Option<&Path>,
    ) -> Option<Arc<WarmImage>> {
        // A program without a warm-up phase has no image.
        if !program.warms() {
            return None;
        }
        let cached = self.warm.iter().position(|warm| warm.is_for(program, unit));
        let warm = match cached.and_then(|index| self.warm.remove(index)) {
            Some(warm) => warm,
            None => Arc::new(match image.and_then(|image| open_image(program, unit, image)) {
                Some(warm) => warm,
                None => WarmImage::make(program, unit, memory_file().ok()?).ok()?,
            }),
        };
        self.warm.truncate(IMAGES_MAX - 1);
        self.warm.push_front(Arc::clone(&warm));
        Some(warm)
    }

    /// Warms up the program and writes its image into `folder`, for all slots to use. Returns
    /// `None` if the program has no warm-up function, or `image` is already valid.
    pub(super) fn write_image(
        &self,
        program: &Program,
        unit: &Unit,
        image: Option<&Path>,
        folder: &Path,
    ) -> Option<Output> {
        let is_cached = image.is_some_and(|image| open_image(program, unit, image).is_some());
        if !program.warms() || is_cached {
            return None;
        }
        let path = folder.join("image");
        let file = File::options().read(true).write(true).create(true).truncate(true).open(&path);
        WarmImage::make_on_disk(program, unit, file.ok()?).ok()?;
        let size_bytes = fs::metadata(&path).ok()?.len();
        let (name, digest, content) = ("image".to_owned(), [0; 32], Content::File(path));
        Some(Output { name, digest, size_bytes, content })
    }
}

fn open_image(program: &Program, unit: &Unit, image: &Path) -> Option<WarmImage> {
    WarmImage::open(program, unit, FileAccess::Read.open(image).ok()?).ok()
}

/// Creates an in-memory file, so that private data never reaches the disk.
#[cfg(target_os = "linux")]
fn memory_file() -> io::Result<File> {
    use rustix::fs::{MemfdFlags, memfd_create};

    Ok(memfd_create("warm", MemfdFlags::CLOEXEC)?.into())
}

/// Without in-memory files, programs warm up again for each unit.
#[cfg(not(target_os = "linux"))]
fn memory_file() -> io::Result<File> {
    Err(io::ErrorKind::Unsupported.into())
}

fn read_input(file: &InputFile, bytes_left: u64) -> Result<Input, HostError> {
    let InputFile { guest_path, host_path, digest, key, is_common: _ } = file;
    let input_error = |cause: &dyn Display| {
        HostError::new(HostErrorKind::Input, format!("`{guest_path}`: {cause}"))
    };
    let file = FileAccess::Read.open(host_path).map_err(|e| input_error(&e))?;
    let size = file_size(&file).map_err(|e| input_error(&e))?;
    if size > bytes_left {
        let message = format!("the unit's inputs exceed the limit of {INPUT_BYTES_MAX} bytes");
        return Err(input_error(&message));
    }
    let mut blob = Vec::new();
    blob.try_reserve_exact(usize::try_from(size).unwrap_or(usize::MAX))
        .map_err(|e| input_error(&e))?;
    file.take(size).read_to_end(&mut blob).map_err(|e| input_error(&e))?;
    let input = match key {
        Some(key) => {
            let is_intact = Digest::of(&blob).as_bytes() == digest;
            is_intact.then(|| Input::new(guest_path, decrypt(blob, key)))
        }
        None => Some(Input::new(guest_path, blob)).filter(|input| input.digest() == digest),
    };
    input.ok_or_else(|| input_error(&"the cached file is damaged: its checksum is wrong"))
}

fn decrypt(mut blob: Vec<u8>, key: &InputKey) -> Vec<u8> {
    Cipher::new(key).apply(&mut blob);
    blob
}
