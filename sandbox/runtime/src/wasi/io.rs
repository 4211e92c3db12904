//! WASI calls that read, write and seek.

#![expect(clippy::too_many_arguments, reason = "the signatures are WASI's")]

use crate::descriptors::{APPEND, Descriptor};
use crate::diagnostics::MESSAGE_BYTES_MAX;
use crate::errno::{Errno, Fault};
use crate::files::{Device, copy_at};
use crate::host::HostState;
use crate::preview::Preview;
use crate::wasi::memory::{Buffer, GuestMemory};
use crate::wasi::path::{READ, WRITE};

/// Values of `whence`.
const SEEK_SET: u32 = 0;
const SEEK_CUR: u32 = 1;
const SEEK_END: u32 = 2;

/// The C library writes a diagnostic message with fewer buffers than this.
const MESSAGE_BUFFERS_MAX: u32 = 16;

fn read_preview(memory: &GuestMemory<'_>, buffers: u32) -> Option<Preview> {
    let buffer = memory.buffers(buffers, 1).ok()?.pop();
    let buffer = buffer.filter(|buffer| buffer.length as usize <= Preview::BYTES_MAX)?;
    Preview::parse(memory.slice(buffer.pointer, buffer.length).ok()?.into_owned().into())
}

impl HostState {
    pub(crate) fn fd_read(
        &mut self,
        memory: &mut GuestMemory<'_>,
        fd: u32,
        buffers: u32,
        count: u32,
        nread: u32,
    ) -> Result<(), Fault> {
        self.descriptors.check_right(fd, READ)?;
        let buffers = memory.buffers(buffers, count)?;
        let offset = match self.descriptors.get(fd)? {
            Descriptor::Stdin { offset } => *offset,
            Descriptor::File(file) => file.offset,
            Descriptor::Device(_) => 0,
            Descriptor::Directory(_) => return Err(Errno::ISDIR.into()),
            Descriptor::Stdout | Descriptor::Stderr => return Err(Errno::BADF.into()),
        };
        let length = self.read_at(memory, fd, &buffers, offset)?;
        self.set_offset(fd, offset.saturating_add(length as u64))?;
        Ok(memory.write_length(nread, length)?)
    }

    pub(crate) fn fd_pread(
        &mut self,
        memory: &mut GuestMemory<'_>,
        fd: u32,
        buffers: u32,
        count: u32,
        offset: u64,
        nread: u32,
    ) -> Result<(), Fault> {
        let buffers = memory.buffers(buffers, count)?;
        let length = self.read_at(memory, fd, &buffers, offset)?;
        Ok(memory.write_length(nread, length)?)
    }

    fn read_at(
        &mut self,
        memory: &mut GuestMemory<'_>,
        fd: u32,
        buffers: &[Buffer],
        offset: u64,
    ) -> Result<usize, Errno> {
        let descriptor = self.descriptors.get(fd)?;
        let mut total = 0;
        for buffer in buffers {
            let start = offset.saturating_add(total as u64);
            let length = memory.fill(buffer.pointer, buffer.length, |dest| match descriptor {
                Descriptor::Stdin { .. } => Ok(copy_at(&self.stdin, start, dest)),
                Descriptor::File(file) if file.readable => self.files.read(file.node, start, dest),
                Descriptor::Device(device) => Ok(device.read(dest, &mut self.random)),
                Descriptor::Directory(_) => Err(Errno::ISDIR),
                Descriptor::File(_) | Descriptor::Stdout | Descriptor::Stderr => Err(Errno::BADF),
            })?;
            total += length;
            if length < buffer.length as usize {
                break;
            }
        }
        Ok(total)
    }

    pub(crate) fn fd_write(
        &mut self,
        memory: &mut GuestMemory<'_>,
        fd: u32,
        buffers: u32,
        count: u32,
        nwritten: u32,
    ) -> Result<(), Fault> {
        if fd == 2 {
            self.diagnose_write(memory, buffers, count);
        }
        if fd == Preview::DESCRIPTOR && count == 1 {
            self.preview = read_preview(memory, buffers);
        }
        if self.files.has_working_folder() {
            // Profile 2 detects a bad descriptor only when it writes a buffer.
            self.descriptors.get(fd)?;
        }
        self.descriptors.check_right(fd, WRITE)?;
        let buffers = memory.buffers(buffers, count)?;
        let mut total = 0;
        for buffer in buffers {
            let bytes = memory.slice(buffer.pointer, buffer.length)?;
            self.write(fd, &bytes)?;
            total += bytes.len();
        }
        Ok(memory.write_length(nwritten, total)?)
    }

    /// Passes a write to descriptor 2 to the diagnostics, even if the write is going to fail.
    fn diagnose_write(&mut self, memory: &GuestMemory<'_>, buffers: u32, count: u32) {
        let Some(diagnostics) = &mut self.diagnostics else { return };
        let Ok(buffers) = memory.buffers(buffers, count.min(MESSAGE_BUFFERS_MAX)) else { return };
        let parts = buffers.iter().map_while(|part| memory.slice(part.pointer, part.length).ok());
        let bytes = parts.flat_map(|part| part[..part.len().min(MESSAGE_BYTES_MAX)].to_vec());
        diagnostics.record(&bytes.take(MESSAGE_BYTES_MAX).collect::<Vec<u8>>());
    }

    fn write(&mut self, fd: u32, bytes: &[u8]) -> Result<(), Fault> {
        match self.descriptors.get_mut(fd)? {
            Descriptor::Stdin { .. } => Err(Errno::BADF.into()),
            // As on Linux, where no directory can be open for writing.
            Descriptor::Directory(_) if self.files.has_working_folder() => Err(Errno::BADF.into()),
            Descriptor::Directory(_) => Err(Errno::ISDIR.into()),
            Descriptor::Stdout => Ok(self.write_stdout(bytes)?),
            Descriptor::Stderr => {
                self.write_stderr(bytes);
                Ok(())
            }
            Descriptor::File(file) if file.writable => {
                if file.flags & APPEND != 0 {
                    file.offset = self.files.size(file.node)?;
                }
                self.files.write(file.node, file.offset, bytes)?;
                self.files.touch(file.node, self.clock_ns);
                file.offset = file.offset.saturating_add(bytes.len() as u64);
                Ok(())
            }
            Descriptor::Device(Device::Full) => Err(Errno::NOSPC.into()),
            Descriptor::Device(_) => Ok(()),
            Descriptor::File(_) => Err(Errno::BADF.into()),
        }
    }

    pub(crate) fn fd_pwrite(
        &mut self,
        memory: &mut GuestMemory<'_>,
        fd: u32,
        buffers: u32,
        count: u32,
        offset: u64,
        nwritten: u32,
    ) -> Result<(), Fault> {
        let buffers = memory.buffers(buffers, count)?;
        let file = self.descriptors.file_mut(fd)?.clone();
        if !file.writable {
            return Err(Errno::BADF.into());
        }
        let mut total = 0;
        for buffer in buffers {
            let bytes = memory.slice(buffer.pointer, buffer.length)?;
            self.files.write(file.node, offset.saturating_add(total as u64), &bytes)?;
            total += bytes.len();
        }
        self.files.touch(file.node, self.clock_ns);
        Ok(memory.write_length(nwritten, total)?)
    }

    pub(crate) fn fd_seek(
        &mut self,
        memory: &mut GuestMemory<'_>,
        fd: u32,
        delta: i64,
        whence: u32,
        position: u32,
    ) -> Result<(), Fault> {
        let (current, end) = self.offset_and_end(fd)?;
        let base = match whence {
            SEEK_SET => 0,
            SEEK_CUR => current,
            SEEK_END => end,
            _ => return Err(Errno::INVAL.into()),
        };
        let offset = base.checked_add_signed(delta).ok_or(Errno::INVAL)?;
        self.set_offset(fd, offset)?;
        Ok(memory.write_u64(position, offset)?)
    }

    pub(crate) fn fd_tell(
        &mut self,
        memory: &mut GuestMemory<'_>,
        fd: u32,
        position: u32,
    ) -> Result<(), Fault> {
        let (current, _) = self.offset_and_end(fd)?;
        Ok(memory.write_u64(position, current)?)
    }

    fn offset_and_end(&self, fd: u32) -> Result<(u64, u64), Errno> {
        match self.descriptors.get(fd)? {
            Descriptor::Stdin { offset } => Ok((*offset, self.stdin.len() as u64)),
            Descriptor::File(file) => Ok((file.offset, self.files.size(file.node)?)),
            Descriptor::Device(_) => Ok((0, 0)),
            Descriptor::Directory(_) => Err(Errno::BADF),
            Descriptor::Stdout | Descriptor::Stderr => Err(Errno::SPIPE),
        }
    }

    fn set_offset(&mut self, fd: u32, position: u64) -> Result<(), Errno> {
        match self.descriptors.get_mut(fd)? {
            Descriptor::Stdin { offset } => *offset = position,
            Descriptor::File(file) => file.offset = position,
            Descriptor::Device(_) => {}
            Descriptor::Directory(_) | Descriptor::Stdout | Descriptor::Stderr => {
                return Err(Errno::SPIPE);
            }
        }
        Ok(())
    }
}
