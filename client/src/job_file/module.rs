//! The program: read, checked as every sandbox will check it, and described.

use std::io::Read as _;
use std::path::Path;
use std::sync::{Arc, OnceLock};
use std::{fs, io};

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::{AppVersion, Draft, profile};
use manyhands_core::job::requirement;
use manyhands_prepare::{
    Kind, MODULE_BYTES_MAX, Prepared, Refusal, Report, clock, prepare, resumable, stack,
};

use super::error::{JobFileError, Problem};
use super::known::Known;
use super::need;
use super::policy::size_bytes;
use super::source::SourceText;
use super::written::{self, Written};

/// Memory of a program whose job file does not say how much it needs.
const MEMORY_BYTES_DEFAULT: u64 = 256 << 20;

/// The program of a job.
#[derive(Clone, Debug)]
pub struct Module {
    /// The bytes, as the scientist built them, but that each unit has its own time.
    pub bytes: Bytes,
    /// What preparing it told.
    pub report: Report,
}

/// The module as it was built, checked as every sandbox will check it.
#[derive(Clone, Debug)]
pub(super) struct Program {
    given: Bytes,
    digest: Digest,
    report: Report,
    /// Its resumable form, made when a job first asks for it.
    resumable: Arc<OnceLock<Result<Self, Refusal>>>,
}

impl Program {
    /// Reads and checks the module.
    pub(super) fn load(path: &Path) -> Result<Self, Problem> {
        // A program that is known need not be in memory twice.
        let file = path.is_file().then(|| open(path).ok()).flatten();
        if let Some((given, report)) = file.and_then(|file| Known::of(file)?.get()) {
            return Ok(Self::of(given, report));
        }
        let path = path.to_owned();
        match read(&path) {
            Ok(given) => {
                Self::new(given).map_err(|it| Problem::Module { path, refusal: it.into() })
            }
            Err(error) => Err(Problem::File { key: "module", path, error }),
        }
    }

    fn of(given: Vec<u8>, report: Report) -> Self {
        Self { digest: Digest::of(&given), given: given.into(), report, resumable: Arc::default() }
    }

    /// The module with an end to its stack, if it needs one.
    fn new(given: Vec<u8>) -> Result<Self, Refusal> {
        let known = Known::of(&given[..]);
        let program = Self::prepared(given)?;
        if let Some(known) = known {
            known.put(&program.given, &program.report);
        }
        Ok(program)
    }

    fn prepared(given: Vec<u8>) -> Result<Self, Refusal> {
        if let Ok(Some(guarded)) = stack::guard(&given)
            && let Ok(Prepared { report, .. }) = prepare(&guarded)
        {
            return Ok(Self::of(guarded, report));
        }
        // Refused as it is, so that places in it are those of the file.
        let report = prepare(&given)?.report;
        Ok(Self::of(given, report))
    }

    /// The resumable form of the program, if the job is to run that.
    pub(super) fn checkpointed(
        &self,
        source: &SourceText,
        written: &Written,
    ) -> Result<Option<Self>, JobFileError> {
        let resumable = || self.resumable.get_or_init(|| self.make_resumable()).clone();
        match &written.checkpoint {
            Some(key) if *key.get_ref() => resumable()
                .map(Some)
                .map_err(|refusal| source.error(key.span(), Problem::NotResumable(refusal.into()))),
            None if self.is_command() && resumable::is_default(&self.given) => Ok(resumable().ok()),
            Some(_) | None => Ok(None),
        }
    }

    fn make_resumable(&self) -> Result<Self, Refusal> {
        let known = Known::resumable(&self.given);
        if let Some((bytes, report)) = known.as_ref().and_then(Known::get) {
            return Ok(Self::of(bytes, report));
        }
        let bytes = resumable::transform(&self.given, resumable::STEP_WORK)?;
        let report = prepare(&bytes)?.report;
        known.inspect(|known| known.put(&bytes, &report));
        Ok(Self::of(bytes, report))
    }

    pub(super) fn is_command(&self) -> bool {
        self.report.kind == Kind::Command
    }

    /// Whether the first profile allows the module.
    pub(super) const fn fits_first_profile(&self) -> bool {
        self.report.profile_min <= profile::FIRST
    }

    pub(super) fn bytes(&self) -> Bytes {
        self.given.clone()
    }

    /// Refuses a job file that names another kind than the module has.
    pub(super) fn check_kind(
        &self,
        source: &SourceText,
        file: &Written,
    ) -> Result<(), JobFileError> {
        let Some(kind) = &file.kind else { return Ok(()) };
        let written = match kind.get_ref() {
            written::Kind::Command => Kind::Command,
            written::Kind::Step => Kind::Step,
        };
        if written == self.report.kind {
            return Ok(());
        }
        Err(source.error(kind.span(), Problem::Kind { written, found: self.report.kind }))
    }

    /// The module for the manifest, as it is.
    pub(super) fn describe(
        &self,
        source: &SourceText,
        written: &Written,
    ) -> Result<AppVersion, JobFileError> {
        Ok(AppVersion {
            module: self.digest,
            module_bytes: self.given.len() as u64,
            kind: domain(self.report.kind),
            memory_bytes_max: memory(source, written, &self.report)?,
            profile: profile::FIRST,
        })
    }

    /// What makes the job need more than the first profile.
    pub(super) fn need(&self, draft: &Draft) -> Option<&'static str> {
        need::need(draft, &self.given, &self.report)
    }

    /// What becomes of the module in a job of this profile: in the first one, it brings a clock of its own for each unit.
    pub(super) fn register(self, app: &mut AppVersion) -> Module {
        let Self { given, report, .. } = self;
        if !profile::has_working_folder(app.profile)
            && let Ok(Some(bytes)) = clock::scatter(&given)
            && let Ok(Prepared { report, .. }) = prepare(&bytes)
        {
            (app.module, app.module_bytes) = (Digest::of(&bytes), bytes.len() as u64);
            return Module { bytes: bytes.into(), report };
        }
        Module { bytes: given, report }
    }
}

/// The file's bytes, no more than tell that there are too many.
fn open(path: &Path) -> io::Result<io::Take<fs::File>> {
    Ok(fs::File::open(path)?.take(MODULE_BYTES_MAX as u64 + 1))
}

fn read(path: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    open(path)?.read_to_end(&mut bytes)?;
    Ok(bytes)
}

fn memory(source: &SourceText, written: &Written, report: &Report) -> Result<u64, JobFileError> {
    let needed_bytes = report.memory_bytes_min;
    let default = MEMORY_BYTES_DEFAULT.max(needed_bytes);
    let allowed_bytes = size_bytes(source, "memory", written.memory.as_ref(), default)?;
    if allowed_bytes >= needed_bytes {
        return Ok(allowed_bytes);
    }
    let span = written.memory.as_ref().map_or(0..0, toml::Spanned::span);
    Err(source.error(span, Problem::Memory { needed_bytes, allowed_bytes }))
}

fn domain(kind: Kind) -> requirement::Kind {
    match kind {
        Kind::Command => requirement::Kind::Command,
        Kind::Step => requirement::Kind::Step,
    }
}
