//! Backs up a running grid, wherever its rows and blobs are, and restores it.
//!
//! A backup is laid out like a plain data folder, and `backup.json` lists its files with their
//! digests. Blobs never change, so they are added in place. Everything else is written to `next/`
//! first; writing the catalogue there commits the new state, and only then do files move into
//! place. So at any moment the folder holds the old backup or the new one.

mod catalogue;
mod commit;
mod error;
mod folders;
mod restore;
mod snapshot;

use std::fmt;
use std::path::Path;

use manyhands_core::base::size::Size;
use manyhands_store::postgres::DatabaseUrl;

use self::commit::STAGING;
pub use self::error::BackupError;
use self::error::at;
use self::folders::Source;
use self::snapshot::Snapshot;
use crate::blobs::{Blobs, BucketUrl};
use crate::config::Config;
use crate::folder::BLOBS;
use crate::progress::OnProgress;

/// What was copied.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Copied {
    /// Blobs in the copy.
    pub blobs: u64,
    /// Bytes of blobs that were not there before, or were damaged there.
    pub fresh_bytes: u64,
    /// Bytes of the database.
    pub database_bytes: u64,
}

/// Where a restore puts what does not stay in the data folder.
#[derive(Debug, Clone, Default)]
pub struct Target {
    /// An empty database for the rows.
    pub database: Option<DatabaseUrl>,
    /// A bucket for the blobs. Objects that are there already are verified, and not copied again.
    pub bucket: Option<BucketUrl>,
    /// Whether to take the bucket's prefix over if another copy of the grid owns it.
    pub take_over: bool,
}

impl fmt::Display for Copied {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { blobs, fresh_bytes, database_bytes } = *self;
        let (database, fresh) = (Size(database_bytes), Size(fresh_bytes));
        write!(f, "a database of {database}, and {blobs} files, {fresh} of them new")
    }
}

/// Copies the data folder `data` to `to`, also while a coordinator uses it. An earlier backup of
/// the same grid there is verified and brought up to date. Blocks.
///
/// # Errors
/// [`BackupError`]. With [`BackupError::Incomplete`], everything that is intact was backed up.
pub fn backup(data: &Path, to: &Path) -> Result<Copied, BackupError> {
    backup_with_progress(data, to, &mut |_| ())
}

/// As [`backup`].
///
/// # Errors
/// As [`backup`].
pub fn backup_with_progress(
    data: &Path,
    to: &Path,
    progress: OnProgress<'_>,
) -> Result<Copied, BackupError> {
    backup_grid(&Config::in_folder(data.to_owned()), to, progress)
}

/// As [`backup`], of the grid of `config`. The backup needs neither PostgreSQL nor a bucket.
///
/// # Errors
/// As [`backup`].
pub fn backup_grid(
    config: &Config,
    to: &Path,
    progress: OnProgress<'_>,
) -> Result<Copied, BackupError> {
    folders::check_apart(&config.data_dir, to)?;
    let source = Source::open(config)?;
    let to = &folders::resolve(to).map_err(at(to))?;
    let lock = folders::take_for_backup(to, &source)?;
    commit::finish(to)?;
    let taken =
        Snapshot::take(&source, (&to.join(STAGING), to), |_| Snapshot::open_blobs(to), progress);
    let taken = taken.and_then(|snapshot| {
        snapshot.catalogue.write(&to.join(STAGING))?;
        Ok(snapshot)
    });
    // After a failure, this removes what was staged.
    let finished = commit::finish(to);
    let snapshot = taken?;
    finished?;
    folders::mark_committed(&lock).map_err(at(to))?;
    Blobs::existing(&to.join(BLOBS)).sweep(|blob| snapshot.catalogue.blobs.contains(blob))?;
    snapshot.outcome()
}

/// Makes the data folder `data` from a backup, which is only read. Blocks.
///
/// # Errors
/// [`BackupError`]. With [`BackupError::Incomplete`], everything that is intact was restored.
pub fn restore(backup: &Path, data: &Path) -> Result<Copied, BackupError> {
    restore_with_progress(backup, data, &mut |_| ())
}

/// As [`restore`].
///
/// # Errors
/// As [`restore`].
pub fn restore_with_progress(
    backup: &Path,
    data: &Path,
    progress: OnProgress<'_>,
) -> Result<Copied, BackupError> {
    restore_to(backup, data, &Target::default(), progress)
}

/// As [`restore`], into a database and a bucket. An interrupted restore can be run again.
///
/// # Errors
/// As [`restore`].
pub fn restore_to(
    backup: &Path,
    data: &Path,
    target: &Target,
    progress: OnProgress<'_>,
) -> Result<Copied, BackupError> {
    restore::restore(backup, data, target, progress)
}
