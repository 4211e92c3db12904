//! Builds the 32-bit sysroot: a cached folder with the system's C and C++ libraries for WASI and
//! our additions to them. Each compiler has its own sysroot.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::num::NonZero;
use std::panic::resume_unwind;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Mutex;
use std::time::UNIX_EPOCH;
use std::{fs, thread};

use crate::options::arguments::{
    Exceptions, Language, NO_LTO, OVERRIDE_HEADERS, Target, WRAPPERS, plan,
};
use crate::setup::cache::once;
pub use crate::setup::cache::{SysrootError, cache};
use crate::setup::libc::FILES;
use crate::setup::tools::Tools;

const ARCHIVE: &str = "libmanyhands-posix.a";

/// The files of our library that include sources of libc++, and are compiled only on demand.
const LIBCXX_FILES: [&str; 2] = ["cxx/filesystem.cc", "cxx/future.cc"];

const CXX_STANDARD: &str = "-std=c++20";

/// Returns the sysroot for `tools`, and builds it on first use.
///
/// # Errors
/// If the sysroot cannot be built.
pub fn ensure(
    tools: &Tools,
    exceptions: Exceptions,
    cache: &Path,
) -> Result<PathBuf, SysrootError> {
    once(cache, &key(tools, exceptions), |folder| build(tools, exceptions, folder))
}
/// The name in earlier releases.
pub use ensure as made;

/// A cache key that covers our library and the tools.
fn key(tools: &Tools, exceptions: Exceptions) -> String {
    let mut hasher = blake3::Hasher::new();
    let mut add = |part: &[u8]| {
        hasher.update(&(part.len() as u64).to_le_bytes());
        hasher.update(part);
    };
    add(format!("{exceptions:?}").as_bytes());
    for (name, text) in files_32() {
        add(name.as_bytes());
        add(text.as_bytes());
    }
    let cxx = tools.cxx().map(|(_, libraries)| libraries.join("libc++.a"));
    let files = [Some(tools.clang.clone()), Some(tools.libraries.join("libc.a")), cxx];
    for file in files.into_iter().flatten() {
        add(file.as_os_str().as_encoded_bytes());
        let metadata = fs::metadata(&file).ok();
        let modified = metadata.as_ref().and_then(|it| it.modified().ok());
        let modified = modified.and_then(|it| it.duration_since(UNIX_EPOCH).ok());
        add(format!("{:?} {:?}", metadata.map(|it| it.len()), modified).as_bytes());
    }
    hasher.finalize().to_hex()[..16].to_owned()
}

fn build(tools: &Tools, exceptions: Exceptions, folder: &Path) -> Result<(), SysrootError> {
    let our_headers = folder.join("include").join(tools.triple);
    let libraries = folder.join("lib").join(tools.triple);
    create(&libraries)?;
    for (name, text) in files_32() {
        // Clang searches the target's folder first, so our headers go there.
        let path = match name.strip_prefix("include/") {
            Some(header) if !OVERRIDE_HEADERS.iter().any(|first| name.starts_with(first)) => {
                our_headers.join(header)
            }
            Some(_) | None => folder.join(name),
        };
        create(path.parent().unwrap_or(folder))?;
        write(&path, text)?;
    }
    let wrappers = wrapped().into_iter().map(|name| format!("-Wl,--wrap={name}\n"));
    write(&folder.join(WRAPPERS), wrappers.collect::<String>())?;
    let (cxx, cxx_libraries) = tools.cxx().unzip();
    if let Some(cxx) = cxx {
        link(&cxx, &folder.join("include/c++"))?;
    }
    link_all(&tools.headers, &folder.join("include"))?;
    for source in cxx_libraries.iter().chain([&tools.libraries]) {
        link_all(source, &libraries)?;
    }
    compile(tools, exceptions, folder)
}

/// Compiles our library. Its C++ files are skipped if no C++ library is installed.
fn compile(tools: &Tools, exceptions: Exceptions, folder: &Path) -> Result<(), SysrootError> {
    let target = Target { triple: tools.triple, sysroot: folder, exceptions, is_trial: false };
    let folder = &folder.join("src");
    let cxx = tools.cxx().map(|_| (Language::Cxx, ".cc", CXX_STANDARD));
    let library = target.sysroot.join("lib").join(tools.triple).join(ARCHIVE);
    for (language, extension, standard) in
        [Some((Language::C, ".c", "-std=c11")), cxx].into_iter().flatten()
    {
        let files = files_32().filter_map(|(name, _)| name.strip_prefix("src/"));
        let files = files.filter(|file| file.ends_with(extension) && !LIBCXX_FILES.contains(file));
        let (files, options) = (&files.collect::<Vec<_>>(), &[standard]);
        archive(tools, target, Sources { language, options, folder, files }, &library)?;
    }
    Ok(())
}

/// Where [`compile_libcxx`] puts its archive.
#[doc(hidden)]
#[must_use]
pub fn libcxx_archive(target: Target<'_>) -> PathBuf {
    target.sysroot.join("libcxx/libmanyhands-libcxx.a")
}

/// Compiles the parts of libc++ that distributions leave out, once, from `sources/libcxx`.
///
/// # Errors
/// If the sources do not compile.
#[doc(hidden)]
pub fn compile_libcxx(
    tools: &Tools,
    target: Target<'_>,
    sources: &Path,
) -> Result<PathBuf, SysrootError> {
    let library = libcxx_archive(target);
    once(target.sysroot, "libcxx", |staged| {
        let include = format!("-I{}", sources.display());
        // `__FILE__` must not leak this machine's paths into programs.
        let prefix = format!("-ffile-prefix-map={}/=", sources.display());
        let (options, folder) = (&[CXX_STANDARD, &include, &prefix], &target.sysroot.join("src"));
        let staged = staged.join(library.file_name().unwrap_or_default());
        let sources = Sources { language: Language::Cxx, options, folder, files: &LIBCXX_FILES };
        archive(tools, target, sources, &staged)
    })?;
    Ok(library)
}

/// Files in one folder that are compiled with the same options.
#[derive(Clone, Copy)]
pub(crate) struct Sources<'a> {
    pub(crate) language: Language,
    pub(crate) options: &'a [&'a str],
    pub(crate) folder: &'a Path,
    pub(crate) files: &'a [&'a str],
}

/// Compiles `sources` in parallel, and adds the objects to `library`.
pub(crate) fn archive(
    tools: &Tools,
    target: Target<'_>,
    sources: Sources<'_>,
    library: &Path,
) -> Result<(), SysrootError> {
    let Sources { language, options, folder, files } = sources;
    let object = |file: &str| OsString::from(format!("{}.o", file.replace('/', "-")));
    let compile = |file: &str| {
        let args = ["-D_GNU_SOURCE", NO_LTO, "-w", "-c", file].into_iter();
        let args = args.chain(options.iter().copied()).chain(["-o"]).map(OsString::from);
        let args: Vec<OsString> = args.chain([object(file)]).collect();
        let failed = |stderr| SysrootError::Tool { program: "clang".into(), said: stderr };
        let plan = plan(language, &args, target).map_err(|error| failed(error.to_string()))?;
        let mut command = tools.clang_command().map_err(|error| failed(error.to_string()))?;
        run(command.args(plan.arguments).current_dir(folder))
    };
    let queue = Mutex::new(files.iter());
    let next = || queue.lock().ok()?.next();
    thread::scope(|scope| {
        let work = || std::iter::from_fn(next).try_for_each(|file| compile(file));
        let cores = thread::available_parallelism().map_or(1, NonZero::get);
        let threads: Vec<_> = (0..cores).map(|_| scope.spawn(work)).collect();
        threads.into_iter().try_for_each(|it| it.join().unwrap_or_else(|it| resume_unwind(it)))
    })?;
    let objects = files.iter().map(|file| object(file));
    run(Command::new(&tools.archiver).arg("rcs").arg(library).args(objects).current_dir(folder))
}

fn run(command: &mut Command) -> Result<(), SysrootError> {
    let output = command.output();
    let program = command.get_program().display();
    let failed = |text| SysrootError::Tool { program: program.to_string(), said: text };
    let output = output.map_err(|error| failed(error.to_string()))?;
    let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    if output.status.success() { Ok(()) } else { Err(failed(stderr)) }
}

pub(crate) fn write(path: &Path, bytes: impl AsRef<[u8]>) -> Result<(), SysrootError> {
    fs::write(path, bytes).map_err(|source| SysrootError::Write { path: path.to_owned(), source })
}

fn create(folder: &Path) -> Result<(), SysrootError> {
    fs::create_dir_all(folder)
        .map_err(|source| SysrootError::Write { path: folder.to_path_buf(), source })
}

/// Symlinks each entry of `from` into `into`, unless the name already exists.
fn link_all(from: &Path, into: &Path) -> Result<(), SysrootError> {
    for entry in fs::read_dir(from).into_iter().flatten().flatten() {
        let name = into.join(entry.file_name());
        if !name.exists() {
            link(&entry.path(), &name)?;
        }
    }
    Ok(())
}

fn link(original: &Path, name: &Path) -> Result<(), SysrootError> {
    #[cfg(unix)]
    let linked = std::os::unix::fs::symlink(original, name);
    #[cfg(windows)]
    let linked = if original.is_dir() {
        std::os::windows::fs::symlink_dir(original, name)
    } else {
        std::os::windows::fs::symlink_file(original, name)
    };
    linked.map_err(|source| SysrootError::Write { path: name.to_path_buf(), source })
}

/// The files of the 32-bit library, with the shared and the specific ones in the same folders.
fn files_32() -> impl Iterator<Item = (&'static str, &'static str)> {
    let files = FILES.iter().filter(|(name, _)| !name.starts_with("wasm64/"));
    files.map(|(name, text)| (name.strip_prefix("legacy/").unwrap_or(name), *text))
}

/// The functions that the library intercepts: each `__wrap_NAME` needs the linker's `--wrap=NAME`.
fn wrapped() -> BTreeSet<&'static str> {
    files_32().flat_map(|(_, text)| wrapped_in(text)).collect()
}

fn wrapped_in(text: &str) -> impl Iterator<Item = &str> {
    let is_name = |it: char| it.is_ascii_alphanumeric() || it == '_';
    text.split("__wrap_").skip(1).filter_map(move |rest| {
        let (name, after) = rest.split_at(rest.find(|it| !is_name(it))?);
        (!name.is_empty() && after.starts_with('(')).then_some(name)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wrappers_are_found_by_their_declarations() {
        let text = "/* __wrap_NAME is */ int __wrap___wasi_fd_read(int fd); void __wrap_exit(int);";
        assert_eq!(wrapped_in(text).collect::<Vec<_>>(), ["__wasi_fd_read", "exit"]);
        assert!(wrapped().contains("__wasi_proc_exit"));
    }
}
