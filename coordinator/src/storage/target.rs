//! Prepares the database and the bucket that a grid is migrated or restored to.

use std::collections::BTreeSet;

use manyhands_core::base::digest::Digest;
use manyhands_store::postgres::DatabaseUrl;

use super::blobs::{Blobs, Catalogue, NotOwner, Remote, WatermarkAction, listing};
use super::database::for_maintenance;
use super::error::StorageError;
use super::location::{GridRow, Location};
use crate::config::BucketUrl;

type Result<T> = std::result::Result<T, StorageError>;

/// What to do if the bucket's prefix belongs to another copy of the grid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum IfOwned {
    Refuse,
    /// Take ownership only from an earlier attempt with the same catalogue.
    Resume,
    TakeOver,
}

/// Creates the tables in a database that has no grid.
pub(crate) fn prepare_database(url: &DatabaseUrl) -> Result<()> {
    let db = for_maintenance(url);
    db.check_pooler()?;
    if GridRow::exists(&db)? {
        return Err(StorageError::Occupied(url.to_string()));
    }
    Ok(db.migrate()?)
}

impl Location {
    /// Claims a bucket that the grid does not use yet. The catalogue may be left over from an
    /// attempt with another prefix, so it is rebuilt from the needed objects that are intact in the
    /// bucket.
    pub(crate) fn prepare_bucket(
        &self,
        bucket: &BucketUrl,
        if_owned: IfOwned,
        is_needed: impl Fn(&Digest) -> bool,
    ) -> Result<Blobs> {
        let key = self.identity()?.public_key();
        Remote::new(bucket, Catalogue::in_memory()?, key)?.open()?;
        let (blobs, remote) = (Blobs::for_command(self.client(bucket)?)?, self.client(bucket)?);
        match if_owned {
            IfOwned::TakeOver => blobs.take_over(&self.database)?,
            IfOwned::Resume if blobs.is_claimed_by(&self.database)? => {
                blobs.take_over(&self.database)?;
            }
            // A grid from an earlier release has objects but no ownership record.
            _ if !blobs.has_owner()? && !listing::compare(&remote)?.orphans.is_empty() => {
                return Err(StorageError::Blobs(NotOwner::Unknown.into()));
            }
            IfOwned::Resume | IfOwned::Refuse => {
                blobs.check_owner(&self.database, WatermarkAction::Ignore)?;
            }
        }
        remote.catalogue.clear()?;
        listing::adopt(&remote, &mut listing::compare(&remote)?.orphans, is_needed)?;
        Ok(blobs)
    }
}

/// Fails unless the bucket lists every object that was copied to it.
pub(crate) fn check_copied(blobs: &Blobs) -> Result<()> {
    let Some(remote) = blobs.remote() else { return Ok(()) };
    let missing: BTreeSet<_> =
        listing::compare(remote)?.missing.iter().map(|row| row.digest).collect();
    if missing.is_empty() { Ok(()) } else { Err(StorageError::Vanished(missing.len())) }
}
