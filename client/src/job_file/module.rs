//! Loads a job's module, and validates it as the workers' sandboxes will.

use std::io::Read as _;
use std::path::Path;
use std::sync::{Arc, OnceLock};
use std::{fs, io};

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::{AppVersion, Draft, profile};
use manyhands_core::job::requirement;
use manyhands_passes::{clock, resumable, stack};
use manyhands_prepare::{
    Kind, MODULE_BYTES_MAX, Prepared, Refusal, Report, count_work_for_clock, prepare,
};

use super::error::{JobFileError, Problem};
use super::policy::size_bytes;
use super::program_cache::CacheEntry;
use super::raw::{self, RawJob};
use super::sandbox_profile;
use super::source::SourceText;

/// The memory limit if the job file has no `memory` key.
const MEMORY_BYTES_DEFAULT: u64 = 256 << 20;

/// The program of a job.
#[derive(Clone, Debug)]
pub struct Module {
    /// The module to upload. In the oldest sandbox profile, it is rewritten to add a per-unit
    /// offset to the clock.
    pub bytes: Bytes,
    /// The report from preparing the module.
    pub report: Report,
}

impl Module {
    /// The empty module of a native job, whose program is its image.
    pub(super) fn none() -> Self {
        let report = Report {
            kind: Kind::Command,
            warms: false,
            profile_min: 0,
            given_bytes: 0,
            functions: 0,
            imports: Vec::new(),
            memory_bytes_min: 0,
            memory_bytes_max: None,
            mutable_globals: 0,
            nan_points: 0,
            loops: 0,
            loops_settled: 0,
            prepared_bytes: 0,
        };
        Self { bytes: Bytes::new(), report }
    }

    /// Whether the program is linked with our BOINC library.
    #[doc(hidden)]
    #[must_use]
    pub fn uses_boinc(&self) -> bool {
        memchr::memmem::find(&self.bytes, sandbox_profile::BOINC_MARKER).is_some()
    }

    /// Whether the program's files may be named like the sandbox's folders.
    #[doc(hidden)]
    #[must_use]
    pub fn allows_folder_names(&self) -> bool {
        memchr::memmem::find(&self.bytes, sandbox_profile::FOLDER_NAMES_MARKER).is_some()
    }
}

/// A validated module.
#[derive(Clone, Debug)]
pub(super) struct Program {
    bytes: Bytes,
    digest: Digest,
    report: Report,
    /// The resumable form, built on first use.
    resumable: Arc<OnceLock<Result<Self, Refusal>>>,
}

impl Program {
    /// Reads and validates a module.
    pub(super) fn load(path: &Path) -> Result<Self, Problem> {
        // Hash the file as a stream, so that a cache hit needs only one copy in memory.
        let file = path.is_file().then(|| open(path).ok()).flatten();
        if let Some((bytes, report)) = file.and_then(|file| CacheEntry::for_module(file)?.get()) {
            return Ok(Self::from_parts(bytes, report));
        }
        let path = path.to_owned();
        match read(&path) {
            Ok(bytes) => {
                Self::new(bytes).map_err(|it| Problem::Module { path, refusal: it.into() })
            }
            Err(error) => Err(Problem::File { key: "module", path, error }),
        }
    }

    fn from_parts(bytes: Vec<u8>, report: Report) -> Self {
        Self { digest: Digest::of(&bytes), bytes: bytes.into(), report, resumable: Arc::default() }
    }

    /// Validates a module, and caches the result.
    fn new(bytes: Vec<u8>) -> Result<Self, Refusal> {
        let entry = CacheEntry::for_module(&bytes[..]);
        let program = Self::validate(bytes)?;
        entry.inspect(|entry| entry.put(&program.bytes, &program.report));
        Ok(program)
    }

    /// Adds a stack overflow guard if the module needs one, and validates it.
    fn validate(bytes: Vec<u8>) -> Result<Self, Refusal> {
        if let Ok(Some(guarded)) = stack::guard(&bytes)
            && let Ok(Prepared { report, .. }) = prepare(&guarded)
        {
            return Ok(Self::from_parts(guarded, report));
        }
        // Validate the unmodified module, so that offsets in an error refer to the user's file.
        let report = prepare(&bytes)?.report;
        Ok(Self::from_parts(bytes, report))
    }

    /// Applies the job file's `clock` key.
    pub(super) fn with_clock(
        self,
        source: &SourceText,
        raw: &RawJob,
    ) -> Result<Self, JobFileError> {
        let Some(key) = raw.clock.as_ref().filter(|it| *it.get_ref() == raw::Clock::Work) else {
            return Ok(self);
        };
        let rewrite = |bytes: &[u8]| match count_work_for_clock(bytes)? {
            Some(counted) => clock::advance_with_work(&counted),
            None => Ok(bytes.to_vec()),
        };
        self.transformed("work clock", rewrite).map_err(|refusal| {
            let path = raw.module.get_ref().into();
            source.error(key.span(), Problem::Module { path, refusal: refusal.into() })
        })
    }

    /// Returns the resumable form of the program, if the job uses checkpoints.
    pub(super) fn resumable_form(
        &self,
        source: &SourceText,
        raw: &RawJob,
    ) -> Result<Option<Self>, JobFileError> {
        let resumable = || self.resumable.get_or_init(|| self.make_resumable()).clone();
        match &raw.checkpoint {
            Some(key) if *key.get_ref() => resumable()
                .map(Some)
                .map_err(|refusal| source.error(key.span(), Problem::NotResumable(refusal.into()))),
            None if self.is_command() && resumable::is_default(&self.bytes) => Ok(resumable().ok()),
            Some(_) | None => Ok(None),
        }
    }

    fn make_resumable(&self) -> Result<Self, Refusal> {
        self.transformed("resumable", |bytes| resumable::transform(bytes, resumable::STEP_WORK))
    }

    /// Applies `transform`, or takes its result from the cache, where it is called `form`.
    fn transformed(
        &self,
        form: &str,
        transform: impl FnOnce(&[u8]) -> Result<Vec<u8>, Refusal>,
    ) -> Result<Self, Refusal> {
        let entry = CacheEntry::for_form(form, &self.bytes);
        if let Some((bytes, report)) = entry.as_ref().and_then(CacheEntry::get) {
            return Ok(Self::from_parts(bytes, report));
        }
        let bytes = transform(&self.bytes)?;
        let report = prepare(&bytes)?.report;
        entry.inspect(|entry| entry.put(&bytes, &report));
        Ok(Self::from_parts(bytes, report))
    }

    pub(super) fn is_command(&self) -> bool {
        self.report.kind == Kind::Command
    }

    /// Whether the module runs in the oldest sandbox profile.
    pub(super) const fn fits_first_profile(&self) -> bool {
        self.report.profile_min <= profile::FIRST
    }

    pub(super) fn bytes(&self) -> Bytes {
        self.bytes.clone()
    }

    /// Checks the job file's `kind` key against the module.
    pub(super) fn check_kind(&self, source: &SourceText, job: &RawJob) -> Result<(), JobFileError> {
        let Some(kind) = &job.kind else { return Ok(()) };
        let declared = match kind.get_ref() {
            raw::Kind::Command => Kind::Command,
            raw::Kind::Step => Kind::Step,
        };
        if declared == self.report.kind {
            return Ok(());
        }
        Err(source.error(kind.span(), Problem::Kind { written: declared, found: self.report.kind }))
    }

    /// Describes the unmodified module for the manifest.
    pub(super) fn app_version(
        &self,
        source: &SourceText,
        raw: &RawJob,
    ) -> Result<AppVersion, JobFileError> {
        Ok(AppVersion {
            module: self.digest,
            module_bytes: self.bytes.len() as u64,
            kind: manifest_kind(self.report.kind),
            memory_bytes_max: memory_limit(source, raw, &self.report)?,
            profile: profile::FIRST,
        })
    }

    /// Whether the job needs features that the oldest sandbox profile lacks.
    pub(super) fn needs_newer_profile(&self, draft: &Draft) -> bool {
        sandbox_profile::needs_newer_profile(draft, &self.bytes, &self.report)
    }

    /// Returns the module to upload. In the oldest sandbox profile, it is rewritten to add a
    /// per-unit offset to the clock, and `app` is updated to match.
    pub(super) fn into_module(self, app: &mut AppVersion) -> Module {
        let Self { bytes, report, .. } = self;
        if !profile::has_working_folder(app.profile)
            && let Ok(Some(rewritten)) = clock::add_random_offset(&bytes)
            && let Ok(Prepared { report, .. }) = prepare(&rewritten)
        {
            (app.module, app.module_bytes) = (Digest::of(&rewritten), rewritten.len() as u64);
            return Module { bytes: rewritten.into(), report };
        }
        Module { bytes, report }
    }
}

/// Limits reading to one byte beyond the maximum size, enough to detect an oversized module.
fn open(path: &Path) -> io::Result<io::Take<fs::File>> {
    Ok(fs::File::open(path)?.take(MODULE_BYTES_MAX as u64 + 1))
}

fn read(path: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    open(path)?.read_to_end(&mut bytes)?;
    Ok(bytes)
}

fn memory_limit(source: &SourceText, raw: &RawJob, report: &Report) -> Result<u64, JobFileError> {
    let needed_bytes = report.memory_bytes_min;
    let default = MEMORY_BYTES_DEFAULT.max(needed_bytes);
    let allowed_bytes = size_bytes(source, "memory", raw.memory.as_ref(), default)?;
    if allowed_bytes >= needed_bytes {
        return Ok(allowed_bytes);
    }
    let span = raw.memory.as_ref().map_or(0..0, toml::Spanned::span);
    Err(source.error(span, Problem::Memory { needed_bytes, allowed_bytes }))
}

fn manifest_kind(kind: Kind) -> requirement::Kind {
    match kind {
        Kind::Command => requirement::Kind::Command,
        Kind::Step => requirement::Kind::Step,
    }
}
