//! WASI calls for symbolic links, hard links and timestamps. Sandbox profile 2 supports none.

#![expect(clippy::too_many_arguments, reason = "the signatures are WASI's")]

use crate::errno::{Errno, Fault};
use crate::files::{NodeId, Times};
use crate::host::HostState;
use crate::wasi::memory::GuestMemory;
use crate::wasi::path::{FOLLOW, NO_FOLLOW};

/// WASI's `fstflags`.
const ACCESSED: u32 = 1;
const ACCESSED_NOW: u32 = 2;
const MODIFIED: u32 = 4;
const MODIFIED_NOW: u32 = 8;

impl HostState {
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
        self.check_has_working_folder()?;
        let from = self.resolve_path(memory, from_directory, lookup, from, from_length)?;
        let to = self.resolve_path(memory, to_directory, NO_FOLLOW, to, to_length)?;
        if from.must_be_directory {
            return Err(Errno::NOTDIR.into());
        }
        Ok(self.files.create_hard_link(from.node.ok_or(Errno::NOENT)?, &to)?)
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
        self.check_has_working_folder()?;
        let resolved = self.resolve_path(memory, directory, NO_FOLLOW, path, path_length)?;
        let target = memory.text(target, target_length)?;
        if target.is_empty() || target.contains('\0') {
            return Err(Errno::NOENT.into());
        }
        // Like other WASI runtimes, reject absolute targets, whose meaning varies by machine.
        if target.starts_with('/') {
            return Err(Errno::PERM.into());
        }
        let node = self.files.create_symlink(&target, &resolved)?;
        self.files.touch(node, self.clock_ns);
        Ok(())
    }

    /// Truncates the target to the size of the buffer.
    pub(crate) fn path_readlink(
        &mut self,
        memory: &mut GuestMemory<'_>,
        directory: u32,
        path: u32,
        path_length: u32,
        buffer: u32,
        length: u32,
        bufused: u32,
    ) -> Result<(), Fault> {
        self.check_has_working_folder()?;
        let resolved = self.resolve_path(memory, directory, NO_FOLLOW, path, path_length)?;
        let target = self.files.link_target(resolved.node.ok_or(Errno::NOENT)?)?.as_bytes();
        let truncated = &target[..target.len().min(length as usize)];
        memory.write(buffer, truncated)?;
        Ok(memory.write_length(bufused, truncated.len())?)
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
        self.check_has_working_folder()?;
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
        self.check_has_working_folder()?;
        // Streams and devices have no timestamps.
        node.map_or(Ok(()), |node| self.set_times(node, accessed, modified, flags))
    }

    fn set_times(
        &mut self,
        node: NodeId,
        accessed: u64,
        modified: u64,
        flags: u32,
    ) -> Result<(), Fault> {
        let old_times = self.files.times(node);
        let select = |set: u32, now: u32, value: u64, old: u64| match (flags & set, flags & now) {
            (0, 0) => Ok(old),
            (_, 0) => Ok(value),
            (0, _) => Ok(self.clock_ns),
            _ => Err(Errno::INVAL),
        };
        let times = Times {
            accessed_ns: select(ACCESSED, ACCESSED_NOW, accessed, old_times.accessed_ns)?,
            modified_ns: select(MODIFIED, MODIFIED_NOW, modified, old_times.modified_ns)?,
        };
        self.files.set_times(node, times);
        Ok(())
    }

    fn check_has_working_folder(&self) -> Result<(), Errno> {
        if self.files.has_working_folder() { Ok(()) } else { Err(Errno::NOTSUP) }
    }
}
