//! The on-disk cache of compiled modules.
//!
//! An entry is native code that this machine compiled itself, never code from elsewhere. Its name
//! is a hash of the module and the engine, and it is a [sealed] file. Processes map the file, so
//! they share its pages. [`eviction`] limits the folder's size, which also clears out the entries
//! of earlier versions.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use manyhands_os::disk;
use thiserror::Error;
use wasmtime::{Engine, Module};

use crate::{eviction, sealed};

/// The cache folder for compiled modules cannot be used.
#[derive(Debug, Error)]
#[error("cannot cache compiled modules in {}: {error}; choose a folder you own", .folder.display())]
pub struct CompiledError {
    folder: PathBuf,
    error: io::Error,
}

/// The cached modules of one engine configuration.
#[derive(Debug)]
pub(super) struct CodeCache {
    folder: PathBuf,
    fingerprint: [u8; 32],
}

impl CodeCache {
    pub(super) fn new(folder: &Path, fingerprint: [u8; 32]) -> Result<Self, CompiledError> {
        disk::ensure_private_folder(folder)
            .map_err(|error| CompiledError { folder: folder.to_owned(), error })?;
        Ok(Self { folder: folder.to_owned(), fingerprint })
    }

    /// Loads the module with this digest. A corrupt or unusable entry counts as a miss.
    pub(super) fn get(&self, engine: &Engine, digest: &[u8; 32]) -> Option<Module> {
        let path = self.path(digest);
        let mut entry = open_for_mapping(&path).ok()?;
        if !sealed::is_intact(&mut entry).ok()? {
            return None;
        }
        // This fails harmlessly in a process without write access.
        drop(eviction::touch(&path));
        // SAFETY: the file starts with the output of `Engine::precompile_module` for this engine on
        // this machine. Only this user can write to the folder (mode 700, entries 600), the name
        // binds the module, engine version and settings, and the hash check above rules out
        // corruption. Entries are replaced or removed, never modified. An attacker who can forge an
        // entry and its hash can already run code as this user.
        #[expect(unsafe_code, reason = "recompiling would take 1,000 times longer")]
        unsafe {
            let module = Module::deserialize_open_file(engine, entry).ok();
            // A file system that is mounted `noexec` forbids executable mappings.
            module.or_else(|| Module::deserialize(engine, fs::read(&path).ok()?).ok())
        }
    }

    pub(super) fn is_writable(&self) -> bool {
        tempfile::tempfile_in(&self.folder).is_ok()
    }

    /// Atomically stores the compiled code of a module.
    pub(super) fn insert(&self, digest: &[u8; 32], code: &[u8]) -> io::Result<()> {
        let path = self.path(digest);
        if let Err(error) = sealed::write(&path, &[code]) {
            // Another process may have won the race, and Windows cannot replace a mapped file.
            let is_cached = File::open(&path).and_then(|mut file| sealed::is_intact(&mut file));
            return if is_cached.unwrap_or(false) { Ok(()) } else { Err(error) };
        }
        eviction::sweep(&self.folder)
    }

    fn path(&self, digest: &[u8; 32]) -> PathBuf {
        let mut hasher = blake3::Hasher::new_derive_key("manyhands compiled module v2");
        hasher.update(digest);
        hasher.update(&self.fingerprint);
        self.folder.join(entry_name(digest, &hasher))
    }
}

/// The name of a cached file with this key. It starts like the digest of its `module`, so that the
/// files of a module can be found.
#[must_use]
pub fn entry_name(module: &[u8; 32], key: &blake3::Hasher) -> String {
    format!("{:.16}{}", blake3::Hash::from_bytes(*module).to_hex(), key.finalize().to_hex())
}

/// On Windows, wasmtime's own way to open a module would stop other processes from touching or
/// removing the file.
fn open_for_mapping(path: &Path) -> io::Result<File> {
    let mut options = File::options();
    #[cfg(windows)]
    {
        const GENERIC_READ_AND_EXECUTE: u32 = 0xa000_0000;
        std::os::windows::fs::OpenOptionsExt::access_mode(&mut options, GENERIC_READ_AND_EXECUTE);
    }
    options.read(true).open(path)
}
