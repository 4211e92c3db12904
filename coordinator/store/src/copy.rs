//! A copy of a database that others go on writing to.
//!
//! While somebody reads, SQLite cannot fold its log in. SQLite's own backup reads for as long as it copies, and the writer stalls
//! afterwards on a log of gigabytes. So the file is first copied at leisure and with no promise; then, within one short read,
//! the log and what has changed since.
//!
//! Within that read a page of the file changes only to what the log had at its beginning. The two copies are therefore
//! what a crash would have left, and opening them makes one whole file (<https://sqlite.org/walformat.html>).

mod pace;

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _, SeekFrom, Write as _};
use std::path::{Path, PathBuf};

use manyhands_proto::advice;
use rusqlite::Connection;

use self::pace::Pace;
use crate::{OpenError, SqliteStore, open};

/// So much is compared, and written if it differs.
const PIECE_BYTES: usize = 64 << 10;

/// Pieces that are flushed at a time: a coordinator's own flush waits for whatever else the disk was given.
const PIECES_A_FLUSH: usize = 16;

/// The head of a log, which changes before anything else when the log begins anew.
const LOG_HEAD_BYTES: u64 = 32;

/// Why there is no copy.
#[derive(Debug, thiserror::Error)]
pub enum CopyError {
    /// A file cannot be read or written.
    #[error("{}", advice::file(.0))]
    File(#[from] io::Error),
    /// SQLite fails.
    #[error(transparent)]
    Database(#[from] rusqlite::Error),
    /// The copy is damaged, or not ours.
    #[error(transparent)]
    Unusable(#[from] OpenError),
}

/// Copies a database, with all that was committed before the call, and looks at every page of the copy.
///
/// This is for another process than the coordinator's: on Unix, a process that closes a file loses its locks on it.
///
/// # Errors
/// [`CopyError`].
pub fn copy_database(from: &Path, to: &Path) -> Result<(), CopyError> {
    let log = log_of(from)?;
    let mut pace = Pace::beside(log.clone());
    let mut database = Mirror::new(from, to)?;
    // The first time takes long, and much changes meanwhile. The file grows, too, and is followed, if not for ever.
    for _ in 0..2 {
        database.catch_up(2 * fs::metadata(from)?.len(), || pace.keep())?;
    }

    let reading = open::read_only(from)?;
    reading.execute_batch("begin")?;
    reading.query_row("select count(*) from sqlite_schema", [], |_row| Ok(()))?;
    copy_log(&log, &log_of(to)?, || ())?;
    database.catch_up(u64::MAX, || ())?;
    drop(reading);
    drop(database);

    let copy = Connection::open(to)?;
    pace.impose(&copy)?;
    open::check(&copy, to)?;
    // Closing would do it too, but tells of no failure.
    copy.execute_batch("pragma wal_checkpoint(truncate)")?;
    copy.close().map_err(|(_connection, error)| error.into())
}

impl SqliteStore {
    /// Opens what [`copy_database`] made of `from`, and brings its tables up to date. It is not looked through again, and
    /// whoever reads it gives way to the writer of `from`.
    ///
    /// # Errors
    /// [`CopyError`].
    pub fn open_copy(from: &Path, copy: &Path) -> Result<Self, CopyError> {
        let connection = open::trusting_writer(copy)?;
        Pace::beside(log_of(from)?).impose(&connection)?;
        Ok(Self::new(connection))
    }
}

/// The log is beside the file that a link leads to.
fn log_of(database: &Path) -> io::Result<PathBuf> {
    let mut name = fs::canonicalize(database)?.into_os_string();
    name.push("-wal");
    Ok(name.into())
}

/// A log that was all folded in when the read began may begin anew, once. A part of the old one would then undo later changes.
fn copy_log(from: &Path, to: &Path, pause: impl FnMut()) -> io::Result<()> {
    if !from.try_exists()? {
        return File::create(to).map(drop);
    }
    let head = || {
        let mut head = Vec::new();
        File::open(from)?.take(LOG_HEAD_BYTES).read_to_end(&mut head).map(|_bytes| head)
    };
    let before = head()?;
    let mut log = Mirror::new(from, to)?;
    log.catch_up(fs::metadata(from)?.len(), pause)?;
    if head()? != before {
        // The file alone has all that the read sees.
        log.copy.set_len(0)?;
    }
    Ok(())
}

/// A file and its copy.
struct Mirror {
    source: File,
    copy: File,
    /// Of the copy's pieces, by offset: it may be on a disk that is slow to read.
    hashes: BTreeMap<u64, blake3::Hash>,
}

impl Mirror {
    fn new(from: &Path, to: &Path) -> io::Result<Self> {
        Ok(Self { source: File::open(from)?, copy: File::create(to)?, hashes: BTreeMap::new() })
    }

    /// Writes the pieces that differ among the first `bytes_max`, with a `pause` after each that is read.
    fn catch_up(&mut self, bytes_max: u64, mut pause: impl FnMut()) -> io::Result<()> {
        self.source.rewind()?;
        let mut source = (&self.source).take(bytes_max);
        let mut piece = Vec::with_capacity(PIECE_BYTES);
        let (mut offset, mut written) = (0, 0);
        loop {
            piece.clear();
            source.by_ref().take(PIECE_BYTES as u64).read_to_end(&mut piece)?;
            let hash = blake3::hash(&piece);
            if self.hashes.insert(offset, hash) != Some(hash) {
                self.copy.seek(SeekFrom::Start(offset))?;
                self.copy.write_all(&piece)?;
                written += 1;
                if written % PIECES_A_FLUSH == 0 {
                    self.copy.sync_data()?;
                }
            }
            offset += piece.len() as u64;
            if piece.len() < PIECE_BYTES {
                self.hashes.retain(|known, _| *known < offset);
                self.copy.set_len(offset)?;
                return self.copy.sync_data();
            }
            pause();
        }
    }
}

#[cfg(test)]
mod tests;
