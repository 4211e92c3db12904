//! Copies and verifies SQLite databases, even while a coordinator writes to them.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use manyhands_os::{advice, disk};
use rusqlite::backup::{Backup, StepResult};
use rusqlite::{Connection, ErrorCode};

use crate::{OpenError, SqliteStore, open};

/// Pages per copy and flush. Larger steps would delay the coordinator's flushes.
const STEP_PAGES: i32 = 1_024;

/// SQLite VM instructions between two checks for cancellation.
const CANCEL_STEPS: i32 = 10_000;

/// An error from copying a database.
#[derive(Debug, thiserror::Error)]
pub enum CopyError {
    /// A file cannot be read or written.
    #[error("{}", advice::file(.0))]
    File(#[from] io::Error),
    /// SQLite returned an error.
    #[error(transparent)]
    Database(#[from] rusqlite::Error),
    /// The database is damaged, or is not a coordinator's.
    #[error(transparent)]
    Unusable(#[from] OpenError),
}

impl CopyError {
    /// Whether SQLite could not create the side files that it needs to read the source.
    #[must_use]
    pub fn is_read_only(&self) -> bool {
        let Self::Database(error) = self else { return false };
        matches!(error.sqlite_error_code(), Some(ErrorCode::ReadOnly | ErrorCode::CannotOpen))
    }
}

/// Copies a snapshot of all committed data into one file, then verifies and flushes the file.
///
/// # Errors
///
/// [`CopyError`].
pub fn copy_database(from: &Path, to: &Path) -> Result<(), CopyError> {
    copy_database_with_progress(from, to, &mut |_, _| ())
}

/// Like [`copy_database`], but calls `progress` with the copied and total page counts.
///
/// # Errors
///
/// [`CopyError`].
pub fn copy_database_with_progress(
    from: &Path,
    to: &Path,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<(), CopyError> {
    // Closed last: closing a file drops the locks that SQLite holds on it.
    let file = create(to)?;
    let source = open::read_only(from)?;
    // One read transaction pins a snapshot. Without it, every commit would restart the backup.
    source.execute_batch("begin")?;
    source.query_row("select count(*) from sqlite_schema", [], |_row| Ok(()))?;
    let mut copy = Connection::open(disk::long_path(to))?;
    copy.pragma_update(None, "journal_mode", "off")?;
    let backup = Backup::new(&source, &mut copy)?;
    loop {
        match backup.step(STEP_PAGES)? {
            StepResult::Done => break,
            StepResult::More => file.sync_data()?,
            _ => return Err(OpenError::Locked(from.to_owned()).into()),
        }
        let pages = backup.progress();
        let (left, total) = (pages.remaining.unsigned_abs(), pages.pagecount.unsigned_abs());
        progress(total.saturating_sub(left).into(), total.into());
    }
    drop(backup);
    drop((source, copy));
    finish(from, to, &file)
}

/// Like [`copy_database`], for a database without a writer. Works on read-only media.
///
/// # Errors
///
/// [`CopyError`].
pub fn copy_closed_database(from: &Path, to: &Path) -> Result<(), CopyError> {
    let mut file = create(to)?;
    io::copy(&mut File::open(from)?, &mut file)?;
    match File::open(wal_path(from)?) {
        Ok(mut log) => drop(io::copy(&mut log, &mut create(&wal_path(to)?)?)?),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(error) => return Err(error.into()),
    }
    finish(from, to, &file)
}

/// Checks every page and index of a database without changing it. Stops early if `is_cancelled`.
///
/// # Errors
///
/// [`OpenError::Damaged`], or another variant if the file cannot be read.
pub fn check_database(
    path: &Path,
    is_cancelled: impl FnMut() -> bool + Send + 'static,
) -> Result<(), OpenError> {
    let failed = |error| open::failed(path, error);
    let mut connection = open::read_only(path).map_err(failed)?;
    connection.progress_handler(CANCEL_STEPS, Some(is_cancelled)).map_err(failed)?;
    open::check_thoroughly(&connection, path)
}

impl SqliteStore {
    /// Opens and migrates `copy`, a verified copy of the database `from`.
    ///
    /// # Errors
    ///
    /// [`CopyError`].
    pub fn open_copy(from: &Path, copy: &Path) -> Result<Self, CopyError> {
        let connection = open::unchecked_writer(copy).map_err(|error| match error {
            OpenError::Foreign(_) => OpenError::Foreign(from.to_owned()), // not our database
            other => other,
        })?;
        Ok(Self::new(connection))
    }

    /// Whether the database can be read without a migration.
    ///
    /// # Errors
    ///
    /// If the file cannot be opened, is not a coordinator's database, or has a newer format.
    pub fn is_current(path: &Path) -> Result<bool, OpenError> {
        open::is_current(path)
    }
}

/// Creates an empty file and removes stale side files, whose log SQLite would otherwise replay.
fn create(path: &Path) -> io::Result<File> {
    for suffix in ["-wal", "-shm", "-journal"] {
        let mut side_file = path.as_os_str().to_owned();
        side_file.push(suffix);
        disk::remove(Path::new(&side_file))?;
    }
    disk::private(File::options().write(true).create(true).truncate(true)).open(path)
}

/// Takes the copy out of WAL mode, so that it can be read without side files, and checks it.
fn finish(from: &Path, to: &Path, file: &File) -> Result<(), CopyError> {
    let copy = Connection::open(disk::long_path(to))?;
    open::check_thoroughly(&copy, from)?;
    copy.pragma_update(None, "journal_mode", "delete")?;
    copy.close().map_err(|(_connection, error)| error)?;
    Ok(file.sync_all()?)
}

/// The path of the write-ahead log, which SQLite creates after resolving symlinks.
fn wal_path(database: &Path) -> io::Result<PathBuf> {
    let mut name = fs::canonicalize(database)?.into_os_string();
    name.push("-wal");
    Ok(name.into())
}

#[cfg(test)]
mod tests;
