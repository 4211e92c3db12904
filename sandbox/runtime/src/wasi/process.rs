//! WASI calls for arguments, environment variables, random bytes, progress and exit.

use crate::errno::{Errno, Fault, Stop};
use crate::host::HostState;
use crate::wasi::memory::GuestMemory;

/// Progress is reported in parts per million.
const PROGRESS_MAX: u32 = 1_000_000;

impl HostState {
    pub(crate) fn args_sizes_get(
        &mut self,
        memory: &mut GuestMemory<'_>,
        count: u32,
        bytes: u32,
    ) -> Result<(), Fault> {
        memory.write_length(count, self.args.len())?;
        let total = self.args.iter().map(|arg| arg.len() + 1).sum();
        Ok(memory.write_length(bytes, total)?)
    }

    pub(crate) fn args_get(
        &mut self,
        memory: &mut GuestMemory<'_>,
        pointers: u32,
        buffer: u32,
    ) -> Result<(), Fault> {
        write_strings(memory, pointers, buffer, &self.args)
    }

    /// The environment comes from the unit, never from the real machine.
    pub(crate) fn environ_sizes_get(
        &mut self,
        memory: &mut GuestMemory<'_>,
        count: u32,
        bytes: u32,
    ) -> Result<(), Fault> {
        memory.write_length(count, self.env.len())?;
        let total = self.env.iter().map(|variable| variable.len() + 1).sum();
        Ok(memory.write_length(bytes, total)?)
    }

    pub(crate) fn environ_get(
        &mut self,
        memory: &mut GuestMemory<'_>,
        pointers: u32,
        buffer: u32,
    ) -> Result<(), Fault> {
        write_strings(memory, pointers, buffer, &self.env)
    }

    pub(crate) fn random_get(
        &mut self,
        memory: &mut GuestMemory<'_>,
        pointer: u32,
        length: u32,
    ) -> Result<(), Fault> {
        memory.fill(pointer, length, |dest| {
            self.random.fill(dest);
            Ok(dest.len())
        })?;
        Ok(())
    }

    pub(crate) fn fd_datasync(&mut self, fd: u32) -> Result<(), Fault> {
        self.fd_sync(fd)
    }

    pub(crate) fn sched_yield(&mut self) -> Result<(), Fault> {
        Ok(())
    }

    pub(crate) fn proc_raise(&mut self, _signal: u32) -> Result<(), Fault> {
        Err(Errno::NOTSUP.into())
    }

    pub(crate) fn proc_exit(&mut self, code: u32) -> Result<(), Fault> {
        Err(Fault::Stop(Stop::Exit(code)))
    }

    pub(crate) fn progress(&mut self, parts_per_million: u32) -> Result<(), Fault> {
        self.progress_ppm = parts_per_million.min(PROGRESS_MAX);
        Ok(())
    }
}

/// Writes NUL-terminated strings to `buffer`, and a pointer to each of them to `pointers`.
fn write_strings(
    memory: &mut GuestMemory<'_>,
    mut pointers: u32,
    mut buffer: u32,
    strings: &[String],
) -> Result<(), Fault> {
    for string in strings {
        memory.write_u32(pointers, buffer)?;
        memory.write(buffer, string.as_bytes())?;
        // The length fits in 32 bits, since the string was just written to guest memory.
        buffer = buffer.wrapping_add(u32::try_from(string.len()).unwrap_or(u32::MAX));
        memory.write(buffer, &[0])?;
        buffer = buffer.wrapping_add(1);
        pointers = pointers.wrapping_add(4);
    }
    Ok(())
}
