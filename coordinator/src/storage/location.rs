//! Locates a grid's data and opens its parts, for the coordinator and for every command.

use std::path::{Path, PathBuf};

use manyhands_core::store::StoreError;
use manyhands_proto::identity::{Identity, PublicKey};
use manyhands_store::postgres::Postgres;
use manyhands_store::sql::{self, Queries as _, params};

use super::blobs::{Blobs, Catalogue, Remote};
use super::database::Database;
use super::error::StorageError;
use super::folder::{BACKUP_LOCK, BLOBS, DATABASE, KEY, Placement, SECRETS};
use super::references::{ReferenceError, References};
use super::secrets::{SealedSecrets, Secrets};
use crate::config::{BucketUrl, Config};

type Result<T> = std::result::Result<T, StorageError>;

/// The row that ties a PostgreSQL database to its grid.
#[derive(Debug)]
pub(crate) struct GridRow {
    key: [u8; 32],
    pub(crate) bucket: Option<BucketUrl>,
}

impl GridRow {
    pub(crate) fn exists(db: &Postgres) -> sql::Result<bool> {
        Ok(db.format()? > 0 && db.number("select count(*) from grid", ())? > Some(0))
    }

    /// Reads the row, if any, and checks that it matches the key in the data folder.
    pub(crate) fn read(db: &Postgres, data: &Path) -> Result<Option<Self>> {
        if db.format()? == 0 {
            return Ok(None);
        }
        let row =
            db.one("select key, bucket from grid", (), |(key, bucket): (_, Option<String>)| {
                let bucket = bucket.map(|url| url.parse::<BucketUrl>()).transpose();
                Ok(Self { key, bucket: bucket.map_err(|error| StoreError::Backend(error.into()))? })
            });
        let Some(row) = row? else { return Ok(None) };
        let path = data.join(KEY);
        if !path.exists() || *Identity::load(&path)?.public_key().as_bytes() != row.key {
            return Err(StorageError::OtherKey(path));
        }
        Ok(Some(row))
    }

    pub(crate) fn set_bucket(db: &Postgres, bucket: Option<&BucketUrl>) -> sql::Result<()> {
        db.execute("update grid set bucket = ?1", [bucket.map(ToString::to_string)]).map(drop)
    }

    /// Returns false if the database already has a grid.
    pub(crate) fn insert(
        db: &Postgres,
        key: PublicKey,
        bucket: Option<&BucketUrl>,
    ) -> sql::Result<bool> {
        let sql = "insert into grid (key, bucket) values (?1, ?2) on conflict do nothing";
        Ok(db.execute(sql, params![key.as_bytes(), bucket.map(ToString::to_string)])? > 0)
    }
}

/// The location of a grid's data. All calls block.
#[derive(Clone, Debug)]
pub(crate) struct Location {
    /// The data folder, which holds the key.
    pub(crate) data: PathBuf,
    pub(crate) database: Database,
    pub(crate) bucket: Option<BucketUrl>,
}

impl Location {
    /// A grid that has everything in this folder.
    pub(crate) fn in_folder(data: PathBuf) -> Self {
        Self { database: Database::Sqlite(data.join(DATABASE)), data, bucket: None }
    }

    /// Finds the grid of `config.data_dir` without changing anything, so a coordinator may be
    /// running. `config.database` is used only if the folder has no database file. A folder with
    /// only the key is enough to reach a grid in PostgreSQL and S3.
    pub(crate) fn find(config: &Config) -> Result<Self> {
        let (data, recorded) = (config.data_dir.clone(), Placement::read(&config.data_dir)?);
        let local = Self { bucket: recorded.bucket, ..Self::in_folder(data.clone()) };
        let has = |name| data.join(name).exists();
        let url = match (&config.database, &recorded.database) {
            (None, Some(name)) => return Err(StorageError::NeedsDatabase(name.clone())),
            (None, None) => return Ok(local),
            (Some(_), None) if has(DATABASE) || has(BACKUP_LOCK) || !has(KEY) => return Ok(local),
            (Some(url), _) => url,
        };
        let db = Postgres::new(url);
        db.check_pooler()?;
        match (GridRow::read(&db, &data)?, recorded.database) {
            (Some(GridRow { bucket: None, .. }), _) if !has(BLOBS) => {
                Err(StorageError::UnsharedBlobs)
            }
            (Some(GridRow { bucket, .. }), _) => {
                Ok(Self { data, database: Database::Postgres(url.clone()), bucket })
            }
            (None, Some(known)) if !recorded.is_migrating => {
                Err(StorageError::Empty { named: url.to_string(), known })
            }
            (None, _) => Ok(local),
        }
    }

    pub(crate) fn identity(&self) -> Result<Identity> {
        Ok(Identity::load(&self.data.join(KEY))?)
    }

    /// A client for a bucket with this grid's catalogue. The bucket is not checked yet.
    pub(crate) fn client(&self, bucket: &BucketUrl) -> Result<Remote> {
        Ok(Remote::new(bucket, Catalogue::open(&self.database)?, self.identity()?.public_key())?)
    }

    /// The grid's bucket, if it has one. A lost `blobs.db` is rebuilt.
    pub(super) fn remote(&self) -> Result<Option<Remote>> {
        let Some(bucket) = &self.bucket else { return Ok(None) };
        let remote = self.client(bucket)?.open()?;
        if matches!(&self.database, Database::Sqlite(path) if path.exists()) {
            remote.rebuild_catalogue_if_empty()?;
        }
        Ok(Some(remote))
    }

    /// Opens the blobs for a maintenance command.
    pub(crate) fn blobs(&self) -> Result<Blobs> {
        Ok(match self.remote()? {
            Some(remote) => Blobs::for_command(remote)?,
            None => Blobs::existing(&self.data.join(BLOBS)),
        })
    }

    pub(crate) fn secrets(&self) -> Result<Secrets> {
        Ok(match self.database.url() {
            Some(url) => {
                Secrets::sealed(SealedSecrets::new(Box::new(Postgres::new(url)), &self.identity()?))
            }
            None => Secrets::existing(self.data.join(SECRETS)),
        })
    }

    /// The blobs that the grid's jobs refer to, and which of them are lost.
    pub(crate) fn references(&self, blobs: &Blobs) -> Result<References> {
        let references = References::collect(&self.database.reader()?, blobs, &self.secrets()?);
        references.map_err(|error| match error {
            ReferenceError::Open(error) => error.into(),
            ReferenceError::Store(error) => error.into(),
            ReferenceError::Blobs(error) => error.into(),
        })
    }

    pub(crate) fn placement(&self) -> Placement {
        let database = self.database.url().map(ToString::to_string);
        Placement { database, bucket: self.bucket.clone(), is_migrating: false }
    }
}
