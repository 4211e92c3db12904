//! The 64-bit sysroot: musl with our Linux layer, compiler-rt, libstdc++ and the Fortran runtime.
//!
//! `toolchain/libc/wasm64/build.sh` builds it, and releases ship it as an archive. Unlike the
//! 32-bit sysroot, it does not depend on the machine.

use std::path::{Path, PathBuf};
use std::{fs, io};

use crate::setup::libc::FILES;
use crate::setup::wrappers::write_script;

/// The file in a sysroot that holds its [`id`].
pub const ID_FILE: &str = "ID";

const SCRIPT: &str = "toolchain/libc/wasm64/build.sh";

const PINS: &str = include_str!("../../../deploy/sources/pins.txt");

/// The names in [`PINS`] that the script fetches.
const SOURCES: [&str; 6] = ["musl", "glibc", "wasi-libc-source", "llvm", "gcc", "simde"];

/// Increment this when a change to the compiler invalidates compiled 64-bit code.
pub(crate) const CALLING_CONVENTION: u32 = 2;

/// The script and its inputs, with their paths in the repository.
fn files() -> Vec<(String, String)> {
    let is_pin = |line: &&str| SOURCES.contains(&line.split(' ').next().unwrap_or_default());
    let fetching = [
        ("pins.txt", PINS.split_inclusive('\n').filter(is_pin).collect()),
        ("fetch.sh", include_str!("../../../deploy/sources/fetch.sh").to_owned()),
        ("download.sh", include_str!("../../../deploy/sources/download.sh").to_owned()),
    ];
    let library = FILES.iter().filter(|(name, _)| !name.starts_with("legacy/"));
    let library = library.map(|(name, text)| (format!("toolchain/libc/{name}"), (*text).into()));
    library.chain(fetching.map(|(name, text)| (format!("deploy/sources/{name}"), text))).collect()
}

/// The digest of everything that the sysroot is built from.
#[must_use]
pub fn id() -> String {
    let mut hasher = blake3::Hasher::new();
    hasher.update(&CALLING_CONVENTION.to_le_bytes());
    for (name, text) in files() {
        hasher.update(format!("{name} {}\n", text.len()).as_bytes()).update(text.as_bytes());
    }
    hasher.finalize().to_hex()[..16].to_owned()
}

/// The sysroot's folder in `cache`. It exists only when it is complete.
#[must_use]
pub fn folder(cache: &Path) -> PathBuf {
    cache.join(format!("sysroot-{}", id()))
}

/// Writes the build script and its inputs below `root`, and returns the script's path.
///
/// # Errors
/// If a file cannot be written.
pub fn write_build_script(root: &Path) -> io::Result<PathBuf> {
    for (name, text) in files() {
        let path = root.join(name);
        fs::create_dir_all(path.parent().unwrap_or(root))?;
        if text.starts_with("#!") { write_script(&path, &text) } else { fs::write(path, text) }?;
    }
    Ok(root.join(SCRIPT))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn script_gets_a_pin_for_each_source_that_it_unpacks() {
        let root = tempfile::tempdir().unwrap();
        let script = fs::read_to_string(write_build_script(root.path()).unwrap()).unwrap();
        let pins = fs::read_to_string(root.path().join("deploy/sources/pins.txt")).unwrap();
        let calls = script.lines().filter_map(|line| line.strip_prefix("    unpack "));
        // `simde.sh` fetches its own source.
        let names: Vec<_> = calls.filter_map(|it| it.split(' ').next()).chain(["simde"]).collect();
        assert_eq!(names, SOURCES);
        assert!(names.iter().all(|name| pins.contains(&format!("{name} "))), "{pins}");
    }
}
