//! Copies the unit's standard output to a file, and keeps the end of both streams. Both are
//! pipes, so that a script may open `/dev/stdout` without truncating anything.

use std::collections::VecDeque;
use std::fs::File;
use std::io::{self, PipeReader, PipeWriter, Read as _, Write as _};
use std::os::fd::{AsFd as _, BorrowedFd};
use std::path::Path;

use rustix::fs::{OFlags, fcntl_setfl};

use crate::slots::native::linux::layout::{SCRATCH, STDOUT};
use crate::slots::native::linux::messages::Launch;

/// What a pipe holds by default.
const CHUNK_BYTES: usize = 64 << 10;

/// How bash ends the line that reports a missing command.
const MISSING_COMMAND: &[u8] = b": command not found\n";

pub(super) struct Streams {
    /// Standard output and error, until they are closed.
    pipes: [Option<PipeReader>; 2],
    /// Without it, standard output goes to the log.
    stdout: Option<File>,
    pub(super) stdout_bytes: u64,
    /// Whether a shell has reported a missing command.
    pub(super) lacks_command: bool,
    stdout_tail: VecDeque<u8>,
    log: VecDeque<u8>,
    log_bytes_max: usize,
    buffer: Vec<u8>,
}

impl Streams {
    /// Returns the streams, and the unit's ends of the pipes.
    pub(super) fn open(launch: &Launch) -> io::Result<(Self, [PipeWriter; 2])> {
        let ((stdout, stdout_end), (stderr, stderr_end)) = (io::pipe()?, io::pipe()?);
        [&stdout, &stderr].into_iter().try_for_each(|pipe| fcntl_setfl(pipe, OFlags::NONBLOCK))?;
        let file = launch.returns_stdout.then(|| File::create(Path::new(SCRATCH).join(STDOUT)));
        let streams = Self {
            pipes: [Some(stdout), Some(stderr)],
            stdout: file.transpose()?,
            stdout_bytes: 0,
            lacks_command: false,
            stdout_tail: VecDeque::new(),
            log: VecDeque::new(),
            log_bytes_max: launch.limits.log_bytes as usize,
            buffer: vec![0; CHUNK_BYTES],
        };
        Ok((streams, [stdout_end, stderr_end]))
    }

    pub(super) fn descriptors(&self) -> impl Iterator<Item = BorrowedFd<'_>> {
        self.pipes.iter().flatten().map(PipeReader::as_fd)
    }

    /// Reads once from each pipe. Returns whether either had data.
    pub(super) fn pump(&mut self) -> io::Result<bool> {
        let mut has_data = false;
        for (pipe, is_stdout) in self.pipes.iter_mut().zip([true, false]) {
            let chunk = match pipe.as_mut().map(|pipe| pipe.read(&mut self.buffer)) {
                Some(Ok(length @ 1..)) => &self.buffer[..length],
                Some(Err(error)) if error.kind() == io::ErrorKind::WouldBlock => continue,
                Some(Err(error)) => return Err(error),
                Some(Ok(0)) | None => {
                    *pipe = None;
                    continue;
                }
            };
            has_data = true;
            self.lacks_command |=
                !is_stdout && memchr::memmem::find(chunk, MISSING_COMMAND).is_some();
            if let Some(file) = self.stdout.as_mut().filter(|_| is_stdout) {
                self.stdout_bytes += chunk.len() as u64;
                append(&mut self.stdout_tail, chunk, CHUNK_BYTES);
                // Beyond the limit on a file's size, the unit fails for its scratch space.
                file.write_all(chunk).or_else(|error| match error.kind() {
                    io::ErrorKind::FileTooLarge => Ok(()),
                    _ => Err(error),
                })?;
            } else {
                append(&mut self.log, chunk, self.log_bytes_max);
            }
        }
        Ok(has_data)
    }

    /// The end of standard output, and the log.
    pub(super) fn into_tails(self) -> [String; 2] {
        let text =
            |mut it: VecDeque<u8>| String::from_utf8_lossy(it.make_contiguous()).into_owned();
        [self.stdout_tail, self.log].map(text)
    }
}

fn append(tail: &mut VecDeque<u8>, chunk: &[u8], bytes_max: usize) {
    tail.extend(chunk);
    tail.drain(..tail.len().saturating_sub(bytes_max));
}
