//! Finds and hashes the files that a job file references, and collects them for upload.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, Read as _};
use std::ops::Range;
use std::path::{Path, PathBuf};

use manyhands_core::base::digest::Digest;
use manyhands_core::internal::natural_cmp;
use manyhands_core::job::manifest::Artefact;
use manyhands_core::job::private::{JobSecret, Salt};
use manyhands_proto::private::Cipher;
use toml::Spanned;

use super::cache::FileCache;
use super::edition::Edition;
use super::error::{JobFileError, Problem};
use super::module::Program;
use super::path_scope::PathScope;
use super::raw::Patterns;
use super::source::SourceText;
use crate::upload::{Content, LocalBlob};

/// Buffer size for hashing a file.
const READ_BYTES: usize = 256 * 1024;

/// The blobs that a job references, by digest.
#[derive(Debug)]
pub(super) struct Files<'a> {
    source: &'a SourceText,
    /// Set if the job's inputs are private.
    secret: Option<JobSecret>,
    scope: PathScope,
    cache: &'a FileCache,
    edition: Edition,
    blobs: BTreeMap<Digest, LocalBlob>,
}

/// The key and the position of a path in the job file.
#[derive(Clone, Debug)]
pub(super) struct Origin {
    pub(super) key: &'static str,
    pub(super) span: Range<usize>,
}

impl<'a> Files<'a> {
    pub(super) fn new(
        source: &'a SourceText,
        secret: Option<JobSecret>,
        scope: PathScope,
        cache: &'a FileCache,
        edition: Edition,
    ) -> Self {
        Self { source, secret, scope, cache, edition, blobs: BTreeMap::new() }
    }

    /// Returns the distinct blobs.
    pub(super) fn into_blobs(self) -> Vec<LocalBlob> {
        self.blobs.into_values().collect()
    }

    /// Loads and validates the module at `path`.
    pub(super) fn program(&self, path: &Spanned<String>) -> Result<Program, JobFileError> {
        let full_path = self.resolve(path)?;
        let program = self.cache.programs.get(&full_path, || Program::load(&full_path));
        program.map_err(|problem| self.source.error(path.span(), problem))
    }

    /// Resolves a path relative to the job file's folder.
    pub(super) fn resolve(&self, path: &Spanned<String>) -> Result<PathBuf, JobFileError> {
        self.check_scope(path.get_ref(), path.span())?;
        Ok(self.source.folder().join(path.get_ref()))
    }

    /// Whether the job file may refer to `path`, and something exists there.
    pub(super) fn exists(&self, path: &str) -> bool {
        self.scope.allows(path) && self.source.folder().join(path).exists()
    }

    fn check_scope(&self, path: &str, span: Range<usize>) -> Result<(), JobFileError> {
        let outside = || self.source.error(span, Problem::Outside(path.to_owned()));
        self.scope.allows(path).then_some(()).ok_or_else(outside)
    }

    /// Adds a blob to upload with the job.
    pub(super) fn add(&mut self, blob: LocalBlob) {
        self.blobs.insert(blob.digest, blob);
    }

    /// Hashes and adds a single file.
    pub(super) fn file(
        &mut self,
        key: &'static str,
        path: &Spanned<String>,
    ) -> Result<Artefact, JobFileError> {
        let origin = Origin { key, span: path.span() };
        self.artefact(&origin, &self.resolve(path)?)
    }

    /// Hashes and adds the files that match, without duplicates. They are ordered by pattern, then
    /// by path. More than `max` matches are an error.
    pub(super) fn matching(
        &mut self,
        key: &'static str,
        patterns: &Spanned<Patterns>,
        max: usize,
    ) -> Result<Vec<Artefact>, JobFileError> {
        let origin = Origin { key, span: patterns.span() };
        let mut paths: Vec<PathBuf> = Vec::new();
        for pattern in patterns.get_ref().all() {
            paths.extend(self.glob(&origin, pattern)?);
        }
        let mut seen = BTreeSet::new();
        paths.retain(|path| seen.insert(path.clone()));
        if paths.len() > max {
            let problem = Problem::TooManyFiles { key, count: paths.len(), max };
            return Err(self.source.error(origin.span, problem));
        }
        let artefacts = paths.iter().map(|path| self.artefact(&origin, path));
        let mut artefacts = artefacts.collect::<Result<Vec<_>, _>>()?;
        disambiguate_names(&mut artefacts, &paths);
        Ok(artefacts)
    }

    /// Returns the sorted files that match a pattern. Folders are skipped.
    fn glob(&self, origin: &Origin, pattern: &str) -> Result<Vec<PathBuf>, JobFileError> {
        let key = origin.key;
        let fail = |problem| self.source.error(origin.span.clone(), problem);
        self.check_scope(pattern, origin.span.clone())?;
        let base = self.source.folder();
        // Escape the folder's path, which may contain glob characters.
        let full = Path::new(&glob::Pattern::escape(&base.to_string_lossy())).join(pattern);
        let pattern_error = |error: glob::PatternError| {
            fail(Problem::Pattern { key, pattern: pattern.to_owned(), error: error.msg })
        };
        let mut paths = Vec::new();
        let options = glob::MatchOptions { case_sensitive: !cfg!(windows), ..Default::default() };
        for path in glob::glob_with(&full.to_string_lossy(), options).map_err(pattern_error)? {
            match path {
                Ok(path)
                    if path.is_dir()
                        || is_ignored(pattern, path.strip_prefix(base).unwrap_or(&path)) => {}
                Ok(path) => paths.push(path),
                Err(error) => {
                    let path = error.path().to_owned();
                    return Err(fail(Problem::File { key, path, error: error.into() }));
                }
            }
        }
        if let Some(path) = find_non_utf8_match(&full) {
            return Err(fail(Problem::FileName { key, path }));
        }
        if paths.is_empty() {
            let (pattern, base) = (pattern.to_owned(), base.to_owned());
            return Err(fail(Problem::NoMatch { key, pattern, base }));
        }
        match self.edition {
            Edition::First => paths.sort(),
            Edition::Second => paths.sort_by(|a, b| natural_path_cmp(a, b)),
        }
        Ok(paths)
    }

    /// Hashes and adds a file. The manifest stores only the file name, so that moving the folder
    /// does not change the job.
    fn artefact(&mut self, origin: &Origin, path: &Path) -> Result<Artefact, JobFileError> {
        let key = origin.key;
        let fail = |problem| self.source.error(origin.span.clone(), problem);
        let Some(name) = path.file_name().and_then(|name| name.to_str()) else {
            return Err(fail(Problem::FileName { key, path: path.to_owned() }));
        };
        let (blob, salt) = match self.to_blob(path) {
            Ok(Some(blob)) => blob,
            Ok(None) => return Err(fail(Problem::NotFile { key, path: path.to_owned() })),
            Err(error) => return Err(fail(Problem::File { key, path: path.to_owned(), error })),
        };
        let LocalBlob { digest, size_bytes: bytes, .. } = blob;
        self.blobs.insert(digest, blob);
        Ok(Artefact { name: name.to_owned(), digest, bytes, salt })
    }

    /// Describes a file as a blob, encrypted if the job is private. `None` for a non-file.
    fn to_blob(&self, path: &Path) -> io::Result<Option<(LocalBlob, Option<Salt>)>> {
        let hashed = self.cache.digests.get(path, || hash(path, None))?;
        let Some((digest, size_bytes)) = hashed else { return Ok(None) };
        let Some(secret) = self.secret else {
            let content = Content::File(path.to_owned(), None);
            return Ok(Some((LocalBlob { digest, size_bytes, content }, None)));
        };
        let salt = secret.salt(&digest);
        let key = secret.key(&salt);
        let content = Content::File(path.to_owned(), Some(key));
        let Some((digest, size_bytes)) = hash(path, Some(Cipher::new(&key)))? else {
            return Ok(None);
        };
        Ok(Some((LocalBlob { digest, size_bytes, content }, Some(salt))))
    }
}

/// Compares component by component, so that the system's separator does not matter.
fn natural_path_cmp(a: &Path, b: &Path) -> Ordering {
    let first = a.iter().zip(b).find(|(a, b)| a != b);
    first.map_or_else(|| a.cmp(b), |(a, b)| natural_cmp(&a.to_string_lossy(), &b.to_string_lossy()))
}

/// Whether a match is a hidden file, or junk from an editor or the operating system. A pattern that
/// specifies such a file explicitly still matches it.
fn is_ignored(pattern: &str, path: &Path) -> bool {
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    let is_junk = matches!(name, "Thumbs.db" | "desktop.ini" | "Icon\r")
        || name.starts_with("~$")
        || name.ends_with('~');
    let is_hidden = |part: &str| part.starts_with('.') && !matches!(part, "." | "..");
    let mut parts = path.iter().filter_map(|part| part.to_str());
    is_junk && !pattern.ends_with(name)
        || parts.any(is_hidden) && !pattern.split('/').any(is_hidden)
}

/// Finds a file that `glob` silently skips because its name is not UTF-8.
fn find_non_utf8_match(pattern: &Path) -> Option<PathBuf> {
    let last = pattern.file_name()?.to_str()?;
    let names = glob::Pattern::new(last).ok().filter(|_| last.contains(['*', '?', '[']))?;
    let folders = glob::glob(pattern.parent()?.to_str()?).ok()?;
    let entries = folders.filter_map(|folder| std::fs::read_dir(folder.ok()?).ok()).flatten();
    let non_utf8 = entries.filter_map(|entry| Some(entry.ok()?.path())).find(|path| {
        let name = path.file_name().unwrap_or_default();
        name.to_str().is_none() && names.matches(&name.to_string_lossy())
    });
    non_utf8.filter(|path| path.is_file())
}

/// If two files have the same name, uses paths relative to the common ancestor as names.
fn disambiguate_names(artefacts: &mut [Artefact], paths: &[PathBuf]) {
    let names: BTreeSet<&str> = artefacts.iter().map(|artefact| artefact.name.as_str()).collect();
    let (Some(first), true) = (paths.first(), names.len() < artefacts.len()) else { return };
    let mut folders = first.ancestors().skip(1);
    let common = folders.find(|folder| paths.iter().all(|path| path.starts_with(folder)));
    for (artefact, path) in artefacts.iter_mut().zip(paths) {
        let relative = common.and_then(|common| path.strip_prefix(common).ok()).unwrap_or(path);
        let parts: Option<Vec<&str>> = relative.iter().map(|part| part.to_str()).collect();
        if let Some(parts) = parts {
            artefact.name = parts.join("/");
        }
    }
}

impl Patterns {
    fn all(&self) -> &[String] {
        match self {
            Self::One(pattern) => std::slice::from_ref(pattern),
            Self::Many(patterns) => patterns,
        }
    }
}

/// Returns the digest and size of a file or its ciphertext, or `None` if it is not a regular file.
fn hash(path: &Path, mut cipher: Option<Cipher>) -> io::Result<Option<(Digest, u64)>> {
    // Check before opening, because opening a named pipe blocks.
    if !path.metadata()?.is_file() {
        return Ok(None);
    }
    let mut file = File::open(path)?;
    let mut hasher = blake3::Hasher::new();
    let mut buffer = vec![0; READ_BYTES];
    let mut size = 0;
    loop {
        match file.read(&mut buffer) {
            Ok(0) => return Ok(Some((Digest(hasher.finalize().into()), size))),
            Ok(read) => {
                if let Some(cipher) = &mut cipher {
                    cipher.apply(&mut buffer[..read]);
                }
                hasher.update(&buffer[..read]);
                size += read as u64;
            }
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
}
