//! A grid's database: SQLite files in its data folder, or PostgreSQL.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};
use std::{fs, io};

use manyhands_core::store::StoreError;
use manyhands_store::postgres::{DatabaseUrl, Postgres};
use manyhands_store::{OpenError, SqlStore, SqliteStore};

/// How long a statement of a migration or a backup may take. Some read a whole table.
const MAINTENANCE_TIMEOUT: Duration = Duration::from_secs(10 * 60);

/// The engine's database.
#[derive(Clone, Debug)]
pub(crate) enum Database {
    Sqlite(PathBuf),
    Postgres(DatabaseUrl),
}

/// Distinguishes a database from its copies.
#[derive(Clone, Debug, PartialEq, Eq, serde::Deserialize, serde::Serialize)]
pub(crate) struct Fingerprint {
    /// An id that standbys and disk snapshots share, but restored dumps and copied files do not.
    pub(crate) lineage: String,
    /// An id that also differs for standbys and snapshots, and changes with a restart.
    pub(crate) instance: String,
    /// Its URLs or its path.
    pub(crate) addresses: BTreeSet<String>,
}

impl Database {
    /// Opens a read-only connection.
    pub(crate) fn reader(&self) -> Result<SqlStore, OpenError> {
        Ok(match self {
            Self::Sqlite(path) => SqliteStore::open_reader(path)?.erased(),
            Self::Postgres(url) => SqlStore::new(Postgres::new(url)).erased(),
        })
    }

    pub(crate) fn url(&self) -> Option<&DatabaseUrl> {
        match self {
            Self::Sqlite(_) => None,
            Self::Postgres(url) => Some(url),
        }
    }

    pub(crate) fn fingerprint(&self) -> io::Result<Fingerprint> {
        match self {
            Self::Sqlite(path) => file_fingerprint(path),
            Self::Postgres(url) => server_fingerprint(url).map_err(io::Error::other),
        }
    }
}

/// A connection for long statements.
pub(crate) fn for_maintenance(url: &DatabaseUrl) -> Postgres {
    Postgres::new(url).with_timeout(MAINTENANCE_TIMEOUT)
}

fn server_fingerprint(url: &DatabaseUrl) -> Result<Fingerprint, StoreError> {
    let db = Postgres::new(url);
    let addresses = url.addresses().iter().map(|address| format!("postgres://{address}")).collect();
    Ok(Fingerprint { lineage: db.lineage()?, instance: db.instance()?, addresses })
}

fn file_fingerprint(path: &Path) -> io::Result<Fingerprint> {
    let (file, path) = (fs::metadata(path)?, fs::canonicalize(path)?.display().to_string());
    #[cfg(unix)]
    let (inode, instance) = {
        use std::os::unix::fs::MetadataExt as _;
        (file.ino(), format!("{}:{}", file.dev(), file.ino()))
    };
    #[cfg(not(unix))]
    let (inode, instance) = (0, path.clone());
    // Not every file system keeps its inode numbers, and not every one has creation times.
    let lineage = match file.created().ok().and_then(|at| at.duration_since(UNIX_EPOCH).ok()) {
        Some(created) => format!("created {}", created.as_nanos()),
        None => format!("inode {inode}"),
    };
    Ok(Fingerprint { lineage, instance, addresses: [path].into() })
}
