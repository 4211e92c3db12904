//! A grid's database, blobs and secrets, in its data folder or in PostgreSQL and S3.
//!
//! Starting a coordinator never moves a grid, and never creates a new one by accident. Startup
//! fails if the settings do not match where the data is.

pub mod blobs;
pub(crate) mod damage;
pub(crate) mod database;
mod error;
pub(crate) mod folder;
mod location;
pub(crate) mod project;
pub(crate) mod references;
mod rows;
pub(crate) mod secrets;
pub(crate) mod spare;
pub(crate) mod starts;
mod stopped;
pub(crate) mod target;
pub(crate) mod watermark;

use std::path::PathBuf;

use manyhands_os::disk;
use manyhands_proto::identity::Identity;
use manyhands_store::postgres::DatabaseUrl;

use self::blobs::{BlobError, Blobs};
use self::database::{Database, for_maintenance};
pub use self::error::StorageError;
use self::folder::{BLOBS, CACHE, DATABASE, DataFolder, FolderError, KEY, Placement, SECRETS};
pub(crate) use self::location::{GridRow, Location};
use self::secrets::Secrets;
pub(crate) use self::stopped::Stopped;
pub(crate) use self::target::IfOwned;
use crate::config::{BucketUrl, Config};

/// Everything that a coordinator stores, except its engine's connection.
#[derive(Debug)]
pub(crate) struct Storage {
    pub(crate) identity: Identity,
    pub(crate) database: Database,
    pub(crate) blobs: Blobs,
    pub(crate) secrets: Secrets,
}

impl Storage {
    /// Opens the grid of a data folder, or starts a new one. Blocks.
    pub(crate) fn open(config: &Config, folder: &DataFolder) -> Result<Self, StorageError> {
        let recorded = Placement::read(&config.data_dir)?;
        let grid = locate(config, folder, &recorded)?;
        let unusable = |path: PathBuf| move |source| FolderError::Unusable { path, source };
        let policy = &config.blobs;
        let [cache, root, secrets] = [CACHE, BLOBS, SECRETS].map(|name| folder.path(name));
        let blobs = match grid.remote()? {
            Some(remote) => Blobs::in_bucket(remote, &cache, policy).map_err(unusable(cache))?,
            None => match Blobs::open(&root, policy.size_bytes_max, policy.grace) {
                Err(BlobError::Io(source)) => return Err(unusable(root)(source).into()),
                result => result?,
            },
        };
        blobs.set_reserve(policy.reserve_bytes).map_err(unusable(config.data_dir.clone()))?;
        if grid.database.url().is_none() {
            disk::private_folder(&secrets).map_err(unusable(secrets))?;
        }
        if grid.placement() != recorded {
            grid.placement().write(&grid.data)?;
        }
        let (identity, secrets) = (grid.identity()?, grid.secrets()?);
        Ok(Self { identity, database: grid.database, blobs, secrets })
    }
}

/// Finds or creates the grid that a coordinator with these settings serves.
fn locate(
    config: &Config,
    folder: &DataFolder,
    recorded: &Placement,
) -> Result<Location, StorageError> {
    let has_file = recorded.database.is_none() && folder.path(DATABASE).exists();
    match (&config.database, &recorded.database) {
        _ if recorded.is_migrating => Err(StorageError::Interrupted),
        (None, Some(name)) => Err(StorageError::NeedsDatabase(name.clone())),
        (Some(_), _) if has_file => {
            let location = format!("this grid's tables are in {}", folder.path(DATABASE).display());
            Err(StorageError::Elsewhere(location)) // the settings name another location
        }
        (Some(url), _) => join(config, url, recorded),
        (None, None) => {
            let bucket = match has_file {
                true => existing_bucket(config, recorded.bucket.clone())?,
                false => config.blobs.bucket.clone(),
            };
            Identity::load_or_create(&folder.path(KEY))?;
            Ok(Location { bucket, ..Location::in_folder(config.data_dir.clone()) })
        }
    }
}

/// Joins the grid of a PostgreSQL database, or starts one in it.
fn join(
    config: &Config,
    url: &DatabaseUrl,
    recorded: &Placement,
) -> Result<Location, StorageError> {
    let (db, data) = (for_maintenance(url), config.data_dir.clone());
    db.check_pooler()?;
    let row = GridRow::read(&db, &data)?;
    db.migrate()?;
    let key = Identity::load_or_create(&data.join(KEY))?.public_key();
    let (database, bucket) = (Database::Postgres(url.clone()), config.blobs.bucket.clone());
    let grid = Location { data, database, bucket };
    match (row, &recorded.database) {
        (Some(GridRow { bucket: None, .. }), None) => Err(StorageError::UnsharedBlobs),
        (Some(row), _) => Ok(Location { bucket: existing_bucket(config, row.bucket)?, ..grid }),
        (None, Some(recorded)) => {
            Err(StorageError::Empty { named: url.to_string(), known: recorded.clone() })
        }
        (None, None) => {
            // Tried first, so that a mistyped bucket is not recorded.
            grid.remote()?;
            match GridRow::insert(&db, key, grid.bucket.as_ref())? {
                true => Ok(grid),
                false => join(config, url, recorded),
            }
        }
    }
}

/// The bucket of an existing grid. The settings may omit it, but must not specify another.
pub(crate) fn existing_bucket(
    config: &Config,
    actual: Option<BucketUrl>,
) -> Result<Option<BucketUrl>, StorageError> {
    if config.blobs.bucket.is_some() && config.blobs.bucket != actual {
        let location = actual.map_or_else(|| "its data folder".to_owned(), |url| url.to_string());
        return Err(StorageError::Elsewhere(format!("this grid's files are in {location}")));
    }
    Ok(actual)
}
