//! Makes a grid from a backup: in a data folder, or in PostgreSQL and S3.

use std::path::Path;

use manyhands_os::disk;
use manyhands_store::postgres::Postgres;

use super::error::at;
use super::folders::{self, LEFTOVERS, Source, TOP_LEVEL};
use super::snapshot::Snapshot;
use super::{BackupError, Copied, Target};
use crate::blobs::Blobs;
use crate::config::Config;
use crate::database::Database;
use crate::folder::{COMMUNITY, DATABASE, LOCK, PLACEMENT, RESTORING, SECRETS};
use crate::progress::OnProgress;
use crate::storage::{GridRow, IfOwned, Location, Placement, StorageError, target};

pub(super) fn restore(
    backup: &Path,
    data: &Path,
    to: &Target,
    progress: OnProgress<'_>,
) -> Result<Copied, BackupError> {
    folders::check_apart(backup, data)?;
    let source = Source::open(&Config::in_folder(backup.to_owned()))?;
    let local = Location::in_folder(data.to_owned());
    let database = to.database.clone().map_or_else(|| local.database.clone(), Database::Postgres);
    let grid = Location { database, bucket: to.bucket.clone(), ..local.clone() };
    let was_committed = was_committed(&grid)?;
    if !was_committed {
        to.database.as_ref().map(target::prepare_database).transpose()?;
    }
    let _lock = folders::take_for_restore(data)?;
    if was_committed {
        finish(&grid)?;
        let blobs = grid.blobs()?;
        let (copied, problems) =
            (Copied { blobs: blobs.stats()?.blobs, ..Copied::default() }, grid.references(&blobs)?);
        return Snapshot::outcome_of(copied, problems.problems());
    }
    remove(data, &[&TOP_LEVEL[..], &[PLACEMENT]].concat())?;
    let if_owned = if to.take_over { IfOwned::TakeOver } else { IfOwned::Resume };
    let open_blobs = |from: &Blobs| match &grid.bucket {
        Some(bucket) => Ok(grid.prepare_bucket(bucket, if_owned, |it| from.contains(it))?),
        None => Snapshot::open_blobs(data),
    };
    let snapshot = match Snapshot::take(&source, (data, data), open_blobs, progress) {
        Ok(snapshot) => snapshot,
        Err(error) => {
            remove(data, &TOP_LEVEL)?;
            // With a bucket, the catalogue stays: its claim lets the next attempt continue.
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

/// Whether an interrupted restore into this folder has already put its rows into the database.
fn was_committed(grid: &Location) -> Result<bool, StorageError> {
    let Some(url) = grid.database.url() else { return Ok(false) };
    Ok(grid.data.join(RESTORING).exists()
        && Placement::read(&grid.data)?.database == grid.placement().database
        && GridRow::read(&Postgres::new(url), &grid.data)?
            .is_some_and(|it| it.bucket == grid.bucket))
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
    paths.try_for_each(|path| disk::remove(&path).map_err(at(&path)))?;
    disk::sync_folder(data).map_err(at(data))
}
