//! Bounds-checked access to the guest's linear memory.

use std::borrow::Cow;

use crate::errno::Errno;

/// The maximum number of buffers in one vectored read or write.
const BUFFERS_MAX: u32 = 1024;

/// A guest's memory in another address space. Callers must stay within its size.
pub trait ForeignMemory {
    /// The current size in bytes.
    fn size(&self) -> u64;
    /// Copies guest memory at `pointer` into `buffer`.
    fn read(&self, pointer: u32, buffer: &mut [u8]);
    /// Copies `bytes` into guest memory at `pointer`.
    fn write(&self, pointer: u32, bytes: &[u8]);
}

/// Linear memory during one call.
pub(crate) enum GuestMemory<'a> {
    Direct(&'a mut [u8]),
    Foreign(&'a dyn ForeignMemory),
}

/// A range of guest memory that has been bounds-checked.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Buffer {
    pub(crate) pointer: u32,
    pub(crate) length: u32,
}

impl GuestMemory<'_> {
    fn check(&self, pointer: u32, length: u32) -> Result<(), Errno> {
        let size = match self {
            Self::Direct(bytes) => bytes.len() as u64,
            Self::Foreign(memory) => memory.size(),
        };
        if u64::from(pointer) + u64::from(length) <= size { Ok(()) } else { Err(Errno::FAULT) }
    }

    pub(crate) fn slice(&self, pointer: u32, length: u32) -> Result<Cow<'_, [u8]>, Errno> {
        self.check(pointer, length)?;
        Ok(match self {
            Self::Direct(bytes) => Cow::Borrowed(&bytes[pointer as usize..][..length as usize]),
            Self::Foreign(memory) => {
                let mut bytes = vec![0; length as usize];
                memory.read(pointer, &mut bytes);
                Cow::Owned(bytes)
            }
        })
    }

    /// Passes a range to `produce`, which fills a prefix of it and returns the prefix length.
    pub(crate) fn fill(
        &mut self,
        pointer: u32,
        length: u32,
        produce: impl FnOnce(&mut [u8]) -> Result<usize, Errno>,
    ) -> Result<usize, Errno> {
        self.check(pointer, length)?;
        match self {
            Self::Direct(bytes) => produce(&mut bytes[pointer as usize..][..length as usize]),
            Self::Foreign(memory) => {
                let mut bytes = vec![0; length as usize];
                let count = produce(&mut bytes)?;
                memory.write(pointer, &bytes[..count]);
                Ok(count)
            }
        }
    }

    pub(crate) fn text(&self, pointer: u32, length: u32) -> Result<Cow<'_, str>, Errno> {
        let text = match self.slice(pointer, length)? {
            Cow::Borrowed(bytes) => str::from_utf8(bytes).ok().map(Cow::Borrowed),
            Cow::Owned(bytes) => String::from_utf8(bytes).ok().map(Cow::Owned),
        };
        text.ok_or(Errno::ILSEQ)
    }

    pub(crate) fn write(&mut self, pointer: u32, bytes: &[u8]) -> Result<(), Errno> {
        let length = u32::try_from(bytes.len()).map_err(|_too_long| Errno::FAULT)?;
        let copy = |buffer: &mut [u8]| {
            buffer.copy_from_slice(bytes);
            Ok(bytes.len())
        };
        self.fill(pointer, length, copy).map(drop)
    }

    pub(crate) fn write_u32(&mut self, pointer: u32, value: u32) -> Result<(), Errno> {
        self.write(pointer, &value.to_le_bytes())
    }

    pub(crate) fn write_u64(&mut self, pointer: u32, value: u64) -> Result<(), Errno> {
        self.write(pointer, &value.to_le_bytes())
    }

    /// Writes a length as the 32-bit value that WASI expects.
    pub(crate) fn write_length(&mut self, pointer: u32, length: usize) -> Result<(), Errno> {
        self.write_u32(pointer, u32::try_from(length).map_err(|_too_long| Errno::OVERFLOW)?)
    }

    fn read<const N: usize>(&self, pointer: u32) -> Result<[u8; N], Errno> {
        let length = u32::try_from(N).map_err(|_too_long| Errno::FAULT)?;
        self.slice(pointer, length)?.first_chunk().copied().ok_or(Errno::FAULT)
    }

    pub(crate) fn read_u8(&self, pointer: u32) -> Result<u8, Errno> {
        Ok(self.read::<1>(pointer)?[0])
    }

    pub(crate) fn read_u16(&self, pointer: u32) -> Result<u16, Errno> {
        self.read(pointer).map(u16::from_le_bytes)
    }

    pub(crate) fn read_u32(&self, pointer: u32) -> Result<u32, Errno> {
        self.read(pointer).map(u32::from_le_bytes)
    }

    pub(crate) fn read_u64(&self, pointer: u32) -> Result<u64, Errno> {
        self.read(pointer).map(u64::from_le_bytes)
    }

    /// Reads an `iovec` array, and bounds-checks all its buffers before any is used.
    pub(crate) fn buffers(&self, list: u32, count: u32) -> Result<Vec<Buffer>, Errno> {
        if count > BUFFERS_MAX {
            return Err(Errno::INVAL);
        }
        let mut total: u32 = 0;
        let mut buffers = Vec::with_capacity(count as usize);
        for index in 0..count {
            let address = list.checked_add(index * 8).ok_or(Errno::FAULT)?;
            let buffer = Buffer {
                pointer: self.read_u32(address)?,
                length: self.read_u32(address.checked_add(4).ok_or(Errno::FAULT)?)?,
            };
            self.check(buffer.pointer, buffer.length)?;
            total = total.checked_add(buffer.length).ok_or(Errno::INVAL)?;
            buffers.push(buffer);
        }
        Ok(buffers)
    }
}
