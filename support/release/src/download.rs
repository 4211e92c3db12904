//! Downloads one file: resumes it, verifies it, and only then gives it its name.

use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _, SeekFrom, Write as _};
use std::path::Path;
use std::thread;
use std::time::Duration;

use manyhands_os::disk;

use crate::error::ReleaseError;
use crate::list::{Sha256, make_public};
use crate::source::{Body, Source};

/// The size limit of a file, which is also GitHub's.
const FILE_BYTES_MAX: u64 = 2 << 30;

/// The delays between attempts that bring no new bytes. A coordinator may be restarting.
const RETRY_DELAYS_MS: [u64; 6] = [0, 500, 1_000, 2_000, 4_000, 8_000];

/// How often to wait for another process that downloads the same file.
const LOCKS_MAX: usize = 100;

/// Is told how far a download is.
pub trait Progress {
    /// Called after each part of the file `name`.
    fn advance(&mut self, name: &str, received_bytes: u64, size_bytes: Option<u64>);
}

impl Progress for () {
    fn advance(&mut self, _name: &str, _received_bytes: u64, _size_bytes: Option<u64>) {}
}

pub(crate) struct Download<'a> {
    pub(crate) source: &'a dyn Source,
    /// The file's path in the source.
    pub(crate) path: &'a str,
    pub(crate) digest: Sha256,
    pub(crate) target: &'a Path,
}

impl Download<'_> {
    pub(crate) fn run(&self, progress: &mut dyn Progress) -> Result<(), ReleaseError> {
        let is_done = || Sha256::of_file(self.target).ok() == Some(self.digest);
        if is_done() {
            return Ok(());
        }
        let partial = self.target.with_added_extension("part");
        let write_error = ReleaseError::writing(self.target);
        let mut file = lock(&partial).map_err(&write_error)?;
        if is_done() {
            return disk::remove_file(&partial).map_err(write_error);
        }
        let result = self.fill(&mut file, progress).and_then(|()| {
            let stored = file.sync_all().and_then(|()| make_public(&partial));
            stored.and_then(|()| disk::rename(&partial, self.target)).map_err(&write_error)
        });
        let can_resume = matches!(result, Err(ReleaseError::Read { .. })) && length(&file) > 0;
        if result.is_err() && !can_resume {
            // The first error is the one to report.
            drop(disk::remove_file(&partial));
        }
        result
    }

    /// Completes the partial file. Bytes from an earlier call may belong to another file.
    fn fill(&self, file: &mut File, progress: &mut dyn Progress) -> Result<(), ReleaseError> {
        let is_intact = |file: &mut File| {
            let digest = file.rewind().and_then(|()| Sha256::of(&*file));
            digest.map(|it| it == self.digest).map_err(ReleaseError::writing(self.target))
        };
        if length(file) > 0 {
            self.receive(file, progress)?;
            if is_intact(file)? {
                return Ok(());
            }
            file.set_len(0).map_err(ReleaseError::writing(self.target))?;
        }
        self.receive(file, progress)?;
        let corrupt = || ReleaseError::Corrupt { address: self.source.address(self.path) };
        is_intact(file)?.then_some(()).ok_or_else(corrupt)
    }

    /// Appends the rest of the file, and reconnects for as long as that brings new bytes.
    fn receive(&self, file: &mut File, progress: &mut dyn Progress) -> Result<(), ReleaseError> {
        let (mut longest, mut delays) = (length(file), RETRY_DELAYS_MS.iter());
        loop {
            let error = match self.append(file, progress) {
                Err(ReleaseError::Read { source, .. }) if is_transient(&source) => source,
                result => return result,
            };
            if length(file) > longest {
                (longest, delays) = (length(file), RETRY_DELAYS_MS.iter());
            }
            let delay_ms = delays.next().ok_or_else(|| self.read_error(error))?;
            thread::sleep(Duration::from_millis(*delay_ms));
        }
    }

    fn append(&self, file: &mut File, progress: &mut dyn Progress) -> Result<(), ReleaseError> {
        let write_error = ReleaseError::writing(self.target);
        let Body { offset: mut received, size_bytes, mut reader } =
            self.source.open(self.path, length(file)).map_err(|error| self.read_error(error))?;
        file.set_len(received).map_err(&write_error)?;
        file.seek(SeekFrom::End(0)).map_err(&write_error)?;
        let name = self.path.rsplit('/').next().unwrap_or_default();
        let mut buffer = vec![0; 1 << 16];
        while received.max(size_bytes.unwrap_or(0)) <= FILE_BYTES_MAX {
            let count = reader.read(&mut buffer).map_err(|error| self.read_error(error))?;
            if count == 0 {
                return Ok(());
            }
            file.write_all(&buffer[..count]).map_err(&write_error)?;
            received += count as u64;
            progress.advance(name, received, size_bytes);
        }
        Err(ReleaseError::Corrupt { address: self.source.address(self.path) })
    }

    fn read_error(&self, source: io::Error) -> ReleaseError {
        ReleaseError::Read { address: self.source.address(self.path), source }
    }
}

/// Opens the partial file, and waits until no other process writes it.
fn lock(partial: &Path) -> io::Result<File> {
    for _ in 0..LOCKS_MAX {
        let file =
            File::options().read(true).write(true).create(true).truncate(false).open(partial)?;
        // Without locks, the digest still catches a second writer.
        drop(file.lock());
        // The earlier holder may have renamed or removed it.
        if fs::metadata(partial).is_ok_and(|it| it.len() == length(&file)) {
            return Ok(file);
        }
    }
    Err(io::ErrorKind::ResourceBusy.into())
}

fn length(file: &File) -> u64 {
    file.metadata().map_or(0, |it| it.len())
}

fn is_transient(error: &io::Error) -> bool {
    use io::ErrorKind::{
        BrokenPipe, ConnectionAborted, ConnectionRefused, ConnectionReset, HostUnreachable,
        Interrupted, NetworkDown, NetworkUnreachable, Other, TimedOut, UnexpectedEof,
    };
    let broken = [BrokenPipe, ConnectionAborted, ConnectionReset, Interrupted, UnexpectedEof];
    let absent = [ConnectionRefused, HostUnreachable, NetworkDown, NetworkUnreachable, TimedOut];
    broken.into_iter().chain(absent).chain([Other]).any(|kind| kind == error.kind())
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::fmt;

    use super::*;

    const CONTENT: &[u8] = b"the ten thousand things";

    /// Serves `content`, and fails with `error` after five bytes of each request.
    struct Flaky {
        content: &'static [u8],
        error: io::ErrorKind,
        sent_bytes: Cell<usize>,
    }

    struct Failing(io::ErrorKind);

    impl io::Read for Failing {
        fn read(&mut self, _buffer: &mut [u8]) -> io::Result<usize> {
            Err(self.0.into())
        }
    }

    impl Source for Flaky {
        fn open(&self, _path: &str, offset: u64) -> io::Result<Body<'_>> {
            let rest = &self.content[usize::try_from(offset).unwrap()..];
            let part = &rest[..rest.len().min(5)];
            self.sent_bytes.set(self.sent_bytes.get() + part.len());
            let reader: Box<dyn io::Read> = match part.len() < rest.len() {
                true => Box::new(part.chain(Failing(self.error))),
                false => Box::new(part),
            };
            Ok(Body { offset, size_bytes: None, reader })
        }
    }

    impl fmt::Display for Flaky {
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("flaky")
        }
    }

    /// Returns the result, the bytes that were sent, and the names in the folder.
    fn download(
        dir: &Path,
        content: &'static [u8],
        error: io::ErrorKind,
    ) -> (Result<(), ReleaseError>, usize, Vec<String>) {
        let source = Flaky { content, error, sent_bytes: Cell::new(0) };
        let (digest, target) = (Sha256::of(CONTENT).unwrap(), &dir.join("file"));
        let result = Download { source: &source, path: "file", digest, target }.run(&mut ());
        let names = fs::read_dir(dir).unwrap().map(|it| it.unwrap().file_name());
        (result, source.sent_bytes.get(), names.map(|it| it.into_string().unwrap()).collect())
    }

    #[test]
    fn dropped_connections_cost_no_byte_twice() {
        let dir = tempfile::tempdir().unwrap();
        let (result, sent, names) = download(dir.path(), CONTENT, io::ErrorKind::ConnectionReset);
        assert_eq!((result.ok(), sent, names), (Some(()), CONTENT.len(), vec!["file".into()]));
        assert_eq!(download(dir.path(), CONTENT, io::ErrorKind::ConnectionReset).1, 0);
    }

    #[test]
    fn failed_download_continues_at_the_next_call() {
        let dir = tempfile::tempdir().unwrap();
        let (result, _, names) = download(dir.path(), CONTENT, io::ErrorKind::PermissionDenied);
        assert_eq!((result.is_err(), names), (true, vec!["file.part".into()]));
        let (result, sent, _) = download(dir.path(), CONTENT, io::ErrorKind::TimedOut);
        assert_eq!((result.ok(), sent), (Some(()), CONTENT.len() - 5));
    }

    #[test]
    fn part_of_another_file_is_replaced() {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join("file.part"), "other").unwrap();
        download(dir.path(), CONTENT, io::ErrorKind::TimedOut).0.unwrap();
        assert_eq!(fs::read(dir.path().join("file")).unwrap(), CONTENT);
    }

    #[test]
    fn truncated_or_altered_file_leaves_nothing() {
        for content in [&CONTENT[..9], b"the ten thousand thongs"] {
            let dir = tempfile::tempdir().unwrap();
            let (result, _, names) = download(dir.path(), content, io::ErrorKind::TimedOut);
            assert!(matches!(result, Err(ReleaseError::Corrupt { .. })), "{result:?}");
            assert!(names.is_empty(), "{names:?}");
        }
    }
}
