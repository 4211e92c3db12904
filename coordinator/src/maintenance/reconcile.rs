//! Reconciles a grid's bucket with its *catalogue*, the database table that lists the bucket's
//! objects, after either was restored by other tools.

use std::collections::BTreeSet;
use std::{fmt, fs};

use manyhands_core::base::digest::Digest;
use manyhands_core::base::size::Size;
use manyhands_store::postgres::Postgres;

use crate::config::Config;
use crate::storage::blobs::{
    BlobError, Blobs, BucketUrl, Catalogue, NotOwner, Remote, WatermarkAction, listing,
    run_parallel,
};
use crate::storage::database::for_maintenance;
use crate::storage::folder::{DATABASE, DataFolder, RESCAN};
use crate::storage::references::References;
use crate::storage::{GridRow, Location, Stopped, StorageError};

/// What may be changed besides the catalogue.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// Make this database the owner of the blobs, and `config.blobs.bucket` their bucket.
    pub take_over: bool,
    /// Delete the objects that no job needs and the catalogue does not have.
    pub delete_orphans: bool,
    /// A copy of the bucket, on the same server, from which missing objects are taken.
    pub replica: Option<BucketUrl>,
}

/// Statistics of a reconciliation. An *orphan* is an object that the catalogue does not list.
#[derive(Debug, Default)]
pub struct Reconciled {
    /// Orphans that jobs need, which were added to the catalogue.
    pub adopted: usize,
    /// Objects that were copied from the replica.
    pub copied: usize,
    /// Orphans that were deleted.
    pub deleted: usize,
    /// Orphans that are left.
    pub orphans: usize,
    /// The size of all orphans that were found.
    pub orphan_bytes: u64,
    /// A line for each file that a job needs and that is still missing.
    pub problems: Vec<String>,
    /// Set if this database has only read access to the blobs.
    pub not_owner: Option<NotOwner>,
}

impl fmt::Display for Reconciled {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { adopted, copied, deleted, orphans, .. } = self;
        write!(f, "objects: {adopted} adopted, ")?;
        if *copied > 0 {
            write!(f, "{copied} copied from the --replica bucket, ")?;
        }
        let (total, size) = (orphans + deleted, Size(self.orphan_bytes));
        write!(f, "{} missing, {total} orphaned ({size})", self.problems.len())?;
        if *deleted > 0 { write!(f, ", {deleted} of them deleted") } else { Ok(()) }
    }
}

/// Why a reconciliation failed. It can be run again.
#[derive(Debug, thiserror::Error)]
pub enum ReconcileError {
    /// The grid uses neither PostgreSQL nor a bucket.
    #[error(
        "`reconcile` is only for grids that use a bucket or PostgreSQL, and this one uses neither: \
         use `manyhands coordinator scrub` to verify a local grid"
    )]
    Local,
    /// The settings specify another bucket.
    #[error(
        "this grid's files are in {0}, not in the bucket you specified: add --take-over to switch \
         to the specified bucket, or pass that bucket as --replica to copy missing files from it"
    )]
    OtherBucket(String),
    /// Any orphan may be an input of a job whose manifest is missing.
    #[error(
        "cannot tell which files in the bucket are unused, because the file that describes a job \
         is missing: restore that file or delete the job"
    )]
    UnknownInputs,
    /// The database or the bucket cannot be used.
    #[error(transparent)]
    Storage(#[from] StorageError),
}

impl From<BlobError> for ReconcileError {
    fn from(error: BlobError) -> Self {
        Self::Storage(error.into())
    }
}

/// Reconciles the grid of `config`. Its coordinators may run, unless the bucket changes. Blocks.
///
/// # Errors
/// [`ReconcileError`]. Missing files are part of the result.
pub fn reconcile(config: &Config, options: &Options) -> Result<Reconciled, ReconcileError> {
    let mut grid = Location::find(config)?;
    match grid.database.url() {
        Some(url) => for_maintenance(url).migrate().map_err(StorageError::from)?,
        None if grid.bucket.is_some() && grid.data.join(DATABASE).exists() => {}
        None => return Err(ReconcileError::Local),
    }
    match (grid.bucket.clone(), &config.blobs.bucket) {
        (Some(current), Some(other)) if current != *other && options.take_over => {
            switch_bucket(&mut grid, other)?
        }
        (Some(current), Some(other)) if current != *other => {
            return Err(ReconcileError::OtherBucket(current.to_string()));
        }
        (Some(current), _) if options.take_over => grid.client(&current)?.restore_marker()?,
        _ => {}
    }
    let (blobs, mut report) = (grid.blobs()?, Reconciled::default());
    if options.take_over {
        blobs.take_over(&grid.database)?;
    }
    let needs_owner = options.delete_orphans || options.replica.is_some();
    match blobs.check_owner(&grid.database, WatermarkAction::Compare) {
        Err(BlobError::NotOwner(reason)) if !needs_owner => report.not_owner = Some(reason),
        result => result?,
    }
    let references = match blobs.remote() {
        Some(remote) => reconcile_bucket(&grid, &blobs, remote, options, &mut report)?,
        None => grid.references(&blobs)?,
    };
    report.problems = references.problems();
    // Makes this folder's coordinator rescan. Other coordinators do so with their next sweep.
    drop(fs::write(grid.data.join(RESCAN), ""));
    Ok(report)
}

/// Switches the grid to a replica of its bucket.
fn switch_bucket(grid: &mut Location, bucket: &BucketUrl) -> Result<(), StorageError> {
    let _stopped = Stopped::new(grid, DataFolder::open(&grid.data)?)?;
    grid.client(bucket)?.check_marker()?;
    grid.bucket = Some(bucket.clone());
    if let Some(url) = grid.database.url() {
        GridRow::set_bucket(&Postgres::new(url), Some(bucket))?;
    }
    Ok(grid.placement().write(&grid.data)?)
}

fn reconcile_bucket(
    grid: &Location,
    blobs: &Blobs,
    remote: &Remote,
    options: &Options,
    report: &mut Reconciled,
) -> Result<References, ReconcileError> {
    let replica = options.replica.as_ref().map(|url| open_replica(grid, url)).transpose()?;
    let listing::Differences { missing, mut orphans } = listing::compare(remote)?;
    remote.drop_lost(&missing)?;
    // Each recovered manifest may refer to more blobs.
    let references = loop {
        let (references, before) = (grid.references(blobs)?, report.adopted + report.copied);
        report.adopted += listing::adopt(remote, &mut orphans, |blob| references.refers_to(blob))?;
        if let Some(replica) = &replica {
            let lost: BTreeSet<_> =
                references.damage.iter().filter_map(|item| item.blob()).collect();
            report.copied += copy_missing(replica, blobs, &Vec::from_iter(lost))?;
        }
        if report.adopted + report.copied == before {
            break references;
        }
    };
    report.orphan_bytes = orphans.iter().map(|object| object.bytes).sum();
    if options.delete_orphans {
        if references.is_partial {
            return Err(ReconcileError::UnknownInputs);
        }
        report.deleted = listing::delete(remote, &orphans, &|| blobs.confirm_owner())?;
    }
    report.orphans = orphans.len() - report.deleted;
    Ok(references)
}

/// Opens a replica read-only, with a catalogue built from its listing.
fn open_replica(grid: &Location, url: &BucketUrl) -> Result<Blobs, StorageError> {
    let remote = Remote::new(url, Catalogue::in_memory()?, grid.identity()?.public_key())?;
    remote.rebuild_catalogue_if_empty()?;
    remote.check_marker()?;
    Ok(Blobs::for_command(remote)?)
}

fn copy_missing(from: &Blobs, to: &Blobs, digests: &[Digest]) -> Result<usize, BlobError> {
    let mut copied = 0;
    let copy = |digest: &Digest| match to.contains(digest) {
        true => Ok(false),
        false => to.copy_from(from, digest).map(|_| true),
    };
    run_parallel(digests, to.transfers_with(from), copy, |_, outcome| match outcome {
        Err(error) if error.is_loss() => Ok(()),
        outcome => outcome.map(|is_copied| copied += usize::from(is_copied)),
    })?;
    Ok(copied)
}
