//! Moves a stopped grid to PostgreSQL and S3, and copies it back into a folder.
//!
//! Nothing at the source is deleted. Blobs are copied first, and all rows in one transaction, so an
//! interrupted migration can be run again.

use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::{fmt, fs, io, thread};

use manyhands_core::base::digest::Digest;
use manyhands_core::base::size::Size;
use manyhands_core::store::StoreError;
use manyhands_os::disk;
use manyhands_proto::identity::Identity;
use manyhands_store::postgres::{DatabaseUrl, Postgres, lease};
use manyhands_store::sql::{Connection, Queries as _, Sql};
use manyhands_store::transfer::{self, Table};

use crate::blobs::{BlobError, Blobs, BucketUrl, Catalogue, Remote};
use crate::community::Community;
use crate::config::Config;
use crate::folder::{self, BLOBS, CATALOGUE, COMMUNITY, DATABASE, Folder, FolderError, KEY};
use crate::progress::{OnProgress, Phase, Progress};
use crate::secrets::Secrets;
use crate::storage::{Database, GridRow, Placement, StorageError, existing_bucket, sealed_secrets};
use crate::store::sqlite::{OpenError, SqliteStore};
use crate::watermark::Watermark;

/// Blobs that are copied at once.
const TRANSFERS: usize = 8;

/// What stays in each coordinator's folder.
const LOCAL: [&str; 5] = [KEY, folder::COORDINATORS, folder::STARTS, folder::SITE, folder::ACME];

/// What was copied.
#[derive(Debug, Default)]
pub struct Migrated {
    /// Rows of the databases.
    pub rows: u64,
    /// Blobs.
    pub blobs: u64,
    /// Their size.
    pub bytes: u64,
    /// A line for each blob that is damaged or missing at the source.
    pub problems: Vec<String>,
}

impl fmt::Display for Migrated {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} rows and {} blobs ({})", self.rows, self.blobs, Size(self.bytes))
    }
}

/// Why a grid was not migrated. It still works where it was.
#[derive(Debug, thiserror::Error)]
pub enum MigrateError {
    /// The source is no data folder.
    #[error("{} is not the data folder of a coordinator", .0.display())]
    NoGrid(PathBuf),
    /// The settings name nothing new.
    #[error("there is nothing to move: the grid already is where --database and --blobs say")]
    Nothing,
    /// The blobs are in another bucket than the one that is named.
    #[error(
        "this grid's blobs are in {0} already; to change the bucket, copy the grid into a folder \
         with --to, and migrate that"
    )]
    OtherBucket(String),
    /// The target has data.
    #[error("{0} is not empty: a migration overwrites nothing")]
    Occupied(String),
    /// A coordinator is using the database.
    #[error("the coordinator at {0} is running: stop all coordinators of this grid first")]
    Running(String),
    /// The source or the target cannot be used.
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// An SQLite file cannot be opened.
    #[error(transparent)]
    Open(#[from] OpenError),
    /// A file cannot be copied.
    #[error("cannot copy the grid's files: {0}")]
    File(#[from] io::Error),
}

macro_rules! storage_errors {
    ($($error:ty),*) => {$(
        impl From<$error> for MigrateError {
            fn from(error: $error) -> Self {
                Self::Storage(error.into())
            }
        }
    )*};
}

storage_errors!(StoreError, BlobError, FolderError, manyhands_proto::identity::KeyFileError);

type Result<T> = std::result::Result<T, MigrateError>;

/// A stopped grid, as it is now.
struct Source {
    data: PathBuf,
    identity: Identity,
    database: Database,
    bucket: Option<BucketUrl>,
    /// The last leader's epoch, with PostgreSQL.
    epoch: Option<u64>,
    _folder: Folder,
}

/// Moves the grid of `config.data_dir` to the database and the bucket that `config` names. Blocks.
///
/// # Errors
/// [`MigrateError`].
pub fn migrate(config: &Config, progress: OnProgress<'_>) -> Result<Migrated> {
    let source = Source::open(config)?;
    let target = config.database.as_ref().filter(|_| source.database.url().is_none());
    let bucket = source.bucket.clone().or_else(|| config.blobs.bucket.clone());
    if let Some(actual) =
        source.bucket.as_ref().filter(|_| existing_bucket(config, bucket.clone()).is_err())
    {
        return Err(MigrateError::OtherBucket(actual.to_string()));
    }
    if target.is_none() && bucket == source.bucket {
        return Err(MigrateError::Nothing);
    }
    if let Some(url) = target
        && GridRow::read(&Postgres::new(url), &source.data)?.is_some()
    {
        return Err(MigrateError::Occupied(url.to_string()));
    }
    let database = target.cloned().map_or_else(|| source.database.clone(), Database::Postgres);
    let mut migrated = Migrated::default();
    if let (None, Some(bucket)) = (&source.bucket, &bucket) {
        let remote = Remote::open(bucket, database.catalogue()?, source.identity.public_key())?;
        migrated = copy_blobs(&source.blobs()?, &Blobs::beside(remote)?, progress)?;
    }
    progress(Progress { phase: Phase::Database, done: 0, total: 1 });
    if let Some(url) = target {
        migrated.rows = source.import(url, bucket.as_ref())?;
    } else if let Some(url) = database.url() {
        source.check_stopped()?;
        let name = bucket.as_ref().map(ToString::to_string);
        Postgres::new(url).execute("update grid set bucket = ?1", [name])?;
    }
    let database = database.url().map(ToString::to_string);
    Placement { database, bucket, is_migrating: false }.write(&source.data)?;
    Ok(migrated)
}

/// Copies the grid of `config` into the new folder `to`, which then needs no server. Blocks.
///
/// # Errors
/// [`MigrateError`].
pub fn migrate_to_folder(config: &Config, to: &Path, progress: OnProgress<'_>) -> Result<Migrated> {
    let source = Source::open(config)?;
    existing_bucket(config, source.bucket.clone())?;
    let (marker, own_marker) = (to.join(folder::RESTORING), b"migration\n");
    let is_resumed = fs::read(&marker).is_ok_and(|text| text == own_marker);
    if !is_resumed && disk::entries(to)?.iter().any(|it| !it.ends_with("lost+found")) {
        return Err(MigrateError::Occupied(to.display().to_string()));
    }
    disk::private_folder(to)?;
    disk::replace(&marker, own_marker)?;
    let blobs = Blobs::open(&to.join(BLOBS), u64::MAX, config.blobs.grace)?;
    let mut migrated = copy_blobs(&source.blobs()?, &blobs, progress)?;
    progress(Progress { phase: Phase::Database, done: 0, total: 1 });
    let store = SqliteStore::open(&to.join(DATABASE))?;
    let (rows, db) = (source.rows()?, store.connection());
    migrated.rows = db.atomically(|| copy_tables(&transfer::ENGINE, &*rows, db))?;
    store.close().map_err(io::Error::other)?;
    if let Some(site) = source.site()? {
        let db = Community::connect(&to.join(COMMUNITY))?;
        migrated.rows += db.atomically(|| copy_tables(&transfer::SITE, &*site, &db))?;
    }
    source.secrets().copy_to(&Secrets::open(to.join(folder::SECRETS))?)?;
    LOCAL.iter().try_for_each(|name| copy_tree(&source.data.join(name), &to.join(name)))?;
    source.check_stopped()?;
    fs::write(to.join(folder::LOCK), "")?;
    disk::sync_folder(to)?;
    disk::remove_file(&marker)?;
    disk::sync_folder(to)?;
    Ok(migrated)
}

impl Source {
    fn open(config: &Config) -> Result<Self> {
        let data = config.data_dir.clone();
        if !data.join(KEY).exists() {
            return Err(MigrateError::NoGrid(data));
        }
        let (folder, known) = (Folder::take(&data)?, Placement::read(&data)?);
        let identity = Identity::load(&folder.key())?;
        // A folder with only the key is enough to reach a grid in PostgreSQL.
        let is_local = known.database.is_none() && folder.database().exists();
        if !is_local {
            let name = known.database.clone().ok_or_else(|| MigrateError::NoGrid(data.clone()));
            let Some(url) = &config.database else {
                return Err(StorageError::NeedsDatabase(name?).into());
            };
            let db = Postgres::new(url);
            if let Some(GridRow { bucket, .. }) = GridRow::read(&db, &data)? {
                if known.is_migrating {
                    Placement { is_migrating: false, bucket: bucket.clone(), ..known }
                        .write(&data)?;
                }
                let (database, epoch) = (Database::Postgres(url.clone()), Some(stopped(&db)?));
                if bucket.is_none() && !folder.blobs().exists() {
                    return Err(StorageError::UnsharedBlobs.into());
                }
                return Ok(Self { data, identity, database, bucket, epoch, _folder: folder });
            }
            if !known.is_migrating {
                return Err(StorageError::Empty { named: url.to_string(), known: name? }.into());
            }
        }
        let store = SqliteStore::open(&folder.database())?;
        if let Some(loss) = Watermark::read(&data).check(&store) {
            return Err(FolderError::Behind { path: folder.database(), loss }.into());
        }
        let database = Database::Sqlite(folder.database());
        if let Some(url) = &known.bucket {
            let remote = Remote::open(url, database.catalogue()?, identity.public_key())?;
            remote.rebuild_catalogue_if_empty()?;
        }
        Ok(Self { data, identity, database, bucket: known.bucket, epoch: None, _folder: folder })
    }

    /// Checks that no coordinator has run since the migration began.
    fn check_stopped(&self) -> Result<()> {
        let Some(db) = self.database.url().map(Postgres::new) else { return Ok(()) };
        match Some(stopped(&db)?) == self.epoch {
            true => Ok(()),
            false => Err(MigrateError::Running(lease::leader(&db)?.address)),
        }
    }

    fn rows(&self) -> Result<Connection> {
        Ok(self.database.reader()?.into_connection())
    }

    fn site(&self) -> Result<Option<Connection>> {
        let path = self.data.join(COMMUNITY);
        match self.database {
            Database::Postgres(_) => self.rows().map(Some),
            Database::Sqlite(_) if path.exists() => Ok(Some(Box::new(Community::connect(&path)?))),
            Database::Sqlite(_) => Ok(None),
        }
    }

    fn secrets(&self) -> Secrets {
        match self.database.url() {
            Some(url) => sealed_secrets(url, &self.identity),
            None => Secrets::existing(self.data.join(folder::SECRETS)),
        }
    }

    fn blobs(&self) -> Result<Blobs> {
        let Some(url) = &self.bucket else { return Ok(Blobs::existing(&self.data.join(BLOBS))) };
        let remote = Remote::open(url, self.database.catalogue()?, self.identity.public_key())?;
        Ok(Blobs::beside(remote)?)
    }

    /// Copies the rows to an empty PostgreSQL database, and returns their number.
    fn import(&self, url: &DatabaseUrl, bucket: Option<&BucketUrl>) -> Result<u64> {
        self.secrets().copy_to(&sealed_secrets(url, &self.identity))?;
        let db = Postgres::new(url);
        let rows = db.atomically(|| {
            if !GridRow::insert(&db, self.identity.public_key(), bucket)? {
                return Err(MigrateError::Occupied(url.to_string()));
            }
            let mut rows = copy_tables(&transfer::ENGINE, &*self.rows()?, &db)?;
            if let Some(site) = self.site()? {
                rows += copy_tables(&transfer::SITE, &*site, &db)?;
            }
            if self.bucket.is_some() {
                let catalogue = Catalogue::connect(&self.data.join(CATALOGUE))?;
                rows += copy_tables(&[transfer::OBJECTS], &*catalogue, &db)?;
            }
            // From the commit on, the folder must not run by itself: the grid would fork.
            let (database, bucket) = (Some(url.to_string()), self.bucket.clone());
            Placement { database, bucket, is_migrating: true }.write(&self.data)?;
            Ok(rows)
        })?;
        // Autovacuum does this too, but only after a while.
        let names = transfer::ENGINE.iter().chain(&transfer::SITE).map(|table| table.name);
        drop(db.execute_batch(&format!("analyze {}", names.collect::<Vec<_>>().join(", "))));
        Ok(rows)
    }
}

/// The last epoch, if no coordinator leads.
fn stopped(db: &Postgres) -> Result<u64> {
    match lease::leader(db)? {
        leader if leader.is_alive => Err(MigrateError::Running(leader.address)),
        leader => Ok(leader.epoch),
    }
}

fn copy_tables(tables: &[Table], from: &dyn Sql, to: &dyn Sql) -> Result<u64> {
    Ok(tables.iter().map(|table| table.copy(from, to)).sum::<std::result::Result<u64, _>>()?)
}

/// Copies every blob that `to` does not have yet.
fn copy_blobs(from: &Blobs, to: &Blobs, progress: OnProgress<'_>) -> Result<Migrated> {
    let mut digests: Vec<Digest> = Vec::new();
    for shard in 0..=u8::MAX {
        digests.extend(from.shard(shard)?);
    }
    let copy = |digest| to.size(digest)?.map_or_else(|| to.copy_from(from, digest), Ok);
    let (mut migrated, total) = (Migrated::default(), digests.len() as u64);
    thread::scope(|scope| {
        let (results, copied) = mpsc::sync_channel(TRANSFERS);
        for share in digests.chunks(digests.len().div_ceil(TRANSFERS).max(1)) {
            let results = results.clone();
            scope.spawn(move || share.iter().all(|digest| results.send(copy(digest)).is_ok()));
        }
        drop(results);
        for (done, result) in (1..).zip(copied) {
            progress(Progress { phase: Phase::Blobs, done, total });
            match result {
                Ok(bytes) => {
                    (migrated.blobs, migrated.bytes) = (migrated.blobs + 1, migrated.bytes + bytes)
                }
                Err(lost @ (BlobError::Damaged(_) | BlobError::NotHeld(_))) => {
                    migrated.problems.push(lost.to_string());
                }
                Err(error) => return Err(error),
            }
        }
        Ok(())
    })?;
    Ok(migrated)
}

/// Copies a file or a folder, if it exists.
fn copy_tree(from: &Path, to: &Path) -> io::Result<()> {
    if from.is_dir() {
        disk::private_folder(to)?;
        for entry in disk::entries(from)? {
            copy_tree(&entry, &to.join(entry.file_name().unwrap_or_default()))?;
        }
        disk::sync_folder(to)?;
    } else if from.exists() {
        disk::replace(to, &fs::read(from)?)?;
    }
    Ok(())
}
