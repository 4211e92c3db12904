//! A guest's memory as a file that can be mapped.
//!
//! The file holds the memory, the caller's metadata, the lengths of both, and a hash of all that.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};

use crate::file_access::file_size;

const BLOCK_BYTES: usize = 4096;

/// The footer holds the two lengths and the hash.
const FOOTER_BYTES: u64 = 8 + 8 + 32;

/// An open image file, which is never modified once written.
#[derive(Debug)]
pub(super) struct MemoryImage {
    file: File,
    pub(super) size: usize,
}

impl MemoryImage {
    pub(super) fn write(mut file: File, memory: &[u8], metadata: &[u8]) -> io::Result<Self> {
        // Skip blocks of zeros, which makes the file sparse.
        for (index, block) in memory.chunks(BLOCK_BYTES).enumerate() {
            if block.iter().any(|byte| *byte != 0) {
                file.seek(SeekFrom::Start((index * BLOCK_BYTES) as u64))?;
                file.write_all(block)?;
            }
        }
        file.seek(SeekFrom::Start(memory.len() as u64))?;
        let lengths = [memory.len() as u64, metadata.len() as u64].map(u64::to_le_bytes).concat();
        let hash =
            blake3::Hasher::new().update(memory).update(metadata).update(&lengths).finalize();
        file.write_all(&[metadata, &lengths, hash.as_bytes()].concat())?;
        file.flush()?;
        Ok(Self { file, size: memory.len() })
    }

    /// Verifies and opens an image, and also returns its metadata.
    pub(super) fn open(mut file: File, metadata_bytes_max: u64) -> io::Result<(Self, Vec<u8>)> {
        let corrupt = || io::Error::new(io::ErrorKind::InvalidData, "the file is corrupt");
        let hashed_bytes = file_size(&file)?.checked_sub(32).ok_or_else(corrupt)?;
        let mut hasher = blake3::Hasher::new();
        hasher.update_reader((&mut file).take(hashed_bytes))?;
        let mut hash = [0; 32];
        file.read_exact(&mut hash)?;
        let content_bytes = (hashed_bytes + 32).checked_sub(FOOTER_BYTES).ok_or_else(corrupt)?;
        if hasher.finalize() != hash {
            return Err(corrupt());
        }
        file.seek(SeekFrom::Start(content_bytes))?;
        let mut lengths = [[0; 8]; 2];
        file.read_exact(&mut lengths[0])?;
        file.read_exact(&mut lengths[1])?;
        let [memory_bytes, metadata_bytes] = lengths.map(u64::from_le_bytes);
        let lengths_match = memory_bytes.checked_add(metadata_bytes) == Some(content_bytes);
        if !lengths_match || metadata_bytes > metadata_bytes_max {
            return Err(corrupt());
        }
        file.seek(SeekFrom::Start(memory_bytes))?;
        let mut metadata = Vec::new();
        (&mut file).take(metadata_bytes).read_to_end(&mut metadata)?;
        let size = usize::try_from(memory_bytes).map_err(io::Error::other)?;
        Ok((Self { file, size }, metadata))
    }

    /// Overwrites `memory`, which has the same size, with a copy-on-write mapping of the image.
    #[cfg(unix)]
    pub(super) fn copy_to(&self, memory: &mut [u8]) -> io::Result<()> {
        use rustix::mm::{MapFlags, ProtFlags, mmap};

        let start = memory.as_mut_ptr();
        let is_mappable = memory.len() == self.size && start.addr().is_multiple_of(PAGE_BYTES_MAX);
        if !is_mappable || self.size == 0 {
            return self.read_to(memory);
        }
        let (protection, flags) =
            (ProtFlags::READ | ProtFlags::WRITE, MapFlags::PRIVATE | MapFlags::FIXED);
        // SAFETY: the range is exactly `memory`, which is page-aligned and exclusively borrowed.
        // The new mapping has the same length, is readable, writable and private, and is released
        // when the owner unmaps the range. The file is never modified or truncated, only removed.
        #[expect(unsafe_code, reason = "copying a large image would take longer than most units")]
        let result = unsafe { mmap(start.cast(), memory.len(), protection, flags, &self.file, 0) };
        result.map(drop).map_err(io::Error::from)
    }

    #[cfg(not(unix))]
    pub(super) fn copy_to(&self, memory: &mut [u8]) -> io::Result<()> {
        self.read_to(memory)
    }

    fn read_to(&self, memory: &mut [u8]) -> io::Result<()> {
        let mut file = &self.file;
        file.seek(SeekFrom::Start(0))?;
        file.read_exact(memory)
    }
}

/// The largest page size of any supported system.
#[cfg(unix)]
const PAGE_BYTES_MAX: usize = 64 << 10;
