//! Caches large files across the jobs of one process, so that each is read and hashed once.

use std::collections::VecDeque;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::SystemTime;

use manyhands_core::base::digest::Digest;

use super::module::Program;

/// Programs are held in memory, and can be as large as 100 MB.
const PROGRAMS_MAX: usize = 2;
const DIGESTS_MAX: usize = 64;

/// Caches the digests and validated programs of the files in one folder.
///
/// Those files must be replaced, never edited. Other files are read for every job, because a write
/// through a memory map may leave both size and modification time unchanged.
#[derive(Debug)]
pub struct FileCache {
    pub(super) programs: Lru<Program>,
    pub(super) digests: Lru<Option<(Digest, u64)>>,
}

impl FileCache {
    /// Creates a cache for the files directly in `folder`. With `None`, nothing is cached.
    #[must_use]
    pub fn new(folder: Option<&Path>) -> Self {
        Self { programs: Lru::new(folder, PROGRAMS_MAX), digests: Lru::new(folder, DIGESTS_MAX) }
    }
}

/// Identifies a version of a file.
#[derive(Debug, PartialEq, Eq)]
struct Stamp {
    path: PathBuf,
    bytes: u64,
    modified: SystemTime,
}

impl Stamp {
    fn read(path: &Path) -> Option<Self> {
        let metadata = path.metadata().ok()?;
        let modified = metadata.modified().ok()?;
        Some(Self { path: path.to_owned(), bytes: metadata.len(), modified })
    }
}

/// An LRU cache of values computed from files.
#[derive(Debug)]
pub(super) struct Lru<T> {
    folder: Option<PathBuf>,
    capacity: usize,
    entries: Mutex<VecDeque<(Stamp, T)>>,
}

impl<T: Clone> Lru<T> {
    fn new(folder: Option<&Path>, capacity: usize) -> Self {
        Self { folder: folder.map(Path::to_owned), capacity, entries: Mutex::default() }
    }

    /// Returns the cached value for a file, or calls `compute`.
    pub(super) fn get<E>(
        &self,
        path: &Path,
        compute: impl FnOnce() -> Result<T, E>,
    ) -> Result<T, E> {
        let in_folder = self.folder.is_some() && self.folder.as_deref() == path.parent();
        let Some(stamp) = in_folder.then(|| Stamp::read(path)).flatten() else { return compute() };
        // Hold the lock while computing, so that concurrent jobs do not prepare the same program.
        let mut entries = self.entries.lock().unwrap_or_else(PoisonError::into_inner);
        let cached = entries.iter().position(|(cached, _)| *cached == stamp);
        let value = match cached.and_then(|at| entries.remove(at)) {
            Some((_, value)) => value,
            None => compute()?,
        };
        entries.truncate(self.capacity - 1);
        entries.push_front((stamp, value.clone()));
        Ok(value)
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use manyhands_core::job::private::JobSecret;

    use super::*;
    use crate::job_file::JobFile;

    #[test]
    fn only_unchanged_files_in_the_folder_are_cached() {
        let (inside, outside) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let lru = Lru::new(Some(inside.path()), 2);
        let get = |path: &Path, value: u32| lru.get(path, || Ok::<_, ()>(value)).unwrap();
        let [a, b, c] = ["a", "b", "c"].map(|name| inside.path().join(name));
        let other = outside.path().join("a");
        for path in [&a, &b, &c, &other] {
            fs::write(path, "1").unwrap();
        }
        assert_eq!([get(&other, 1), get(&other, 2)], [1, 2]);
        assert_eq!([get(&a, 1), get(&a, 2)], [1, 1]);
        fs::write(&a, "22").unwrap();
        assert_eq!(get(&a, 3), 3);
        assert_eq!([get(&b, 4), get(&a, 5), get(&c, 6), get(&a, 7), get(&b, 8)], [4, 3, 6, 3, 8]);
    }

    #[test]
    fn cache_does_not_change_a_job() {
        let folder = tempfile::tempdir().unwrap();
        let module = r#"(module (memory (export "memory") 1) (func (export "_start")))"#;
        fs::write(folder.path().join("a.wasm"), wat::parse_str(module).unwrap()).unwrap();
        fs::write(folder.path().join("data"), "data").unwrap();
        let (path, secret) = (folder.path().join("job.toml"), JobSecret([0; 32]));
        let cache = FileCache::new(Some(folder.path()));
        for keys in ["", "profile = 3", "private = true", ""] {
            let text = format!("name = 'j'\nmodule = 'a.wasm'\n{keys}\n[[input]]\nfile = 'data'");
            fs::write(&path, text).unwrap();
            let cached = JobFile::read_cached(&path, secret, &cache).unwrap();
            assert_eq!(cached.blobs, JobFile::read(&path, secret).unwrap().blobs, "{keys}");
        }
    }
}
