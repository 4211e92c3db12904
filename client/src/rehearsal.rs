//! One unit of a job, run on this machine exactly as a worker would run it.

use std::collections::BTreeMap;
use std::io;
use std::num::NonZero;
use std::path::{Path, PathBuf};
use std::thread::available_parallelism;

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::{Artefact, UnitSpec};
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

/// What two runs of a unit told.
#[derive(Debug)]
pub struct Rehearsal {
    /// Digest of the prepared module.
    pub prepared: [u8; 32],
    /// The first run, and whether the second one agreed.
    pub report: CheckReport,
}

/// Why a unit could not be tried.
#[derive(Debug, Error)]
pub enum RehearsalError {
    /// The job has fewer units.
    #[error("the job has no unit {unit}: its {total} units are numbered from 0")]
    NoSuchUnit {
        /// What was asked for.
        unit: u32,
        /// How many units there are.
        total: u32,
    },
    /// This machine cannot run guests.
    #[error(transparent)]
    Sandbox(#[from] SandboxError),
    /// The module cannot be loaded.
    #[error(transparent)]
    Host(#[from] HostError),
    /// The module is refused.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// An input cannot be read.
    #[error("{}: {}", path.display(), advice::file(error))]
    Read {
        /// The file.
        path: PathBuf,
        /// Why.
        error: io::Error,
    },
}

/// Runs unit `index` twice and compares.
///
/// # Errors
/// When there is no such unit, or this machine cannot run it; a program's own failure is part of
/// the report.
pub fn rehearse(job: &JobFile, index: u32) -> Result<Rehearsal, RehearsalError> {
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
    /// When the module is refused, or this machine cannot run it.
    pub fn new(job: &JobFile) -> Result<Self, RehearsalError> {
        Self::of_module(&job.module.bytes)
    }

    /// Prepares and compiles a module.
    ///
    /// # Errors
    /// As [`CompiledJob::new`].
    pub fn of_module(wasm: &[u8]) -> Result<Self, RehearsalError> {
        let Prepared { bytes, digest, .. } = prepare(wasm)?;
        let mut sandbox = Sandbox::new(None)?;
        sandbox.compile_on(available_parallelism().map_or(1, NonZero::get));
        Ok(Self { prepared: digest, program: sandbox.load(&digest, || Ok(bytes))? })
    }

    /// Runs `unit` twice and compares. The diagnostics are those of the first run.
    #[must_use]
    pub fn run_twice(&self, unit: &Unit) -> (Rehearsal, Diagnostics) {
        let (report, diagnostics) = check_with_diagnostics(&self.program, unit);
        (Rehearsal { prepared: self.prepared, report }, diagnostics)
    }

    /// Like [`CompiledJob::run_twice`], but resumes the second run from a checkpoint in `folder`.
    #[must_use]
    pub fn run_interrupted(
        &self,
        unit: &Unit,
        folder: &Path,
    ) -> (Rehearsal, Diagnostics, Option<Checkpointed>) {
        let (report, diagnostics, saved) = check_with_interruption(&self.program, unit, folder);
        (Rehearsal { prepared: self.prepared, report }, diagnostics, saved)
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
/// When there is no such unit, or an input cannot be read.
pub fn load_unit(job: &JobFile, index: u32) -> Result<Unit, RehearsalError> {
    let total = job.manifest.units_total();
    let spec = job.manifest.unit(index).ok_or(RehearsalError::NoSuchUnit { unit: index, total })?;
    unit(job, &spec)
}

/// The unit as the sandbox takes it.
fn unit(job: &JobFile, spec: &UnitSpec) -> Result<Unit, RehearsalError> {
    let blobs: BTreeMap<Digest, &LocalBlob> =
        job.blobs.iter().map(|blob| (blob.digest, blob)).collect();
    let read = |artefact: &Artefact| match blobs.get(&artefact.digest).map(|blob| &blob.content) {
        Some(Content::Memory(bytes)) => Ok(bytes.clone()),
        Some(Content::File(path, _)) => match std::fs::read(path) {
            Ok(bytes) => Ok(Bytes::from(bytes)),
            Err(error) => Err(RehearsalError::Read { path: path.clone(), error }),
        },
        // A job file holds every blob that its manifest names.
        None => Ok(Bytes::new()),
    };
    let written = &job.manifest.draft().inputs;
    let inputs = spec.inputs.iter().enumerate().map(|(number, (path, artefact))| {
        let input = Input::new(path, read(artefact)?);
        Ok(if written.get(number).is_some_and(|it| it.source.is_fixed()) {
            input.common()
        } else {
            input
        })
    });
    Ok(Unit {
        args: guest::args(spec),
        stdin: spec.stdin.as_ref().map(read).transpose()?.unwrap_or_default(),
        inputs: inputs.collect::<Result<_, RehearsalError>>()?,
        seed: job.manifest.unit_seed(&job.digest, spec.index),
        limits: guest::limits(job.manifest.draft()),
        furniture: guest::furniture(job.manifest.draft(), spec),
    })
}
