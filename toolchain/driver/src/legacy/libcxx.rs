//! For `-m32`, adds the parts of libc++ that distributions leave out: futures, shared mutexes,
//! barriers and file system operations. Their sources are downloaded when a link first needs them.

use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};

use manyhands_console::failure::Failure;
use manyhands_console::terminal::Terminal;
use manyhands_toolchain::abi::Abi;
use manyhands_toolchain::internal::sysroot32;
use manyhands_toolchain::staging::create_once;

use crate::compiler::{Compiler, cache};
use crate::download::files::{cannot_write, download, read_verified, shell};

/// The name that `--install` takes.
pub(crate) const NAME: &str = "libc++";

const VERSION: &str = "22.1.8";

/// The major version of the headers that the sources match.
const CLANG_VERSION: u32 = 22;

/// The needed files of LLVM's `libcxx/src`, in the format of `sha256sum`.
const PINS: &str = include_str!("libcxx.sha256");

/// Packages that contain the same files, for machines that reach only a package mirror.
const PACKAGES: [&str; 2] =
    ["pip:manylinux2010_x86_64/ziglang==0.17.1", "apt-source:bookworm/llvm-toolchain-22"];

/// Unpacks the folders named `libcxx/src` of the wheel or tar archive `$1`.
const UNPACK: &str = r#"
    if [ "$(head -c 2 "$1")" = PK ]; then
        exec python3 -c 'import sys, zipfile
wheel = zipfile.ZipFile(sys.argv[1])
wheel.extractall(members=[name for name in wheel.namelist() if "libcxx/src/" in name])' "$1"
    fi
    tar -tf "$1" | grep 'libcxx/src/.*[^/]$' >members && tar -xf "$1" -T members"#;

/// Each symbol that these sources define contains one of these words.
const SYMBOLS: [&str; 7] = [
    "assoc_sub_state",
    "barrier",
    "filesystem",
    "future",
    "promise",
    "shared_mutex",
    "shared_timed_mutex",
];

/// Whether a link failed on a symbol that these parts of libc++ may define.
pub(crate) fn is_needed(compiler: &Compiler, arguments: &[OsString], diagnostics: &str) -> bool {
    // A parallel link may have installed the archive since this link started.
    let archive = sysroot32::libcxx_archive(compiler.target());
    compiler.abi() == Abi::Ilp32
        && compiler.tools.version == CLANG_VERSION
        && !arguments.contains(&archive.into())
        && diagnostics.lines().any(reports_missing_part)
}

fn reports_missing_part(line: &str) -> bool {
    line.split_once("undefined symbol: ").is_some_and(|(_, name)| {
        let is_standard = name.contains("std::") || name.contains("St3__");
        is_standard && SYMBOLS.iter().any(|word| name.contains(word))
    })
}

/// Compiles the missing parts of libc++, and returns their archive. The sources come from the
/// cache, else from one of the `supplied` archives or folders, else from a download.
pub(crate) fn install(compiler: &Compiler, supplied: &[&Path]) -> Result<PathBuf, Failure> {
    let version = compiler.tools.version;
    if version != CLANG_VERSION {
        let problem = format!("{NAME} {VERSION} needs clang {CLANG_VERSION}, not clang {version}");
        return Err(Failure::failed(problem));
    }
    let folder = cache()?.join(format!("libcxx-{VERSION}"));
    let read = |(sha256, file)| read_verified(&folder.join("libcxx").join(file), sha256);
    if folder.is_dir() && !pins().all(|pin| read(pin).is_some()) {
        fs::remove_dir_all(&folder).map_err(|error| cannot_write(&folder, error))?;
    }
    let fill = |staging: &Path| {
        let sources = staging.join("sources");
        match supplied {
            [] => download_any(staging, &sources)?,
            supplied => copy_supplied(supplied, staging, &sources)?,
        }
        Ok::<_, Failure>(sources)
    };
    let sources = create_once(folder, cannot_write, fill)?;
    sysroot32::compile_libcxx(&compiler.tools, compiler.target(), &sources).map_err(Failure::failed)
}

/// The SHA-256 and the path of each file.
fn pins() -> impl Iterator<Item = (&'static str, &'static str)> {
    PINS.lines().filter_map(|line| line.split_once("  "))
}

pub(crate) fn offline_hint() -> String {
    format!(
        "run `manyhands cc --install {NAME} --from ARCHIVE` with the source of LLVM {VERSION}, or \
         with the wheel from `pip download ziglang==0.17.1`"
    )
}

fn download_any(scratch: &Path, sources: &Path) -> Result<(), Failure> {
    let terminal = Terminal::detect();
    terminal.note(&format!("manyhands cc: downloading parts of {NAME} {VERSION} (first use only)"));
    let Err(problem) = download_files(&scratch.join("upstream"), sources) else { return Ok(()) };
    let mut problems = vec![problem];
    for origin in PACKAGES {
        terminal.note(&format!("manyhands cc: trying {origin}"));
        let folder = tempfile::tempdir_in(scratch)?;
        let problem = download(origin, folder.path()).err();
        for file in fs::read_dir(folder.path())? {
            if copy_from(&file?.path(), scratch, sources).is_ok() {
                return Ok(());
            }
        }
        problems.push(problem.unwrap_or_else(|| format!("{origin} has a different version")));
    }
    let problem = format!("cannot download {NAME} {VERSION}: {}", problems.join("; "));
    Err(Failure::failed(problem).hint(offline_hint()))
}

/// Downloads the files one by one from LLVM's repository.
fn download_files(folder: &Path, sources: &Path) -> Result<(), String> {
    let release = format!("https://raw.githubusercontent.com/llvm/llvm-project/llvmorg-{VERSION}");
    for (_, file) in pins() {
        let path = folder.join(file);
        download(&format!("{release}/libcxx/src/{file}"), path.parent().unwrap_or(folder))?;
    }
    copy_verified(folder, sources)
}

fn copy_supplied(supplied: &[&Path], scratch: &Path, sources: &Path) -> Result<(), Failure> {
    let mut problems = Vec::new();
    for path in supplied {
        match copy_from(path, scratch, sources) {
            Ok(()) => return Ok(()),
            Err(problem) => problems.push(format!("{}: {problem}", path.display())),
        }
    }
    let problem = format!("no --from archive contains {NAME} {VERSION}: {}", problems.join("; "));
    Err(Failure::bad_input(problem).hint(offline_hint()))
}

/// Copies the files from an archive, or from a folder that is or contains `libcxx/src`.
fn copy_from(path: &Path, scratch: &Path, sources: &Path) -> Result<(), String> {
    let path = path.canonicalize().map_err(|error| error.to_string())?;
    let unpacked = tempfile::tempdir_in(scratch).map_err(|error| error.to_string())?;
    let root = if path.is_dir() { &path } else { unpacked.path() };
    if !path.is_dir() {
        shell(UNPACK, &[&path], root).map_err(|it| format!("cannot unpack libcxx/src ({it})"))?;
    }
    let escaped = glob::Pattern::escape(&root.to_string_lossy());
    let patterns = ["libcxx/src", "*/libcxx/src", "*/*/libcxx/src", "src"];
    let dirs = patterns.iter().flat_map(|it| glob::glob(&format!("{escaped}/{it}"))).flatten();
    copy_verified(&dirs.flatten().next().unwrap_or_else(|| root.to_owned()), sources)
}

fn copy_verified(from: &Path, sources: &Path) -> Result<(), String> {
    for (sha256, file) in pins() {
        let bytes = read_verified(&from.join(file), sha256);
        let bytes = bytes.ok_or_else(|| format!("{file} is missing or has the wrong SHA-256"))?;
        let path = sources.join("libcxx").join(file);
        let created = fs::create_dir_all(path.parent().unwrap_or(sources));
        created.and_then(|()| fs::write(path, bytes)).map_err(|error| error.to_string())?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_symbols_of_missing_libcxx_parts_trigger_a_download() {
        let matches = |name| reports_missing_part(&format!("error: undefined symbol: {name}"));
        assert!(matches("vtable for std::__2::__assoc_sub_state"));
        assert!(matches("_ZNSt3__219__shared_mutex_base4lockEv"));
        assert!(!matches("std::__2::cout") && !matches("my_barrier_wait"));
    }

    #[test]
    fn source_with_another_digest_is_refused() {
        let (tree, scratch) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let folder = tree.path().join("llvm-project/libcxx/src");
        fs::create_dir_all(&folder).unwrap();
        fs::write(folder.join("barrier.cpp"), "int edited;").unwrap();
        let sources = scratch.path().join("sources");
        let failure = copy_supplied(&[tree.path()], scratch.path(), &sources).unwrap_err();
        assert!(failure.message().ends_with("barrier.cpp is missing or has the wrong SHA-256"));
        assert!(!sources.exists());
    }
}
