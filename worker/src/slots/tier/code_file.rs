//! The file with a module's optimised code, in the cache of compiled modules.
//!
//! It is a [sealed] file with the number of hot functions, their indices, and the compiler's object
//! file. The indices identify the module that wasmtime runs beside the code.

use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use manyhands_sandbox::internal::caches::{entry_name, sealed_content};
use manyhands_sandbox::{eviction, sealed};

/// The file's path in the cache `folder`. Each release has its own.
pub(crate) fn path(folder: &Path, module: &[u8; 32]) -> PathBuf {
    let mut hasher = blake3::Hasher::new_derive_key("manyhands optimised code v1");
    hasher.update(module).update(env!("CARGO_PKG_VERSION").as_bytes());
    folder.join(entry_name(module, &hasher))
}

pub(crate) fn write(path: &Path, functions: &BTreeSet<u32>, object: &[u8]) -> io::Result<()> {
    let count = u32::try_from(functions.len()).map_err(io::Error::other)?;
    let header: Vec<u8> =
        [&count].into_iter().chain(functions).flat_map(|it| it.to_le_bytes()).collect();
    sealed::write(path, &[&header, object])?;
    path.parent().map_or(Ok(()), eviction::sweep)
}

/// Returns the hot functions and the object file, and marks the file as used.
pub(crate) fn read(path: &Path) -> io::Result<(BTreeSet<u32>, Vec<u8>)> {
    let bytes = fs::read(path)?;
    drop(eviction::touch(path));
    parse(&bytes).ok_or_else(|| io::Error::other("the cached optimised code is corrupt"))
}

fn parse(bytes: &[u8]) -> Option<(BTreeSet<u32>, Vec<u8>)> {
    let (count, rest) = sealed_content(bytes)?.split_first_chunk()?;
    let (functions, object) = rest.split_at_checked(4 * u32::from_le_bytes(*count) as usize)?;
    let functions = functions.as_chunks().0.iter().map(|index| u32::from_le_bytes(*index));
    Some((functions.collect(), object.to_vec()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_is_read_back_unless_any_byte_has_changed() {
        let folder = tempfile::tempdir().unwrap();
        let (path, functions) = (path(folder.path(), &[1; 32]), BTreeSet::from([3, 70_000]));
        write(&path, &functions, b"object").unwrap();
        assert_eq!(read(&path).unwrap(), (functions, b"object".to_vec()));
        let bytes = fs::read(&path).unwrap();
        for index in 0..bytes.len() {
            let mut changed = bytes.clone();
            changed[index] ^= 1;
            assert_eq!((parse(&changed), parse(&bytes[..index])), (None, None));
        }
    }
}
