//! Installs the 64-bit sysroot on first use: from a release file if one is here or can be
//! downloaded, else from source.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{env, fs, io};

use manyhands_console::failure::Failure;
use manyhands_console::terminal::Terminal;
use manyhands_os::disk;
use manyhands_toolchain::internal::sysroot::{self, ID_FILE};
use manyhands_toolchain::staging::create_once;
use manyhands_toolchain::tools::Tools;

use crate::download::files::{cannot_write, shell};
use crate::download::release_file::{self, unpack_any, unusable};

/// The name that `--install` takes.
pub(crate) const NAME: &str = "sysroot";

const RELEASE_FILE: &str = concat!("manyhands-sysroot-", env!("CARGO_PKG_VERSION"), ".tar.gz");

/// Where the release file may be, relative to the executable's folder.
const RELEASE_FOLDERS: [&str; 2] = [".", "../share/manyhands"];

/// Returns the sysroot's folder in `cache`, and installs it first if necessary. `supplied` are the
/// files of `--from`.
pub(crate) fn ensure(tools: &Tools, cache: &Path, supplied: &[&Path]) -> Result<PathBuf, Failure> {
    create_once(sysroot::folder(cache), cannot_write, |staging| {
        let sysroot = staging.join(NAME);
        let warn = |it: &str| Terminal::detect().note(&format!("manyhands cc: warning: {it}"));
        if !supplied.is_empty() {
            unpack_any(supplied, &sysroot, check_id).map_err(|problem| {
                Failure::bad_input(problem).hint(format!("use the release file {RELEASE_FILE}"))
            })?;
        } else if let Some(file) = shipped_file()
            && let Err(problem) = unpack_any(&[&file], &sysroot, check_id)
        {
            warn(&problem);
        }
        if !sysroot.exists()
            && let Some(file) = release_file::download(NAME)?
        {
            release_file::unpack(&file, &sysroot)
                .map_err(|it| Failure::failed(unusable(&file, &it)))?;
            // A build from source can have a release's version number, but other libraries.
            if let Err(problem) = check_id(&sysroot) {
                warn(&unusable(&file, &problem));
                disk::remove(&sysroot)?;
            }
        }
        if !sysroot.exists() {
            build(tools, staging, &sysroot)?;
        }
        Ok(sysroot)
    })
}

pub(crate) fn shipped_file() -> Option<PathBuf> {
    let executable = env::current_exe().and_then(fs::canonicalize).ok()?;
    let files = RELEASE_FOLDERS.map(|folder| executable.with_file_name(folder).join(RELEASE_FILE));
    files.into_iter().find(|file| file.is_file())
}

fn check_id(sysroot: &Path) -> Result<(), String> {
    let is_ours = fs::read_to_string(sysroot.join(ID_FILE)).is_ok_and(|it| it == sysroot::id());
    is_ours.then_some(()).ok_or_else(|| "it is not the sysroot of this release".to_owned())
}

fn build(tools: &Tools, staging: &Path, sysroot: &Path) -> Result<(), Failure> {
    let failed = |problem: &str| {
        Failure::failed(format!("cannot build the system libraries: {problem}")).hint(format!(
            "run `manyhands download {NAME} --from LOCATION` with a release's folder or URL, or \
             `manyhands cc --install {NAME} --from {RELEASE_FILE}`"
        ))
    };
    let nm = tools.binary_tool("nm").ok_or_else(|| failed("llvm-nm is missing"))?;
    Terminal::detect()
        .note("manyhands cc: building the system libraries (first use only, a few minutes)");
    // Not in the cache, whose path may have spaces.
    let work = tempfile::tempdir()?;
    let mut script = Command::new("bash");
    script.arg(sysroot::write_build_script(&work.path().join("source"))?);
    script.args([work.path().join(NAME), work.path().join("build")]);
    for (name, tool) in [("CLANG", &tools.clang), ("AR", &tools.archiver), ("NM", &nm)] {
        script.env(name, std::path::absolute(tool)?);
    }
    script.env("MANYHANDS", env::current_exe()?).stdin(Stdio::null()).stdout(io::stderr());
    if !script.status().map_err(|error| failed(&format!("cannot run bash: {error}")))?.success() {
        return Err(failed(
            "see the messages above; the build needs make, patch, GNU tar, xz and a network",
        ));
    }
    fs::write(work.path().join(NAME).join(ID_FILE), sysroot::id())?;
    shell(r#"cp -R "$1" "$2""#, &[&work.path().join(NAME), sysroot], staging)
        .map_err(|it| failed(&it))
}
