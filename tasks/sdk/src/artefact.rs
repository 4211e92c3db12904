//! Inputs and outputs of a unit.

use std::path::PathBuf;
use std::{fs, io};

use crate::Failure;

/// Reads the input file `/in/NAME`, or `./in/NAME` in a native run.
///
/// # Errors
/// If the input cannot be read. The message includes its name.
pub fn read_input(name: &str) -> Result<Vec<u8>, Failure> {
    fs::read(path("in", name)).map_err(|error| about("input", name, &error))
}

/// Writes the output file `/out/NAME`, or `./out/NAME` in a native run.
///
/// # Errors
/// If the unit's output limit is reached, or `name` is not a plain file name.
pub fn write_output(name: &str, bytes: impl AsRef<[u8]>) -> Result<(), Failure> {
    let path = path("out", name);
    // The worker creates /out, but a native run may start in an empty folder.
    #[cfg(not(target_family = "wasm"))]
    fs::create_dir_all("out")?;
    fs::write(path, bytes).map_err(|error| about("output", name, &error))
}

fn path(folder: &str, name: &str) -> PathBuf {
    let root = if cfg!(target_family = "wasm") { "/" } else { "" };
    PathBuf::from(format!("{root}{folder}/{name}"))
}

fn about(kind: &str, name: &str, error: &io::Error) -> Failure {
    Failure::new(format!("{kind} {name}: {error}"))
}
