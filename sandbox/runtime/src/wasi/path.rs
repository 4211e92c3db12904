//! WASI calls that take a path.

#![expect(clippy::too_many_arguments, reason = "the signatures are WASI's")]

use crate::descriptors::{Descriptor, OpenDirectory, OpenFile};
use crate::errno::{Errno, Fault};
use crate::files::{Device, NodeId, NodeKind, ROOT, ResolvedPath};
use crate::host::HostState;
use crate::wasi::memory::GuestMemory;

/// WASI's `oflags`.
const CREATE: u32 = 1;
const DIRECTORY: u32 = 2;
const EXCLUSIVE: u32 = 4;
const TRUNCATE: u32 = 8;

/// WASI's `lookupflags`: whether a symbolic link in the last component is followed.
pub(super) const FOLLOW: u32 = 1;
pub(super) const NO_FOLLOW: u32 = 0;

/// The rights `fd_read` and `fd_write`.
pub(super) const READ: u64 = 1 << 1;
pub(super) const WRITE: u64 = 1 << 6;
/// The right `path_filestat_set_size`, which a directory needs to open files with truncation.
const SET_SIZE: u64 = 1 << 19;

impl HostState {
    pub(crate) fn path_open(
        &mut self,
        memory: &mut GuestMemory<'_>,
        directory: u32,
        lookup: u32,
        path: u32,
        path_length: u32,
        oflags: u32,
        rights: u64,
        _rights_inheriting: u64,
        flags: u32,
        new_fd: u32,
    ) -> Result<(), Fault> {
        let resolved = self.resolve_path(memory, directory, lookup, path, path_length);
        if oflags & CREATE == 0 {
            self.diagnose_missing(&resolved, directory, || memory.text(path, path_length));
        }
        let resolved = resolved?;
        if oflags & TRUNCATE != 0 && self.rights(directory)?.base & SET_SIZE == 0 {
            return Err(Errno::NOTCAPABLE.into());
        }
        let (create, needs_directory) = (oflags & CREATE != 0, oflags & DIRECTORY != 0);
        let node = match resolved.node {
            Some(_) if create && oflags & EXCLUSIVE != 0 => return Err(Errno::EXIST.into()),
            Some(node) => node,
            None if create && !needs_directory => {
                self.diagnose_create(&resolved);
                let node = self.files.create_file(&resolved)?;
                self.files.touch(node, self.clock_ns);
                node
            }
            None => return Err(Errno::NOENT.into()),
        };
        let descriptor = match self.files.kind(node)? {
            NodeKind::Directory => {
                if self.files.has_working_folder() && needs_directory && rights & WRITE != 0 {
                    return Err(Errno::ISDIR.into());
                }
                open_directory(node, oflags)?
            }
            _ if needs_directory => return Err(Errno::NOTDIR.into()),
            NodeKind::File => self.open_file(node, oflags, rights, flags)?,
            NodeKind::Link => return Err(Errno::LOOP.into()),
            NodeKind::Device(device) => open_device(device),
        };
        let fd = self.descriptors.open(descriptor)?;
        Ok(memory.write_u32(new_fd, fd)?)
    }

    fn open_file(
        &mut self,
        node: NodeId,
        oflags: u32,
        rights: u64,
        flags: u32,
    ) -> Result<Descriptor, Fault> {
        let writable = rights & WRITE != 0;
        if writable || oflags & TRUNCATE != 0 {
            self.files.check_can_write(node)?;
        }
        if oflags & TRUNCATE != 0 {
            self.files.set_size(node, 0)?;
            self.files.touch(node, self.clock_ns);
        }
        let flags = self.supported_flags(flags);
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
        let resolved = self.resolve_path(memory, directory, lookup, path, path_length);
        self.diagnose_missing(&resolved, directory, || memory.text(path, path_length));
        let resolved = resolved?;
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

    /// Records a path that does not exist, if it is relative to a preopened directory.
    fn diagnose_missing<T: AsRef<str>>(
        &mut self,
        resolved: &Result<ResolvedPath, Errno>,
        directory: u32,
        path: impl FnOnce() -> Result<T, Errno>,
    ) {
        if let Some(diagnostics) = &mut self.diagnostics
            && resolved.as_ref().map_or_else(|it| *it == Errno::NOENT, |it| it.node.is_none())
            && let Ok(Some(base)) =
                self.descriptors.directory(directory).map(OpenDirectory::preopened_name)
            && let Ok(path) = path()
        {
            let path = format!("{base}/{}", path.as_ref());
            diagnostics.record_missing(path.trim_start_matches('/').to_owned());
        }
    }

    /// Records an attempt to create an entry in the root when there is no working folder.
    fn diagnose_create(&mut self, resolved: &ResolvedPath) {
        if let Some(diagnostics) = &mut self.diagnostics
            && !self.files.has_working_folder()
            && let (Some((ROOT, name)), None) = (&resolved.entry, resolved.node)
        {
            diagnostics.denied_file.get_or_insert_with(|| name.clone());
        }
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

fn open_directory(node: NodeId, oflags: u32) -> Result<Descriptor, Errno> {
    if oflags & (CREATE | TRUNCATE) != 0 && oflags & DIRECTORY == 0 {
        return Err(Errno::ISDIR);
    }
    Ok(Descriptor::Directory(OpenDirectory { node, preopened: false, listing: Vec::new() }))
}
