//! `manyhands cc --install`: downloads a library's pinned source, builds it and installs it.

use std::ffi::OsString;
use std::fs::{self, File};
use std::num::NonZero;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::{env, thread};

use data_encoding::HEXLOWER;
use manyhands::cc::environment::Variable;
use manyhands::cc::library::{LIBRARIES, Library, Source, Store};
use manyhands::cc::staging::create_once;
use sha2::{Digest as _, Sha256};

use crate::failure::Failure;
use crate::terminal::Terminal;
use crate::update::mirror::Mirror;

/// Four times the largest archive.
const ARCHIVE_BYTES_MAX: u64 = 36 << 20;

/// Variables of the caller's own build, which must not shape a library that all builds share.
const CLEARED: &str = "\
    CPPFLAGS LDFLAGS LIBS CPP CXXCPP ABI MAKELEVEL MFLAGS MANYHANDS_CC_SANITIZE MANYHANDS_CC_TRIAL";

/// Machine code rather than bitcode, so that a program's link does not recompile the library.
const FLAGS: &str = "-O2 -fno-lto";

/// Installs the libraries that `arguments` name, with a build environment of `variables`.
pub(super) fn install(
    arguments: &[OsString],
    store: &Store,
    variables: &[Variable],
) -> Result<ExitCode, Failure> {
    let (libraries, archives) = parse(arguments)?;
    let terminal = Terminal::detect();
    for library in libraries {
        let Library { name, version, .. } = library;
        let fill = |staging: &Path| {
            let archive = match archives.as_slice() {
                [] => download(library, terminal)?,
                archives => read_matching(library, archives)?,
            };
            terminal.note(&format!("building {name} {version}"));
            build(library, &archive, store, variables, staging)
        };
        let prefix = create_once(store.prefix(library), |_, error| error.into(), fill)?;
        terminal.note(&format!("{name} {version} is installed in {}", prefix.display()));
    }
    Ok(ExitCode::SUCCESS)
}

/// The libraries, and the values of `--from`.
fn parse(arguments: &[OsString]) -> Result<(Vec<&'static Library>, Vec<&Path>), Failure> {
    let usage = |problem: String| {
        let names: Vec<_> = LIBRARIES.iter().map(|it| it.name).collect();
        Failure::bad_input(problem).hint(format!("there are recipes for {}", names.join(", ")))
    };
    let (mut libraries, mut archives) = (Vec::new(), Vec::new());
    let mut rest = arguments.iter();
    while let Some(argument) = rest.next() {
        if argument == "--from" {
            let archive = rest.next().ok_or_else(|| Failure::bad_input("--from needs a file"))?;
            archives.push(Path::new(archive));
        } else if let Some(archive) = argument.to_str().and_then(|it| it.strip_prefix("--from=")) {
            archives.push(Path::new(archive));
        } else {
            let library = LIBRARIES.iter().find(|it| argument == it.name);
            let unknown = || usage(format!("unknown library `{}`", argument.display()));
            libraries.push(library.ok_or_else(unknown)?);
        }
    }
    if libraries.is_empty() {
        return Err(usage("--install needs the name of a library".to_owned()));
    }
    Ok((libraries, archives))
}

fn is_source(source: &Source, bytes: &[u8]) -> bool {
    HEXLOWER.encode(&Sha256::digest(bytes)) == source.sha256
}

fn download(library: &Library, terminal: Terminal) -> Result<Vec<u8>, Failure> {
    let mut problems = Vec::new();
    for source in &library.sources {
        terminal.note(&format!("downloading {}", source.url));
        let (site, file) = source.url.rsplit_once('/').unwrap_or_default();
        match Mirror::new(site, None).read(file, ARCHIVE_BYTES_MAX) {
            Ok(bytes) if is_source(source, &bytes) => return Ok(bytes),
            Ok(_) => problems.push(format!("{} has the wrong SHA-256", source.url)),
            Err(error) => problems.push(error.to_string()),
        }
    }
    let command = format!("manyhands cc --install {} --from ARCHIVE", library.name);
    Err(Failure::failed(problems.join("; "))
        .hint(format!("download one of them on another machine, then run `{command}`")))
}

/// The content of the archive that is a pinned source of `library`.
fn read_matching(library: &Library, archives: &[&Path]) -> Result<Vec<u8>, Failure> {
    for archive in archives {
        let bytes = Mirror::Folder("".into()).read(&archive.to_string_lossy(), ARCHIVE_BYTES_MAX);
        let bytes = bytes.map_err(|error| Failure::bad_input(error.to_string()))?;
        if library.sources.iter().any(|source| is_source(source, &bytes)) {
            return Ok(bytes);
        }
    }
    let Library { name, version, sources, .. } = library;
    Err(Failure::bad_input(format!("--from names no archive with the SHA-256 of {name} {version}"))
        .hint(format!("the archive is {} or {}", sources[0].url, sources[1].url)))
}

/// Builds in `staging`, and returns the folder in it that is to become the prefix.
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
    shell.args(["-exc", &format!("{unpack}\n{}", library.recipe)]).current_dir(staging);
    for name in CLEARED.split_whitespace() {
        shell.env_remove(name);
    }
    shell.envs(variables.iter().cloned()).envs([("CFLAGS", FLAGS), ("CXXFLAGS", FLAGS)]);
    shell.env("PREFIX", &prefix).env("DESTDIR", &root).env("AUTOCONF_OPTIONS", autoconf);
    shell.env("MAKEFLAGS", env::var("MAKEFLAGS").unwrap_or_else(|_| format!("-j{cores}")));
    let status = shell.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log).status()?;
    if !status.success() {
        return Err(Failure::failed(format!("the build of {} failed", library.name))
            .hint(format!("it needs make, tar and xz; see {}", log_path.display())));
    }
    let staged = root.join(prefix.strip_prefix("/").unwrap_or(&prefix));
    // Programs are modules, which the host cannot run; scripts such as `gsl-config` stay.
    for entry in fs::read_dir(staged.join("bin")).into_iter().flatten() {
        let path = entry?.path();
        if !path.to_string_lossy().ends_with("-config") {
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
        let failure = read_matching(&LIBRARIES[0], &[archive.path()]).unwrap_err();
        assert!(failure.message().contains("SHA-256 of zlib"), "{failure:?}");
    }

    #[test]
    fn arguments_name_known_libraries() {
        let count = |line: &str| {
            let arguments: Vec<_> = line.split_whitespace().map(OsString::from).collect();
            parse(&arguments).ok().map(|(libraries, archives)| (libraries.len(), archives.len()))
        };
        assert_eq!(count("zlib --from a gmp --from=b"), Some((2, 2)));
        assert_eq!(["", "zlib --from", "boost"].map(count), [None; 3]);
    }
}
