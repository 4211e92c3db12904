//! A copy of a data folder, made beside the coordinator that uses it, and the way back.
//!
//! The database is copied as it stood at one moment. Blobs never change, so those that are there already are not copied again,
//! and what the copy of the database refers to must be among them before the copy counts as one.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use manyhands_core::digest::Digest;
use manyhands_core::size::Size;
use manyhands_proto::{advice, disk};

use crate::blobs::{BlobError, BlobStats, Blobs, digest_of};
use crate::folder::{BLOBS, COMMUNITY, DATABASE, KEY, SECRETS, SITE, SMALL_FILES};
use crate::store::sqlite::{CopyError, SqliteStore, copy_database};
use crate::sweeper::{SweepError, referred};

/// So much of a blob is copied at a time.
const PIECE_BYTES: usize = 1 << 20;

/// The database on its way; it gets its name when everything else is there.
const UNFINISHED: &str = "coordinator.db.new";

/// What was copied.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Copied {
    /// Blobs in the copy.
    pub blobs: u64,
    /// Bytes of blobs that were not there before.
    pub fresh_bytes: u64,
    /// Bytes of the database.
    pub database_bytes: u64,
}

/// Why there is no copy. An earlier one in the same place stays as it was.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// There is nothing to copy.
    #[error("{}: there is no `{missing}` in it, so this is not the data folder of a coordinator, or not a whole backup", path.display())]
    NotOne {
        /// The folder.
        path: PathBuf,
        /// What is missing.
        missing: &'static str,
    },
    /// The place holds another grid, or something else.
    #[error("{} is not empty: choose a new folder", .0.display())]
    Taken(PathBuf),
    /// The place holds a backup of another coordinator.
    #[error("{} holds a backup of another coordinator: choose another folder", .0.display())]
    Other(PathBuf),
    /// Something was removed while it was copied.
    #[error("{count} files were removed while they were copied, such as {first}: try again")]
    Gone {
        /// How many.
        count: usize,
        /// One of them.
        first: Digest,
    },
    /// A file cannot be read or written.
    #[error("{}: {}", path.display(), advice::file(source))]
    File {
        /// The file.
        path: PathBuf,
        /// What the system said.
        source: io::Error,
    },
    /// The database cannot be copied.
    #[error("the database cannot be copied: {0}")]
    Database(#[from] CopyError),
    /// The copy is not whole.
    #[error("the copy is not whole: {0}")]
    Blobs(#[from] BlobError),
    /// The copy cannot be read.
    #[error("the copy cannot be read: {0}")]
    Read(Box<dyn std::error::Error + Send + Sync>),
}

impl std::fmt::Display for Copied {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { blobs, fresh_bytes, database_bytes } = *self;
        let (database, fresh) = (Size(database_bytes), Size(fresh_bytes));
        write!(f, "a database of {database}, and {blobs} files, {fresh} of them new")
    }
}

/// Copies the data folder `data` to `to`, also while a coordinator uses it. What is left there of an earlier backup of the same
/// grid is brought up to date. Blocks, and is for a process of its own: see [`copy_database`].
///
/// # Errors
/// [`BackupError`].
pub fn backup(data: &Path, to: &Path) -> Result<Copied, BackupError> {
    if to.join(KEY).exists() && read(&to.join(KEY))? != read(&data.join(KEY))? {
        return Err(BackupError::Other(to.to_owned()));
    }
    if !to.join(KEY).exists() && !is_free(to)? {
        return Err(BackupError::Taken(to.to_owned()));
    }
    copy(data, to)
}

/// Makes the data folder `data` anew from a backup. Blocks.
///
/// # Errors
/// [`BackupError`].
pub fn restore(backup: &Path, data: &Path) -> Result<Copied, BackupError> {
    if !is_free(data)? {
        return Err(BackupError::Taken(data.to_owned()));
    }
    copy(backup, data)
}

fn copy(from: &Path, to: &Path) -> Result<Copied, BackupError> {
    let has = |name: &&str| !from.join(name).exists();
    if let Some(missing) = [DATABASE, KEY, BLOBS].into_iter().find(has) {
        return Err(BackupError::NotOne { path: from.to_owned(), missing });
    }
    disk::private_folder(to).map_err(|source| BackupError::File { path: to.to_owned(), source })?;
    // By this, the next backup knows the folder if this one is broken off.
    disk::replace(&to.join(KEY), &read(&from.join(KEY))?)
        .map_err(|source| BackupError::File { path: to.join(KEY), source })?;
    let unfinished = to.join(UNFINISHED);
    // First, so that it names no job and no volunteer that the other database does not have.
    let community = to.join(COMMUNITY).with_extension("new");
    remove(&community)?;
    if from.join(COMMUNITY).exists() {
        copy_database(&from.join(COMMUNITY), &community)?;
        copy_folder(&from.join(SITE), &to.join(SITE))?;
    }
    let before = blob_files(&from.join(BLOBS))?;
    copy_database(&from.join(DATABASE), &unfinished)?;
    // What the copy refers to was put before this, and whatever of it was there before must still be.
    let fresh_bytes = copy_blobs(&from.join(BLOBS), &to.join(BLOBS))?;
    copy_folder(&from.join(SECRETS), &to.join(SECRETS))?;
    for name in SMALL_FILES {
        copy_file(&from.join(name), &to.join(name))?;
    }
    let store = SqliteStore::open_copy(&from.join(DATABASE), &unfinished)?;
    let blobs = check(store, &to.join(BLOBS), &before)?;
    let put = |source| BackupError::File { path: unfinished.clone(), source };
    let database_bytes = fs::metadata(&unfinished).map_err(put)?.len();
    fs::rename(&unfinished, to.join(DATABASE)).map_err(put)?;
    if community.exists() {
        fs::rename(&community, to.join(COMMUNITY)).map_err(put)?;
    }
    disk::sync_folder(to).map_err(put)?;
    Ok(Copied { blobs: blobs.blobs, fresh_bytes, database_bytes })
}

/// Looks for everything that the copy refers to, and removes the rest. Some of that never was
/// a file: of equal answers, one is kept.
fn check(
    store: SqliteStore,
    blobs: &Path,
    before: &BTreeMap<Digest, PathBuf>,
) -> Result<BlobStats, BackupError> {
    let blobs = Blobs::open(blobs, u64::MAX, Duration::ZERO)?;
    let referred = referred(&store, &blobs).map_err(|error| match error {
        SweepError::Blobs(BlobError::NotHeld(first)) => BackupError::Gone { count: 1, first },
        other => BackupError::Read(other.into()),
    })?;
    store.close().map_err(|error| BackupError::Read(error.into()))?;
    let all: Vec<Digest> =
        referred.iter().filter(|digest| before.contains_key(digest)).copied().collect();
    let missing = blobs.missing(&all)?;
    if let Some(first) = missing.first() {
        return Err(BackupError::Gone { count: missing.len(), first: *first });
    }
    Ok(blobs.sweep(|digest| referred.contains(digest))?.left)
}

/// Copies what is not there yet, and gives the bytes of that.
fn copy_blobs(from: &Path, to: &Path) -> Result<u64, BackupError> {
    let mut fresh_bytes = 0;
    let known = Blobs::open(to, u64::MAX, Duration::ZERO)?;
    for (digest, file) in blob_files(from)? {
        if !known.missing(&[digest])?.is_empty() {
            fresh_bytes += copy_blob(&known, digest, &file)?;
        }
    }
    Ok(fresh_bytes)
}

/// The files of a folder of blobs, which may be in use: nothing there is touched.
fn blob_files(folder: &Path) -> Result<BTreeMap<Digest, PathBuf>, BackupError> {
    let mut files = BTreeMap::new();
    for part in entries(folder)?.into_iter().filter(|part| part.is_dir()) {
        let paths = entries(&part)?.into_iter();
        files.extend(paths.filter_map(|path| Some((digest_of(&path)?, path))));
    }
    Ok(files)
}

/// It is hashed on its way: what a bad disk has changed is not taken for the blob.
fn copy_blob(to: &Blobs, digest: Digest, file: &Path) -> Result<u64, BackupError> {
    let failed = |source| BackupError::File { path: file.to_owned(), source };
    let mut source = match File::open(file) {
        Ok(source) => source,
        // It was swept. If the copy of the database needs it, that is told in the end.
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(0),
        Err(error) => return Err(failed(error)),
    };
    let bytes = source.metadata().map_err(failed)?.len();
    let mut incoming = to.begin(digest, bytes)?;
    let mut piece = vec![0; PIECE_BYTES];
    loop {
        match source.read(&mut piece).map_err(failed)? {
            0 => break,
            read => incoming.write(&piece[..read])?,
        }
    }
    incoming.finish()?;
    Ok(bytes)
}

/// Copies a folder, if there is one; what is gone there goes here, too.
fn copy_folder(from: &Path, to: &Path) -> Result<(), BackupError> {
    disk::private_folder(to).map_err(|source| BackupError::File { path: to.to_owned(), source })?;
    let names = |folder: &Path| -> Result<BTreeSet<OsString>, BackupError> {
        Ok(entries(folder)?.iter().filter_map(|path| path.file_name().map(Into::into)).collect())
    };
    let wanted = names(from)?;
    for name in names(to)?.difference(&wanted) {
        remove(&to.join(name))?;
    }
    wanted.iter().try_for_each(|name| {
        let (from, to) = (from.join(name), to.join(name));
        match (from.is_dir(), from.is_symlink()) {
            (true, true) => Ok(()),
            (true, false) => copy_folder(&from, &to),
            (false, _) => copy_file(&from, &to),
        }
    })
}

/// Copies a small file, if it is there.
fn copy_file(from: &Path, to: &Path) -> Result<(), BackupError> {
    match fs::copy(from, to) {
        Err(source) if source.kind() != io::ErrorKind::NotFound => {
            Err(BackupError::File { path: from.to_owned(), source })
        }
        Ok(_) | Err(_) => Ok(()),
    }
}

fn remove(path: &Path) -> Result<(), BackupError> {
    let removed = if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) };
    match removed {
        Err(source) if source.kind() != io::ErrorKind::NotFound => {
            Err(BackupError::File { path: path.to_owned(), source })
        }
        Ok(()) | Err(_) => Ok(()),
    }
}

/// What is in a folder; nothing if there is none.
fn entries(folder: &Path) -> Result<Vec<PathBuf>, BackupError> {
    let failed = |source| BackupError::File { path: folder.to_owned(), source };
    match fs::read_dir(folder) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        Err(error) => Err(failed(error)),
        Ok(entries) => {
            entries.map(|entry| entry.map(|entry| entry.path()).map_err(failed)).collect()
        }
    }
}

/// Whether the folder is missing or empty.
fn is_free(folder: &Path) -> Result<bool, BackupError> {
    Ok(entries(folder)?.is_empty())
}

fn read(path: &Path) -> Result<Vec<u8>, BackupError> {
    fs::read(path).map_err(|source| BackupError::File { path: path.to_owned(), source })
}
