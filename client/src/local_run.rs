//! Runs a unit of a job on this machine, exactly as a worker would.

use std::collections::BTreeMap;
use std::io;
use std::num::NonZero;
use std::path::{Path, PathBuf};
use std::thread::available_parallelism;

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::Artefact;
use manyhands_os::advice;
use manyhands_prepare::{Prepared, Refusal, prepare};
use manyhands_worker::guest;
use manyhands_worker::sandbox::checkpoint::Checkpointed;
use manyhands_worker::sandbox::{
    CheckReport, Diagnostics, HostError, Input, Program, RunReport, Sandbox, SandboxError, Unit,
    check_with_diagnostics, check_with_interruption, run_with_diagnostics,
};
use thiserror::Error;

use crate::job_file::JobFile;
use crate::upload::{Content, LocalBlob};

/// The outcome of running a unit twice.
#[derive(Debug)]
pub struct RepeatedRun {
    /// Digest of the prepared module.
    pub prepared: [u8; 32],
    /// The first run, and whether the second one agreed.
    pub report: CheckReport,
}

/// The former names of the items in this module.
pub use self::{LocalRunError as RehearsalError, RepeatedRun as Rehearsal, run_unit as rehearse};

/// An error that prevents a local run.
#[derive(Debug, Error)]
pub enum LocalRunError {
    /// The unit index is out of range.
    #[error("unit {unit} does not exist: units count from 0, and the job has {total}")]
    NoSuchUnit {
        /// The requested index.
        unit: u32,
        /// The number of units in the job.
        total: u32,
    },
    /// This machine cannot run guests.
    #[error(transparent)]
    Sandbox(#[from] SandboxError),
    /// The module cannot be loaded.
    #[error(transparent)]
    Host(#[from] HostError),
    /// The module fails validation.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// An input cannot be read.
    #[error("{}: {}", path.display(), advice::file(error))]
    Read {
        /// The file.
        path: PathBuf,
        /// The underlying error.
        error: io::Error,
    },
}

/// Runs unit `index` twice and compares the results.
///
/// # Errors
/// If the unit does not exist, or this machine cannot run it. A failure of the program itself is
/// part of the report.
pub fn run_unit(job: &JobFile, index: u32) -> Result<RepeatedRun, LocalRunError> {
    let unit = load_unit(job, index)?;
    Ok(CompiledJob::new(job)?.run_twice(&unit).0)
}

/// A job's module, compiled once to run several units.
#[derive(Debug)]
pub struct CompiledJob {
    prepared: [u8; 32],
    program: Program,
}

impl CompiledJob {
    /// Prepares and compiles the module of `job`.
    ///
    /// # Errors
    /// If the module fails validation, or this machine cannot run it.
    pub fn new(job: &JobFile) -> Result<Self, LocalRunError> {
        Self::of_module(&job.module.bytes)
    }

    /// Prepares and compiles a module.
    ///
    /// # Errors
    /// As [`CompiledJob::new`].
    pub fn of_module(wasm: &[u8]) -> Result<Self, LocalRunError> {
        let Prepared { bytes, digest, .. } = prepare(wasm)?;
        let mut sandbox = Sandbox::new(None)?;
        sandbox.compile_on(available_parallelism().map_or(1, NonZero::get));
        Ok(Self { prepared: digest, program: sandbox.load_prepared(&digest, || Ok(bytes))? })
    }

    /// Runs `unit` twice and compares. The diagnostics are those of the first run.
    #[must_use]
    pub fn run_twice(&self, unit: &Unit) -> (RepeatedRun, Diagnostics) {
        let (report, diagnostics) = check_with_diagnostics(&self.program, unit);
        (RepeatedRun { prepared: self.prepared, report }, diagnostics)
    }

    /// Like [`CompiledJob::run_twice`], but resumes the second run from a checkpoint in `folder`.
    #[must_use]
    pub fn run_interrupted(
        &self,
        unit: &Unit,
        folder: &Path,
    ) -> (RepeatedRun, Diagnostics, Option<Checkpointed>) {
        let (report, diagnostics, saved) = check_with_interruption(&self.program, unit, folder);
        (RepeatedRun { prepared: self.prepared, report }, diagnostics, saved)
    }

    /// Runs `unit` once.
    #[must_use]
    pub fn run_once(&self, unit: Unit) -> (RunReport, Diagnostics) {
        run_with_diagnostics(&self.program, unit)
    }
}

/// Reads the inputs of unit `index`, except those from other units.
///
/// # Errors
/// If the unit does not exist, or an input cannot be read.
pub fn load_unit(job: &JobFile, index: u32) -> Result<Unit, LocalRunError> {
    let total = job.manifest.units_total();
    let spec = job.manifest.unit(index).ok_or(LocalRunError::NoSuchUnit { unit: index, total })?;
    let blobs: BTreeMap<Digest, &LocalBlob> =
        job.blobs.iter().map(|blob| (blob.digest, blob)).collect();
    let read = |artefact: &Artefact| match blobs.get(&artefact.digest).map(|blob| &blob.content) {
        Some(Content::Memory(bytes)) => Ok(bytes.clone()),
        Some(Content::File(path, _)) => match std::fs::read(path) {
            Ok(bytes) => Ok(Bytes::from(bytes)),
            Err(error) => Err(LocalRunError::Read { path: path.clone(), error }),
        },
        // Unreachable: a `JobFile` holds every blob that its manifest references.
        None => Ok(Bytes::new()),
    };
    let inputs = spec.inputs.iter().enumerate().map(|(number, (path, artefact))| {
        let input = Input::new(path, read(artefact)?);
        Ok(if spec.is_common.get(number) == Some(&true) { input.common() } else { input })
    });
    Ok(Unit {
        args: guest::args(&spec),
        stdin: spec.stdin.as_ref().map(read).transpose()?.unwrap_or_default(),
        inputs: inputs.collect::<Result<_, LocalRunError>>()?,
        seed: job.manifest.unit_seed(&job.digest, spec.index),
        limits: guest::limits(job.manifest.draft()),
        furniture: guest::environment(job.manifest.draft(), &spec),
    })
}
