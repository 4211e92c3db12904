//! Emulates a build's own shared libraries by linking them statically.
//!
//! `-shared` does not link: it bundles its objects with the names of the libraries that they need.
//! A program that uses the library gets all of them, so their constructors run as on Linux.

mod bundle;

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::{self, Path, PathBuf};

pub use self::bundle::{Entry, parse};
use self::bundle::{Input, MAGIC};
use crate::options::arguments::{Language, output, texts};
use crate::options::gcc_options::{FOR_LINKER, host_library, joined, matches_any};
use crate::options::invocation::{Invocation, Product, WITH_VALUE};

const OBJECTS: [&[u8]; 3] = [b"\0asm", b"BC\xc0\xde", b"\x7fELF"];
const ARCHIVE: &[u8] = b"!<arch>";
/// Such an archive has only the paths of its members, so it cannot be copied.
const THIN_ARCHIVE: &[u8] = b"!<thin>";

const WHOLE: &str = "--whole-archive";
const NOT_WHOLE: &str = "--no-whole-archive";

/// The link of a shared library.
#[derive(Debug)]
pub struct Link {
    /// The library's path.
    pub output: PathBuf,
    /// The compiler's arguments for each source file among the inputs.
    pub compilations: Vec<Vec<OsString>>,
    entries: Vec<Entry<PathBuf>>,
}

/// Whether `args` link a shared library.
#[must_use]
pub fn is_link(args: &[OsString]) -> bool {
    Invocation::parse(&texts(args)).product == Product::Shared
}

impl Link {
    /// Parses the arguments of such a link. Its compilations write to `scratch`.
    ///
    /// # Errors
    /// If the working folder is unknown.
    pub fn parse(language: Language, args: &[OsString], scratch: &Path) -> io::Result<Self> {
        let (mut options, mut sources, mut entries) = (Vec::new(), Vec::new(), Vec::new());
        let (mut rest, mut is_whole) = (joined(args).into_iter(), false);
        while let Some(argument) = rest.next() {
            let (text, path) = (&*argument.to_string_lossy(), Path::new(&argument));
            let start = first_bytes(path);
            let starts_with = |prefixes: &[&[u8]]| prefixes.iter().any(|it| start.starts_with(it));
            let mut add = |input, is_whole| entries.push(Entry { input, is_whole });
            if let Some(list) = text.strip_prefix(FOR_LINKER) {
                let last = list.rsplit(',').find(|it| [WHOLE, NOT_WHOLE].contains(it));
                is_whole = last.map_or(is_whole, |it| it == WHOLE);
            } else if WITH_VALUE.contains(&text) {
                options.extend([argument.clone()].into_iter().chain(rest.next()));
            } else if let Some(folder) = text.strip_prefix("-L") {
                add(Input::Argument(format!("-L{}", path::absolute(folder)?.display())), false);
            } else if text.starts_with("-l") || host_library(text).is_some() {
                add(Input::Argument(text.to_owned()), is_whole);
            } else if text.starts_with('-') && text != "-" {
                options.extend((!matches_any("-shared --shared", text)).then(|| argument.clone()));
            } else if starts_with(&[MAGIC.as_bytes(), THIN_ARCHIVE]) {
                add(Input::Argument(path::absolute(path)?.display().to_string()), is_whole);
            } else if starts_with(&[ARCHIVE]) {
                add(Input::File(path.into()), is_whole);
            } else if starts_with(&OBJECTS) {
                add(Input::File(path.into()), true);
            } else {
                let object = scratch.join(format!("{}.o", sources.len()));
                add(Input::File(object.clone()), true);
                sources.push(vec![argument.clone(), "-c".into(), "-o".into(), object.into()]);
            }
        }
        if language == Language::Cxx {
            entries.push(Entry { input: Input::Argument("-lstdc++".into()), is_whole: false });
        }
        options.push("-Qunused-arguments".into());
        let compilations = sources.iter().map(|it| [&options[..], it].concat()).collect();
        Ok(Self { output: output(args).unwrap_or_else(|| "a.out".into()), compilations, entries })
    }

    /// The library's contents, once the compilations have run.
    ///
    /// # Errors
    /// If an input cannot be read.
    pub fn bundle(&self) -> io::Result<Vec<u8>> {
        bundle::write(&self.entries)
    }
}

/// Enough of a file to tell its kind. Empty unless `path` is a readable, regular file.
fn first_bytes(path: &Path) -> Vec<u8> {
    let mut start = Vec::new();
    // Opening a pipe would consume it.
    if path.is_file() {
        drop(File::open(path).and_then(|it| it.take(MAGIC.len() as u64).read_to_end(&mut start)));
    }
    start
}

/// Replaces the libraries in the arguments of a program's link with their dependencies and their
/// objects, which are written to `scratch`.
///
/// # Errors
/// If a library is truncated, or its objects cannot be written.
pub fn resolve(args: &[OsString], scratch: &Path) -> io::Result<Vec<OsString>> {
    let joined = joined(args);
    let mut resolver = Resolver { scratch: scratch.into(), ..Resolver::default() };
    resolver.folders.extend(joined.iter().filter_map(|it| folder(it.to_str()?)));
    let mut own = Vec::new();
    // Linux runs the constructors of the last library first.
    for (index, argument) in joined.iter().enumerate().rev() {
        let is_output = joined[..index].last().is_some_and(|it| it == "-o" || it == "--output");
        match argument.to_str().filter(|_| !is_output).and_then(|it| resolver.find(it)) {
            Some(library) => resolver.load(&library)?,
            None => own.push(argument.clone()),
        }
    }
    if own.len() == joined.len() {
        return Ok(args.to_vec());
    }
    own.reverse();
    let [start, end] = [WHOLE, NOT_WHOLE].map(|it| vec![format!("{FOR_LINKER}{it}").into()]);
    Ok([start, resolver.whole, end, own, resolver.searched].concat())
}

fn folder(argument: &str) -> Option<PathBuf> {
    argument.strip_prefix("-L").map(PathBuf::from)
}

#[derive(Default)]
struct Resolver {
    scratch: PathBuf,
    folders: Vec<PathBuf>,
    /// The digests of the libraries and the objects that are loaded.
    seen: BTreeSet<[u8; 32]>,
    /// The inputs that are linked completely, in the order of their constructors.
    whole: Vec<OsString>,
    /// The other libraries, and their folders.
    searched: Vec<OsString>,
}

impl Resolver {
    /// The library that `argument` names, unless the linker would find an archive first.
    fn find(&self, argument: &str) -> Option<PathBuf> {
        let is_library = |path: &PathBuf| first_bytes(path) == MAGIC.as_bytes();
        let Some(name) = argument.strip_prefix("-l") else {
            return Some(argument.into()).filter(is_library);
        };
        let names = match name.strip_prefix(':') {
            Some(file) => vec![file.to_owned()],
            None => vec![format!("lib{name}.so"), format!("lib{name}.a")],
        };
        let paths = self.folders.iter().flat_map(|folder| names.iter().map(|it| folder.join(it)));
        let is_archive = |path: &Path| path.extension() == Some("a".as_ref()) && path.is_file();
        paths.take_while(|it| !is_archive(it)).find(is_library)
    }

    /// Adds the library at `path`, after the libraries that it needs.
    fn load(&mut self, path: &Path) -> io::Result<()> {
        let library = fs::read(path)?;
        if !self.seen.insert(blake3::hash(&library).into()) {
            return Ok(());
        }
        let truncated = || io::Error::other(format!("{} is truncated", path.display()));
        let (mut whole, mut needed) = (Vec::new(), Vec::new());
        for Entry { input, is_whole } in parse(&library).ok_or_else(truncated)? {
            match input {
                Input::Argument(argument) => {
                    self.folders.extend(folder(&argument));
                    needed.push((argument, is_whole));
                }
                Input::File(bytes) => {
                    let digest = blake3::hash(bytes);
                    if is_whole && !self.seen.insert(digest.into()) {
                        continue;
                    }
                    let name = path.file_name().unwrap_or_default().display();
                    let copy = self.scratch.join(format!("{name}-{}.o", &digest.to_hex()[..16]));
                    fs::write(&copy, bytes)?;
                    if is_whole { &mut whole } else { &mut self.searched }.push(copy.into());
                }
            }
        }
        let position = self.searched.len();
        for (argument, is_whole) in needed.into_iter().rev() {
            match self.find(&argument) {
                Some(library) => self.load(&library)?,
                None if is_whole => whole.push(argument.into()),
                None => self.searched.insert(position, argument.into()),
            }
        }
        self.whole.append(&mut whole);
        Ok(())
    }
}
