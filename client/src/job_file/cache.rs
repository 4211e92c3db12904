//! Remembers large files between the jobs of one process, so that each is read and hashed once.

use std::collections::VecDeque;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::SystemTime;

use manyhands_core::base::digest::Digest;

use super::module::Program;

/// Programs are held in memory, and may have a hundred megabytes.
const PROGRAMS_MAX: usize = 2;
const DIGESTS_MAX: usize = 64;

/// The digests and checked programs of files in a folder whose files are replaced, never edited.
///
/// Files elsewhere are read for every job, because size and modification time do not reveal every
/// change: a write through a memory map may leave both as they were.
#[derive(Debug)]
pub struct FileCache {
    pub(super) programs: Memo<Program>,
    pub(super) digests: Memo<Option<(Digest, u64)>>,
}

impl FileCache {
    /// A cache for the files directly in `folder`, or for none.
    #[must_use]
    pub fn new(folder: Option<&Path>) -> Self {
        Self { programs: Memo::new(folder, PROGRAMS_MAX), digests: Memo::new(folder, DIGESTS_MAX) }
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
    fn of(path: &Path) -> Option<Self> {
        let metadata = path.metadata().ok()?;
        let modified = metadata.modified().ok()?;
        Some(Self { path: path.to_owned(), bytes: metadata.len(), modified })
    }
}

/// Values computed from files, the most recently used first.
#[derive(Debug)]
pub(super) struct Memo<T> {
    folder: Option<PathBuf>,
    capacity: usize,
    entries: Mutex<VecDeque<(Stamp, T)>>,
}

impl<T: Clone> Memo<T> {
    fn new(folder: Option<&Path>, capacity: usize) -> Self {
        Self { folder: folder.map(Path::to_owned), capacity, entries: Mutex::default() }
    }

    /// The remembered value for a file, or else the result of `compute`.
    pub(super) fn get<E>(
        &self,
        path: &Path,
        compute: impl FnOnce() -> Result<T, E>,
    ) -> Result<T, E> {
        let is_covered = self.folder.is_some() && self.folder.as_deref() == path.parent();
        let Some(stamp) = is_covered.then(|| Stamp::of(path)).flatten() else { return compute() };
        // Held while computing, so that concurrent jobs do not prepare the same program.
        let mut entries = self.entries.lock().unwrap_or_else(PoisonError::into_inner);
        let known = entries.iter().position(|(known, _)| *known == stamp);
        let value = match known.and_then(|at| entries.remove(at)) {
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
    fn only_unchanged_files_in_the_folder_are_remembered() {
        let (inside, outside) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let memo = Memo::new(Some(inside.path()), 2);
        let get = |path: &Path, value: u32| memo.get(path, || Ok::<_, ()>(value)).unwrap();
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
