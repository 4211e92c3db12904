//! Calls that name a file.

#![expect(clippy::too_many_arguments, reason = "the signatures are WASI's")]

use crate::descriptors::{Descriptor, OpenDirectory, OpenFile};
use crate::files::{Device, NodeId, NodeKind, ResolvedPath};
use crate::host::Host;
use crate::wasi::errno::{Errno, Fault};
use crate::wasi::memory::GuestMemory;

/// How a file is to be opened.
const CREATE: u32 = 1;
const DIRECTORY: u32 = 2;
const EXCLUSIVE: u32 = 4;
const TRUNCATE: u32 = 8;

/// Whether a link at the end of a path is followed.
pub(super) const FOLLOW: u32 = 1;
pub(super) const NO_FOLLOW: u32 = 0;

/// Rights that say whether a file is opened for reading and for writing.
pub(super) const READ: u64 = 1 << 1;
pub(super) const WRITE: u64 = 1 << 6;
/// The right of a directory to cut files that are opened through it.
const CUT: u64 = 1 << 19;

impl Host {
    pub(crate) fn path_open(
        &mut self,
        memory: &mut GuestMemory<'_>,
        directory: u32,
        lookup: u32,
        path: u32,
        path_length: u32,
        how: u32,
        rights: u64,
        _rights_inheriting: u64,
        flags: u32,
        opened: u32,
    ) -> Result<(), Fault> {
        let resolved = self.resolve_path(memory, directory, lookup, path, path_length)?;
        if how & TRUNCATE != 0 && self.rights(directory)?.own & CUT == 0 {
            return Err(Errno::NOTCAPABLE.into());
        }
        let node = match resolved.node {
            Some(_) if how & CREATE != 0 && how & EXCLUSIVE != 0 => return Err(Errno::EXIST.into()),
            Some(node) => node,
            None if how & CREATE != 0 && how & DIRECTORY == 0 => {
                self.diagnose_create(&resolved);
                let node = self.files.create_file(&resolved)?;
                self.files.touch(node, self.clock_ns);
                node
            }
            None => return Err(Errno::NOENT.into()),
        };
        let descriptor = match self.files.kind(node)? {
            NodeKind::Directory => {
                if self.files.is_furnished() && how & DIRECTORY != 0 && rights & WRITE != 0 {
                    return Err(Errno::ISDIR.into());
                }
                open_directory(node, how)?
            }
            _ if how & DIRECTORY != 0 => return Err(Errno::NOTDIR.into()),
            NodeKind::File => self.open_file(node, how, rights, flags)?,
            NodeKind::Link => return Err(Errno::LOOP.into()),
            NodeKind::Device(device) => open_device(device),
        };
        let fd = self.descriptors.open(descriptor)?;
        Ok(memory.write_u32(opened, fd)?)
    }

    fn open_file(
        &mut self,
        node: NodeId,
        how: u32,
        rights: u64,
        flags: u32,
    ) -> Result<Descriptor, Fault> {
        let writable = rights & WRITE != 0;
        if writable || how & TRUNCATE != 0 {
            self.files.check_can_write(node)?;
        }
        if how & TRUNCATE != 0 {
            self.files.set_size(node, 0)?;
            self.files.touch(node, self.clock_ns);
        }
        let flags = self.known_flags(flags);
        let readable = rights & READ != 0;
        Ok(Descriptor::File(OpenFile { node, offset: 0, flags, readable, writable }))
    }

    pub(crate) fn path_filestat_get(
        &mut self,
        memory: &mut GuestMemory<'_>,
        directory: u32,
        lookup: u32,
        path: u32,
        path_length: u32,
        status: u32,
    ) -> Result<(), Fault> {
        let resolved = self.resolve_path(memory, directory, lookup, path, path_length)?;
        let bytes = self.node_status(resolved.node.ok_or(Errno::NOENT)?)?;
        Ok(memory.write(status, &bytes)?)
    }

    pub(crate) fn path_create_directory(
        &mut self,
        memory: &mut GuestMemory<'_>,
        directory: u32,
        path: u32,
        path_length: u32,
    ) -> Result<(), Fault> {
        let resolved = self.resolve_path(memory, directory, NO_FOLLOW, path, path_length)?;
        self.diagnose_create(&resolved);
        let node = self.files.create_directory(&resolved)?;
        self.files.touch(node, self.clock_ns);
        Ok(())
    }

    pub(crate) fn path_unlink_file(
        &mut self,
        memory: &mut GuestMemory<'_>,
        directory: u32,
        path: u32,
        path_length: u32,
    ) -> Result<(), Fault> {
        let resolved = self.resolve_path(memory, directory, NO_FOLLOW, path, path_length)?;
        let node = self.files.unlink_file(&resolved)?;
        self.release(node);
        Ok(())
    }

    pub(crate) fn path_remove_directory(
        &mut self,
        memory: &mut GuestMemory<'_>,
        directory: u32,
        path: u32,
        path_length: u32,
    ) -> Result<(), Fault> {
        let resolved = self.resolve_path(memory, directory, NO_FOLLOW, path, path_length)?;
        let node = self.files.remove_directory(&resolved)?;
        self.release(node);
        Ok(())
    }

    pub(crate) fn path_rename(
        &mut self,
        memory: &mut GuestMemory<'_>,
        from_directory: u32,
        from: u32,
        from_length: u32,
        to_directory: u32,
        to: u32,
        to_length: u32,
    ) -> Result<(), Fault> {
        let from = self.resolve_path(memory, from_directory, NO_FOLLOW, from, from_length)?;
        let to = self.resolve_path(memory, to_directory, NO_FOLLOW, to, to_length)?;
        if let Some(replaced) = self.files.rename(&from, &to)? {
            self.release(replaced);
        }
        Ok(())
    }

    pub(super) fn resolve_path(
        &self,
        memory: &GuestMemory<'_>,
        directory: u32,
        lookup: u32,
        path: u32,
        path_length: u32,
    ) -> Result<ResolvedPath, Errno> {
        let base = self.descriptors.directory(directory)?.node;
        self.files.resolve(base, &memory.text(path, path_length)?, lookup & FOLLOW != 0)
    }
}

fn open_device(device: Device) -> Descriptor {
    match device {
        Device::Stdin => Descriptor::Stdin { offset: 0 },
        Device::Stdout => Descriptor::Stdout,
        Device::Stderr => Descriptor::Stderr,
        Device::Null | Device::Zero | Device::Full | Device::Random => Descriptor::Device(device),
    }
}

fn open_directory(node: NodeId, how: u32) -> Result<Descriptor, Errno> {
    if how & (CREATE | TRUNCATE) != 0 && how & DIRECTORY == 0 {
        return Err(Errno::ISDIR);
    }
    Ok(Descriptor::Directory(OpenDirectory { node, preopened: false, listing: Vec::new() }))
}
