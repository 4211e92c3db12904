//! Emulates a build's own shared libraries by linking them statically.
//!
//! `-shared` writes a header with the libraries that it was given, then one relocatable object. So
//! a program that uses the library gets all of its constructors and its dependencies, as on Linux.

use std::collections::{BTreeSet, VecDeque};
use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::{self, Path, PathBuf};

use super::arguments::{Language, output, texts};
use super::gcc_options::{joined, matches_any};
use super::invocation::{Invocation, Product};

/// The header's first line. One line for each dependency follows, then an empty one.
const MAGIC: &str = "!<manyhands shared library>\n";

/// The link of a shared library.
#[derive(Debug)]
pub struct Link {
    /// The library's path.
    pub output: PathBuf,
    /// The arguments that link its object, except for `-o`.
    pub arguments: Vec<OsString>,
    /// The text that precedes that object.
    pub header: String,
}

impl Link {
    /// Returns `None` unless `args` link a shared library.
    ///
    /// # Errors
    /// If the working folder is unknown.
    pub fn parse(language: Language, args: &[OsString]) -> io::Result<Option<Self>> {
        if Invocation::parse(&texts(args)).product != Product::Shared {
            return Ok(None);
        }
        let output = output(args).unwrap_or_else(|| "a.out".into());
        let (mut arguments, mut needed) = (Vec::new(), Vec::new());
        for argument in joined(args) {
            let text = argument.to_str().unwrap_or_default();
            if let Some(folder) = text.strip_prefix("-L").filter(|it| !it.is_empty()) {
                needed.push(format!("-L{}", path::absolute(folder)?.display()));
            } else if text.starts_with("-l") {
                needed.push(text.to_owned());
            } else if Path::new(text) != output && is_library(Path::new(text)) {
                needed.push(path::absolute(text)?.display().to_string());
            } else if !matches_any("-shared --shared -s", text) {
                arguments.push(argument);
            }
        }
        needed.extend((language == Language::Cxx).then(|| "-lstdc++".to_owned()));
        arguments.extend(["-r", "-Wl,--no-gc-sections"].map(OsString::from));
        let lines = needed.iter().filter(|it| !it.contains('\n')).flat_map(|it| [it, "\n"]);
        let header = [MAGIC].into_iter().chain(lines).chain(["\n"]).collect();
        Ok(Some(Self { output, arguments, header }))
    }
}

fn is_library(path: &Path) -> bool {
    let mut start = [0; MAGIC.len()];
    // Opening a pipe would consume it.
    path.is_file()
        && File::open(path).and_then(|mut it| it.read_exact(&mut start)).is_ok()
        && start == MAGIC.as_bytes()
}

/// The library that `argument` names, unless the linker would find an archive first.
fn find(argument: &str, folders: &[PathBuf]) -> Option<PathBuf> {
    let Some(name) = argument.strip_prefix("-l") else {
        return Some(PathBuf::from(argument)).filter(|it| is_library(it));
    };
    let names = match name.strip_prefix(':') {
        Some(file) => vec![file.to_owned()],
        None => vec![format!("lib{name}.so"), format!("lib{name}.a")],
    };
    let paths = folders.iter().flat_map(|folder| names.iter().map(|it| folder.join(it)));
    let is_archive = |path: &Path| path.extension().is_some_and(|it| it == "a") && path.is_file();
    paths.take_while(|it| !is_archive(it)).find(|it| is_library(it))
}

/// Splits a library into its dependencies and its object.
#[must_use]
pub fn parse(library: &[u8]) -> Option<(Vec<OsString>, &[u8])> {
    let end = memchr::memmem::find(library, b"\n\n")?;
    let lines = str::from_utf8(&library[..end]).ok()?.lines().skip(1);
    Some((lines.map(OsString::from).collect(), &library[end + 2..]))
}

/// Replaces the libraries in the arguments of a program's link with their dependencies and their
/// objects, which are written to `scratch`.
///
/// # Errors
/// If a library is truncated, or its object cannot be written.
pub fn resolve(args: &[OsString], scratch: &Path) -> io::Result<Vec<OsString>> {
    let folders_in = |args: &[OsString]| -> Vec<PathBuf> {
        args.iter().filter_map(|it| Some(it.to_str()?.strip_prefix("-L")?.into())).collect()
    };
    let mut pending = VecDeque::from(joined(args));
    let mut folders = folders_in(pending.make_contiguous());
    let (mut resolved, mut seen) = (Vec::new(), BTreeSet::new());
    while let Some(argument) = pending.pop_front() {
        let is_output = resolved.last().is_some_and(|it| it == "-o");
        let Some(path) = argument.to_str().filter(|_| !is_output).and_then(|it| find(it, &folders))
        else {
            resolved.push(argument);
            continue;
        };
        let library = fs::read(&path)?;
        if !seen.insert(*blake3::hash(&library).as_bytes()) {
            continue;
        }
        let truncated = || io::Error::other(format!("{} is truncated", path.display()));
        let (needed, object) = parse(&library).ok_or_else(truncated)?;
        let name = path.file_name().unwrap_or_default().display();
        let copy = scratch.join(format!("{}-{name}.o", seen.len()));
        fs::write(&copy, object)?;
        // Like `--as-needed`, this links the object only if the program uses it.
        resolved.extend(["-Wl,--start-lib".into(), copy.into(), "-Wl,--end-lib".into()]);
        folders.extend(folders_in(&needed));
        pending.extend(needed);
    }
    Ok(if seen.is_empty() { args.to_vec() } else { resolved })
}
