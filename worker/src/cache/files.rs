//! Blocking file operations of the cache.

use std::fs;
use std::io::{self, Write};
use std::path::Path;

use manyhands_core::base::digest::Digest;
use manyhands_os::disk;
use tokio::task::spawn_blocking;

use super::error::{CacheError, io_error};
use super::index::{Index, State};

/// Adds the blobs in `dir` to the index, oldest first. Removes duplicates and files that are not
/// named by a digest.
pub(super) fn scan(dir: &Path, state: State, index: &mut Index) -> Result<(), CacheError> {
    let listing = fs::read_dir(dir).and_then(|entries| {
        let mut files = Vec::new();
        for entry in entries {
            let entry = entry?;
            let meta = entry.metadata()?;
            files.push((meta.modified()?, entry.path(), meta.len()));
        }
        Ok(files)
    });
    let mut files = listing.map_err(|source| io_error(dir, source))?;
    files.sort();
    for (_, path, bytes) in files {
        let name = path.file_name().and_then(|name| name.to_str());
        match name.and_then(|name| name.parse().ok()) {
            Some(name) if index.insert(name, bytes, state) => {}
            Some(_) | None => fs::remove_file(&path).map_err(|source| io_error(&path, source))?,
        }
    }
    Ok(())
}

/// Writes a temporary file and renames it, so that `path` never holds a partial blob.
pub(super) fn write_blob(root: &Path, path: &Path, content: &[u8], flush: bool) -> io::Result<()> {
    let mut file = tempfile::NamedTempFile::new_in(root.join("new"))?;
    file.write_all(content)?;
    if flush {
        file.as_file().sync_all()?;
    }
    disk::persist(file.into_temp_path(), path)?;
    if flush { disk::sync_folder(&root.join("whole")) } else { Ok(()) }
}

pub(super) fn hash_file(path: &Path) -> Result<Digest, io::Error> {
    let mut hasher = blake3::Hasher::new();
    hasher.update_reader(fs::File::open(path)?)?;
    Ok(Digest(hasher.finalize().into()))
}

/// Runs `work` on the blocking thread pool, and propagates its panic.
pub(crate) async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    spawn_blocking(work).await.unwrap_or_else(|error| std::panic::resume_unwind(error.into_panic()))
}
