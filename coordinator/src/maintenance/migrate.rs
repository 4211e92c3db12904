//! Moves a stopped grid to PostgreSQL and S3, and copies it back into a folder.
//!
//! Nothing at the source is deleted. Blobs are copied first, and all rows in one transaction, so an
//! interrupted migration can be run again.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fmt, fs, io};

use manyhands_core::base::digest::Digest;
use manyhands_core::base::size::Size;
use manyhands_core::store::StoreError;
use manyhands_os::disk;
use manyhands_store::postgres::Postgres;
use manyhands_store::{OpenError, SqliteStore};

use super::progress::{OnProgress, Phase, Progress};
use crate::config::Config;
use crate::storage::blobs::{BlobError, Blobs, WatermarkAction, listing, run_parallel};
use crate::storage::database::{Database, for_maintenance};
use crate::storage::folder::{BLOBS, DataFolder, FolderError, KEY, Placement};
use crate::storage::watermark::Watermark;
use crate::storage::{
    GridRow, IfOwned, Location, Stopped, StorageError, existing_bucket, folder, target,
};

/// The files that stay in each coordinator's data folder.
const LOCAL: [&str; 5] = [KEY, folder::COORDINATORS, folder::STARTS, folder::SITE, folder::ACME];

/// Statistics of a migration.
#[derive(Debug, Default)]
pub struct Migrated {
    /// The number of database rows copied.
    pub rows: u64,
    /// The number of blobs copied.
    pub blobs: u64,
    /// The total size of those blobs.
    pub bytes: u64,
    /// A line for each blob that is damaged or missing at the source.
    pub problems: Vec<String>,
}

impl fmt::Display for Migrated {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [rows, blobs] = [self.rows, self.blobs].map(|count| if count == 1 { "" } else { "s" });
        write!(f, "{} row{rows} and {} blob{blobs} ({})", self.rows, self.blobs, Size(self.bytes))
    }
}

/// Why a grid was not migrated. It still works where it was.
#[derive(Debug, thiserror::Error)]
pub enum MigrateError {
    /// The source is not a data folder.
    #[error("{} is not the data folder of a coordinator", .0.display())]
    NoGrid(PathBuf),
    /// The grid is already where the settings specify.
    #[error("there is nothing to move: the grid already uses the given --database and --blobs")]
    Nothing,
    /// The blobs are in a different bucket from the configured one.
    #[error(
        "this grid's files are already in {0}. If the new bucket is a copy of it, run `manyhands \
         coordinator reconcile --take-over`. Otherwise copy the grid into a folder with --to, then \
         migrate that folder"
    )]
    OtherBucket(String),
    /// The target has data.
    #[error("{0} is not empty: choose an empty target")]
    Occupied(String),
    /// A coordinator is using the database.
    #[error("the coordinator at {0} is running: stop all coordinators of this grid first")]
    Running(String),
    /// The source or the target cannot be used.
    #[error(transparent)]
    Storage(StorageError),
    /// An SQLite file cannot be opened.
    #[error(transparent)]
    Open(#[from] OpenError),
    /// A file cannot be copied.
    #[error("cannot copy the grid's files: {0}")]
    File(#[from] io::Error),
}

impl From<StorageError> for MigrateError {
    fn from(error: StorageError) -> Self {
        match error {
            StorageError::Occupied(name) => Self::Occupied(name),
            StorageError::Running(address) => Self::Running(address),
            StorageError::Open(error) => Self::Open(error),
            StorageError::File(error) => Self::File(error),
            other => Self::Storage(other),
        }
    }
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

/// Moves the grid of `config.data_dir` to the database and the bucket that `config` specifies.
/// Blocks.
///
/// # Errors
/// [`MigrateError`].
pub fn migrate(config: &Config, progress: OnProgress<'_>) -> Result<Migrated> {
    move_grid(config, IfOwned::Refuse, progress)
}

/// Like [`migrate`], but takes over the bucket's prefix if another copy of the grid owns it.
///
/// # Errors
/// [`MigrateError`].
pub fn migrate_taking_over(config: &Config, progress: OnProgress<'_>) -> Result<Migrated> {
    move_grid(config, IfOwned::TakeOver, progress)
}

fn move_grid(config: &Config, if_owned: IfOwned, progress: OnProgress<'_>) -> Result<Migrated> {
    let (source, stopped) = open(config)?;
    let url = config.database.as_ref().filter(|_| source.database.url().is_none());
    let bucket = source.bucket.clone().or_else(|| config.blobs.bucket.clone());
    if let Some(actual) = &source.bucket
        && existing_bucket(config, bucket.clone()).is_err()
    {
        return Err(MigrateError::OtherBucket(actual.to_string()));
    }
    if url.is_none() && bucket == source.bucket {
        return Err(MigrateError::Nothing); // nothing to migrate
    }
    url.map(target::prepare_database).transpose()?;
    let database = url.cloned().map_or_else(|| source.database.clone(), Database::Postgres);
    let (target, from) = (Location { database, bucket, ..source.clone() }, source.blobs()?);
    let mut migrated = Migrated::default();
    if let (None, Some(bucket)) = (&source.bucket, &target.bucket) {
        let to = target.prepare_bucket(bucket, if_owned, |blob| from.contains(blob))?;
        migrated = copy_blobs(&source, &from, &to, progress)?;
    } else {
        if if_owned == IfOwned::Refuse {
            check_either_owns(&from, &source, &target)?;
        }
        if let Some(remote) = from.remote() {
            remote.drop_lost(&listing::compare(remote)?.missing)?;
        }
        migrated.problems = source.references(&from)?.problems();
    }
    progress(Progress { phase: Phase::Database, done: 0, total: 1 });
    if url.is_some() {
        let hand_over =
            || source.bucket.as_ref().map_or(Ok(()), |_| from.take_over(&target.database));
        migrated.rows = source.import(&target, || Ok(hand_over()?))?;
    } else if let Some(url) = target.database.url() {
        stopped.check()?;
        GridRow::set_bucket(&Postgres::new(url), target.bucket.as_ref())?;
    }
    target.placement().write(&target.data)?;
    Ok(migrated)
}

/// An interrupted migration may have handed the blobs to the target already.
fn check_either_owns(blobs: &Blobs, source: &Location, target: &Location) -> Result<()> {
    match blobs.check_owner(&source.database, WatermarkAction::Compare) {
        Err(BlobError::NotOwner(_)) if blobs.is_claimed_by(&target.database)? => Ok(()),
        result => Ok(result?),
    }
}

/// Copies the grid of `config` into the new folder `to`, which then needs no server. Blocks.
///
/// # Errors
/// [`MigrateError`].
pub fn migrate_to_folder(config: &Config, to: &Path, progress: OnProgress<'_>) -> Result<Migrated> {
    let (source, stopped) = open(config)?;
    existing_bucket(config, source.bucket.clone())?;
    let (marker, marker_text) = (to.join(folder::RESTORING), b"migration\n");
    let is_resumed = fs::read(&marker).is_ok_and(|text| text == marker_text);
    if !is_resumed && disk::entries(to)?.iter().any(|path| !path.ends_with("lost+found")) {
        return Err(MigrateError::Occupied(to.display().to_string()));
    }
    disk::private_folder(to)?;
    disk::replace(&marker, marker_text)?;
    let blobs = Blobs::open(&to.join(BLOBS), u64::MAX, config.blobs.grace)?;
    let mut migrated = copy_blobs(&source, &source.blobs()?, &blobs, progress)?;
    progress(Progress { phase: Phase::Database, done: 0, total: 1 });
    migrated.rows = source.export(to)?;
    LOCAL.iter().try_for_each(|name| copy_tree(&source.data.join(name), &to.join(name)))?;
    stopped.check()?;
    fs::write(to.join(folder::LOCK), "")?;
    disk::sync_folder(to)?;
    disk::remove_file(&marker)?;
    disk::sync_folder(to)?;
    Ok(migrated)
}

/// Finds a stopped grid, and migrates its schema.
fn open(config: &Config) -> Result<(Location, Stopped)> {
    let data = &config.data_dir;
    if !data.join(KEY).exists() {
        return Err(MigrateError::NoGrid(data.clone()));
    }
    let (folder, grid) = (DataFolder::open(data)?, Location::find(config)?);
    let stopped = Stopped::new(&grid, folder)?;
    match &grid.database {
        Database::Postgres(url) => {
            for_maintenance(url).migrate()?;
            if Placement::read(data)?.is_migrating {
                grid.placement().write(data)?;
            }
        }
        Database::Sqlite(path) if path.exists() => {
            if let Some(loss) = Watermark::read(data).check(&SqliteStore::open(path)?) {
                // The database has lost commits.
                return Err(FolderError::Behind { path: path.clone(), loss }.into());
            }
        }
        Database::Sqlite(_) => return Err(MigrateError::NoGrid(data.clone())),
    }
    Ok((grid, stopped))
}

/// Copies every blob that `to` does not have intact, and checks that it then has all that jobs
/// need.
fn copy_blobs(
    grid: &Location,
    from: &Blobs,
    to: &Blobs,
    progress: OnProgress<'_>,
) -> Result<Migrated> {
    let (digests, mut migrated, mut lost) = (from.digests()?, Migrated::default(), BTreeSet::new());
    // A bucket's objects were verified when they were adopted.
    let intact = |blob: &Digest| {
        if to.remote().is_some() { to.size(blob) } else { Ok(to.verify(blob).ok()) }
    };
    let copy = |blob: &Digest| intact(blob)?.map_or_else(|| to.copy_from(from, blob), Ok);
    run_parallel(&digests, to.transfers_with(from), copy, |digest, copied| {
        match copied {
            Ok(bytes) => {
                (migrated.blobs, migrated.bytes) = (migrated.blobs + 1, migrated.bytes + bytes)
            }
            Err(error) if error.is_loss() => {
                lost.insert(*digest);
                migrated.problems.push(error.to_string());
            }
            Err(error) => return Err(error),
        }
        let done = migrated.blobs + lost.len() as u64;
        progress(Progress { phase: Phase::Blobs, done, total: digests.len() as u64 });
        Ok(())
    })?;
    target::check_copied(to)?;
    let mut references = grid.references(to)?;
    references.damage.retain(|damage| damage.blob().is_none_or(|blob| !lost.contains(&blob)));
    migrated.problems.extend(references.problems());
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
