//! Job files: a job as a scientist writes it, in TOML.
//!
//! ```toml
//! name = "mersenne"
//! module = "mersenne.wasm"
//! args = ["{p}"]
//! outputs = ["result.txt"]
//! memory = "64 MiB"
//!
//! [quorum]
//! size = 2
//!
//! [[axis]]
//! name = "p"
//! values = [3, 5, 7, 11]
//! ```
//!
//! Instead of `[quorum]`, `confidence = "1e-3 against 20 % colluding"` asks for an error and leaves
//! it to the grid how it is kept.
//!
//! Reading goes in two steps: [`written`] is the file as it was written, and the rest turns that
//! into what is meant, a [`Manifest`] and the blobs that it names. Every error says the line and
//! the key. Two readings of the same files give the same bytes: globs are sorted, and neither
//! folders nor times go into a manifest.

mod axes;
mod blame;
mod cache;
mod confidence;
mod error;
mod files;
mod inputs;
mod known;
mod module;
mod need;
mod policy;
mod reach;
mod source;
mod table;
mod written;

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::text::{decode, explained};
use manyhands_core::job::manifest::{Draft, Manifest, profile};
use manyhands_core::job::private::JobSecret;
use manyhands_proto::convert::encode_manifest;
use toml::Spanned;

pub use self::cache::FileCache;
pub use self::confidence::ConfidenceTextError;
pub use self::error::{JobFileError, Location, Problem};
use self::files::Files;
pub use self::module::Module;
use self::reach::Reach;
use self::source::SourceText;
pub use self::table::TableError;
use self::written::Written;
use crate::upload::{Content, LocalBlob};

#[doc(hidden)]
pub type Place = Location;

/// Largest job file.
const JOB_FILE_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// A job that is ready to be submitted.
#[derive(Clone, Debug)]
pub struct JobFile {
    /// What the job is.
    pub manifest: Manifest,
    /// The manifest's one encoding.
    pub encoded: Bytes,
    /// The digest of `encoded`: the job's name.
    pub digest: Digest,
    /// The program.
    pub module: Module,
    /// Every blob of the job, each once: module, inputs, and the manifest itself.
    pub blobs: Vec<LocalBlob>,
    /// What the keys of its inputs follow from, if they are private.
    pub secret: Option<JobSecret>,
    /// What is probably not meant as it is written, for whoever wrote it: a line each.
    pub doubts: Vec<String>,
}

impl JobFile {
    /// Reads a job file and hashes every file that it names. Nothing is sent. If its inputs are private, they will be
    /// encrypted under `secret`.
    ///
    /// # Errors
    /// The first thing that is wrong, with line, key and limit.
    pub fn read(path: &Path, secret: JobSecret) -> Result<Self, JobFileError> {
        Self::read_cached(path, secret, &FileCache::new(None))
    }

    /// As [`JobFile::read`], but does not read files again that `cache` remembers.
    ///
    /// # Errors
    /// As [`JobFile::read`].
    pub fn read_cached(
        path: &Path,
        secret: JobSecret,
        cache: &FileCache,
    ) -> Result<Self, JobFileError> {
        Self::read_within(path, secret, Reach::Anywhere, cache)
    }

    /// The same for one that somebody else sent with its files: it names nothing outside its folder. A program from elsewhere is
    /// looked for beside it.
    ///
    /// # Errors
    /// As [`JobFile::read`].
    pub fn read_uploaded(path: &Path, secret: JobSecret) -> Result<Self, JobFileError> {
        Self::read_within(path, secret, Reach::OwnFolder, &FileCache::new(None))
    }

    fn read_within(
        path: &Path,
        secret: JobSecret,
        reach: Reach,
        cache: &FileCache,
    ) -> Result<Self, JobFileError> {
        let text = read_text(path).map_err(|problem| JobFileError::whole(path, problem))?;
        let source = SourceText::new(path, text);
        let mut written = parse(&source)?;
        let module = written.module.get_mut();
        if !reach.has(module) {
            module.drain(..module.rfind(['/', '\\']).map_or(0, |at| at + 1));
        }
        describe(&source, &written, written.private.then_some(secret), reach, cache)
    }
}

fn read_text(path: &Path) -> Result<String, Problem> {
    let mut bytes = Vec::new();
    let file = File::open(path).map_err(Problem::Read)?;
    file.take(JOB_FILE_BYTES_MAX + 1).read_to_end(&mut bytes).map_err(Problem::Read)?;
    if bytes.len() as u64 > JOB_FILE_BYTES_MAX {
        return Err(Problem::TooLarge { max: JOB_FILE_BYTES_MAX });
    }
    if bytes.starts_with(WASM_MAGIC) {
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        return Err(Problem::Program { name });
    }
    Ok(decode(bytes)?)
}

/// How every WebAssembly program begins.
const WASM_MAGIC: &[u8] = b"\0asm";

fn parse(source: &SourceText) -> Result<Written, JobFileError> {
    toml::from_str(source.text()).map_err(|error| {
        let at = error.span().map_or(0, |span| span.start);
        let problem = Problem::Toml(explained(error.message(), source.text(), at));
        match error.span() {
            Some(span) => source.error(span, problem),
            None => source.whole(problem),
        }
    })
}

/// What is written, as it is meant.
fn describe(
    source: &SourceText,
    written: &Written,
    secret: Option<JobSecret>,
    reach: Reach,
    cache: &FileCache,
) -> Result<JobFile, JobFileError> {
    let mut files = Files::new(source, secret, reach, cache);
    let stdin = written.stdin.as_ref();
    let mut doubts = Vec::new();
    let program = files.program(&written.module)?;
    program.check_kind(source, written)?;
    let mut draft = Draft {
        name: written.name.get_ref().clone(),
        description: written
            .description
            .as_ref()
            .map_or_else(String::new, |it| it.get_ref().clone()),
        app: program.describe(source, written)?,
        args: written.args.iter().map(|arg| arg.get_ref().clone()).collect(),
        env: env(source, &written.env)?,
        inputs: inputs::inputs(source, &mut files, &written.input)?,
        stdin: stdin.map(|stdin| inputs::stdin(source, &mut files, stdin)).transpose()?,
        outputs: inputs::outputs(&written.outputs),
        axes: axes::axes(source, &mut files, &written.axis, &mut doubts)?,
        policy: policy::policy(source, written)?,
        secret: secret.map(|secret| secret.commitment()),
    };
    axes::respell(&mut draft.axes, draft.args.iter().chain(draft.env.values()).map(String::as_str));
    let need = program.need(&draft);
    let told = written.profile.as_ref().map(|profile| *profile.get_ref());
    let lowest = if need.is_some() { profile::FURNISHED } else { profile::FIRST };
    let lowest = if written.seed.is_some() { profile::SEEDED } else { lowest };
    draft.app.profile = told.unwrap_or(lowest);
    let module = program.register(&mut draft.app);
    let content = Content::Memory(module.bytes.clone());
    files.add(LocalBlob { digest: draft.app.module, size_bytes: draft.app.module_bytes, content });
    let manifest = Manifest::new(draft).and_then(|manifest| manifest.with_seed(written.seed));
    let manifest = manifest.map_err(|error| match blame::span(written, &error) {
        Some(span) => source.error(span, error.into()),
        None => source.whole(error.into()),
    })?;
    let (encoded, digest) =
        encode_manifest(&manifest).map_err(|error| source.whole(error.into()))?;
    let content = Content::Memory(encoded.clone());
    files.add(LocalBlob { digest, size_bytes: encoded.len() as u64, content });
    let blobs = files.into_blobs();
    Ok(JobFile { manifest, encoded, digest, module, blobs, secret, doubts })
}

/// The environment, with values as texts.
fn env(
    source: &SourceText,
    written: &BTreeMap<String, Spanned<toml::Value>>,
) -> Result<BTreeMap<String, String>, JobFileError> {
    let variable =
        |(name, value): (&String, _)| Ok((name.clone(), axes::text(source, "env", value)?));
    written.iter().map(variable).collect()
}
