//! WASI calls for preopened directories and directory listings.

#![expect(clippy::too_many_arguments, reason = "the signatures are WASI's")]

use crate::descriptors::Descriptor;
use crate::errno::{Errno, Fault};
use crate::files::Entry;
use crate::host::HostState;
use crate::wasi::memory::GuestMemory;
use crate::wasi::status::{file_type, inode};

impl HostState {
    pub(crate) fn fd_prestat_get(
        &mut self,
        memory: &mut GuestMemory<'_>,
        fd: u32,
        status: u32,
    ) -> Result<(), Fault> {
        let name = self.preopened_name(fd)?;
        // A `prestat` is the tag (0 for a directory), followed by the length of the name.
        memory.write_u32(status, 0)?;
        Ok(memory.write_length(status.checked_add(4).ok_or(Errno::FAULT)?, name.len())?)
    }

    pub(crate) fn fd_prestat_dir_name(
        &mut self,
        memory: &mut GuestMemory<'_>,
        fd: u32,
        pointer: u32,
        length: u32,
    ) -> Result<(), Fault> {
        let name = self.preopened_name(fd)?;
        if name.len() > length as usize {
            return Err(Errno::NAMETOOLONG.into());
        }
        Ok(memory.write(pointer, name.as_bytes())?)
    }

    /// libc probes descriptors 3, 4, … until this returns `EBADF`.
    fn preopened_name(&self, fd: u32) -> Result<&'static str, Errno> {
        match self.descriptors.get(fd)? {
            Descriptor::Directory(directory) => directory.preopened_name().ok_or(Errno::BADF),
            _ => Err(Errno::BADF),
        }
    }

    /// Fills the buffer with entries, starting at index `cookie`. The last entry may be truncated;
    /// a full buffer signals that more entries follow.
    pub(crate) fn fd_readdir(
        &mut self,
        memory: &mut GuestMemory<'_>,
        fd: u32,
        buffer: u32,
        length: u32,
        cookie: u64,
        bufused: u32,
    ) -> Result<(), Fault> {
        let node = self.descriptors.directory(fd)?.node;
        if cookie == 0 {
            self.descriptors.cache_listing(fd, self.files.list(node)?)?;
        }
        let listing = &self.descriptors.directory(fd)?.listing;
        let first = usize::try_from(cookie).unwrap_or(usize::MAX);
        let total = memory.fill(buffer, length, |mut space| {
            let mut total = 0;
            for (index, entry) in listing.iter().enumerate().skip(first) {
                let bytes = encode_dirent(index, entry);
                let count = bytes.len().min(space.len());
                space[..count].copy_from_slice(&bytes[..count]);
                space = &mut space[count..];
                total += count;
                if count < bytes.len() {
                    break;
                }
            }
            Ok(total)
        })?;
        Ok(memory.write_length(bufused, total)?)
    }
}

fn encode_dirent(index: usize, entry: &Entry) -> Vec<u8> {
    let name = entry.name.as_bytes();
    let mut bytes = Vec::with_capacity(24 + name.len());
    bytes.extend_from_slice(&(index as u64 + 1).to_le_bytes());
    bytes.extend_from_slice(&inode(entry.node).to_le_bytes());
    bytes.extend_from_slice(&u32::try_from(name.len()).unwrap_or(u32::MAX).to_le_bytes());
    bytes.extend_from_slice(&[file_type(entry.kind), 0, 0, 0]);
    bytes.extend_from_slice(name);
    bytes
}
