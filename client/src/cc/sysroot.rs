//! One folder with all that programs are compiled against: the C and C++ libraries that were found, and what
//! they lack, compiled once for each compiler.

use std::ffi::OsString;
use std::num::NonZero;
use std::panic::resume_unwind;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Mutex;
use std::time::UNIX_EPOCH;
use std::{fs, io, thread};

use thiserror::Error;

use super::arguments::{Exceptions, FILE_BY_FILE, FIRST, Language, Target, WRAPPERS, plan};
use super::posix::{self, FILES};
use super::staging::create_once;
use super::tools::Tools;
use crate::cached;

/// Why the folder could not be made.
#[derive(Debug, Error)]
pub enum SysrootError {
    /// There is no folder to keep things in.
    #[error("no folder to keep compiled libraries in: set HOME or XDG_CACHE_HOME")]
    NoCache,
    /// A file could not be written.
    #[error("cannot write {path}: {source}")]
    Write {
        /// Which one.
        path: PathBuf,
        /// What the system said.
        source: io::Error,
    },
    /// A tool is missing or failed.
    #[error("{program} failed for the libraries that every program needs: {said}")]
    Tool {
        /// Which one.
        program: String,
        /// What it said of it.
        said: String,
    },
}

/// The name by which programs are linked with our library.
const ARCHIVE: &str = "libmanyhands-posix.a";

/// The files of our library that include sources of libc++, and are compiled only on demand.
const LIBCXX_FILES: [&str; 2] = ["cxx/filesystem.cc", "cxx/future.cc"];

const CXX_STANDARD: &str = "-std=c++20";

/// Where such folders are kept: in the user's folder for what can be made again.
///
/// # Errors
/// When the user has none.
pub fn cache() -> Result<PathBuf, SysrootError> {
    cached::folder("cc").ok_or(SysrootError::NoCache)
}

/// The folder for `tools`, made if it is not there yet.
///
/// # Errors
/// When it cannot be made.
pub fn made(tools: &Tools, exceptions: Exceptions, cache: &Path) -> Result<PathBuf, SysrootError> {
    once(cache, &key(tools, exceptions), |folder| make(tools, exceptions, folder))
}

/// The folder `name` in `cache`; if it is not there yet, `fill` makes it.
pub(super) fn once<E: From<SysrootError>>(
    cache: &Path,
    name: &str,
    fill: impl FnOnce(&Path) -> Result<(), E>,
) -> Result<PathBuf, E> {
    let io_error = |path: &Path, source| SysrootError::Write { path: path.into(), source }.into();
    create_once(cache.join(name), io_error, |staged| fill(staged).map(|()| staged.to_owned()))
}

/// A name that changes with our library and with the tools.
fn key(tools: &Tools, exceptions: Exceptions) -> String {
    let mut hasher = blake3::Hasher::new();
    let mut add = |part: &[u8]| {
        hasher.update(&(part.len() as u64).to_le_bytes());
        hasher.update(part);
    };
    add(format!("{exceptions:?}").as_bytes());
    for (place, text) in FILES {
        add(place.as_bytes());
        add(text.as_bytes());
    }
    let cxx = tools.cxx().map(|(_, libraries)| libraries.join("libc++.a"));
    let files = [Some(tools.clang.clone()), Some(tools.libraries.join("libc.a")), cxx];
    for file in files.into_iter().flatten() {
        add(file.as_os_str().as_encoded_bytes());
        let metadata = fs::metadata(&file).ok();
        let changed_at = metadata.as_ref().and_then(|it| it.modified().ok());
        let changed_at = changed_at.and_then(|it| it.duration_since(UNIX_EPOCH).ok());
        add(format!("{:?} {:?}", metadata.map(|it| it.len()), changed_at).as_bytes());
    }
    hasher.finalize().to_hex()[..16].to_owned()
}

/// Fills `folder`.
fn make(tools: &Tools, exceptions: Exceptions, folder: &Path) -> Result<(), SysrootError> {
    let ours = folder.join("include").join(tools.triple);
    let libraries = folder.join("lib").join(tools.triple);
    create(&libraries)?;
    for (place, text) in FILES {
        // Clang looks into the platform's folder first, and there our headers are.
        let path = match place.strip_prefix("include/") {
            Some(header) if !FIRST.iter().any(|first| place.starts_with(first)) => {
                ours.join(header)
            }
            Some(_) | None => folder.join(place),
        };
        create(path.parent().unwrap_or(folder))?;
        write(&path, text)?;
    }
    let wrappers = posix::wrapped().into_iter().map(|name| format!("-Wl,--wrap={name}\n"));
    write(&folder.join(WRAPPERS), wrappers.collect::<String>())?;
    let (cxx, cxx_libraries) = tools.cxx().unzip();
    if let Some(cxx) = cxx {
        link(&cxx, &folder.join("include/c++"))?;
    }
    link_all(&tools.headers, &folder.join("include"))?;
    for found in cxx_libraries.iter().chain([&tools.libraries]) {
        link_all(found, &libraries)?;
    }
    compile(tools, exceptions, folder)
}

/// Compiles our library, in C++ only what needs a C++ library that is there.
fn compile(tools: &Tools, exceptions: Exceptions, folder: &Path) -> Result<(), SysrootError> {
    let target = Target { triple: tools.triple, sysroot: folder, exceptions, is_trial: false };
    let sources = folder.join("src");
    let cxx = tools.cxx().map(|_| (Language::Cxx, ".cc", CXX_STANDARD));
    let library = folder.join("lib").join(tools.triple).join(ARCHIVE);
    for (language, ending, standard) in
        [Some((Language::C, ".c", "-std=c11")), cxx].into_iter().flatten()
    {
        let files = FILES.iter().filter_map(|(place, _)| place.strip_prefix("src/"));
        let files = files.filter(|file| file.ends_with(ending) && !LIBCXX_FILES.contains(file));
        let files: Vec<&str> = files.collect();
        archive((tools, target), (language, &[standard]), (&sources, &files), &library)?;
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
/// When they do not compile.
#[doc(hidden)]
pub fn compile_libcxx(
    tools: &Tools,
    target: Target<'_>,
    sources: &Path,
) -> Result<PathBuf, SysrootError> {
    let library = libcxx_archive(target);
    once(target.sysroot, "libcxx", |staged| {
        let include = format!("-I{}", sources.display());
        // `__FILE__` must not bring this machine's paths into programs.
        let prefix = format!("-ffile-prefix-map={}/=", sources.display());
        let options = [CXX_STANDARD, &include, &prefix];
        let staged = staged.join(library.file_name().unwrap_or_default());
        let files = (&*target.sysroot.join("src"), &LIBCXX_FILES[..]);
        archive((tools, target), (Language::Cxx, &options), files, &staged)
    })?;
    Ok(library)
}

/// Compiles files of a folder with these options, and adds them to `library`.
pub(super) fn archive(
    (tools, target): (&Tools, Target<'_>),
    (language, options): (Language, &[&str]),
    (folder, files): (&Path, &[&str]),
    library: &Path,
) -> Result<(), SysrootError> {
    let object = |file: &str| OsString::from(format!("{}.o", file.replace('/', "-")));
    let compile = |file: &str| {
        let given = ["-D_GNU_SOURCE", FILE_BY_FILE, "-w", "-c", file].into_iter();
        let given = given.chain(options.iter().copied()).chain(["-o"]).map(OsString::from);
        let given: Vec<OsString> = given.chain([object(file)]).collect();
        let plan = plan(language, &given, target).map_err(|refused| SysrootError::Tool {
            program: "clang".into(),
            said: refused.to_string(),
        })?;
        run(&tools.clang, plan.arguments, folder)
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
    run(&tools.archiver, ["rcs".into(), library.into()].into_iter().chain(objects), folder)
}

fn run(
    program: &Path,
    arguments: impl IntoIterator<Item = OsString>,
    folder: &Path,
) -> Result<(), SysrootError> {
    let failed = |said: String| SysrootError::Tool { program: program.display().to_string(), said };
    let output = Command::new(program).args(arguments).current_dir(folder).output();
    let output = output.map_err(|error| failed(error.to_string()))?;
    let said = String::from_utf8_lossy(&output.stderr).into_owned();
    if output.status.success() { Ok(()) } else { Err(failed(said)) }
}

pub(super) fn write(path: &Path, bytes: impl AsRef<[u8]>) -> Result<(), SysrootError> {
    fs::write(path, bytes).map_err(|source| SysrootError::Write { path: path.to_owned(), source })
}

fn create(folder: &Path) -> Result<(), SysrootError> {
    fs::create_dir_all(folder)
        .map_err(|source| SysrootError::Write { path: folder.to_path_buf(), source })
}

/// Links everything in `from` into `into`, but for what is there already.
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
