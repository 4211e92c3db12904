//! Blobs in a folder.
//!
//! A blob is made durable in `incoming/` before it is renamed to its place, so a file under a
//! digest is always complete. A disk may still change it later. A damaged one is moved to
//! `quarantine/`, so that it can be put again. A file's modification time is its last use.

use std::collections::BTreeMap;
use std::fs::{self, File, FileTimes, Metadata};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError, RwLock, RwLockReadGuard};
use std::time::{Duration, SystemTime};

use manyhands_core::base::digest::Digest;
use manyhands_os::disk;
use tempfile::NamedTempFile;

use super::backend::{Backend, Files, OWNER, Result, Sink, Sweep};
use super::{BlobError, BlobStats, Swept};
use crate::clock;

/// What reading a bad sector returns on Unix.
const EIO: i32 = 5;

/// So much of a file is read at a time.
const PIECE_BYTES: u64 = 1 << 20;

/// See the module.
#[derive(Debug)]
pub(super) struct Folder {
    files: Files,
    grace: Duration,
    /// Read by whoever relies on a blob staying, written by the sweep for each removal.
    presence: RwLock<()>,
    /// Held while a blob is checked again and moved to quarantine.
    quarantining: Mutex<()>,
}

impl Backend for Folder {
    fn files(&self) -> &Files {
        &self.files
    }

    fn name(&self, digest: &Digest) -> String {
        self.files.path(digest).display().to_string()
    }

    /// More would slow down the coordinator's own writes.
    fn transfers(&self) -> usize {
        1
    }

    fn size(&self, digest: &Digest) -> Result<Option<u64>> {
        Ok(self.files.path(digest).metadata().ok().filter(|it| it.is_file()).map(|it| it.len()))
    }

    fn keep(&self, digests: &[Digest]) -> Result<BTreeMap<Digest, u64>> {
        let mut held = BTreeMap::new();
        for digest in digests {
            held.extend(self.touch(digest)?.map(|bytes| (*digest, bytes)));
        }
        Ok(held)
    }

    fn is_local(&self, _digest: &Digest) -> bool {
        true
    }

    fn fetch(&self, _digest: &Digest) -> Result<()> {
        Ok(())
    }

    fn store(&self, file: NamedTempFile, digest: Digest, _bytes: u64) -> Result<()> {
        file.as_file().sync_all()?;
        let place = self.files.path(&digest);
        let _present = self.present();
        let dir = place.parent().unwrap_or(&self.files.0);
        if !dir.is_dir() {
            fs::create_dir_all(dir)?;
            disk::sync_folder(&self.files.0)?;
        }
        // Replacing the same blob is harmless, and restarts its grace period.
        disk::persist(file.into_temp_path(), &place)?;
        Ok(disk::sync_folder(dir)?)
    }

    fn stream(&self, digest: &Digest, sink: Sink<'_>) -> Result<()> {
        let unreadable = |error| BlobError::Unreadable(*digest, error);
        let (file, mut piece) = (File::open(self.files.path(digest)).map_err(unreadable)?, vec![]);
        while (&file).take(PIECE_BYTES).read_to_end(&mut piece).map_err(unreadable)? > 0 {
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
        let _alone = self.quarantining.lock().unwrap_or_else(PoisonError::into_inner);
        // Another reader may have quarantined it meanwhile, and a good copy may have come.
        let checked = intact_size(&path, digest);
        if matches!(checked, Err(BlobError::Damaged(_))) {
            fs::create_dir_all(self.quarantine())?;
            fs::rename(&path, self.quarantine().join(digest.to_string()))?;
            disk::remove_file(&self.files.outboard(digest))?;
            tracing::error!(file = %path.display(), "a damaged blob was moved to quarantine");
        }
        checked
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
        let Sweep { before, is_referred, check_owner } = *sweep;
        check_owner()?;
        let mut swept = Swept::default();
        self.for_each(|digest, metadata| {
            let is_removed = !is_referred(&digest)
                && metadata.modified()? < before
                && self.remove(&digest, before)?;
            if is_removed { &mut swept.removed } else { &mut swept.left }.add(metadata.len());
            Ok(())
        })?;
        for path in disk::entries(&self.quarantine())? {
            let digest = path.file_name().and_then(|name| name.to_str()?.parse().ok());
            if digest.is_some_and(|it| !is_referred(&it) || self.files.path(&it).is_file()) {
                disk::remove_file(&path)?;
            }
        }
        Ok(swept)
    }

    fn read_owner(&self) -> Result<Option<Vec<u8>>> {
        Ok(existing(fs::read(self.files.0.join(OWNER)))?)
    }

    fn write_owner(&self, record: Vec<u8>) -> Result<()> {
        disk::replace(&self.files.0.join(OWNER), &record)?;
        Ok(disk::sync_folder(&self.files.0)?)
    }
}

impl Folder {
    pub(super) fn new(root: &Path, grace: Duration) -> Self {
        let (presence, quarantining) = Default::default();
        Self { files: Files(root.to_owned()), grace, presence, quarantining }
    }

    /// Records a use of a blob, and returns its size if it is held.
    fn touch(&self, digest: &Digest) -> Result<Option<u64>> {
        let _present = self.present();
        let path = self.files.path(digest);
        let Some(metadata) = existing(fs::metadata(&path))? else { return Ok(None) };
        let now = clock::file_time();
        // A recent time is exact enough, which saves a write for most uses.
        if now.duration_since(metadata.modified()?).unwrap_or_default() > self.grace / 4 {
            // Windows needs write access for this.
            let file = File::options().read(true).append(cfg!(windows)).open(&path)?;
            file.set_times(FileTimes::new().set_modified(now))?;
        }
        Ok(Some(metadata.len()))
    }

    /// Removes the blob unless it was used since `before`.
    fn remove(&self, digest: &Digest, before: SystemTime) -> Result<bool> {
        let _alone = self.presence.write().unwrap_or_else(PoisonError::into_inner);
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
            if dir == self.files.incoming() || !dir.is_dir() {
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

    fn present(&self) -> RwLockReadGuard<'_, ()> {
        self.presence.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn quarantine(&self) -> PathBuf {
        self.files.0.join("quarantine")
    }
}

/// The size of a file that must have this digest.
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

/// The digest that a path stands for.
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
