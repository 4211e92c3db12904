//! Where a grid's rows, blobs and secrets are: in its data folder, or in PostgreSQL and S3.
//!
//! A start never moves a grid and never begins a new one by mistake. If the settings differ from
//! where the data is, it is refused.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use manyhands_core::base::text::decode;
use manyhands_core::store::StoreError;
use manyhands_os::disk;
use manyhands_proto::identity::{Identity, KeyFileError, PublicKey};
use manyhands_store::SqlStore;
use manyhands_store::postgres::{DatabaseUrl, Postgres};
use manyhands_store::sql::{Queries as _, params};
use serde::{Deserialize, Serialize};

use crate::blobs::{BlobError, Blobs, BucketUrl, Catalogue, Remote};
use crate::config::Config;
use crate::folder::{BLOBS, CACHE, CATALOGUE, DATABASE, Folder, FolderError, KEY, PLACEMENT};
use crate::secrets::{SealedSecrets, Secrets};
use crate::store::sqlite::{OpenError, SqliteStore};

/// The engine's database.
#[derive(Clone, Debug)]
pub(crate) enum Database {
    Sqlite(PathBuf),
    Postgres(DatabaseUrl),
}

impl Database {
    /// A connection that only reads.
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

    /// The catalogue of a bucket, which is `blobs.db` beside an SQLite database.
    pub(crate) fn catalogue(&self) -> Result<Catalogue, BlobError> {
        Ok(Catalogue::new(match self {
            Self::Sqlite(path) => Catalogue::connect(&path.with_file_name(CATALOGUE))?,
            Self::Postgres(url) => Box::new(Postgres::new(url)),
        }))
    }
}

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
    /// Migrates the tables, and reads the row. It must be of the key in the data folder.
    pub(crate) fn read(db: &Postgres, data: &Path) -> Result<Option<Self>, StorageError> {
        db.migrate()?;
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
        let data = &config.data_dir;
        let known = Placement::read(data)?;
        let has_file = known.database.is_none() && folder.database().exists();
        let (identity, database, bucket) = match (&config.database, &known.database) {
            _ if known.is_migrating => return Err(StorageError::Interrupted),
            (None, Some(name)) => return Err(StorageError::NeedsDatabase(name.clone())),
            (Some(_), _) if has_file => {
                let place = format!("this grid's rows are in {}", folder.database().display());
                return Err(StorageError::Elsewhere(place));
            }
            (Some(url), _) => {
                let (identity, bucket) = join(config, url, &known)?;
                (identity, Database::Postgres(url.clone()), bucket)
            }
            (None, None) => {
                let bucket = match has_file {
                    true => existing_bucket(config, known.bucket.clone())?,
                    false => config.blobs.bucket.clone(),
                };
                let identity = Identity::load_or_create(&folder.key())?;
                (identity, Database::Sqlite(folder.database()), bucket)
            }
        };
        let unusable = |path: PathBuf| move |source| FolderError::Unusable { path, source };
        let blobs = match &bucket {
            None => {
                match Blobs::open(&folder.blobs(), config.blobs.size_bytes_max, config.blobs.grace)
                {
                    Err(BlobError::Io(source)) => {
                        return Err(unusable(folder.blobs())(source).into());
                    }
                    opened => opened?,
                }
            }
            Some(url) => {
                let remote = Remote::open(url, database.catalogue()?, identity.public_key())?;
                if has_file {
                    remote.rebuild_catalogue_if_empty()?;
                }
                let cache = data.join(CACHE);
                Blobs::in_bucket(remote, &cache, &config.blobs).map_err(unusable(cache))?
            }
        };
        let secrets = match database.url() {
            None => Secrets::open(folder.secrets()).map_err(unusable(folder.secrets()))?,
            Some(url) => sealed_secrets(url, &identity),
        };
        let name = database.url().map(ToString::to_string);
        let placement = Placement { database: name, bucket, is_migrating: false };
        if placement != known {
            placement.write(data)?;
        }
        Ok(Self { identity, database, blobs, secrets })
    }
}

pub(crate) fn sealed_secrets(url: &DatabaseUrl, identity: &Identity) -> Secrets {
    Secrets::sealed(SealedSecrets::new(Box::new(Postgres::new(url)), identity))
}

/// Joins the grid of a PostgreSQL database, or starts one in it. Returns its key and its bucket.
fn join(
    config: &Config,
    url: &DatabaseUrl,
    known: &Placement,
) -> Result<(Identity, Option<BucketUrl>), StorageError> {
    let (db, data) = (Postgres::new(url), &config.data_dir);
    let row = GridRow::read(&db, data)?;
    let identity = Identity::load_or_create(&data.join(KEY))?;
    match (row, &known.database) {
        (Some(GridRow { bucket: None, .. }), None) => Err(StorageError::UnsharedBlobs),
        (Some(row), _) => Ok((identity, existing_bucket(config, row.bucket)?)),
        (None, Some(known)) => {
            Err(StorageError::Empty { named: url.to_string(), known: known.clone() })
        }
        (None, None) => {
            let (key, bucket) = (identity.public_key(), config.blobs.bucket.as_ref());
            // Tried first, so that a mistyped bucket is not recorded.
            if let Some(bucket) = bucket {
                Remote::open(bucket, Database::Postgres(url.clone()).catalogue()?, key)?;
            }
            match GridRow::insert(&db, key, bucket)? {
                true => Ok((identity, bucket.cloned())),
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

/// The blobs of a folder with an SQLite database, which a coordinator may be using. Blocks.
pub(crate) fn blobs_beside(data: &Path) -> Result<Blobs, StorageError> {
    let Some(url) = Placement::read(data)?.bucket else {
        return Ok(Blobs::existing(&data.join(BLOBS)));
    };
    let catalogue = Database::Sqlite(data.join(DATABASE)).catalogue()?;
    let remote = Remote::open(&url, catalogue, Identity::load(&data.join(KEY))?.public_key())?;
    Ok(Blobs::beside(remote).map_err(BlobError::from)?)
}
