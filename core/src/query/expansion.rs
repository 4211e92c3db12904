//! Decides the units of a deferred stage, once the results that they depend on are verified.

use std::collections::BTreeMap;

use crate::api::command::{Expand, Expansion, Submit, SubmitOptions};
use crate::base::digest::Digest;
use crate::base::id::JobId;
use crate::base::key::Signature;
use crate::base::limits::{FAN_OUT_BYTES_MAX, JOBS_OPEN_MAX, PAGE_MAX};
use crate::job::manifest::plan::FanOut;
use crate::job::manifest::{Axis, Manifest};
use crate::job::stage::{ExpandError, Produced, Producer, Sources, expand, fan_out_axis, produced};
use crate::job::{Job, JobState};
use crate::store::{Store, StoreError};
use crate::unit::replica::{Output, Replica};
use crate::unit::supply::{cancelled_message, stopped_message};
use crate::unit::{FailReason, UnitState, WorkUnit};

/// The blobs that the coordinator stores, or a model of them.
pub trait Blobs {
    /// The error of a blob that cannot be read or written now.
    type Error: From<StoreError>;

    /// Reads and decodes a manifest.
    fn manifest(&mut self, digest: &Digest) -> Result<Manifest, Self::Error>;
    /// Reads an output that is not inline.
    fn output(&mut self, output: &Output) -> Result<Vec<u8>, Self::Error>;
    /// Stores the expansion of the deferred stage with the manifest `deferred`. Returns its digest
    /// and size, or a message if it cannot be encoded.
    fn store(
        &mut self,
        expansion: &Manifest,
        deferred: &Digest,
    ) -> Result<Result<(Digest, u64), String>, Self::Error>;
}

/// Why a stage gets no units now.
enum Halt<E> {
    /// The results are not final.
    Wait,
    /// The stage fails with this message.
    Fail(String),
    Error(E),
}

impl<E: From<StoreError>> From<StoreError> for Halt<E> {
    fn from(error: StoreError) -> Self {
        Self::Error(error.into())
    }
}

impl<E> From<ExpandError> for Halt<E> {
    fn from(error: ExpandError) -> Self {
        Self::Fail(format!("its units cannot be determined: {error}"))
    }
}

/// The deferred stages that have not been expanded, or have to be expanded again.
///
/// # Errors
/// If the store fails.
pub fn jobs_deferred(store: &dyn Store) -> Result<Vec<Job>, StoreError> {
    let mut jobs = store.jobs_open(JOBS_OPEN_MAX)?;
    jobs.retain(|job| job.workflow.deferral.is_some());
    Ok(jobs)
}

/// The command that expands a deferred stage, or `None` if its results are not final yet. The
/// stage's row must have been read before this call.
///
/// # Errors
/// If the store fails, or a blob cannot be read or written.
pub fn expansion<B: Blobs>(
    store: &dyn Store,
    job: &Job,
    blobs: &mut B,
) -> Result<Option<Expand>, B::Error> {
    let Some(deferral) = &job.workflow.deferral else { return Ok(None) };
    let expansion = match decide(store, job, deferral.fan_out, blobs) {
        Ok(expansion) => expansion,
        Err(Halt::Fail(message)) => Expansion::Failed(message),
        Err(Halt::Wait) => return Ok(None),
        Err(Halt::Error(error)) => return Err(error),
    };
    Ok(Some(Expand { job: job.id, revision: deferral.revision, expansion }))
}

fn decide<B: Blobs>(
    store: &dyn Store,
    job: &Job,
    fan_out: Option<JobId>,
    blobs: &mut B,
) -> Result<Expansion, Halt<B::Error>> {
    let jobs = source_jobs(store, job, fan_out)?;
    let deferred = blobs.manifest(&job.manifest).map_err(Halt::Error)?;
    let mut manifests = BTreeMap::new();
    for (planned, source) in &jobs {
        manifests.insert(*planned, blobs.manifest(&source.manifest).map_err(Halt::Error)?);
    }
    let producer = |(planned, source): (&Digest, &Job)| {
        (*planned, Producer { manifest: &manifests[planned], digest: source.manifest })
    };
    let sources: Sources<'_> = jobs.iter().map(producer).collect();
    let mut axis = None;
    if let Some(fan_out) = deferred.plan().and_then(|plan| plan.fan_out.as_ref()) {
        let Some(source) = jobs.get(&fan_out.source) else { return Ok(Expansion::Empty) };
        axis = Some(read_axis(store, fan_out, (source.id, &manifests[&fan_out.source]), blobs)?);
    }
    let Some(manifest) = expand(&deferred, job.manifest, axis, &sources)? else {
        return Ok(Expansion::Empty);
    };
    let stored = blobs.store(&manifest, &job.manifest).map_err(Halt::Error)?;
    let (digest, stored_bytes) = stored.map_err(Halt::Fail)?;
    let sources = jobs.values().map(|source| source.id).collect();
    let options = SubmitOptions { sources, ..SubmitOptions::default() };
    // The driver signs a job that has no signature.
    let (submitter, signature) = (job.submitter, Signature([0; 64]));
    let submit = Submit { manifest, digest, submitter, signature, stored_bytes, options };
    Ok(Expansion::Job(Box::new(submit)))
}

/// The jobs that have the units of a deferred stage's sources, by the digest that its plan names.
fn source_jobs<E: From<StoreError>>(
    store: &dyn Store,
    job: &Job,
    fan_out: Option<JobId>,
) -> Result<BTreeMap<Digest, Job>, Halt<E>> {
    let load = |id| store.job(id)?.ok_or(StoreError::Missing { what: format!("job {id}") });
    let sources = job.workflow.sources.iter().map(|id| load(*id));
    let sources: Vec<Job> = sources.collect::<Result<_, _>>()?;
    let is_expansion = |id| {
        sources
            .iter()
            .any(|it| it.workflow.deferral.is_some() && it.workflow.members().contains(id))
    };
    let mut jobs = BTreeMap::new();
    for source in sources.iter().filter(|source| !is_expansion(&source.id)) {
        let mut current = source.clone();
        if source.workflow.deferral.is_some() {
            check_finished(source)?;
            if let Some(UnitState::Failed { reason: FailReason::Input { message } }) =
                store.unit(source.id.unit(0))?.map(|unit| unit.state)
            {
                return Err(Halt::Fail(format!(
                    "it depends on job {}, which failed: {message}",
                    source.id
                )));
            }
            let Some(expansion) = source.current_expansion() else { continue };
            current = load(expansion)?;
        }
        if fan_out == Some(source.id) {
            check_finished(&current)?;
        }
        jobs.insert(source.manifest, current);
    }
    Ok(jobs)
}

fn check_finished<E>(job: &Job) -> Result<(), Halt<E>> {
    let has_no_hit = job.workflow.stop.as_ref().is_some_and(|stop| stop.hits == 0);
    match job.state {
        JobState::Cancelled => Err(Halt::Fail(cancelled_message(job.id.unit(0)))),
        JobState::Finished if job.is_stopped() && has_no_hit => {
            Err(Halt::Fail(stopped_message(job)))
        }
        JobState::Finished => Ok(()),
        JobState::Open
        | JobState::Settling(_)
        | JobState::Cancelling { .. }
        | JobState::Retrying { .. } => Err(Halt::Wait),
    }
}

/// Reads the values that the units of a finished job have written.
fn read_axis<B: Blobs>(
    store: &dyn Store,
    fan_out: &FanOut,
    (source, manifest): (JobId, &Manifest),
    blobs: &mut B,
) -> Result<Axis, Halt<B::Error>> {
    let (mut page, mut next, mut bytes) = (Vec::new().into_iter(), Some(0), 0_u64);
    let units = std::iter::from_fn(|| {
        if page.len() == 0 {
            let units = match store.units(source, next?, PAGE_MAX) {
                Ok(units) => units,
                Err(error) => return Some(Err(Halt::from(error))),
            };
            next = units.get(PAGE_MAX - 1).map(|last| last.id.index + 1);
            page = units.into_iter();
        }
        page.next().map(Ok)
    });
    let mut read = |output: &Output| {
        bytes = bytes.saturating_add(output.bytes);
        match &output.inline {
            _ if bytes > FAN_OUT_BYTES_MAX => Err(ExpandError::TooLarge.into()),
            Some(inline) if output.check().is_ok() => Ok(inline.clone()),
            Some(_) | None => blobs.output(output).map_err(Halt::Error),
        }
    };
    let mut contribution = |unit: WorkUnit| match unit.state {
        UnitState::Done { .. } => {
            let outputs = unit.canonical().map(Replica::outputs).unwrap_or_default();
            let names = outputs.iter().map(|output| output.name.as_str());
            let origin = (manifest, unit.id.index, unit.id.to_string());
            produced(fan_out, origin, names, |at| read(&outputs[at]))
        }
        UnitState::Failed { .. } => Ok(Produced::Missing),
        // A job that has stopped finishes with units that never started.
        UnitState::Skipped { .. } | UnitState::Blocked | UnitState::Released => {
            Ok(Produced::Items(Vec::new()))
        }
        UnitState::Open | UnitState::Validated { .. } | UnitState::Cancelled => Err(Halt::Wait),
    };
    let produced = units.map(|unit| unit.and_then(|it| Ok((it.id.index, contribution(it)?))));
    fan_out_axis(fan_out, manifest, produced)
}
