//! Backs up and restores a grid. The grid may be running, and may use PostgreSQL and S3.
//!
//! A backup is laid out like a plain data folder, and `backup.json` lists its files with their
//! digests. Blobs never change, so they are added in place. Everything else is written to `next/`
//! first; writing the catalogue there commits the new state, and only then do files move into
//! place. So at any moment the folder holds the old backup or the new one.

mod catalogue;
mod commit;
mod folders;
mod layout;
mod outcome;
mod restore;
mod snapshot;

use std::path::Path;

use self::folders::Source;
use self::layout::STAGING;
use self::outcome::file_error;
pub use self::outcome::{BackupError, Copied};
pub use self::restore::{Target, restore_to};
use self::snapshot::Snapshot;
use super::progress::OnProgress;
use crate::config::Config;
use crate::storage::blobs::Blobs;
use crate::storage::folder::BLOBS;

/// Backs up the data folder `data` to `to`, even while a coordinator uses it. An earlier backup of
/// the same grid in `to` is verified and updated. Blocks.
///
/// # Errors
/// [`BackupError`]. With [`BackupError::Incomplete`], everything that is intact was backed up.
pub fn backup(data: &Path, to: &Path) -> Result<Copied, BackupError> {
    backup_with_progress(data, to, &mut |_| ())
}

/// Like [`backup`], and reports progress.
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

/// Like [`backup`], for the grid of `config`. The backup is a plain folder that needs no servers.
///
/// # Errors
/// As [`backup`].
pub fn backup_grid(
    config: &Config,
    to: &Path,
    progress: OnProgress<'_>,
) -> Result<Copied, BackupError> {
    folders::check_disjoint(&config.data_dir, to)?;
    let source = Source::open(config)?;
    let to = &folders::resolve(to).map_err(file_error(to))?;
    let lock = folders::lock_for_backup(to, &source)?;
    commit::finish(to)?;
    let staging = to.join(STAGING);
    let staged = Snapshot::take(&source, &staging, to, |_| Snapshot::open_blobs(to), progress);
    let staged = staged.and_then(|snapshot| snapshot.catalogue.write(&staging).map(|()| snapshot));
    // After a failure, this removes what was staged.
    let cleanup = commit::finish(to);
    let snapshot = staged?;
    cleanup?;
    folders::mark_committed(&lock).map_err(file_error(to))?;
    Blobs::existing(&to.join(BLOBS)).sweep(|blob| snapshot.catalogue.blobs.contains(blob))?;
    snapshot.outcome()
}

/// Creates the data folder `data` from a backup, which is not modified. Blocks.
///
/// # Errors
/// [`BackupError`]. With [`BackupError::Incomplete`], everything that is intact was restored.
pub fn restore(backup: &Path, data: &Path) -> Result<Copied, BackupError> {
    restore_with_progress(backup, data, &mut |_| ())
}

/// Like [`restore`], and reports progress.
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
