//! WASI calls that query or change a descriptor, other than reading and writing.

use crate::descriptors::{APPEND, Descriptor, FLAGS, Rights};
use crate::errno::{Errno, Fault};
use crate::files::{NodeId, NodeKind, Times};
use crate::host::HostState;
use crate::wasi::memory::GuestMemory;

/// File types of WASI.
const CHARACTER_DEVICE: u8 = 2;
const DIRECTORY: u8 = 3;
const REGULAR_FILE: u8 = 4;
const SYMBOLIC_LINK: u8 = 7;

/// All WASI rights. The file system checks the actual permissions on each operation.
const ALL_RIGHTS: u64 = (1 << 30) - 1;
/// The rights from which programs infer whether a file is open for reading or writing.
const READ_RIGHTS: u64 = 1 << 1 | 1 << 14;
const WRITE_RIGHTS: u64 = 1 << 0 | 1 << 6 | 1 << 8 | 1 << 22;
/// The rights to seek and tell, which directories lack.
const SEEK_RIGHTS: u64 = 1 << 2 | 1 << 5;

pub(super) fn file_type(kind: NodeKind) -> u8 {
    match kind {
        NodeKind::Directory => DIRECTORY,
        NodeKind::File => REGULAR_FILE,
        NodeKind::Link => SYMBOLIC_LINK,
        NodeKind::Device(_) => CHARACTER_DEVICE,
    }
}

impl HostState {
    pub(crate) fn fd_fdstat_get(
        &mut self,
        memory: &mut GuestMemory<'_>,
        fd: u32,
        status: u32,
    ) -> Result<(), Fault> {
        // libc treats a character device that cannot seek as a terminal. The standard streams have
        // all rights, so they are not terminals, and libc buffers them fully.
        let (file_type, flags) = match self.descriptors.get(fd)? {
            Descriptor::Stdin { .. } => (REGULAR_FILE, 0),
            Descriptor::Stdout | Descriptor::Stderr => (CHARACTER_DEVICE, APPEND),
            Descriptor::File(file) => (REGULAR_FILE, file.flags),
            Descriptor::Directory(_) => (DIRECTORY, 0),
            Descriptor::Device(_) => (CHARACTER_DEVICE, 0),
        };
        let mut bytes = [0; 24];
        bytes[0] = file_type;
        bytes[2..4].copy_from_slice(&flags.to_le_bytes());
        let rights = self.rights(fd)?;
        bytes[8..16].copy_from_slice(&rights.base.to_le_bytes());
        bytes[16..24].copy_from_slice(&rights.inheriting.to_le_bytes());
        Ok(memory.write(status, &bytes)?)
    }

    pub(crate) fn fd_fdstat_set_flags(&mut self, fd: u32, flags: u32) -> Result<(), Fault> {
        let flags = self.supported_flags(flags);
        if let Descriptor::File(file) = self.descriptors.get_mut(fd)? {
            file.flags = flags;
        }
        Ok(())
    }

    /// Masks out the flags that the sandbox profile does not store.
    pub(super) fn supported_flags(&self, flags: u32) -> u16 {
        let mask = if self.files.has_working_folder() { FLAGS } else { APPEND };
        u16::try_from(flags & u32::from(mask)).unwrap_or_default()
    }

    /// The rights that a descriptor reports. In sandbox profile 2 it reports all rights.
    pub(super) fn rights(&self, fd: u32) -> Result<Rights, Errno> {
        let missing = match self.descriptors.get(fd)? {
            _ if !self.files.has_working_folder() => 0,
            Descriptor::Directory(_) => WRITE_RIGHTS | SEEK_RIGHTS,
            Descriptor::File(file) => {
                let read = if file.readable { 0 } else { READ_RIGHTS };
                read | if file.writable { 0 } else { WRITE_RIGHTS }
            }
            _ => 0,
        };
        let initial = Rights { base: ALL_RIGHTS & !missing, inheriting: ALL_RIGHTS };
        Ok(self.descriptors.reduced_rights(fd).unwrap_or(initial))
    }

    /// Rights can be dropped, but never regained.
    pub(crate) fn fd_fdstat_set_rights(
        &mut self,
        fd: u32,
        base: u64,
        inheriting: u64,
    ) -> Result<(), Fault> {
        let current = self.rights(fd)?;
        if !self.files.has_working_folder() {
            return Err(Errno::NOTSUP.into());
        }
        if base & !current.base != 0 || inheriting & !current.inheriting != 0 {
            return Err(Errno::NOTCAPABLE.into());
        }
        self.descriptors.reduce_rights(fd, Rights { base, inheriting });
        Ok(())
    }

    pub(crate) fn fd_filestat_get(
        &mut self,
        memory: &mut GuestMemory<'_>,
        fd: u32,
        status: u32,
    ) -> Result<(), Fault> {
        let bytes = match *self.descriptors.get(fd)? {
            Descriptor::Stdin { .. } => file_status(0, REGULAR_FILE, self.stdin.len() as u64),
            Descriptor::Stdout | Descriptor::Stderr | Descriptor::Device(_) => {
                file_status(0, CHARACTER_DEVICE, 0)
            }
            Descriptor::File(ref file) => self.node_status(file.node)?,
            Descriptor::Directory(ref directory) => self.node_status(directory.node)?,
        };
        Ok(memory.write(status, &bytes)?)
    }

    /// Encodes the `filestat` of a node.
    pub(super) fn node_status(&mut self, node: NodeId) -> Result<[u8; 64], Errno> {
        let file_type = file_type(self.files.kind(node)?);
        let mut status = file_status(inode(node), file_type, self.files.size(node)?);
        let Times { accessed_ns, modified_ns } = self.files.times(node);
        self.has_seen_time |= self.files.has_working_folder();
        status[24..32].copy_from_slice(&self.files.link_count(node).to_le_bytes());
        status[40..48].copy_from_slice(&accessed_ns.to_le_bytes());
        status[48..56].copy_from_slice(&modified_ns.to_le_bytes());
        status[56..64].copy_from_slice(&modified_ns.to_le_bytes());
        Ok(status)
    }

    pub(crate) fn fd_filestat_set_size(&mut self, fd: u32, size: u64) -> Result<(), Fault> {
        let file = self.descriptors.file_mut(fd)?;
        if !file.writable {
            return Err(Errno::BADF.into());
        }
        let node = file.node;
        self.files.set_size(node, size)?;
        self.files.touch(node, self.clock_ns);
        Ok(())
    }

    pub(crate) fn fd_allocate(&mut self, fd: u32, offset: u64, length: u64) -> Result<(), Fault> {
        let file = self.descriptors.file_mut(fd)?;
        if !file.writable {
            return Err(Errno::BADF.into());
        }
        let end = offset.checked_add(length).ok_or(Errno::FBIG)?;
        let size = self.files.size(file.node)?;
        self.files.set_size(file.node, size.max(end))
    }

    /// The sandbox has no sockets.
    pub(crate) fn sock_shutdown(&mut self, fd: u32, _how: u32) -> Result<(), Fault> {
        if self.files.has_working_folder() {
            self.descriptors.get(fd)?;
            return Err(Errno::NOTSOCK.into());
        }
        Err(Errno::NOTSUP.into())
    }

    pub(crate) fn fd_advise(
        &mut self,
        fd: u32,
        _offset: u64,
        _length: u64,
        _advice: u32,
    ) -> Result<(), Fault> {
        self.descriptors.get(fd).map(drop).map_err(Fault::from)
    }

    pub(crate) fn fd_sync(&mut self, fd: u32) -> Result<(), Fault> {
        self.descriptors.get(fd).map(drop).map_err(Fault::from)
    }

    pub(crate) fn fd_close(&mut self, fd: u32) -> Result<(), Fault> {
        if let Some(node) = self.descriptors.close(fd)?.node() {
            self.release(node);
        }
        Ok(())
    }

    pub(crate) fn fd_renumber(&mut self, from: u32, to: u32) -> Result<(), Fault> {
        let replaced = self.descriptors.renumber(from, to)?;
        if let Some(node) = replaced.and_then(|descriptor| descriptor.node()) {
            self.release(node);
        }
        Ok(())
    }
}

/// Inode numbers start at 1, because some programs treat 0 as "no file".
pub(super) fn inode(node: NodeId) -> u64 {
    u64::from(node) + 1
}

fn file_status(inode: u64, file_type: u8, size: u64) -> [u8; 64] {
    let mut bytes = [0; 64];
    bytes[8..16].copy_from_slice(&inode.to_le_bytes());
    bytes[16] = file_type;
    bytes[24..32].copy_from_slice(&1u64.to_le_bytes());
    bytes[32..40].copy_from_slice(&size.to_le_bytes());
    bytes
}
