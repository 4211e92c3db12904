//! Backs up a data folder beside the coordinator that uses it, and restores it.
//!
//! A backup is laid out like a data folder, and `backup.json` lists its files with their digests.
//! Blobs never change, so they are added in place. Everything else is written to `next/` first;
//! writing the catalogue there commits the new state, and only then do files move into place. So at
//! any moment the folder holds the old backup or the new one.

mod catalogue;
mod commit;
mod error;
mod folders;
mod snapshot;

use std::fmt;
use std::path::Path;

use manyhands_core::base::size::Size;
use manyhands_os::disk;

use self::commit::STAGING;
pub use self::error::BackupError;
use self::error::at;
use self::folders::{Source, TOP_LEVEL};
use self::snapshot::Snapshot;
use crate::blobs::Blobs;
use crate::folder::{BLOBS, LOCK, RESTORING};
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
    folders::check_apart(data, to)?;
    let source = Source::open(data)?;
    let to = &folders::resolve(to).map_err(at(to))?;
    let lock = folders::take_for_backup(to, &source)?;
    commit::finish(to)?;
    let taken = Snapshot::take(&source, &to.join(STAGING), to, progress).and_then(|snapshot| {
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
    folders::check_apart(backup, data)?;
    let source = Source::open(backup)?;
    let _lock = folders::take_for_restore(data)?;
    let remove = |names: &[&str]| {
        let mut paths = names.iter().map(|name| data.join(name));
        paths.try_for_each(|path| disk::remove(&path).map_err(at(&path)))
    };
    remove(&TOP_LEVEL)?;
    let snapshot = Snapshot::take(&source, data, data, progress);
    if snapshot.is_err() {
        remove(&TOP_LEVEL)?;
        remove(&[LOCK])?;
    }
    remove(&[RESTORING])?;
    disk::sync_folder(data).map_err(at(data))?;
    snapshot?.outcome()
}
