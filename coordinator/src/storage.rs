//! Where a grid's rows, blobs and secrets are: in its data folder, or in PostgreSQL and S3.
//!
//! A start never moves a grid and never begins a new one by mistake. If the settings differ from
//! where the data is, it is refused.

mod location;
mod rows;
mod stopped;
pub(crate) mod target;

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use manyhands_core::base::text::decode;
use manyhands_core::store::StoreError;
use manyhands_os::{advice, disk};
use manyhands_proto::identity::{Identity, KeyFileError, PublicKey};
use manyhands_store::postgres::{DatabaseUrl, Postgres};
use manyhands_store::sql::{Queries as _, params};
use serde::{Deserialize, Serialize};

pub(crate) use self::location::Location;
pub(crate) use self::stopped::Stopped;
pub(crate) use self::target::IfOwned;
use crate::blobs::{BlobError, Blobs, BucketUrl};
use crate::config::Config;
use crate::database::{Database, for_maintenance};
use crate::folder::{CACHE, Folder, FolderError, KEY, PLACEMENT};
use crate::secrets::Secrets;
use crate::store::sqlite::OpenError;

/// What a data folder does not hold itself. A folder that holds everything has no such file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Placement {
    /// The database's address, without credentials. It is only shown: addresses change.
    pub(crate) database: Option<String>,
    pub(crate) bucket: Option<BucketUrl>,
    /// Whether a migration to that database may not have been committed. `bucket` is then the one
    /// from before it.
    #[serde(default)]
    pub(crate) is_migrating: bool,
}

impl Placement {
    pub(crate) fn read(data: &Path) -> Result<Self, FolderError> {
        let path = data.join(PLACEMENT);
        let read = match fs::read(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Self::default()),
            bytes => bytes.and_then(|bytes| {
                let text = decode(bytes).map_err(io::Error::other)?;
                serde_json::from_str(&text).map_err(io::Error::other)
            }),
        };
        read.map_err(|source| FolderError::Unusable { path, source })
    }

    pub(crate) fn write(&self, data: &Path) -> Result<(), FolderError> {
        let (path, text) = (data.join(PLACEMENT), serde_json::to_vec_pretty(self));
        let written = text.map_err(io::Error::other).and_then(|text| disk::replace(&path, &text));
        let written = written.and_then(|()| disk::sync_folder(data));
        written.map_err(|source| FolderError::Unusable { path, source })
    }
}

/// The row that says whose a PostgreSQL database is.
#[derive(Debug)]
pub(crate) struct GridRow {
    key: [u8; 32],
    pub(crate) bucket: Option<BucketUrl>,
}

impl GridRow {
    pub(crate) fn exists(db: &Postgres) -> Result<bool, StoreError> {
        Ok(db.format()? > 0 && db.number("select count(*) from grid", ())? > Some(0))
    }

    /// The row, if there is one. It must be of the key in the data folder.
    pub(crate) fn read(db: &Postgres, data: &Path) -> Result<Option<Self>, StorageError> {
        if db.format()? == 0 {
            return Ok(None);
        }
        let row =
            db.one("select key, bucket from grid", (), |(key, bucket): (_, Option<String>)| {
                let bucket = bucket.map(|it| it.parse::<BucketUrl>()).transpose();
                Ok(Self { key, bucket: bucket.map_err(|error| StoreError::Backend(error.into()))? })
            });
        let Some(row) = row? else { return Ok(None) };
        let path = data.join(KEY);
        if !path.exists() || *Identity::load(&path)?.public_key().as_bytes() != row.key {
            return Err(StorageError::OtherKey(path));
        }
        Ok(Some(row))
    }

    pub(crate) fn set_bucket(db: &Postgres, bucket: Option<&BucketUrl>) -> Result<(), StoreError> {
        db.execute("update grid set bucket = ?1", [bucket.map(ToString::to_string)]).map(drop)
    }

    /// Says whether the database had no grid yet.
    pub(crate) fn insert(
        db: &Postgres,
        key: PublicKey,
        bucket: Option<&BucketUrl>,
    ) -> Result<bool, StoreError> {
        let sql = "insert into grid (key, bucket) values (?1, ?2) on conflict do nothing";
        Ok(db.execute(sql, params![key.as_bytes(), bucket.map(ToString::to_string)])? > 0)
    }
}

/// Why a grid's storage cannot be used. Nothing of the grid was changed.
#[derive(Debug, thiserror::Error)]
pub enum StorageError {
    /// The folder's grid is in PostgreSQL, and none was named.
    #[error("this grid's database is {0}: name it with --database or MANYHANDS_DATABASE")]
    NeedsDatabase(String),
    /// The settings name another place than the one that has the data.
    #[error("{0}: move them with `manyhands coordinator migrate`, or remove the setting")]
    Elsewhere(String),
    /// The folder has run with a database, and this one has no grid.
    #[error("{named} has no grid, and this folder has run with {known}: check the database URL")]
    Empty {
        /// As configured.
        named: String,
        /// As recorded in the folder.
        known: String,
    },
    /// The database has a grid, and the folder does not have its key.
    #[error(
        "the database belongs to a grid whose key is not in {}: all coordinators of a grid need \
         the same `{KEY}`, and another grid needs a database of its own",
        .0.display()
    )]
    OtherKey(PathBuf),
    /// A second coordinator cannot read the first one's folder.
    #[error(
        "this grid's blobs are in the data folder of its first coordinator: move them to S3 with \
         `manyhands coordinator migrate --blobs` before adding another"
    )]
    UnsharedBlobs,
    /// A migration was killed.
    #[error("a migration of this folder was interrupted: run it again")]
    Interrupted,
    /// The target of a migration or a restore has a grid.
    #[error("{0} has a grid already, and nothing is overwritten: name an empty database")]
    Occupied(String),
    /// A coordinator is using the database.
    #[error("the coordinator at {0} is running: stop all coordinators of this grid first")]
    Running(String),
    /// Objects that were copied to a bucket are not there.
    #[error("{0} objects have vanished from the bucket: check its lifecycle rules, and try again")]
    Vanished(usize),
    /// An SQLite file cannot be opened.
    #[error(transparent)]
    Open(#[from] OpenError),
    /// A file cannot be read or written.
    #[error("{}", advice::file(.0))]
    File(#[from] io::Error),
    /// PostgreSQL failed.
    #[error("{}", cause(.0))]
    Postgres(#[from] StoreError),
    /// The bucket or the folder of the blobs failed.
    #[error("{}", cause(.0))]
    Blobs(#[from] BlobError),
    /// The data folder failed.
    #[error(transparent)]
    Folder(#[from] FolderError),
    /// The key cannot be read or created.
    #[error(transparent)]
    Key(#[from] KeyFileError),
}

/// Without the words that address a remote caller.
fn cause(error: &impl ToString) -> String {
    let message = error.to_string();
    message.split_once("store failed: ").map_or(message.as_str(), |(_, it)| it).to_owned()
}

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
    pub(crate) fn open(config: &Config, folder: &Folder) -> Result<Self, StorageError> {
        let known = Placement::read(&config.data_dir)?;
        let grid = locate(config, folder, &known)?;
        let unusable = |path: PathBuf| move |source| FolderError::Unusable { path, source };
        let (policy, cache) = (&config.blobs, config.data_dir.join(CACHE));
        let blobs = match grid.remote()? {
            Some(remote) => Blobs::in_bucket(remote, &cache, policy).map_err(unusable(cache))?,
            None => match Blobs::open(&folder.blobs(), policy.size_bytes_max, policy.grace) {
                Err(BlobError::Io(source)) => return Err(unusable(folder.blobs())(source).into()),
                opened => opened?,
            },
        };
        blobs.set_reserve(policy.reserve_bytes).map_err(unusable(config.data_dir.clone()))?;
        if grid.database.url().is_none() {
            disk::private_folder(&folder.secrets()).map_err(unusable(folder.secrets()))?;
        }
        if grid.placement() != known {
            grid.placement().write(&grid.data)?;
        }
        let (identity, secrets) = (grid.identity()?, grid.secrets()?);
        Ok(Self { identity, database: grid.database, blobs, secrets })
    }
}

/// Where the grid is that a coordinator with these settings serves. It may be a new one.
fn locate(config: &Config, folder: &Folder, known: &Placement) -> Result<Location, StorageError> {
    let has_file = known.database.is_none() && folder.database().exists();
    match (&config.database, &known.database) {
        _ if known.is_migrating => Err(StorageError::Interrupted),
        (None, Some(name)) => Err(StorageError::NeedsDatabase(name.clone())),
        (Some(_), _) if has_file => {
            let place = format!("this grid's rows are in {}", folder.database().display());
            Err(StorageError::Elsewhere(place))
        }
        (Some(url), _) => join(config, url, known),
        (None, None) => {
            let bucket = match has_file {
                true => existing_bucket(config, known.bucket.clone())?,
                false => config.blobs.bucket.clone(),
            };
            Identity::load_or_create(&folder.key())?;
            Ok(Location { bucket, ..Location::in_folder(config.data_dir.clone()) })
        }
    }
}

/// Joins the grid of a PostgreSQL database, or starts one in it.
fn join(config: &Config, url: &DatabaseUrl, known: &Placement) -> Result<Location, StorageError> {
    let (db, data) = (for_maintenance(url), config.data_dir.clone());
    db.check_pooler()?;
    let row = GridRow::read(&db, &data)?;
    db.migrate()?;
    let key = Identity::load_or_create(&data.join(KEY))?.public_key();
    let (database, bucket) = (Database::Postgres(url.clone()), config.blobs.bucket.clone());
    let grid = Location { data, database, bucket };
    match (row, &known.database) {
        (Some(GridRow { bucket: None, .. }), None) => Err(StorageError::UnsharedBlobs),
        (Some(row), _) => Ok(Location { bucket: existing_bucket(config, row.bucket)?, ..grid }),
        (None, Some(known)) => {
            Err(StorageError::Empty { named: url.to_string(), known: known.clone() })
        }
        (None, None) => {
            // Tried first, so that a mistyped bucket is not recorded.
            grid.remote()?;
            match GridRow::insert(&db, key, grid.bucket.as_ref())? {
                true => Ok(grid),
                false => join(config, url, known),
            }
        }
    }
}

/// The bucket of a grid that exists. The settings need not name it, but must not name another.
pub(crate) fn existing_bucket(
    config: &Config,
    actual: Option<BucketUrl>,
) -> Result<Option<BucketUrl>, StorageError> {
    if config.blobs.bucket.is_some() && config.blobs.bucket != actual {
        let place = actual.map_or_else(|| "its data folder".to_owned(), |it| it.to_string());
        return Err(StorageError::Elsewhere(format!("this grid's blobs are in {place}")));
    }
    Ok(actual)
}
