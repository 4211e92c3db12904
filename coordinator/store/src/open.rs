//! Opening a database: whose it is, of which version, and how it is to behave.

use std::path::{Path, PathBuf};
use std::time::Duration;

use manyhands_os::disk::long_path;
use rusqlite::config::DbConfig;
use rusqlite::{Connection, OpenFlags, Transaction};
use rusqlite_migration::{HookError, HookResult, M, Migrations};

use super::{checkpoint, forgetting, ledger, recount};

/// Marks a file as ours: "MHND".
const APPLICATION_ID: i32 = 0x4d48_4e44;

/// How many steps [`migrations`] has.
const FORMAT: usize = 16;

/// The first format whose free pages are clean.
const CLEAN_SINCE: usize = 11;

/// Larger databases are not looked through at the start: a second or two for each of these.
const CHECKED_BYTES_MAX: u64 = 1 << 30;

/// Prepared statements kept; there are about 50 in this store.
const STATEMENTS_MAX: usize = 64;

/// Why a database cannot be used. It was not changed.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// Another program's database.
    #[error("{} is a database, but not of a coordinator: choose another data folder", .0.display())]
    Foreign(PathBuf),
    /// A later version of this program has changed it.
    #[error(
        "{} has format {found}, this version knows up to {known}: \
         start the newer version that made it, or restore a backup",
        path.display()
    )]
    Newer {
        /// The file.
        path: PathBuf,
        /// Its format.
        found: i64,
        /// The newest format that we know.
        known: usize,
    },
    /// Something else has written to the file, or a part of it is lost.
    #[error(
        "the database {} is damaged ({found}): restore a backup; without one, \
         `sqlite3 DAMAGED .recover | sqlite3 NEW` saves what can be read",
        path.display()
    )]
    Damaged {
        /// The file.
        path: PathBuf,
        /// What was found.
        found: String,
    },
    /// Somebody else holds it.
    #[error("{} is locked by another program: stop that first", .0.display())]
    Locked(PathBuf),
    /// The disk does not take what is written, or does not give it back.
    #[error("cannot open the database {}: its disk is full, or fails", .0.display())]
    Disk(PathBuf),
    /// The file cannot be opened or its tables not brought up to date.
    #[error("cannot open the database {}: {source}", path.display())]
    Failed {
        /// The file.
        path: PathBuf,
        /// What went wrong.
        source: Box<dyn std::error::Error + Send + Sync>,
    },
}

/// The connection that writes.
pub(super) fn writer(path: &Path) -> Result<Connection, OpenError> {
    let connection = Connection::open(long_path(path)).map_err(|error| failed(path, error))?;
    let format = inspect(&connection, path)?;
    // Whatever is damaged in a larger database shows when it is read.
    if !std::fs::metadata(path).is_ok_and(|file| file.len() > CHECKED_BYTES_MAX) {
        check(&connection, path)?;
    }
    migrate(connection, format, path)
}

/// The same, without looking for damage.
pub(super) fn trusting_writer(path: &Path) -> Result<Connection, OpenError> {
    let connection = Connection::open(long_path(path)).map_err(|error| failed(path, error))?;
    let format = inspect(&connection, path)?;
    migrate(connection, format, path)
}

fn migrate(
    mut connection: Connection,
    format: usize,
    path: &Path,
) -> Result<Connection, OpenError> {
    prepare(&mut connection).map_err(|error| failed(path, error))?;
    migrations()
        .to_latest(&mut connection)
        .map_err(|source| OpenError::Failed { path: path.to_owned(), source: Box::new(source) })?;
    if (1..CLEAN_SINCE).contains(&format) {
        clean(&connection);
    }
    Ok(connection)
}

/// Looks at every page for damage.
fn check(connection: &Connection, path: &Path) -> Result<(), OpenError> {
    expect_ok(connection, "pragma quick_check(1)", path)
}

/// Also compares indexes with their tables, and refuses a file that was truncated to nothing.
pub(super) fn check_thoroughly(connection: &Connection, path: &Path) -> Result<(), OpenError> {
    expect_ok(connection, "select iif(count(*), 'ok', 'it is empty') from sqlite_schema", path)?;
    expect_ok(connection, "pragma integrity_check(1)", path)
}

fn expect_ok(connection: &Connection, sql: &str, path: &Path) -> Result<(), OpenError> {
    let found = connection.query_row(sql, [], |row| row.get::<_, String>(0));
    match found.map_err(|error| failed(path, error))? {
        found if found == "ok" => Ok(()),
        found => Err(OpenError::Damaged { path: path.to_owned(), found }),
    }
}

pub(super) fn is_current(path: &Path) -> Result<bool, OpenError> {
    let connection = read_only(path).map_err(|error| failed(path, error))?;
    Ok(inspect(&connection, path)? == FORMAT)
}

/// Writes the database anew: earlier formats left what was removed in pages that are free since.
fn clean(connection: &Connection) {
    tracing::info!(
        "the database is written anew, once: pages that are free may still have names of those who were forgotten"
    );
    if let Err(error) = connection.execute_batch("vacuum; pragma wal_checkpoint(truncate)") {
        tracing::warn!(%error, "free pages of the database still have what was removed: run `vacuum` on it by hand");
    }
}

/// A connection that reads.
pub(super) fn reader(path: &Path) -> Result<Connection, OpenError> {
    let open = || {
        let connection = read_only(path)?;
        keep_statements(&connection)?;
        connection.pragma_update(None, "cache_size", -16_384)?;
        Ok(connection)
    };
    open().map_err(|error| failed(path, error))
}

/// A connection that cannot write, and waits if somebody is in its way.
pub(super) fn read_only(path: &Path) -> Result<Connection, rusqlite::Error> {
    let flags = OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    let connection = Connection::open_with_flags(long_path(path), flags)?;
    connection.busy_timeout(Duration::from_secs(5))?;
    Ok(connection)
}

/// Looks without touching: the format of an empty file, or of one of ours that we understand.
fn inspect(connection: &Connection, path: &Path) -> Result<usize, OpenError> {
    let pragma = |name| connection.pragma_query_value(None, name, |row| row.get::<_, i64>(0));
    let ask = |name| pragma(name).map_err(|error| failed(path, error));
    let tables = connection
        .query_row("select count(*) from sqlite_schema", [], |row| row.get::<_, i64>(0))
        .map_err(|error| failed(path, error))?;
    if tables > 0 && ask("application_id")? != i64::from(APPLICATION_ID) {
        return Err(OpenError::Foreign(path.to_owned()));
    }
    let (found, known) = (ask("user_version")?, FORMAT);
    let understood = usize::try_from(found).ok().filter(|found| *found <= known);
    understood.ok_or_else(|| OpenError::Newer { path: path.to_owned(), found, known })
}

fn prepare(connection: &mut Connection) -> Result<(), rusqlite::Error> {
    keep_statements(connection)?;
    connection.pragma_update(None, "journal_mode", "wal")?;
    connection.pragma_update(None, "synchronous", "full")?;
    // On macOS, only this makes a disk write what it was given (<https://sqlite.org/pragma.html#pragma_fullfsync>).
    connection.pragma_update(None, "fullfsync", true)?;
    connection.pragma_update(None, "application_id", APPLICATION_ID)?;
    // What is overwritten or removed leaves no trace in the file, as those want who are forgotten. "fast" would leave it in
    // pages that become free as a whole (<https://sqlite.org/pragma.html#pragma_secure_delete>).
    connection.pragma_update(None, "secure_delete", true)?;
    // 64 MiB of pages in memory.
    connection.pragma_update(None, "cache_size", -65_536)?;
    connection.pragma_update(None, "wal_autocheckpoint", checkpoint::LOG_PAGES)?;
    connection.pragma_update(None, "journal_size_limit", 64 << 20)?;
    Ok(())
}

/// Prepares each statement once. Without the second line, SQLite would plan again whenever a
/// parameter changes, in case that the new value makes another plan better; ours never do.
fn keep_statements(connection: &Connection) -> Result<(), rusqlite::Error> {
    connection.set_prepared_statement_cache_capacity(STATEMENTS_MAX);
    connection.set_db_config(DbConfig::SQLITE_DBCONFIG_ENABLE_QPSG, true).map(drop)
}

/// Append only: the number of a database is how many of these it has seen.
fn migrations() -> Migrations<'static> {
    let steps: [M<'static>; FORMAT] = [
        M::up(include_str!("../migrations/0001_start.sql")),
        M::up(include_str!("../migrations/0002_vouched.sql")),
        M::up(include_str!("../migrations/0003_trust.sql")),
        M::up_with_hook(include_str!("../migrations/0004_ledger.sql"), chain_old_rows),
        M::up(include_str!("../migrations/0005_evidence.sql")),
        M::up(include_str!("../migrations/0006_disputes.sql")),
        M::up(include_str!("../migrations/0007_blocks.sql")),
        M::up(include_str!("../migrations/0008_samples.sql")),
        M::up_with_hook(include_str!("../migrations/0009_forgotten.sql"), name_volunteers),
        M::up(include_str!("../migrations/0010_scientists.sql")),
        M::up(include_str!("../migrations/0011_retried.sql")),
        M::up(include_str!("../migrations/0012_administrators.sql")),
        M::up(include_str!("../migrations/0013_deleted.sql")),
        M::up(include_str!("../migrations/0014_adjusted.sql")),
        M::up(include_str!("../migrations/0015_workflows.sql")),
        M::up_with_hook(include_str!("../migrations/0016_recounted.sql"), recount_units),
    ];
    Migrations::new(steps.to_vec())
}

/// Gives rows of the ledger that are from before there was a chain their place in it.
fn chain_old_rows(transaction: &Transaction<'_>) -> HookResult {
    ledger::chain_rows(&**transaction).map_err(|error| HookError::Hook(error.to_string()))
}

/// Tells of rows that are from before it was asked whose they are.
fn name_volunteers(transaction: &Transaction<'_>) -> HookResult {
    forgetting::name_volunteers(transaction).map_err(|error| HookError::Hook(error.to_string()))
}

fn recount_units(transaction: &Transaction<'_>) -> HookResult {
    recount::repair_jobs(&**transaction).map_err(|error| HookError::Hook(error.to_string()))
}

pub(super) fn failed(path: &Path, error: rusqlite::Error) -> OpenError {
    let path = path.to_owned();
    match error.sqlite_error_code() {
        Some(rusqlite::ErrorCode::DatabaseBusy | rusqlite::ErrorCode::DatabaseLocked) => {
            OpenError::Locked(path)
        }
        Some(rusqlite::ErrorCode::DiskFull | rusqlite::ErrorCode::SystemIoFailure) => {
            OpenError::Disk(path)
        }
        Some(rusqlite::ErrorCode::NotADatabase | rusqlite::ErrorCode::DatabaseCorrupt) => {
            OpenError::Damaged { path, found: error.to_string() }
        }
        _ => OpenError::Failed { path, source: Box::new(error) },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_migrations_are_well_formed() {
        assert_eq!(migrations().validate(), Ok(()));
    }
}
