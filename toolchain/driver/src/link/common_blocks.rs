//! Adds the definitions of the `COMMON` blocks to the linker's command.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

use manyhands_passes::common_blocks::Blocks;
use manyhands_toolchain::abi::TRIPLE_64;
use manyhands_toolchain::jobs::Job;

/// Whether `job` links a program. A relocatable object leaves its blocks to a later link.
pub(crate) fn is_link(Job(words): &Job) -> bool {
    let program = words.first().and_then(|it| Path::new(it).file_name()).unwrap_or_default();
    program.to_string_lossy().starts_with("wasm-ld")
        && !words.iter().any(|it| it == "-r" || it == "--relocatable")
}

/// Compiles the blocks that the inputs of `link` declare, and returns the object.
pub(crate) fn define(link: &Job, clang: &OsStr, scratch: &Path) -> io::Result<Option<PathBuf>> {
    let mut blocks = Blocks::default();
    // The linker reports a file that cannot be read.
    inputs(link).iter().flat_map(fs::read).for_each(|file| blocks.scan(&file));
    let Some(ir) = blocks.definitions() else { return Ok(None) };
    let (source, object) = (scratch.join("common.ll"), scratch.join("common.o"));
    fs::write(&source, ir)?;
    // The linker puts bitcode after all other objects.
    let mut command = Command::new(clang);
    command.args(["-target", TRIPLE_64, "-flto", "-c", "-o"]).arg(&object).arg(source);
    if !command.status()?.success() {
        return Err(io::Error::other("cannot compile the definitions of the COMMON blocks"));
    }
    Ok(Some(object))
}

fn inputs(Job(words): &Job) -> BTreeSet<PathBuf> {
    let values = |option: &'static str| {
        words.windows(2).filter_map(move |pair| match pair[1].to_str()? {
            value if pair[0] == option => Some(value),
            word => word.strip_prefix(option).filter(|it| !it.is_empty()),
        })
    };
    let library = |name: &str| {
        let file = name.strip_prefix(':').map_or_else(|| format!("lib{name}.a"), str::to_owned);
        values("-L").map(|folder| Path::new(folder).join(&file)).find(|it| it.is_file())
    };
    let files = words.windows(2).filter(|pair| pair[0] != "-o").map(|it| PathBuf::from(&it[1]));
    files.filter(|it| it.is_file()).chain(values("-l").filter_map(library)).collect()
}
