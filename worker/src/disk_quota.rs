//! Keeps everything in the data folder within `disk_max`.
//!
//! Whoever writes a large file reserves its size here first: the caches, the compilers and the slot
//! processes. To make room, the quota evicts unused blobs, and then compiled programs.

use std::fmt;
use std::fs::Metadata;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use manyhands_sandbox::internal::OVER_DISK_LIMIT;

use crate::data_folder::{is_program_file, project_folders};

/// A file takes up to a block more than its length.
pub(crate) const FILE_OVERHEAD_BYTES: u64 = 4 << 10;

/// Kept free for what is written without a reservation: small files, and the spools' growth.
const HEADROOM_BYTES: u64 = 6 << 20;

/// How long a measurement of the files outside the caches is reused.
const MEASUREMENT_AGE_MAX: Duration = Duration::from_secs(1);

/// Evicts about this many bytes of unused blobs from a cache, and returns the space that it then
/// takes; `None` once the cache is closed.
pub(crate) type ShrinkCache = Box<dyn Fn(u64) -> Option<u64> + Send>;

/// The disk limit leaves no room for a file.
#[derive(Clone, Copy, Debug, thiserror::Error)]
#[error("{OVER_DISK_LIMIT}")]
pub(crate) struct OverDiskLimit;

pub(crate) struct DiskQuota {
    root: PathBuf,
    bytes_max: u64,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    caches: Vec<ShrinkCache>,
    granted_bytes: u64,
    /// The size of the files outside the caches, and when it was measured.
    measured: Option<(u64, Instant)>,
}

/// Space for a file, until that is written or in a cache's index.
#[derive(Debug)]
pub(crate) struct DiskGrant {
    quota: Arc<DiskQuota>,
    bytes: u64,
    is_for_blob: bool,
}

impl DiskQuota {
    pub(crate) fn new(root: &Path, bytes_max: u64) -> Self {
        let bytes_max = bytes_max.saturating_sub(HEADROOM_BYTES);
        Self { root: root.to_owned(), bytes_max, state: Mutex::default() }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn add_cache(&self, shrink: ShrinkCache) {
        self.state().caches.push(shrink);
    }

    /// Makes room for a file in `slots/` or `modules/`.
    pub(crate) fn reserve(self: &Arc<Self>, bytes: u64) -> Result<DiskGrant, OverDiskLimit> {
        self.grant(bytes, false)
    }

    /// Makes room for a blob, which its cache then counts.
    pub(crate) fn reserve_blob(self: &Arc<Self>, bytes: u64) -> Result<DiskGrant, OverDiskLimit> {
        self.grant(blob_space(bytes, 1), true)
    }

    /// Evicts files until the folder is within the limit. Returns whether it is.
    pub(crate) fn trim(&self) -> bool {
        self.make_room(&mut self.state(), 0)
    }

    fn grant(self: &Arc<Self>, bytes: u64, is_for_blob: bool) -> Result<DiskGrant, OverDiskLimit> {
        let mut state = self.state();
        if bytes > self.bytes_max || !self.make_room(&mut state, bytes) {
            return Err(OverDiskLimit);
        }
        state.granted_bytes += bytes;
        Ok(DiskGrant { quota: Arc::clone(self), bytes, is_for_blob })
    }

    fn make_room(&self, state: &mut State, bytes: u64) -> bool {
        if self.excess(state, bytes) == 0 {
            return true;
        }
        state.measured = None;
        let mut largest_first: Vec<usize> = (0..state.caches.len()).collect();
        largest_first.sort_by_cached_key(|index| std::cmp::Reverse(state.caches[*index](0)));
        for index in largest_first {
            let excess = self.excess(state, bytes);
            state.caches.get(index).and_then(|shrink| shrink(excess));
        }
        let mut excess = self.excess(state, bytes);
        let mut programs = programs(&self.root);
        // Programs take long to compile, so they stay unless evicting them suffices.
        if excess <= programs.iter().map(|(_, it)| space(it)).sum() {
            programs.sort_by_key(|(_, it)| it.modified().ok().max(it.accessed().ok()));
            for (path, metadata) in programs {
                if excess > 0 && std::fs::remove_file(path).is_ok() {
                    (excess, state.measured) = (excess.saturating_sub(space(&metadata)), None);
                }
            }
        }
        excess == 0
    }

    /// By how much the folder would exceed the limit with `bytes` more.
    fn excess(&self, state: &mut State, bytes: u64) -> u64 {
        state.measured.take_if(|(_, at)| at.elapsed() > MEASUREMENT_AGE_MAX);
        let mut used = state.measured.get_or_insert_with(|| (self.measure(), Instant::now())).0;
        state.caches.retain(|shrink| shrink(0).inspect(|bytes| used += bytes).is_some());
        (used + state.granted_bytes).saturating_add(bytes).saturating_sub(self.bytes_max)
    }

    /// A file moves from a slot through `blobs/new` into a cache, so this order misses none.
    fn measure(&self) -> u64 {
        let slots = entries(&self.root.join("slots")).flat_map(|(slot, _)| entries(&slot));
        let mut files: Vec<Metadata> = slots.chain(programs(&self.root)).map(|it| it.1).collect();
        for project in project_folders(&self.root).unwrap_or_default() {
            files.extend(entries(&project.blobs().join("new")).map(|(_, metadata)| metadata));
            let spool = ["spool.db", "spool.db-wal"].map(|name| project.root().join(name));
            files.extend(spool.iter().filter_map(|path| path.metadata().ok()));
        }
        files.iter().map(space).sum()
    }
}

/// The disk space for `count` blobs of this total size, with the hash trees for sharing them.
pub(crate) fn blob_space(bytes: u64, count: usize) -> u64 {
    bytes.saturating_add(bytes / 128).saturating_add(FILE_OVERHEAD_BYTES * count as u64)
}

fn programs(root: &Path) -> Vec<(PathBuf, Metadata)> {
    let is_program = |path: &Path| path.file_name()?.to_str().map(is_program_file);
    entries(&root.join("modules")).filter(|(path, _)| is_program(path) == Some(true)).collect()
}

fn entries(folder: &Path) -> impl Iterator<Item = (PathBuf, Metadata)> + use<> {
    let entries = folder.read_dir().into_iter().flatten().flatten();
    entries.filter_map(|entry| Some((entry.path(), entry.metadata().ok()?)))
}

fn space(file: &Metadata) -> u64 {
    file.len() + FILE_OVERHEAD_BYTES
}

impl Drop for DiskGrant {
    fn drop(&mut self) {
        let mut state = self.quota.state();
        state.granted_bytes -= self.bytes;
        state.measured.take_if(|_| !self.is_for_blob);
    }
}

impl fmt::Debug for DiskQuota {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DiskQuota").field("bytes_max", &self.bytes_max).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    const MIB: u64 = 1 << 20;

    fn write(path: &Path, mib: u64) {
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::File::create(path).unwrap().set_len(mib * MIB).unwrap();
    }

    #[test]
    fn grants_and_written_files_count_together() {
        let dir = tempfile::tempdir().unwrap();
        let quota = Arc::new(DiskQuota::new(dir.path(), HEADROOM_BYTES + 10 * MIB));
        let grant = quota.reserve(6 * MIB).unwrap();
        assert!(quota.reserve(6 * MIB).is_err());
        write(&dir.path().join("slots/0/checkpoint"), 6);
        drop(grant);
        assert!(quota.reserve_blob(6 * MIB).is_err());
        quota.reserve_blob(3 * MIB).unwrap();
    }

    #[test]
    fn program_is_evicted_only_if_that_makes_room() {
        let dir = tempfile::tempdir().unwrap();
        let quota = Arc::new(DiskQuota::new(dir.path(), HEADROOM_BYTES + 10 * MIB));
        let program = dir.path().join("modules").join("a".repeat(64));
        let foreign = dir.path().join("modules/notes.txt");
        for path in [&program, &foreign, &dir.path().join("slots/0/output-0")] {
            write(path, 4);
        }
        assert!(quota.reserve(7 * MIB).is_err() && program.exists());
        assert!(quota.reserve(5 * MIB).is_ok() && !program.exists() && foreign.exists());
    }
}
