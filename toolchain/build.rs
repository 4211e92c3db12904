//! Lists the headers and sources of `toolchain/libc`, which `manyhands cc` embeds.

use std::path::{Path, PathBuf};
use std::{env, fs, io};

fn main() -> io::Result<()> {
    let variable = |name| env::var_os(name).map(PathBuf::from).ok_or(io::ErrorKind::NotFound);
    let library = variable("CARGO_MANIFEST_DIR")?.join("libc");
    let mut entries = Vec::new();
    for folder in ["include", "legacy", "src", "wasm64"] {
        println!("cargo::rerun-if-changed=libc/{folder}");
        list(&library, folder, &mut entries)?;
    }
    entries.sort();
    fs::write(variable("OUT_DIR")?.join("libc.rs"), format!("&[{}]", entries.join(",\n")))
}

/// Adds a `(name, text)` expression for each file below `folder`, except hidden ones.
fn list(library: &Path, folder: &str, entries: &mut Vec<String>) -> io::Result<()> {
    for entry in fs::read_dir(library.join(folder))? {
        let entry = entry?;
        let name = format!("{folder}/{}", entry.file_name().display());
        if name.contains("/.") {
            continue;
        }
        if entry.file_type()?.is_dir() {
            list(library, &name, entries)?;
        } else {
            let path = entry.path().display().to_string();
            entries.push(format!("({name:?}, include_str!({path:?}))"));
        }
    }
    Ok(())
}
