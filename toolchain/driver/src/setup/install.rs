//! `manyhands cc --install`: downloads a library's pinned source, builds it and installs it.

use std::ffi::OsString;
use std::fs::{self, File};
use std::num::NonZero;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::{env, thread};

use manyhands_console::failure::Failure;
use manyhands_console::mirror::Mirror;
use manyhands_console::terminal::Terminal;
use manyhands_toolchain::environment::Variable;
use manyhands_toolchain::library::{self, Library, Store};
use manyhands_toolchain::staging::create_once;

use crate::compiler::Compiler;
use crate::download::files::{self, FILE_BYTES_MAX, cannot_write, has_digest, read_verified};
use crate::download::llvm;
use crate::download::sysroot;
use crate::legacy::libcxx;

/// The caller's build variables, which must not affect a library that all builds share.
const CLEARED: &str = "\
    CPPFLAGS FFLAGS LDFLAGS LIBS CPP CXXCPP ABI MAKELEVEL MFLAGS MANYHANDS_CC_SANITIZE \
    MANYHANDS_CC_TRIAL";

/// Machine code rather than bitcode, so that a program's link does not recompile the library.
const FLAGS: &str = "-O2 -fno-lto";

/// Gives each archive the name of a shared library too, for CMake's searches that accept no other.
const SHARED_NAMES: &str = r#"mkdir -p "$DESTDIR$PREFIX/shared" && cd "$DESTDIR$PREFIX/shared"
for file in ../lib/*.a; do [ ! -e "$file" ] || ln -s "$file" "$(basename "$file" .a).so"; done"#;

/// How the names of the scripts end that builds use to find a library.
const SCRIPTS: [&str; 3] = ["-config", "h5cc", "h5c++"];

/// The parsed arguments of `--install`.
#[derive(Default)]
pub(crate) struct Request<'a> {
    libraries: Vec<&'static Library>,
    has_libcxx: bool,
    has_sysroot: bool,
    has_compiler: bool,
    /// The values of `--from`.
    archives: Vec<&'a Path>,
}

impl<'a> Request<'a> {
    pub(crate) fn parse(arguments: &'a [OsString]) -> Result<Self, Failure> {
        let usage = |problem: String| {
            let names =
                library::all().map(|it| it.name).chain([llvm::NAME, sysroot::NAME, libcxx::NAME]);
            let names = names.collect::<Vec<_>>().join(", ");
            Failure::bad_input(problem).hint(format!("available libraries: {names}"))
        };
        let mut request = Self::default();
        let mut rest = arguments.iter();
        while let Some(argument) = rest.next() {
            if argument == "--from" {
                let archive =
                    rest.next().ok_or_else(|| Failure::bad_input("--from needs a file"))?;
                request.archives.push(Path::new(archive));
            } else if let Some(archive) =
                argument.to_str().and_then(|it| it.strip_prefix("--from="))
            {
                request.archives.push(Path::new(archive));
            } else if argument == libcxx::NAME {
                request.has_libcxx = true;
            } else if argument == llvm::NAME {
                request.has_compiler = true;
            } else if argument == sysroot::NAME {
                request.has_sysroot = true;
            } else {
                let library = library::all().find(|it| argument == it.name);
                let unknown = || usage(format!("unknown library `{}`", argument.display()));
                let library = library.ok_or_else(unknown)?;
                request.libraries.extend(library.dependencies().chain([library]));
            }
        }
        if !request.has_libraries() && !request.has_compiler {
            return Err(usage("--install needs the name of a library".to_owned()));
        }
        Ok(request)
    }

    pub(crate) const fn has_libraries(&self) -> bool {
        self.has_libcxx || self.has_sysroot || !self.libraries.is_empty()
    }

    /// Installs the compiler, if it was requested.
    pub(crate) fn install_compiler(&self, cache: &Path) -> Result<(), Failure> {
        if self.has_compiler { llvm::install(cache, &self.archives) } else { Ok(()) }
    }

    pub(crate) const fn is_only_libcxx(&self) -> bool {
        self.has_libcxx && !self.has_sysroot && self.libraries.is_empty()
    }

    /// The candidates for the sysroot's release file.
    pub(crate) fn release_files(&self) -> &[&'a Path] {
        if self.has_sysroot { &self.archives } else { &[] }
    }

    /// Installs the libraries, with a build environment of `variables`.
    pub(crate) fn install(
        &self,
        compiler: &Compiler,
        store: &Store,
        variables: &[Variable],
    ) -> Result<ExitCode, Failure> {
        let terminal = Terminal::detect();
        if self.has_sysroot {
            let folder = compiler.target().sysroot.display();
            terminal.note(&format!("the {} is installed in {folder}", sysroot::NAME));
        }
        if self.has_libcxx {
            let archive = libcxx::install(&Compiler::find(&["-m32".into()])?, &self.archives)?;
            terminal.note(&format!("{} is installed in {}", libcxx::NAME, archive.display()));
        }
        for library in &self.libraries {
            let Library { name, version, .. } = library;
            let fill = |staging: &Path| {
                check_unquoted(store.folder())?;
                let archive = match self.archives.as_slice() {
                    [] => download_any(library, staging, terminal)?,
                    archives => read_matching(library, archives)?,
                };
                terminal.note(&format!("building {name} {version}"));
                build(library, &archive, store, variables, staging)
            };
            let prefix = create_once(store.prefix(library), cannot_write, fill)?;
            terminal.note(&format!("{name} {version} is installed in {}", prefix.display()));
        }
        Ok(ExitCode::SUCCESS)
    }
}

/// The libraries' Makefiles do not quote paths, so `make install` would remove other files.
fn check_unquoted(folder: &Path) -> Result<(), Failure> {
    let is_special = |it: &char| it.is_whitespace() || "\"'`$&|;<>()*?#\\".contains(*it);
    let Some(character) = folder.to_string_lossy().chars().find(is_special) else { return Ok(()) };
    let problem =
        format!("cannot build in {}: make cannot handle {character:?} in a path", folder.display());
    Err(Failure::bad_input(problem).hint("set XDG_CACHE_HOME to a path without that character"))
}

/// Downloads the first available source archive of `library`.
fn download_any(library: &Library, scratch: &Path, terminal: Terminal) -> Result<Vec<u8>, Failure> {
    let mut problems = Vec::new();
    for source in &library.sources {
        terminal.note(&format!("downloading {}", source.url));
        let folder = tempfile::tempdir_in(scratch)?;
        let problem = files::download(source.url, folder.path()).err();
        let mut files = fs::read_dir(folder.path())?.flatten();
        if let Some(bytes) = files.find_map(|it| read_verified(&it.path(), source.sha256)) {
            return Ok(bytes);
        }
        problems.push(problem.unwrap_or_else(|| format!("{} has the wrong checksum", source.url)));
    }
    let Library { name, sources: [_, upstream], .. } = library;
    Err(Failure::failed(problems.join("; ")).hint(format!(
        "download {} on another machine, then run `manyhands cc --install {name} --from ARCHIVE`",
        upstream.url
    )))
}

/// Reads the archive whose SHA-256 matches a pinned source of `library`.
fn read_matching(library: &Library, archives: &[&Path]) -> Result<Vec<u8>, Failure> {
    // The source of libc++ may be among the archives, as a folder or a large archive.
    let is_libcxx =
        |path: &Path| fs::metadata(path).is_ok_and(|it| it.is_dir() || it.len() > FILE_BYTES_MAX);
    for archive in archives.iter().filter(|it| !is_libcxx(it)) {
        let bytes = Mirror::Folder("".into()).read(&archive.to_string_lossy(), FILE_BYTES_MAX);
        let bytes = bytes.map_err(Failure::bad_input)?;
        if library.sources.iter().any(|source| has_digest(&bytes, source.sha256)) {
            return Ok(bytes);
        }
    }
    let Library { name, version, sources: [_, upstream], .. } = library;
    Err(Failure::bad_input(format!("no --from file has the right checksum for {name} {version}"))
        .hint(format!("use {} or Debian's archive of the same version", upstream.url)))
}

/// Builds in `staging`, and returns the subfolder to install as the prefix.
fn build(
    library: &Library,
    archive: &[u8],
    store: &Store,
    variables: &[Variable],
    staging: &Path,
) -> Result<PathBuf, Failure> {
    let (prefix, root) = (store.prefix(library), staging.join("root"));
    fs::write(staging.join("archive"), archive)?;
    let log_path = store.folder().join(format!("{}.log", library.name));
    let log = File::create(&log_path)?;
    let unpack = "mkdir source\ncd source\ntar -xf ../archive --strip-components=1";
    let cores = thread::available_parallelism().map_or(1, NonZero::get);
    let autoconf = format!(
        "--host=wasm32-unknown-linux-gnu --disable-shared --disable-dependency-tracking \
         --prefix={}",
        prefix.display()
    );
    let mut shell = Command::new("sh");
    shell
        .args(["-exc", &format!("{unpack}\n{}\n{SHARED_NAMES}", library.recipe)])
        .current_dir(staging);
    shell.envs(variables.iter().cloned()).envs([("CFLAGS", FLAGS), ("CXXFLAGS", FLAGS)]);
    for name in CLEARED.split_whitespace() {
        shell.env_remove(name);
    }
    shell.env("PREFIX", &prefix).env("DESTDIR", &root).env("AUTOCONF_OPTIONS", autoconf);
    shell.env("MAKEFLAGS", env::var("MAKEFLAGS").unwrap_or_else(|_| format!("-j{cores}")));
    let status = shell.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log).status()?;
    if !status.success() {
        return Err(Failure::failed(format!("the build of {} failed", library.name)).hint(
            format!(
                "see {}; builds need make, tar, xz and cc. Boost and HDF5 need CMake, htslib \
                 bzip2, and Fortran libraries flang-22",
                log_path.display()
            ),
        ));
    }
    let staged = root.join(prefix.strip_prefix("/").unwrap_or(&prefix));
    // Remove the programs, which are WebAssembly modules. Keep scripts such as `gsl-config`.
    for entry in fs::read_dir(staged.join("bin")).into_iter().flatten() {
        let path = entry?.path();
        if !SCRIPTS.iter().any(|it| path.to_string_lossy().ends_with(it)) {
            fs::remove_file(path)?;
        }
    }
    Ok(staged)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn archive_with_another_digest_is_refused() {
        let archive = tempfile::NamedTempFile::new().unwrap();
        let failure = read_matching(&library::LIBRARIES[0], &[archive.path()]).unwrap_err();
        assert!(failure.message().contains("checksum for zlib"), "{failure:?}");
    }

    #[test]
    fn folder_that_a_shell_would_split_or_expand_is_refused() {
        let is_accepted = |path: &str| check_unquoted(Path::new(path)).is_ok();
        assert!(is_accepted("/home/józef.k-2@lab/.cache"));
        assert_eq!(["/my cache", "/a;b", "/a*", "/a#b", "/$a"].map(is_accepted), [false; 5]);
    }

    #[test]
    fn only_known_libraries_are_accepted() {
        let count = |line: &str| {
            let arguments: Vec<_> = line.split_whitespace().map(OsString::from).collect();
            Request::parse(&arguments).ok().map(|it| (it.libraries.len(), it.archives.len()))
        };
        assert_eq!(count("zlib --from a gmp --from=b"), Some((2, 2)));
        assert_eq!(count("libc++ --from a"), Some((0, 1)));
        assert_eq!(["", "zlib --from", "qt"].map(count), [None; 3]);
    }
}
