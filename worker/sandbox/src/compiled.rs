//! Compiled modules on disk.
//!
//! An entry is machine code that this machine made for itself; it never comes from elsewhere. Its name
//! says for which module and engine it was made, and it is [sealed]. Processes map the file, so that they share its pages.
//!
//! What was not used for longest goes first when there is too much; so does what an earlier version compiled.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use manyhands_proto::disk;
use thiserror::Error;
use wasmtime::{Engine, Module};

use crate::sealed;

/// Most entries that are kept, and their bytes together: some ten programs of the largest kind.
const ENTRIES_MAX: usize = 64;
const BYTES_MAX: u64 = 2 << 30;

/// Why compiled modules cannot be kept.
#[derive(Debug, Error)]
#[error("cannot use {} for compiled modules: {error}; give a folder of this user", .folder.display())]
pub struct CompiledError {
    folder: PathBuf,
    error: io::Error,
}

/// A folder of compiled modules, for one engine.
#[derive(Debug)]
pub(crate) struct Compiled {
    folder: PathBuf,
    fingerprint: [u8; 32],
}

impl Compiled {
    pub(crate) fn new(folder: &Path, fingerprint: [u8; 32]) -> Result<Self, CompiledError> {
        disk::closed_folder(folder)
            .map_err(|error| CompiledError { folder: folder.to_owned(), error })?;
        Ok(Self { folder: folder.to_owned(), fingerprint })
    }

    /// Finds the module with this digest. Anything wrong with an entry is the same as no entry.
    pub(crate) fn get(&self, engine: &Engine, digest: &[u8; 32]) -> Option<Module> {
        let path = self.path(digest);
        let mut entry = File::open(&path).ok()?;
        if !sealed::is_whole(&mut entry).ok()? {
            return None;
        }
        // The system notes the last reading once a day at most. Only a process that may write here can say more.
        #[expect(clippy::disallowed_methods, reason = "the date of a file, which no guest sees")]
        let now = SystemTime::now();
        drop(File::options().append(true).open(&path).and_then(|file| file.set_modified(now)));
        // SAFETY: the file begins with what `Engine::precompile_module` returned on this machine for this engine: the
        // folder is written by this user only (mode 700, entries 600), the name binds module, engine
        // version and settings, and the hash just checked excludes a damaged file. Files are replaced and
        // removed, never changed. Whoever can forge an entry, hash included, already runs code as this user.
        #[expect(
            unsafe_code,
            reason = "own code, verified by hash; compiling takes 1,000 times longer"
        )]
        let module = unsafe { Module::deserialize_file(engine, &path) };
        module.ok()
    }

    /// Whether this process may keep modules.
    pub(crate) fn is_open(&self) -> bool {
        tempfile::tempfile_in(&self.folder).is_ok()
    }

    /// Keeps the code of a module, which the engine compiled. Its file appears whole or not at all.
    pub(crate) fn put(&self, digest: &[u8; 32], code: &[u8]) -> io::Result<()> {
        sealed::write(&self.path(digest), &[code])?;
        self.sweep()
    }

    fn path(&self, digest: &[u8; 32]) -> PathBuf {
        let mut hasher = blake3::Hasher::new_derive_key("manyhands compiled module v2");
        hasher.update(digest);
        hasher.update(&self.fingerprint);
        self.folder.join(hasher.finalize().to_hex().as_str())
    }

    fn sweep(&self) -> io::Result<()> {
        let mut entries = Vec::new();
        for entry in fs::read_dir(&self.folder)? {
            let entry = entry?;
            if let Ok(metadata) = entry.metadata() {
                let used_at = metadata.modified()?.max(metadata.accessed()?);
                entries.push((used_at, metadata.len(), entry.path()));
            }
        }
        for path in surplus(entries) {
            // Another slot may have swept it in the meantime.
            match fs::remove_file(path) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                Ok(()) | Err(_) => {}
            }
        }
        Ok(())
    }
}

/// Which entries have to go, by the time of their last use and their size. The one used last stays however large it is.
fn surplus<T: Ord>(mut entries: Vec<(T, u64, PathBuf)>) -> Vec<PathBuf> {
    entries.sort_by(|a, b| b.cmp(a));
    let mut room = BYTES_MAX;
    let stays =
        entries.iter().take(ENTRIES_MAX).enumerate().take_while(|(index, (_, bytes, _))| {
            let fits = *bytes <= room;
            room = room.saturating_sub(*bytes);
            fits || *index == 0
        });
    let stays = stays.count();
    entries.split_off(stays).into_iter().map(|(_, _, path)| path).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_used_last_stays() {
        let left = |sizes: &[u64]| {
            let entries =
                sizes.iter().zip(0..).map(|(bytes, at)| (at, *bytes, at.to_string().into()));
            let gone = surplus(entries.collect::<Vec<_>>());
            sizes.len() - gone.len()
        };
        assert_eq!(left(&[1; 70]), ENTRIES_MAX);
        assert_eq!(left(&[BYTES_MAX / 2; 5]), 2);
        assert_eq!(left(&[1, 1, BYTES_MAX + 1]), 1);
        assert_eq!(left(&[]), 0);
    }
}
