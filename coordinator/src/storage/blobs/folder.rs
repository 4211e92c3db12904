//! The backend that stores blobs in a folder.
//!
//! A blob is made durable in `incoming/` before it is renamed, so a file with a digest's name is
//! always complete. The disk may still corrupt it later. A damaged file is moved to `quarantine/`,
//! so that the blob can be uploaded again. A file's modification time is its last use.

use std::collections::BTreeMap;
use std::fs::{File, Metadata};
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError, RwLock};
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use std::{fs, io};

use manyhands_core::base::digest::Digest;
use manyhands_os::disk;
use tempfile::NamedTempFile;

use super::backend::Backend;
use super::error::{BlobError, Result, Sink};
use super::layout::{Files, OWNER};
use super::stats::{BlobStats, Sweep, Swept};
use crate::clock;
use crate::sync::lock;

/// The Unix error code for reading a bad sector.
const EIO: i32 = 5;

const CHUNK_BYTES: u64 = 1 << 20;

#[derive(Debug)]
pub(super) struct FolderBackend {
    files: Files,
    grace: Duration,
    /// Read-locked while a blob is stored or touched, and write-locked for each removal.
    removal_lock: RwLock<()>,
    /// Held while a blob is checked again and moved to quarantine.
    quarantining: Mutex<()>,
}

impl Backend for FolderBackend {
    fn files(&self) -> &Files {
        &self.files
    }

    fn name(&self, digest: &Digest) -> String {
        self.files.path(digest).display().to_string()
    }

    /// Concurrent copies would slow down the coordinator's own writes.
    fn transfers(&self) -> usize {
        1
    }

    fn size(&self, digest: &Digest) -> Result<Option<u64>> {
        Ok(self
            .files
            .path(digest)
            .metadata()
            .ok()
            .filter(|meta| meta.is_file())
            .map(|meta| meta.len()))
    }

    fn mark_used(&self, digests: &[Digest]) -> Result<BTreeMap<Digest, u64>> {
        let mut sizes = BTreeMap::new();
        for digest in digests {
            sizes.extend(self.touch(digest)?.map(|bytes| (*digest, bytes)));
        }
        Ok(sizes)
    }

    fn is_local(&self, _digest: &Digest) -> bool {
        true
    }

    fn fetch(&self, _digest: &Digest) -> Result<()> {
        Ok(())
    }

    fn store(&self, file: NamedTempFile, digest: Digest, _bytes: u64) -> Result<()> {
        file.as_file().set_modified(clock::file_time())?;
        file.as_file().sync_all()?;
        let path = self.files.path(&digest);
        let _guard = self.removal_lock.read().unwrap_or_else(PoisonError::into_inner);
        let dir = path.parent().unwrap_or(&self.files.0);
        if !dir.is_dir() {
            fs::create_dir_all(dir)?;
            disk::sync_folder(&self.files.0)?;
        }
        // Replacing the same blob is harmless, and restarts its grace period.
        disk::persist(file.into_temp_path(), &path)?;
        Ok(disk::sync_folder(dir)?)
    }

    fn stream(&self, digest: &Digest, sink: Sink<'_>) -> Result<()> {
        let unreadable = |error| BlobError::Unreadable(*digest, error);
        let (file, mut piece) = (File::open(self.files.path(digest)).map_err(unreadable)?, vec![]);
        while (&file).take(CHUNK_BYTES).read_to_end(&mut piece).map_err(unreadable)? > 0 {
            sink(&piece)?;
            piece.clear();
        }
        Ok(())
    }

    fn verify(&self, digest: &Digest) -> Result<u64> {
        let path = self.files.path(digest);
        match intact_size(&path, digest) {
            Err(BlobError::Damaged(_)) => {}
            other => return other,
        }
        let _guard = lock(&self.quarantining);
        // Another reader may have quarantined it meanwhile, and a good copy may have been uploaded.
        let result = intact_size(&path, digest);
        if matches!(result, Err(BlobError::Damaged(_))) {
            fs::create_dir_all(self.quarantine())?;
            fs::rename(&path, self.quarantine().join(digest.to_string()))?;
            disk::remove_file(&self.files.outboard(digest))?;
            tracing::error!(file = %path.display(), "moved a damaged file to blobs/quarantine");
        }
        result
    }

    fn shard(&self, first: u8) -> Result<Vec<Digest>> {
        let paths = disk::entries(&self.files.0.join(format!("{first:02x}")))?;
        Ok(paths.iter().filter_map(|path| digest_of(path)).collect())
    }

    fn to_scrub(&self, first: u8) -> Result<Vec<Digest>> {
        self.shard(first)
    }

    fn stats(&self) -> Result<BlobStats> {
        let mut stats = BlobStats::default();
        self.for_each(|_, metadata| {
            stats.add(metadata.len());
            Ok(())
        })?;
        Ok(stats)
    }

    fn sweep(&self, sweep: &Sweep<'_>) -> Result<Swept> {
        let Sweep { before, is_referenced, check_owner } = *sweep;
        check_owner()?;
        let mut swept = Swept::default();
        self.for_each(|digest, metadata| {
            // A later time is from a clock that was wrong.
            if metadata.modified()? > clock::file_time() {
                existing(set_modified(&self.files.path(&digest), clock::file_time()))?;
            }
            let is_removed = !is_referenced(&digest)
                && metadata.modified()? < before
                && self.remove(&digest, before)?;
            if is_removed { &mut swept.removed } else { &mut swept.left }.add(metadata.len());
            Ok(())
        })?;
        for path in disk::entries(&self.quarantine())? {
            let digest = path.file_name().and_then(|name| name.to_str()?.parse().ok());
            if digest.is_some_and(|blob| !is_referenced(&blob) || self.files.path(&blob).is_file())
            {
                disk::remove_file(&path)?;
            }
        }
        Ok(swept)
    }

    fn end_grace(&self, digest: &Digest) -> Result<()> {
        let _guard = self.removal_lock.write().unwrap_or_else(PoisonError::into_inner);
        Ok(existing(set_modified(&self.files.path(digest), UNIX_EPOCH)).map(drop)?)
    }

    fn read_owner(&self) -> Result<Option<Vec<u8>>> {
        Ok(existing(fs::read(self.files.0.join(OWNER)))?)
    }

    fn write_owner(&self, record: Vec<u8>) -> Result<()> {
        disk::replace(&self.files.0.join(OWNER), &record)?;
        Ok(disk::sync_folder(&self.files.0)?)
    }
}

impl FolderBackend {
    pub(super) fn new(root: &Path, grace: Duration) -> Self {
        let (removal_lock, quarantining) = Default::default();
        Self { files: Files(root.to_owned()), grace, removal_lock, quarantining }
    }

    /// Records a use of a blob, and returns its size if it exists.
    fn touch(&self, digest: &Digest) -> Result<Option<u64>> {
        let _guard = self.removal_lock.read().unwrap_or_else(PoisonError::into_inner);
        let path = self.files.path(digest);
        let Some(metadata) = existing(fs::metadata(&path))? else { return Ok(None) };
        let now = clock::file_time();
        // A recent timestamp is left unchanged, which saves a write for most uses.
        if now.duration_since(metadata.modified()?).unwrap_or_default() > self.grace / 4 {
            set_modified(&path, now)?;
        }
        Ok(Some(metadata.len()))
    }

    /// Removes the blob unless it was used since `before`.
    fn remove(&self, digest: &Digest, before: SystemTime) -> Result<bool> {
        let _guard = self.removal_lock.write().unwrap_or_else(PoisonError::into_inner);
        let path = self.files.path(digest);
        match existing(fs::metadata(&path))? {
            Some(metadata) if metadata.modified()? < before => {
                fs::remove_file(&path)?;
                disk::remove_file(&self.files.outboard(digest))?;
                Ok(true)
            }
            Some(_) | None => Ok(false),
        }
    }

    /// Calls `visit` with each blob. Other files are ignored.
    fn for_each(&self, mut visit: impl FnMut(Digest, Metadata) -> Result<()>) -> Result<()> {
        for dir in fs::read_dir(&self.files.0)? {
            let dir = dir?.path();
            if dir == self.files.incoming() || dir == self.files.partial() || !dir.is_dir() {
                continue;
            }
            for entry in fs::read_dir(&dir)? {
                let path = entry?.path();
                if let Some((digest, file)) = digest_of(&path).zip(existing(fs::metadata(&path))?) {
                    visit(digest, file)?;
                }
            }
        }
        Ok(())
    }

    fn quarantine(&self) -> PathBuf {
        self.files.0.join("quarantine")
    }
}

fn set_modified(path: &Path, time: SystemTime) -> io::Result<()> {
    // Windows needs write access for this.
    File::options().read(true).append(cfg!(windows)).open(path)?.set_modified(time)
}

/// Verifies a file against its digest, and returns its size.
pub(super) fn intact_size(path: &Path, digest: &Digest) -> Result<u64> {
    let mut hasher = blake3::Hasher::new();
    let read = File::open(path).and_then(|file| hasher.update_reader(file).map(drop));
    match read {
        Ok(()) if hasher.finalize() == digest.0 => Ok(hasher.count()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Err(BlobError::NotHeld(*digest)),
        Err(error) if !cfg!(unix) || error.raw_os_error() != Some(EIO) => Err(error.into()),
        Ok(()) | Err(_) => Err(BlobError::Damaged(*digest)),
    }
}

fn digest_of(path: &Path) -> Option<Digest> {
    let rest = path.file_name()?.to_str()?;
    let start = path.parent()?.file_name()?.to_str()?;
    format!("{start}{rest}").parse().ok()
}

/// `None` if the file does not exist.
fn existing<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        other => other.map(Some),
    }
}
