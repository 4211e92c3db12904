//! Memory as a file that can be mapped: the bytes of the memory, then a tail, the lengths of both and the hash of all.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};

const GRAIN: usize = 4096;

/// Two lengths and a hash.
const END_BYTES: u64 = 8 + 8 + 32;

/// The memory of a program. Its file is never changed.
#[derive(Debug)]
pub(super) struct Image {
    file: File,
    bytes: usize,
}

impl Image {
    pub(super) fn write(mut file: File, memory: &[u8], tail: &[u8]) -> io::Result<Self> {
        // What is zero is left out: the file has holes there.
        for (index, grain) in memory.chunks(GRAIN).enumerate() {
            if grain.iter().any(|byte| *byte != 0) {
                file.seek(SeekFrom::Start((index * GRAIN) as u64))?;
                file.write_all(grain)?;
            }
        }
        file.seek(SeekFrom::Start(memory.len() as u64))?;
        let lengths = [memory.len() as u64, tail.len() as u64].map(u64::to_le_bytes).concat();
        let hash = blake3::Hasher::new().update(memory).update(tail).update(&lengths).finalize();
        file.write_all(&[tail, &lengths, hash.as_bytes()].concat())?;
        file.flush()?;
        Ok(Self { file, bytes: memory.len() })
    }

    /// Reads a file, and gives the tail too.
    pub(super) fn open(mut file: File, tail_bytes_max: u64) -> io::Result<(Self, Vec<u8>)> {
        let damaged = || io::Error::new(io::ErrorKind::InvalidData, "it is damaged");
        let hashed_bytes = file.metadata()?.len().checked_sub(32).ok_or_else(damaged)?;
        let mut hasher = blake3::Hasher::new();
        file.seek(SeekFrom::Start(0))?;
        hasher.update_reader((&mut file).take(hashed_bytes))?;
        let mut hash = [0; 32];
        file.read_exact(&mut hash)?;
        let content_bytes = (hashed_bytes + 32).checked_sub(END_BYTES).ok_or_else(damaged)?;
        if hasher.finalize() != hash {
            return Err(damaged());
        }
        file.seek(SeekFrom::Start(content_bytes))?;
        let mut lengths = [[0; 8]; 2];
        file.read_exact(&mut lengths[0])?;
        file.read_exact(&mut lengths[1])?;
        let [memory_bytes, tail_bytes] = lengths.map(u64::from_le_bytes);
        let is_whole = memory_bytes.checked_add(tail_bytes) == Some(content_bytes);
        if !is_whole || tail_bytes > tail_bytes_max {
            return Err(damaged());
        }
        file.seek(SeekFrom::Start(memory_bytes))?;
        let mut tail = Vec::new();
        (&mut file).take(tail_bytes).read_to_end(&mut tail)?;
        let bytes = usize::try_from(memory_bytes).map_err(io::Error::other)?;
        Ok((Self { file, bytes }, tail))
    }

    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    /// Makes `memory`, which is as long, equal to this: pages are shared until they are written.
    #[cfg(unix)]
    pub(super) fn copy_to(&self, memory: &mut [u8]) -> io::Result<()> {
        use rustix::mm::{MapFlags, ProtFlags, mmap};

        let start = memory.as_mut_ptr();
        let is_whole = memory.len() == self.bytes && start.addr().is_multiple_of(PAGE);
        if !is_whole || self.bytes == 0 {
            return self.read_to(memory);
        }
        let (protection, flags) =
            (ProtFlags::READ | ProtFlags::WRITE, MapFlags::PRIVATE | MapFlags::FIXED);
        // SAFETY: the range is exactly that of `memory`, which is borrowed mutably: nobody else reads or writes it now, and it
        // begins at a page. What takes its place is as long, readable and writable, private to this process, and goes with whatever
        // unmaps the range. The file is never changed or cut off, only removed.
        #[expect(
            unsafe_code,
            reason = "copying hundreds of megabytes would take longer than most units"
        )]
        let mapped = unsafe { mmap(start.cast(), memory.len(), protection, flags, &self.file, 0) };
        mapped.map(drop).map_err(io::Error::from)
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

/// No system that programs run on has larger pages.
#[cfg(unix)]
const PAGE: usize = 64 << 10;
