//! The log of a worker that has no console: `service.log` in its data folder.

use std::fs::{self, File};
use std::io::{self, BufRead as _, BufReader, Read, Write as _};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use manyhands_os::disk;
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::{FormatTime as _, SystemTime};

/// A longer log becomes `service.log.old`.
const FILE_BYTES_MAX: u64 = 1 << 20;
const LINE_BYTES_MAX: u64 = 16 << 10;

/// The prefix of the worker's fatal error message.
const ERROR: &str = "error: ";

/// A size-limited log file that also remembers the last error.
#[derive(Debug)]
pub(super) struct Log {
    path: PathBuf,
    last_error: Mutex<Option<String>>,
}

impl Log {
    pub(super) fn new(data: &Path) -> Self {
        Self { path: data.join("service.log"), last_error: Mutex::default() }
    }

    /// The worker's last fatal error.
    pub(super) fn last_error(&self) -> MutexGuard<'_, Option<String>> {
        self.last_error.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn error(&self, message: &str) {
        self.line(&format!("{ERROR}{message}"));
    }

    /// Copies a process's output until it ends.
    pub(super) fn copy(&self, output: impl Read) {
        let (mut output, mut line) = (BufReader::new(output), Vec::new());
        while (&mut output).take(LINE_BYTES_MAX).read_until(b'\n', &mut line).is_ok_and(|it| it > 0)
        {
            self.line(String::from_utf8_lossy(&line).trim_end());
            line.clear();
        }
    }

    /// Ignores write errors, because a full disk must not stop the worker.
    fn line(&self, line: &str) {
        if let Some(message) = line.strip_prefix(ERROR) {
            *self.last_error() = Some(message.to_owned());
        }
        drop(self.append(line));
    }

    fn append(&self, line: &str) -> io::Result<()> {
        if fs::metadata(&self.path).is_ok_and(|file| file.len() > FILE_BYTES_MAX) {
            disk::rename(&self.path, &self.path.with_extension("log.old"))?;
        }
        let mut file = File::options().create(true).append(true).open(&self.path)?;
        // Lines of the tracing library have a timestamp already.
        let has_time = line.get(..4).is_some_and(|year| year.parse::<u16>().is_ok());
        let mut time = String::new();
        if !has_time {
            SystemTime.format_time(&mut Writer::new(&mut time)).map_err(io::Error::other)?;
            time.push(' ');
        }
        file.write_all(format!("{time}{line}\r\n").as_bytes())
    }
}
