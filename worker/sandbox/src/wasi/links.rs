//! Links, further names, and times of files. The first profile has none of them.

#![expect(clippy::too_many_arguments, reason = "the signatures are WASI's")]

use crate::files::{NodeId, Times};
use crate::host::Host;
use crate::wasi::errno::{Errno, Fault};
use crate::wasi::memory::GuestMemory;
use crate::wasi::path::{FOLLOW, NO_FOLLOW};

/// Which times are set, and to what.
const ACCESSED: u32 = 1;
const ACCESSED_NOW: u32 = 2;
const MODIFIED: u32 = 4;
const MODIFIED_NOW: u32 = 8;

impl Host {
    pub(crate) fn path_link(
        &mut self,
        memory: &mut GuestMemory<'_>,
        from_directory: u32,
        lookup: u32,
        from: u32,
        from_length: u32,
        to_directory: u32,
        to: u32,
        to_length: u32,
    ) -> Result<(), Fault> {
        self.check_furnished()?;
        let from = self.resolve_path(memory, from_directory, lookup, from, from_length)?;
        let to = self.resolve_path(memory, to_directory, NO_FOLLOW, to, to_length)?;
        if from.must_be_directory {
            return Err(Errno::NOTDIR.into());
        }
        Ok(self.files.link(from.node.ok_or(Errno::NOENT)?, &to)?)
    }

    pub(crate) fn path_symlink(
        &mut self,
        memory: &mut GuestMemory<'_>,
        target: u32,
        target_length: u32,
        directory: u32,
        path: u32,
        path_length: u32,
    ) -> Result<(), Fault> {
        self.check_furnished()?;
        let resolved = self.resolve_path(memory, directory, NO_FOLLOW, path, path_length)?;
        let target = memory.text(target, target_length)?;
        if target.is_empty() || target.contains('\0') {
            return Err(Errno::NOENT.into());
        }
        // So it is in all sandboxes of WASI: what is absolute there is somewhere else on each machine.
        if target.starts_with('/') {
            return Err(Errno::PERM.into());
        }
        let node = self.files.create_link(&target, &resolved)?;
        self.files.touch(node, self.clock_ns);
        Ok(())
    }

    /// As much of the target as there is room for.
    pub(crate) fn path_readlink(
        &mut self,
        memory: &mut GuestMemory<'_>,
        directory: u32,
        path: u32,
        path_length: u32,
        buffer: u32,
        length: u32,
        used: u32,
    ) -> Result<(), Fault> {
        self.check_furnished()?;
        let resolved = self.resolve_path(memory, directory, NO_FOLLOW, path, path_length)?;
        let target = self.files.target(resolved.node.ok_or(Errno::NOENT)?)?.as_bytes();
        let fits = &target[..target.len().min(length as usize)];
        memory.write(buffer, fits)?;
        Ok(memory.write_length(used, fits.len())?)
    }

    pub(crate) fn path_filestat_set_times(
        &mut self,
        memory: &mut GuestMemory<'_>,
        directory: u32,
        lookup: u32,
        path: u32,
        path_length: u32,
        accessed: u64,
        modified: u64,
        flags: u32,
    ) -> Result<(), Fault> {
        self.check_furnished()?;
        let resolved = self.resolve_path(memory, directory, lookup & FOLLOW, path, path_length)?;
        self.set_times(resolved.node.ok_or(Errno::NOENT)?, accessed, modified, flags)
    }

    pub(crate) fn fd_filestat_set_times(
        &mut self,
        fd: u32,
        accessed: u64,
        modified: u64,
        flags: u32,
    ) -> Result<(), Fault> {
        let node = self.descriptors.get(fd)?.node();
        self.check_furnished()?;
        // A stream has no times to keep.
        node.map_or(Ok(()), |node| self.set_times(node, accessed, modified, flags))
    }

    fn set_times(
        &mut self,
        node: NodeId,
        accessed: u64,
        modified: u64,
        flags: u32,
    ) -> Result<(), Fault> {
        let before = self.files.times(node);
        let one = |given: u32, now: u32, value: u64, before: u64| match (flags & given, flags & now)
        {
            (0, 0) => Ok(before),
            (_, 0) => Ok(value),
            (0, _) => Ok(self.clock_ns),
            _ => Err(Errno::INVAL),
        };
        let times = Times {
            accessed_ns: one(ACCESSED, ACCESSED_NOW, accessed, before.accessed_ns)?,
            modified_ns: one(MODIFIED, MODIFIED_NOW, modified, before.modified_ns)?,
        };
        self.files.set_times(node, times);
        Ok(())
    }

    fn check_furnished(&self) -> Result<(), Errno> {
        if self.files.is_furnished() { Ok(()) } else { Err(Errno::NOTSUP) }
    }
}
