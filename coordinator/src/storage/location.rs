//! The one way to open a grid, for a coordinator and for every command.

use std::path::PathBuf;

use manyhands_proto::identity::Identity;
use manyhands_store::postgres::Postgres;

use super::{GridRow, Placement, StorageError};
use crate::blobs::{Blobs, BucketUrl, Catalogue, Remote};
use crate::config::Config;
use crate::database::Database;
use crate::folder::{BACKUP_LOCK, BLOBS, DATABASE, KEY, SECRETS};
use crate::references::{ReferenceError, References};
use crate::secrets::{SealedSecrets, Secrets};

type Result<T> = std::result::Result<T, StorageError>;

/// Where a grid is. All calls block.
#[derive(Clone, Debug)]
pub(crate) struct Location {
    /// The folder with its key.
    pub(crate) data: PathBuf,
    pub(crate) database: Database,
    pub(crate) bucket: Option<BucketUrl>,
}

impl Location {
    /// A grid that has everything in this folder.
    pub(crate) fn in_folder(data: PathBuf) -> Self {
        Self { database: Database::Sqlite(data.join(DATABASE)), data, bucket: None }
    }

    /// Finds the grid of `config.data_dir`, which a coordinator may be using, and changes nothing.
    /// `config.database` counts only if the folder does not have the rows itself. A folder with
    /// only the key is enough to reach a grid in PostgreSQL and S3.
    pub(crate) fn find(config: &Config) -> Result<Self> {
        let (data, known) = (config.data_dir.clone(), Placement::read(&config.data_dir)?);
        let local = Self { bucket: known.bucket, ..Self::in_folder(data.clone()) };
        let has = |name| data.join(name).exists();
        let url = match (&config.database, &known.database) {
            (None, Some(name)) => return Err(StorageError::NeedsDatabase(name.clone())),
            (None, None) => return Ok(local),
            (Some(_), None) if has(DATABASE) || has(BACKUP_LOCK) || !has(KEY) => return Ok(local),
            (Some(url), _) => url,
        };
        let db = Postgres::new(url);
        db.check_pooler()?;
        match (GridRow::read(&db, &data)?, known.database) {
            (Some(GridRow { bucket: None, .. }), _) if !has(BLOBS) => {
                Err(StorageError::UnsharedBlobs)
            }
            (Some(GridRow { bucket, .. }), _) => {
                Ok(Self { data, database: Database::Postgres(url.clone()), bucket })
            }
            (None, Some(known_name)) if !known.is_migrating => {
                Err(StorageError::Empty { named: url.to_string(), known: known_name })
            }
            (None, _) => Ok(local),
        }
    }

    pub(crate) fn identity(&self) -> Result<Identity> {
        Ok(Identity::load(&self.data.join(KEY))?)
    }

    /// A client for a bucket with this grid's catalogue. It has checked nothing yet.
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

    /// The blobs, for a command.
    pub(crate) fn blobs(&self) -> Result<Blobs> {
        Ok(match self.remote()? {
            Some(remote) => Blobs::beside(remote)?,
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

    /// What its jobs refer to, and what of that is lost.
    pub(crate) fn references(&self, blobs: &Blobs) -> Result<References> {
        let found = References::collect(&self.database.reader()?, blobs, &self.secrets()?);
        found.map_err(|error| match error {
            ReferenceError::Open(error) => error.into(),
            ReferenceError::Store(error) => error.into(),
            ReferenceError::Blobs(error) => error.into(),
        })
    }

    /// What its data folder has to record.
    pub(crate) fn placement(&self) -> Placement {
        let database = self.database.url().map(ToString::to_string);
        Placement { database, bucket: self.bucket.clone(), is_migrating: false }
    }
}
