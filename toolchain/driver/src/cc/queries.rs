//! Answers the questions to GCC that clang refuses, or answers with a file that does not exist.

use std::ffi::OsString;
use std::path::PathBuf;

use manyhands_toolchain::boinc;
use manyhands_toolchain::library::Store;

use crate::compiler::{Compiler, cache};

/// GCC's runtime libraries. Their functions are in our C library, as those of `libm.a` are.
const MERGED: [&str; 6] = ["gcc", "gcc_eh", "gcc_s", "gomp", "atomic", "supc++"];

/// The answer to the first such question in `args`.
pub(crate) fn answer(compiler: &Compiler, args: &[OsString]) -> Option<String> {
    let Compiler { tools, .. } = compiler;
    let sysroot = compiler.target().sysroot;
    let find = |name: &str| {
        let archive =
            name.split_once(".so").map_or_else(|| name.into(), |it| format!("{}.a", it.0));
        let stem = archive.strip_prefix("lib").and_then(|it| it.strip_suffix(".a"));
        let archive = if stem.is_some_and(|it| MERGED.contains(&it)) { "libm.a" } else { &archive };
        let store = Store::of(tools, &cache().ok()?);
        let installed = store.prefixes().map(|it| it.join("lib"));
        let folders = [sysroot.join("lib").join(tools.triple)].into_iter().chain(installed);
        folders.map(|folder| folder.join(archive)).find(|path| path.is_file())
    };
    let answer = |option: &str| -> Option<PathBuf> {
        match option.split_once('=').unwrap_or((option, "")) {
            ("print-sysroot", _) => Some(sysroot.into()),
            ("print-multiarch", _) => Some(tools.triple.into()),
            ("print-multi-directory" | "print-multi-os-directory", _) => Some(".".into()),
            ("dumpfullversion", _) => Some(format!("{}.0.0", tools.version).into()),
            ("print-libgcc-file-name", _) => find("libgcc.a"),
            ("print-file-name", boinc::FOLDER) => Some(sysroot.join(boinc::FOLDER)),
            ("print-file-name", name) => find(name),
            ("print-prog-name", "ar") => Some(tools.archiver.clone()),
            ("print-prog-name", name @ ("nm" | "ranlib" | "objdump")) => tools.binary_tool(name),
            _ => None,
        }
    };
    let mut options = args.iter().filter_map(|it| it.to_str()?.strip_prefix('-'));
    options.find_map(|it| answer(it.trim_start_matches('-'))).map(|it| it.display().to_string())
}
