//! The spool's SQLite database: its rows and queries.

use std::path::{Path, PathBuf};
use std::time::Duration;

use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{JobId, ReplicaId};
use manyhands_core::internal::LeaseRemoved;
use manyhands_core::unit::replica::CheckpointRef;
use manyhands_core::worker::protocol;
use manyhands_core::worker::retained::{Retained, UnitKey};
use manyhands_proto::v1;
use prost::Message;
use rusqlite::backup::Backup;
use rusqlite::{Connection, ErrorCode, OptionalExtension, Params, Row, Transaction, params};
use rusqlite_migration::{M, Migrations};

/// Append-only: a released migration is never edited.
const MIGRATIONS: &[M<'_>] = &[M::up(include_str!("schema.sql"))];

/// Number of migrations that this version knows, as SQLite's `user_version` counts them.
const VERSION: i64 = MIGRATIONS.len() as i64;

/// Not a migration: earlier versions can ignore this table, so they still open the spool.
const CREATE_RETAINED: &str = "create table if not exists retained (
    id integer primary key,
    manifest blob not null,
    unit integer not null,
    checkpoint blob not null,
    lineage blob not null,
    unique (manifest, unit)
) strict";

/// Why the spool's database cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum DatabaseError {
    /// A newer version of this program wrote it.
    #[error(
        "the database {} was written by a newer version of Manyhands (schema {found}, \
         expected at most {VERSION}): run that version, or choose another data folder",
        path.display()
    )]
    Newer {
        /// The database's path.
        path: PathBuf,
        /// Its schema version.
        found: i64,
    },
    /// The disk is full.
    #[error("no space left on the disk that holds {}: free some space", .0.display())]
    DiskFull(PathBuf),
    /// Another program has locked the database.
    #[error("the database {} is locked by another program: stop that program first", .0.display())]
    Locked(PathBuf),
    /// The file or a stored message is corrupt.
    #[error("the database {} is corrupt: delete it to discard the saved work", .0.display())]
    Damaged(PathBuf),
    /// Any other SQLite error.
    #[error("cannot use the worker's database {}: {source}", path.display())]
    Sqlite {
        /// The database's path.
        path: PathBuf,
        /// The underlying error.
        source: rusqlite::Error,
    },
    /// A schema migration failed.
    #[error("cannot upgrade the worker's database {}: {source}", path.display())]
    Migration {
        /// The database's path.
        path: PathBuf,
        /// The underlying error.
        source: rusqlite_migration::Error,
    },
}

/// The coordinator that this folder belongs to, and the host's id there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Enrolment {
    /// As returned by `data_folder::coordinator_name`.
    pub(crate) coordinator: String,
    pub(crate) host: u64,
}

/// A lease from the previous run.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct StoredLease {
    pub(crate) replica: ReplicaId,
    pub(crate) lease: v1::Lease,
    /// The newest local checkpoint.
    pub(crate) checkpoint: Option<v1::Checkpoint>,
}

/// The spool's contents at startup.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Restored {
    pub(crate) enrolment: Option<Enrolment>,
    /// The jobs of the stored leases.
    pub(crate) jobs: Vec<v1::LeasedJob>,
    /// Leases without a report, ordered by replica.
    pub(crate) leases: Vec<StoredLease>,
    /// Unacknowledged reports, oldest first.
    pub(crate) reports: Vec<(ReplicaId, v1::Report)>,
    /// Checkpoints of ended leases, oldest first.
    pub(crate) retained: Vec<Retained>,
}

/// One update to the spool.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Change {
    /// The host was enrolled.
    Enrolled(Enrolment),
    /// The job of the leases that follow.
    Job(v1::LeasedJob),
    /// A lease was granted.
    Leased(ReplicaId, v1::Lease),
    /// A newer checkpoint was stored in the cache.
    Checkpointed(ReplicaId, v1::Checkpoint),
    /// The replica ended. Its report waits for the coordinator.
    Finished(ReplicaId, v1::Report),
    /// The replica's lease and report are no longer needed.
    LeaseRemoved(ReplicaId),
    /// No lease of the job is held any more.
    JobLeft(u64),
    /// A checkpoint outlives its lease.
    Retained(Retained),
    /// The unit's retained checkpoint is no longer needed.
    RetainedDropped(UnitKey),
}

impl From<protocol::Change> for Change {
    /// Rows are stored as wire messages, which every release can read.
    fn from(change: protocol::Change) -> Self {
        use protocol::Change as Domain;
        match change {
            Domain::Enrolled(coordinator, host) => Self::Enrolled(Enrolment { coordinator, host }),
            Domain::Job(job) => Self::Job(job.into()),
            Domain::JobLeft(job) => Self::JobLeft(job.0),
            Domain::Leased(grant) => Self::Leased(grant.lease.replica, grant.into()),
            Domain::Checkpointed(replica, at) => Self::Checkpointed(replica, at.into()),
            Domain::Finished(report) => Self::Finished(report.replica, report.into()),
            LeaseRemoved(replica) => Self::LeaseRemoved(replica),
            Domain::Retained(retained) => Self::Retained(retained),
            Domain::RetainedDropped(unit) => Self::RetainedDropped(unit),
        }
    }
}

#[derive(Debug)]
pub(super) struct Database {
    path: PathBuf,
    connection: Connection,
}

/// How long a copy waits before it retries a locked database.
const BUSY_PAUSE: Duration = Duration::from_millis(50);

fn connect(path: &Path) -> rusqlite::Result<Connection> {
    let connection = Connection::open(manyhands_os::disk::long_path(path))?;
    connection.busy_timeout(Duration::from_secs(5))?;
    Ok(connection)
}

impl Database {
    pub(super) fn open(path: &Path) -> Result<Self, DatabaseError> {
        Self::migrate(path, connect(path).map_err(|source| classify(path, source))?)
    }

    /// A copy of the database at `path`. Only the copy is migrated, because a worker of an earlier
    /// release may be using the file.
    pub(super) fn copy_in_memory(path: &Path) -> Result<Self, DatabaseError> {
        let copy = || {
            let mut copy = Connection::open_in_memory()?;
            let source = connect(path)?;
            Backup::new(&source, &mut copy)?.run_to_completion(i32::MAX, BUSY_PAUSE, None)?;
            Ok(copy)
        };
        Self::migrate(path, copy().map_err(|source| classify(path, source))?)
    }

    fn migrate(path: &Path, mut connection: Connection) -> Result<Self, DatabaseError> {
        let to_error = |source| classify(path, source);
        // Check this first, so that a database from a newer version is not modified.
        let found = connection
            .pragma_query_value(None, "user_version", |row| row.get(0))
            .map_err(to_error)?;
        if found > VERSION {
            return Err(DatabaseError::Newer { path: path.to_owned(), found });
        }
        connection.pragma_update(None, "journal_mode", "wal").map_err(to_error)?;
        connection.pragma_update(None, "synchronous", "full").map_err(to_error)?;
        // Without this, macOS does not flush the drive's cache:
        // <https://sqlite.org/pragma.html#pragma_fullfsync>
        connection.pragma_update(None, "fullfsync", true).map_err(to_error)?;
        Migrations::from_slice(MIGRATIONS)
            .to_latest(&mut connection)
            .map_err(|source| DatabaseError::Migration { path: path.to_owned(), source })?;
        connection.execute_batch(CREATE_RETAINED).map_err(to_error)?;
        Ok(Self { path: path.to_owned(), connection })
    }

    /// Makes all of `changes` durable, or none.
    pub(super) fn commit(&mut self, changes: &[Change]) -> Result<(), DatabaseError> {
        let result = self.connection.transaction().and_then(|transaction| {
            for change in changes {
                apply(&transaction, change)?;
            }
            transaction.commit()
        });
        result.map_err(|source| classify(&self.path, source))
    }

    #[cfg(test)]
    pub(super) fn limit_pages(&mut self, pages: u32) {
        self.connection.pragma_update(None, "max_page_count", pages).unwrap();
    }

    pub(super) fn restore(&mut self) -> Result<Restored, DatabaseError> {
        let rows = self.connection.transaction().and_then(|transaction| read(&transaction));
        rows.map_err(|source| classify(&self.path, source))
    }
}

fn apply(transaction: &Transaction<'_>, change: &Change) -> rusqlite::Result<()> {
    let (sql, replica, message) = match change {
        Change::Enrolled(Enrolment { coordinator, host }) => {
            let sql = "insert or replace into enrolment values (1, ?1, ?2)";
            return execute(transaction, sql, params![coordinator, host.cast_signed()]);
        }
        Change::Job(job) => {
            let row = params![job.job.cast_signed(), job.encode_to_vec()];
            return execute(transaction, "insert or replace into job values (?1, ?2)", row);
        }
        Change::JobLeft(job) => {
            return execute(transaction, "delete from job where id = ?1", [job.cast_signed()]);
        }
        Change::Retained(Retained { unit: (manifest, index), checkpoint, lineage }) => {
            let sql = "insert or replace into retained values (null, ?1, ?2, ?3, ?4)";
            let checkpoint = v1::Checkpoint::from(*checkpoint).encode_to_vec();
            let lineage: Vec<u8> = lineage.iter().flat_map(|digest| digest.0).collect();
            return execute(transaction, sql, params![manifest.0, index, checkpoint, lineage]);
        }
        Change::RetainedDropped((manifest, index)) => {
            let sql = "delete from retained where manifest = ?1 and unit = ?2";
            return execute(transaction, sql, params![manifest.0, index]);
        }
        Change::Leased(replica, lease) => (INSERT_LEASE, replica, lease.encode_to_vec()),
        Change::Checkpointed(replica, checkpoint) => {
            (UPDATE_CHECKPOINT, replica, checkpoint.encode_to_vec())
        }
        Change::Finished(replica, report) => {
            execute(transaction, DELETE_LEASE, key(*replica))?;
            (INSERT_REPORT, replica, report.encode_to_vec())
        }
        Change::LeaseRemoved(replica) => {
            execute(transaction, DELETE_LEASE, key(*replica))?;
            return execute(transaction, DELETE_REPORT, key(*replica));
        }
    };
    let (job, unit, number) = key(*replica);
    execute(transaction, sql, params![job, unit, number, message])
}

/// A renewed lease keeps its checkpoint.
const INSERT_LEASE: &str = "insert into lease values (?1, ?2, ?3, ?4, null)
    on conflict do update set message = excluded.message";
const UPDATE_CHECKPOINT: &str =
    "update lease set checkpoint = ?4 where job = ?1 and unit = ?2 and number = ?3";
const DELETE_LEASE: &str = "delete from lease where job = ?1 and unit = ?2 and number = ?3";
const INSERT_REPORT: &str =
    "insert or replace into report (job, unit, number, message) values (?1, ?2, ?3, ?4)";
const DELETE_REPORT: &str = "delete from report where job = ?1 and unit = ?2 and number = ?3";

fn execute(transaction: &Transaction<'_>, sql: &str, row: impl Params) -> rusqlite::Result<()> {
    transaction.prepare_cached(sql)?.execute(row).map(drop)
}

/// SQLite has no unsigned 64-bit type, so the job id is stored with the same bits as an `i64`.
fn key(replica: ReplicaId) -> (i64, u32, u16) {
    (replica.unit.job.0.cast_signed(), replica.unit.index, replica.number)
}

fn read(transaction: &Transaction<'_>) -> rusqlite::Result<Restored> {
    let enrolment = transaction
        .query_row("select coordinator, host from enrolment", [], |row| {
            Ok(Enrolment { coordinator: row.get(0)?, host: row.get::<_, i64>(1)?.cast_unsigned() })
        })
        .optional()?;
    let jobs = transaction
        .prepare("select message from job order by id")?
        .query_map([], |row| message(row, 0))?
        .collect::<rusqlite::Result<_>>()?;
    let leases = transaction
        .prepare("select job, unit, number, message, checkpoint from lease order by 1, 2, 3")?
        .query_map([], |row| {
            let has_checkpoint = row.get_ref(4)? != rusqlite::types::ValueRef::Null;
            let checkpoint = has_checkpoint.then(|| message(row, 4)).transpose()?;
            Ok(StoredLease { replica: replica(row)?, lease: message(row, 3)?, checkpoint })
        })?
        .collect::<rusqlite::Result<_>>()?;
    let reports = transaction
        .prepare("select job, unit, number, message from report order by id")?
        .query_map([], |row| Ok((replica(row)?, message(row, 3)?)))?
        .collect::<rusqlite::Result<_>>()?;
    let retained = transaction
        .prepare("select manifest, unit, checkpoint, lineage from retained order by id")?
        .query_map([], retained)?
        .filter_map(Result::transpose)
        .collect::<rusqlite::Result<_>>()?;
    Ok(Restored { enrolment, jobs, leases, reports, retained })
}

/// Skips an invalid row, in which case the unit restarts from the beginning.
fn retained(row: &Row<'_>) -> rusqlite::Result<Option<Retained>> {
    let unit = (Digest(row.get(0)?), row.get(1)?);
    let (lineage, []) = row.get_ref(3)?.as_blob()?.as_chunks() else { return Ok(None) };
    let lineage = lineage.iter().copied().map(Digest).collect();
    let checkpoint = CheckpointRef::try_from(message::<v1::Checkpoint>(row, 2)?).ok();
    Ok(checkpoint.map(|checkpoint| Retained { unit, checkpoint, lineage }))
}

fn replica(row: &Row<'_>) -> rusqlite::Result<ReplicaId> {
    let job = JobId(row.get::<_, i64>(0)?.cast_unsigned());
    Ok(job.unit(row.get(1)?).replica(row.get(2)?))
}

fn message<M: Message + Default>(row: &Row<'_>, column: usize) -> rusqlite::Result<M> {
    let bytes = row.get_ref(column)?.as_blob()?;
    let blob = rusqlite::types::Type::Blob;
    M::decode(bytes)
        .map_err(|error| rusqlite::Error::FromSqlConversionFailure(column, blob, Box::new(error)))
}

fn classify(path: &Path, source: rusqlite::Error) -> DatabaseError {
    let path = path.to_owned();
    if matches!(source, rusqlite::Error::FromSqlConversionFailure(..)) {
        return DatabaseError::Damaged(path);
    }
    match source.sqlite_error_code() {
        Some(ErrorCode::DiskFull) => DatabaseError::DiskFull(path),
        Some(ErrorCode::DatabaseBusy | ErrorCode::DatabaseLocked) => DatabaseError::Locked(path),
        Some(ErrorCode::NotADatabase | ErrorCode::DatabaseCorrupt) => DatabaseError::Damaged(path),
        _ => DatabaseError::Sqlite { path, source },
    }
}
