//! Restores a grid from a backup, into a data folder or into PostgreSQL and S3.

use std::path::Path;

use manyhands_os::disk;
use manyhands_store::postgres::{DatabaseUrl, Postgres};

use super::folders::{self, Source};
use super::layout::{LEFTOVERS, TOP_LEVEL};
use super::outcome::{BackupError, Copied, file_error};
use super::snapshot::Snapshot;
use crate::config::Config;
use crate::maintenance::progress::OnProgress;
use crate::storage::blobs::{Blobs, BucketUrl};
use crate::storage::database::Database;
use crate::storage::folder::{COMMUNITY, DATABASE, LOCK, PLACEMENT, Placement, RESTORING, SECRETS};
use crate::storage::{GridRow, IfOwned, Location, StorageError, target};

/// The external storage that a restore uses in place of the data folder.
#[derive(Debug, Clone, Default)]
pub struct Target {
    /// An empty PostgreSQL database.
    pub database: Option<DatabaseUrl>,
    /// A bucket for the blobs. Existing objects are verified instead of being copied again.
    pub bucket: Option<BucketUrl>,
    /// Whether to take ownership of the bucket's prefix if another copy of the grid owns it.
    pub take_over: bool,
}

/// Like [`restore`](super::restore()), into a database and a bucket. An interrupted restore can be
/// run again.
///
/// # Errors
/// With [`BackupError::Incomplete`], everything that is intact was restored.
pub fn restore_to(
    backup: &Path,
    data: &Path,
    to: &Target,
    progress: OnProgress<'_>,
) -> Result<Copied, BackupError> {
    folders::check_disjoint(backup, data)?;
    let source = Source::open(&Config::in_folder(backup.to_owned()))?;
    let local = Location::in_folder(data.to_owned());
    let database = to.database.clone().map_or_else(|| local.database.clone(), Database::Postgres);
    let grid = Location { database, bucket: to.bucket.clone(), ..local.clone() };
    let was_committed = was_committed(&grid)?;
    if !was_committed {
        to.database.as_ref().map(target::prepare_database).transpose()?;
    }
    let _lock = folders::lock_for_restore(data)?;
    if was_committed {
        finish(&grid)?;
        let blobs = grid.blobs()?;
        let copied = Copied { blobs: blobs.stats()?.blobs, ..Copied::default() };
        return Snapshot::to_result(copied, grid.references(&blobs)?.problems());
    }
    remove(data, &[&TOP_LEVEL[..], &[PLACEMENT]].concat())?;
    let if_owned = if to.take_over { IfOwned::TakeOver } else { IfOwned::Resume };
    let open_blobs = |from: &Blobs| match &grid.bucket {
        Some(bucket) => Ok(grid.prepare_bucket(bucket, if_owned, |blob| from.contains(blob))?),
        None => Snapshot::open_blobs(data),
    };
    let snapshot = match Snapshot::take(&source, data, data, open_blobs, progress) {
        Ok(snapshot) => snapshot,
        Err(error) => {
            remove(data, &TOP_LEVEL)?;
            // With a bucket, the blob catalogue is retained: its claim lets the next attempt
            // resume.
            if grid.bucket.is_none() {
                remove(data, &[LOCK, RESTORING])?;
            }
            return Err(error);
        }
    };
    local.import(&grid, || Ok(()))?;
    finish(&grid)?;
    snapshot.outcome()
}

/// Whether an interrupted restore into this folder has already committed its rows to the database.
fn was_committed(grid: &Location) -> Result<bool, StorageError> {
    let Some(url) = grid.database.url() else { return Ok(false) };
    Ok(grid.data.join(RESTORING).exists()
        && Placement::read(&grid.data)?.database == grid.placement().database
        && GridRow::read(&Postgres::new(url), &grid.data)?
            .is_some_and(|row| row.bucket == grid.bucket))
}

fn finish(grid: &Location) -> Result<(), BackupError> {
    if grid.placement() != Placement::default() {
        grid.placement().write(&grid.data).map_err(StorageError::from)?;
    }
    if grid.database.url().is_some() {
        remove(&grid.data, &[&[DATABASE, COMMUNITY, SECRETS], &LEFTOVERS[..]].concat())?;
    }
    remove(&grid.data, &[RESTORING])
}

fn remove(data: &Path, names: &[&str]) -> Result<(), BackupError> {
    let mut paths = names.iter().map(|name| data.join(name));
    paths.try_for_each(|path| disk::remove(&path).map_err(file_error(&path)))?;
    disk::sync_folder(data).map_err(file_error(data))
}
