//! Opens an SQLite database: checks its owner, format and integrity, configures and migrates it.

use std::path::{Path, PathBuf};
use std::time::Duration;

use manyhands_core::store::StoreError;
use manyhands_os::disk::long_path;
use rusqlite::config::DbConfig;
use rusqlite::{Connection, OpenFlags};
use rusqlite_migration::{HookError, HookResult, M, Migrations};

use super::{backfill, checkpoint, ledger, recount};

/// Identifies a coordinator's database: "MHND".
const APPLICATION_ID: i32 = 0x4d48_4e44;

/// The current format: the number of steps in [`migrations`].
const FORMAT: usize = 20;

/// The first format that zeroes freed pages.
const CLEAN_SINCE: usize = 11;

/// Larger databases skip the integrity check at startup, which takes 1 to 2 s per GiB.
const CHECKED_BYTES_MAX: u64 = 1 << 30;

/// The capacity of the prepared statement cache. The store has about 50 statements.
const STATEMENTS_MAX: usize = 64;

/// An error from opening a database. The file is left unchanged.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// Another program's database.
    #[error("{} is not a coordinator's database; choose another data folder", .0.display())]
    Foreign(PathBuf),
    /// A newer release has migrated the database.
    #[error(
        "{} has format {found}, but this version supports only up to {known}; \
         start the newer version that created it, or restore a backup",
        path.display()
    )]
    Newer {
        /// The file.
        path: PathBuf,
        /// The file's format number.
        found: i64,
        /// The newest format that this release supports.
        known: usize,
    },
    /// The file is corrupt or truncated.
    #[error(
        "the database {} is damaged ({found}): restore a backup; without one, \
         `sqlite3 DAMAGED .recover | sqlite3 NEW` recovers the readable data",
        path.display()
    )]
    Damaged {
        /// The file.
        path: PathBuf,
        /// A description of the damage.
        found: String,
    },
    /// Another process has locked the file.
    #[error("{} is locked by another program; stop that program first", .0.display())]
    Locked(PathBuf),
    /// The disk is full or returned an I/O error.
    #[error("cannot open the database {}: its disk is full or faulty", .0.display())]
    Disk(PathBuf),
    /// Opening or migrating failed for another reason.
    #[error("cannot open the database {}: {source}", path.display())]
    Failed {
        /// The file.
        path: PathBuf,
        /// The underlying error.
        source: Box<dyn std::error::Error + Send + Sync>,
    },
}

/// Opens, checks and migrates the database for writing.
pub(super) fn writer(path: &Path) -> Result<Connection, OpenError> {
    let connection = Connection::open(long_path(path)).map_err(|error| failed(path, error))?;
    let format = inspect(&connection, path)?;
    // Damage in a larger database is detected when the affected page is read.
    if !std::fs::metadata(path).is_ok_and(|file| file.len() > CHECKED_BYTES_MAX) {
        check(&connection, path)?;
    }
    migrate(connection, format, path)
}

/// Like [`writer`], without the integrity check.
pub(super) fn unchecked_writer(path: &Path) -> Result<Connection, OpenError> {
    let connection = Connection::open(long_path(path)).map_err(|error| failed(path, error))?;
    let format = inspect(&connection, path)?;
    migrate(connection, format, path)
}

fn migrate(
    mut connection: Connection,
    format: usize,
    path: &Path,
) -> Result<Connection, OpenError> {
    configure(&mut connection).map_err(|error| failed(path, error))?;
    migrations()
        .to_latest(&mut connection)
        .map_err(|source| OpenError::Failed { path: path.to_owned(), source: Box::new(source) })?;
    if (1..CLEAN_SINCE).contains(&format) {
        vacuum(&connection);
    }
    Ok(connection)
}

/// Checks every page for corruption.
fn check(connection: &Connection, path: &Path) -> Result<(), OpenError> {
    expect_ok(connection, "pragma quick_check(1)", path)
}

/// Like [`check`], but also compares indexes with their tables, and rejects an empty file.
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

/// Rewrites the database, because older formats left deleted data in free pages.
fn vacuum(connection: &Connection) {
    tracing::info!("compacting the database once, so that no trace of erased names remains in it");
    if let Err(error) = connection.execute_batch("vacuum; pragma wal_checkpoint(truncate)") {
        tracing::warn!(%error, "cannot compact the database, so deleted data may remain in \
            its free pages; run `vacuum` on it with `sqlite3`");
    }
}

/// Opens a read-only connection with statement and page caches.
pub(super) fn reader(path: &Path) -> Result<Connection, OpenError> {
    let open = || {
        let connection = read_only(path)?;
        cache_statements(&connection)?;
        connection.pragma_update(None, "cache_size", -16_384)?;
        Ok(connection)
    };
    open().map_err(|error| failed(path, error))
}

/// Opens a read-only connection that waits up to 5 s for locks.
pub(super) fn read_only(path: &Path) -> Result<Connection, rusqlite::Error> {
    let flags = OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    let connection = Connection::open_with_flags(long_path(path), flags)?;
    connection.busy_timeout(Duration::from_secs(5))?;
    Ok(connection)
}

/// Returns the format number without writing. Rejects other programs' databases and newer formats.
fn inspect(connection: &Connection, path: &Path) -> Result<usize, OpenError> {
    let pragma = |name| connection.pragma_query_value(None, name, |row| row.get::<_, i64>(0));
    let read_pragma = |name| pragma(name).map_err(|error| failed(path, error));
    let tables = connection
        .query_row("select count(*) from sqlite_schema", [], |row| row.get::<_, i64>(0))
        .map_err(|error| failed(path, error))?;
    if tables > 0 && read_pragma("application_id")? != i64::from(APPLICATION_ID) {
        return Err(OpenError::Foreign(path.to_owned())); // another program's database
    }
    let (found, known) = (read_pragma("user_version")?, FORMAT);
    let supported = usize::try_from(found).ok().filter(|found| *found <= known);
    supported.ok_or_else(|| OpenError::Newer { path: path.to_owned(), found, known })
}

fn configure(connection: &mut Connection) -> Result<(), rusqlite::Error> {
    cache_statements(connection)?;
    connection.pragma_update(None, "journal_mode", "wal")?;
    connection.pragma_update(None, "synchronous", "full")?;
    // macOS needs this to flush the disk's cache
    // (<https://sqlite.org/pragma.html#pragma_fullfsync>).
    connection.pragma_update(None, "fullfsync", true)?;
    connection.pragma_update(None, "application_id", APPLICATION_ID)?;
    // Zero deleted data, so that erased hosts leave no trace. "fast" would skip freed pages
    // (<https://sqlite.org/pragma.html#pragma_secure_delete>).
    connection.pragma_update(None, "secure_delete", true)?;
    // 64 MiB of pages in memory.
    connection.pragma_update(None, "cache_size", -65_536)?;
    connection.pragma_update(None, "wal_autocheckpoint", checkpoint::LOG_PAGES)?;
    connection.pragma_update(None, "journal_size_limit", 64 << 20)?;
    Ok(())
}

/// Caches prepared statements. The query planner stability guarantee (QPSG) stops SQLite from
/// replanning whenever a parameter changes, which never improves these queries.
fn cache_statements(connection: &Connection) -> Result<(), rusqlite::Error> {
    connection.set_prepared_statement_cache_capacity(STATEMENTS_MAX);
    connection.set_db_config(DbConfig::SQLITE_DBCONFIG_ENABLE_QPSG, true).map(drop)
}

/// Append only: a database's format is the number of steps that it has run.
fn migrations() -> Migrations<'static> {
    let steps: [M<'static>; FORMAT] = [
        M::up(include_str!("../migrations/0001_start.sql")),
        M::up(include_str!("../migrations/0002_vouched.sql")),
        M::up(include_str!("../migrations/0003_trust.sql")),
        M::up_with_hook(include_str!("../migrations/0004_ledger.sql"), |db| {
            hook(ledger::chain_rows(&**db))
        }),
        M::up(include_str!("../migrations/0005_evidence.sql")),
        M::up(include_str!("../migrations/0006_disputes.sql")),
        M::up(include_str!("../migrations/0007_blocks.sql")),
        M::up(include_str!("../migrations/0008_samples.sql")),
        M::up_with_hook(include_str!("../migrations/0009_forgotten.sql"), |db| {
            hook(backfill::fill_volunteers(db))
        }),
        M::up(include_str!("../migrations/0010_scientists.sql")),
        M::up(include_str!("../migrations/0011_retried.sql")),
        M::up(include_str!("../migrations/0012_administrators.sql")),
        M::up(include_str!("../migrations/0013_deleted.sql")),
        M::up(include_str!("../migrations/0014_adjusted.sql")),
        M::up(include_str!("../migrations/0015_workflows.sql")),
        M::up_with_hook(include_str!("../migrations/0016_recounted.sql"), |db| {
            hook(recount::repair_jobs(&**db))
        }),
        M::up(include_str!("../migrations/0017_reuse.sql")),
        M::up(include_str!("../migrations/0018_accounts.sql")),
        M::up(include_str!("../migrations/0019_access.sql")),
        M::up(include_str!("../migrations/0020_failed.sql")),
    ];
    Migrations::new(steps.to_vec())
}

fn hook(result: Result<(), StoreError>) -> HookResult {
    result.map_err(|error| HookError::Hook(error.to_string()))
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
