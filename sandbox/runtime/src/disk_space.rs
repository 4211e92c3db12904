//! Asks for disk space before a file is written, in a process that has a disk quota.

use std::io::{self, Seek, SeekFrom, Write};
use std::sync::OnceLock;

/// The message of a write that the quota has refused.
pub const OVER_DISK_LIMIT: &str = "this machine's disk limit (`disk_max`) leaves too little space";

/// The sizes of the requests for a file of unknown size, which grow with the file.
const STEP_BYTES_MIN: u64 = 256 << 10;
const STEP_BYTES_MAX: u64 = 8 << 20;

/// Returns whether this many more bytes may be written. Those of earlier calls have been.
pub type DiskGate = dyn Fn(u64) -> bool + Send + Sync;

static GATE: OnceLock<Box<DiskGate>> = OnceLock::new();

/// Makes all further writes of this process ask `gate`. Only the first call has an effect.
pub fn use_disk_gate(gate: Box<DiskGate>) {
    drop(GATE.set(gate));
}

/// Obtains the space for the next `bytes` that this process writes.
///
/// # Errors
/// If the quota refuses.
pub fn request_disk_space(bytes: u64) -> io::Result<()> {
    let is_granted = GATE.get().is_none_or(|gate| gate(bytes));
    if is_granted { Ok(()) } else { Err(io::Error::other(OVER_DISK_LIMIT)) }
}

/// Requests space step by step, for a file whose size is not known in advance.
pub(crate) struct GatedWriter<W> {
    file: W,
    granted_bytes: u64,
    left_bytes: u64,
}

impl<W> GatedWriter<W> {
    pub(crate) const fn new(file: W) -> Self {
        Self { file, granted_bytes: 0, left_bytes: 0 }
    }
}

impl<W: Write> Write for GatedWriter<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if bytes.len() as u64 > self.left_bytes {
            let step = (self.granted_bytes / 4).clamp(STEP_BYTES_MIN, STEP_BYTES_MAX);
            let step = step.max(bytes.len() as u64);
            request_disk_space(step)?;
            (self.granted_bytes, self.left_bytes) = (self.granted_bytes + step, step);
        }
        let written = self.file.write(bytes)?;
        self.left_bytes -= written as u64;
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

impl<W: Seek> Seek for GatedWriter<W> {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        self.file.seek(position)
    }
}
