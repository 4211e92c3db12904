//! Makes a grid's catalogue agree with its bucket again, after either was restored by other tools.

use std::collections::BTreeSet;
use std::{fmt, fs};

use manyhands_core::base::digest::Digest;
use manyhands_core::base::size::Size;
use manyhands_store::postgres::Postgres;

use crate::blobs::owner::Progress;
use crate::blobs::{
    BlobError, Blobs, BucketUrl, Catalogue, NotOwner, Remote, concurrently, listing,
};
use crate::config::Config;
use crate::database::for_maintenance;
use crate::folder::{DATABASE, Folder, RESCAN};
use crate::references::References;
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

/// What was found and done.
#[derive(Debug, Default)]
pub struct Reconciled {
    /// Objects that jobs need and that the catalogue lacked.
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
    /// Why this database may only read the blobs, if that is so.
    pub not_owner: Option<NotOwner>,
}

impl fmt::Display for Reconciled {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { adopted, copied, deleted, orphans, .. } = self;
        write!(f, "objects: {adopted} adopted, ")?;
        if *copied > 0 {
            write!(f, "{copied} copied from the replica, ")?;
        }
        let (found, size) = (orphans + deleted, Size(self.orphan_bytes));
        write!(f, "{} missing, {found} orphaned ({size})", self.problems.len())?;
        if *deleted > 0 { write!(f, ", {deleted} of them deleted") } else { Ok(()) }
    }
}

/// Why a grid was not reconciled. It can be run again.
#[derive(Debug, thiserror::Error)]
pub enum ReconcileError {
    /// Neither the rows nor the blobs are elsewhere.
    #[error("this folder has no grid with a bucket or PostgreSQL; `scrub` verifies a plain one")]
    Local,
    /// The settings name another bucket.
    #[error(
        "this grid's blobs are in {0}: add --take-over to use the other bucket from now on, or \
         name it with --replica to copy missing objects from it"
    )]
    OtherBucket(String),
    /// Any orphan may be an input of a job whose manifest is missing.
    #[error("no orphan is deleted while a job's manifest is missing: restore it or delete the job")]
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
        (Some(own), Some(other)) if own != *other && options.take_over => switch(&mut grid, other)?,
        (Some(own), Some(other)) if own != *other => {
            return Err(ReconcileError::OtherBucket(own.to_string()));
        }
        (Some(own), _) if options.take_over => grid.client(&own)?.restore_marker()?,
        _ => {}
    }
    let (blobs, mut found) = (grid.blobs()?, Reconciled::default());
    if options.take_over {
        blobs.take_over(&grid.database)?;
    }
    let needs_owner = options.delete_orphans || options.replica.is_some();
    match blobs.check_owner(&grid.database, Progress::Compare) {
        Err(BlobError::NotOwner(reason)) if !needs_owner => found.not_owner = Some(reason),
        checked => checked?,
    }
    let references = match blobs.remote() {
        Some(remote) => settle((&grid, &blobs, remote), options, &mut found)?,
        None => grid.references(&blobs)?,
    };
    found.problems = references.problems();
    // A running coordinator of this folder then looks again. Others do with their next sweep.
    drop(fs::write(grid.data.join(RESCAN), ""));
    Ok(found)
}

/// Makes a copy of the bucket the grid's own.
fn switch(grid: &mut Location, bucket: &BucketUrl) -> Result<(), StorageError> {
    let _stopped = Stopped::new(grid, Folder::take(&grid.data)?)?;
    grid.client(bucket)?.check_marker()?;
    grid.bucket = Some(bucket.clone());
    if let Some(url) = grid.database.url() {
        GridRow::set_bucket(&Postgres::new(url), Some(bucket))?;
    }
    Ok(grid.placement().write(&grid.data)?)
}

fn settle(
    (grid, blobs, remote): (&Location, &Blobs, &Remote),
    options: &Options,
    found: &mut Reconciled,
) -> Result<References, ReconcileError> {
    let replica = options.replica.as_ref().map(|url| open_replica(grid, url)).transpose()?;
    let listing::Differences { missing, mut orphans } = listing::compare(remote)?;
    remote.drop_lost(&missing)?;
    // Each manifest that comes back names more blobs.
    let references = loop {
        let (references, before) = (grid.references(blobs)?, found.adopted + found.copied);
        found.adopted += listing::adopt(remote, &mut orphans, |it| references.refers_to(it))?;
        if let Some(replica) = &replica {
            let lost: BTreeSet<_> = references.damage.iter().filter_map(|it| it.blob()).collect();
            found.copied += copy_missing(replica, blobs, &Vec::from_iter(lost))?;
        }
        if found.adopted + found.copied == before {
            break references;
        }
    };
    found.orphan_bytes = orphans.iter().map(|object| object.bytes).sum();
    if options.delete_orphans {
        if references.is_partial {
            return Err(ReconcileError::UnknownInputs);
        }
        found.deleted = listing::delete(blobs, remote, &orphans)?;
    }
    found.orphans = orphans.len() - found.deleted;
    Ok(references)
}

/// A store that only reads, with the listing for a catalogue.
fn open_replica(grid: &Location, url: &BucketUrl) -> Result<Blobs, StorageError> {
    let remote = Remote::new(url, Catalogue::in_memory()?, grid.identity()?.public_key())?;
    remote.rebuild_catalogue_if_empty()?;
    remote.check_marker()?;
    Ok(Blobs::beside(remote)?)
}

fn copy_missing(from: &Blobs, to: &Blobs, digests: &[Digest]) -> Result<usize, BlobError> {
    let mut copied = 0;
    let copy = |digest: &Digest| match to.contains(digest) {
        true => Ok(false),
        false => to.copy_from(from, digest).map(|_| true),
    };
    concurrently(digests, to.transfers_with(from), copy, |_, outcome| match outcome {
        Err(error) if error.is_loss() => Ok(()),
        outcome => outcome.map(|is_copied| copied += usize::from(is_copied)),
    })?;
    Ok(copied)
}
