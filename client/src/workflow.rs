//! Helpers for submitted workflows: their source jobs, stages, result folders and totals.

use std::collections::{BTreeMap, BTreeSet};

use manyhands_core::base::path;
use manyhands_core::job::manifest::{Manifest, Role};
use manyhands_proto::convert::digest;
use manyhands_proto::v1;

use crate::fetch::{self, FetchError};
use crate::job_file::SourceJob;
use crate::local_names::LocalNames;
use crate::session::Session;

/// Downloads the manifests of the submitted jobs that a job file reads.
///
/// # Errors
/// If a job does not exist, or its manifest cannot be downloaded.
pub async fn sources(
    session: &Session,
    numbers: BTreeSet<u64>,
) -> Result<BTreeMap<u64, SourceJob>, FetchError> {
    let mut jobs = BTreeMap::new();
    for number in numbers {
        jobs.insert(number, source(session, number).await?.1);
    }
    Ok(jobs)
}

/// Like [`sources`], and also returns the ids of the jobs that are read. A stage whose units depend
/// on results stands for the job that has them, so that its readers follow a revision.
///
/// # Errors
/// As [`sources`].
pub async fn sources_to_submit(
    session: &Session,
    numbers: BTreeSet<u64>,
) -> Result<(Vec<u64>, BTreeMap<u64, SourceJob>), FetchError> {
    let (mut ids, mut jobs) = (Vec::new(), BTreeMap::new());
    for number in numbers {
        let (mut state, mut job) = source(session, number).await?;
        if let Some(deferred) = deferred_stage(&state, &job.manifest) {
            (state, job) = source(session, deferred).await?;
        }
        ids.push(state.id);
        jobs.insert(number, job);
    }
    Ok((ids, jobs))
}

/// The job that a number stands for in an input. For a workflow, that is its last stage.
async fn source(session: &Session, number: u64) -> Result<(v1::Job, SourceJob), FetchError> {
    let whole = session.jobs().get(v1::GetJobRequest { job: number }).await?.into_inner();
    let job = stages(&whole).last().unwrap_or(&whole);
    let (manifest, digest) =
        (fetch::manifest(session, job).await?, digest("manifest", &job.manifest)?);
    Ok((job.clone(), SourceJob { manifest, digest }))
}

/// The deferred stage whose units a job has, if any.
pub(crate) fn deferred_stage(job: &v1::Job, manifest: &Manifest) -> Option<u64> {
    job.member_of.first().copied().filter(|_| matches!(manifest.role(), Role::Expansion(_)))
}

/// Returns a workflow's stages in dependency order. A plain job counts as a single stage.
pub fn stages(job: &v1::Job) -> impl Iterator<Item = &v1::Job> + Clone {
    job.stages.iter().chain((!job.is_header).then_some(job))
}

/// The name of a job or workflow in its job file.
#[must_use]
pub fn name(job: &v1::Job) -> &str {
    let is_stage = !job.is_header && !job.stages.is_empty();
    job.name.rsplit_once('/').filter(|_| is_stage).map_or(&job.name, |(name, _)| name)
}

/// The name of a stage in its job file.
#[must_use]
pub fn stage_name(stage: &v1::Job) -> &str {
    stage.name.rsplit('/').next().unwrap_or_default()
}

/// Returns the results folder of each of the [`stages`], relative to the job's folder. It is empty
/// for a plain job.
#[must_use]
pub fn folders(job: &v1::Job) -> Vec<String> {
    let is_unique = |name: &str| {
        stages(job).filter(|it| stage_name(it).to_lowercase() == name.to_lowercase()).count() == 1
    };
    let folder = |stage: &v1::Job| match stage_name(stage) {
        _ if stages(job).count() == 1 => String::new(),
        // This cannot collide, because stage names in a job file contain no dots.
        name if path::check(name).is_err() || name.contains('.') || !is_unique(name) => {
            format!("job.{}", stage.id)
        }
        name => LocalNames::default().get(name),
    };
    stages(job).map(folder).collect()
}

/// Sums a workflow's stages into one job. The result's `stages` include the final stage.
#[must_use]
pub fn total(job: &v1::Job) -> v1::Job {
    if job.stages.is_empty() || job.is_header {
        return job.clone();
    }
    let sum = |count: fn(v1::UnitCounts) -> u64| {
        stages(job).map(|it| count(it.units.unwrap_or_default())).sum()
    };
    let units = v1::UnitCounts {
        total: sum(|it| it.total),
        waiting: sum(|it| it.waiting),
        open: sum(|it| it.open),
        validated: sum(|it| it.validated),
        done: sum(|it| it.done),
        failed: sum(|it| it.failed),
        cancelled: sum(|it| it.cancelled),
        skipped: sum(|it| it.skipped),
    };
    let open = || stages(job).filter(|it| it.ended_at_ms.is_none());
    let cancelled = stages(job).find(|it| it.state() == v1::JobState::Cancelled);
    // Later stages wait for the first open one, so its state represents the workflow.
    let first = open().next().or(cancelled).unwrap_or(job);
    // Stages that all have an estimate are running concurrently.
    let longest = |left: fn(&v1::Job) -> Option<u64>| {
        open().map(left).collect::<Option<Vec<_>>>()?.into_iter().max()
    };
    let last_end_ms = stages(job).map(|it| it.ended_at_ms).max().flatten();
    v1::Job {
        name: name(job).to_owned(),
        state: first.state,
        units: Some(units),
        ended_at_ms: last_end_ms.filter(|_| open().next().is_none()),
        replicas_leased: stages(job).map(|it| it.replicas_leased).sum(),
        left_ms: longest(|it| it.left_ms),
        left_min_ms: longest(|it| it.left_min_ms),
        left_max_ms: longest(|it| it.left_max_ms),
        waits_for: first.waits_for.clone(),
        warnings: stages(job).flat_map(|it| it.warnings.clone()).collect(),
        stages: stages(job).map(|it| v1::Job { stages: Vec::new(), ..it.clone() }).collect(),
        ..job.clone()
    }
}
