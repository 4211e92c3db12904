//! Arguments, environment, random bytes and the end of the program.

use crate::host::Host;
use crate::wasi::errno::{End, Errno, Fault};
use crate::wasi::memory::GuestMemory;

/// Progress is told in parts per million.
const PROGRESS_MAX: u32 = 1_000_000;

impl Host {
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
        text: u32,
    ) -> Result<(), Fault> {
        write_texts(memory, pointers, text, &self.args)
    }

    /// The machine's own environment is none of the guest's business; this one is the unit's.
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
        text: u32,
    ) -> Result<(), Fault> {
        write_texts(memory, pointers, text, &self.env)
    }

    pub(crate) fn random_get(
        &mut self,
        memory: &mut GuestMemory<'_>,
        pointer: u32,
        length: u32,
    ) -> Result<(), Fault> {
        memory.fill(pointer, length, |to| {
            self.random.fill(to);
            Ok(to.len())
        })?;
        Ok(())
    }

    /// Nothing here survives the process, so there is no data apart from the rest.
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
        Err(Fault::End(End::Exit(code)))
    }

    pub(crate) fn progress(&mut self, parts_per_million: u32) -> Result<(), Fault> {
        self.progress_ppm = parts_per_million.min(PROGRESS_MAX);
        Ok(())
    }
}

/// Writes texts one behind the other, each with a zero byte, and where each begins.
fn write_texts(
    memory: &mut GuestMemory<'_>,
    mut pointers: u32,
    mut text: u32,
    texts: &[String],
) -> Result<(), Fault> {
    for one in texts {
        memory.write_u32(pointers, text)?;
        memory.write(text, one.as_bytes())?;
        // The lengths fit: what was just written lies within 32 bits of address space.
        text = text.wrapping_add(u32::try_from(one.len()).unwrap_or(u32::MAX));
        memory.write(text, &[0])?;
        text = text.wrapping_add(1);
        pointers = pointers.wrapping_add(4);
    }
    Ok(())
}
