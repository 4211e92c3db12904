//! Sealed files: cache files that end with the BLAKE3 hash of their content.
//!
//! The hash detects corruption by a crash or a faulty disk, so that the file is rebuilt, not used.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Read as _, Write as _};
use std::path::Path;

use manyhands_os::disk;

use crate::disk_space::request_disk_space;

/// The length of the trailing hash.
pub const HASH_BYTES: usize = 32;

/// Atomically writes `parts` and their hash to a file that only this user can access.
///
/// # Errors
/// If the file cannot be written, renamed or synced.
pub fn write(path: &Path, parts: &[&[u8]]) -> io::Result<()> {
    request_disk_space(parts.iter().map(|part| part.len() as u64).sum())?;
    let temporary = path.with_extension(format!("new-{}", std::process::id()));
    let mut options = OpenOptions::new();
    let mut file =
        disk::private(options.write(true).create(true).truncate(true)).open(&temporary)?;
    let mut hasher = blake3::Hasher::new();
    for part in parts {
        file.write_all(part)?;
        hasher.update(part);
    }
    file.write_all(hasher.finalize().as_bytes())?;
    file.sync_all()?;
    disk::rename(&temporary, path).inspect_err(|_| drop(fs::remove_file(&temporary)))?;
    path.parent().map_or(Ok(()), disk::sync_folder)
}

/// Whether the trailing hash matches the file's content.
pub(crate) fn is_intact(file: &mut File) -> io::Result<bool> {
    let content_bytes = file.metadata()?.len().checked_sub(HASH_BYTES as u64);
    let Some(content_bytes) = content_bytes else { return Ok(false) };
    let mut hasher = blake3::Hasher::new();
    hasher.update_reader(file.take(content_bytes))?;
    let mut hash = [0; HASH_BYTES];
    file.read_exact(&mut hash)?;
    Ok(hasher.finalize() == hash)
}
