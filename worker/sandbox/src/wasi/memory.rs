//! The guest's memory, where every pointer and length is a claim to be checked.

use std::borrow::Cow;

use crate::wasi::errno::Errno;

/// Most buffers in one scattered read or gathered write.
const BUFFERS_MAX: u32 = 1024;

/// A guest's memory outside this address space. Callers keep within its size.
pub trait ForeignMemory {
    /// Its current size in bytes.
    fn size(&self) -> u64;
    /// Copies bytes out of it.
    fn read(&self, pointer: u32, to: &mut [u8]);
    /// Copies bytes into it.
    fn write(&self, pointer: u32, bytes: &[u8]);
}

/// Linear memory during one call.
pub(crate) enum GuestMemory<'a> {
    Direct(&'a mut [u8]),
    Foreign(&'a dyn ForeignMemory),
}

/// A part of memory, already checked to be there.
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

    /// Lets `produce` write to the start of a buffer. It returns how many bytes it wrote.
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
                let written = produce(&mut bytes)?;
                memory.write(pointer, &bytes[..written]);
                Ok(written)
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
        let copy = |to: &mut [u8]| {
            to.copy_from_slice(bytes);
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

    /// A length that WASI passes as 32 bits.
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

    /// Reads a list of buffers and checks that all of them lie in memory, before any is used.
    pub(crate) fn buffers(&self, list: u32, count: u32) -> Result<Vec<Buffer>, Errno> {
        if count > BUFFERS_MAX {
            return Err(Errno::INVAL);
        }
        let mut total: u32 = 0;
        let mut buffers = Vec::with_capacity(count as usize);
        for index in 0..count {
            let at = list.checked_add(index * 8).ok_or(Errno::FAULT)?;
            let buffer = Buffer {
                pointer: self.read_u32(at)?,
                length: self.read_u32(at.checked_add(4).ok_or(Errno::FAULT)?)?,
            };
            self.check(buffer.pointer, buffer.length)?;
            total = total.checked_add(buffer.length).ok_or(Errno::INVAL)?;
            buffers.push(buffer);
        }
        Ok(buffers)
    }
}
