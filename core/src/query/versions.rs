//! Finds the earlier versions of a job or workflow: the submitter's jobs with the same name.

use std::collections::BTreeSet;

use super::workflow::header_of;
use crate::api::command::{ReuseMode, Submit};
use crate::base::id::JobId;
use crate::base::key::Key;
use crate::base::limits::JOBS_OPEN_MAX;
use crate::job::Job;
use crate::job::manifest::profile;
use crate::store::{Store, StoreError};

/// The number of a submitter's newest jobs that are searched for versions which have ended.
const RECENT_JOBS: usize = 100;

/// What the store has of a submission.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Versions {
    /// For each stage, the job that it would be.
    pub stages: Vec<Option<JobId>>,
    /// The job or workflow that has exactly these stages.
    pub same: Option<Job>,
    /// The other versions that are running, oldest first.
    pub running: Vec<Job>,
    /// The newest other version.
    pub previous: Option<JobId>,
    /// Jobs of earlier releases that have a stage's name and a result to index.
    pub unscoped: Vec<Job>,
}

impl Versions {
    /// Looks up the versions of the job or workflow `name`, whose `stages` are in dependency order.
    ///
    /// # Errors
    /// If the store fails.
    pub fn load(store: &dyn Store, name: &str, stages: &[Submit]) -> Result<Self, StoreError> {
        let Some(Submit { submitter, .. }) = stages.first() else { return Ok(Self::default()) };
        let mut existing: Vec<Option<JobId>> = Vec::new();
        for submit in stages {
            let job = store.job_of(submitter, &submit.digest)?;
            // A job is another one if it reads other jobs, even with the same manifests.
            let sources = submit.manifest.sources();
            let mut read = stages.iter().zip(&existing).filter(|it| sources.contains(&it.0.digest));
            let is_same = |job: &Job| {
                submit.options.reuse != ReuseMode::Fresh
                    && job.restrictions == submit.manifest.restrictions().resolve()
                    && read.all(|(_, id)| id.is_some_and(|id| job.workflow.sources.contains(&id)))
            };
            let id = job.filter(is_same).map(|job| job.id);
            existing.push(id);
        }
        let ids: Option<Vec<JobId>> = existing.iter().copied().collect();
        let same = ids.map(|ids| same_version(store, name, ids)).transpose()?.flatten();
        let is_other =
            |job: &Job| is_version(job, name) && same.as_ref().is_none_or(|it| it.id != job.id);
        let mut recent = store.jobs(Some(submitter), None, RECENT_JOBS)?;
        let previous = recent.iter().find(|job| is_other(job)).map(|job| job.id);
        recent.retain(|job| {
            let is_stage = stages.iter().any(|it| it.manifest.draft().name == job.name);
            // Only a job with a seed has results that are known to be reusable.
            let may_have_seed = job.requirement.profile >= profile::SEEDED;
            let is_old = job.reuse.scope.is_none() || job.reuse.is_outdated;
            is_old && job.counts.done > 0 && is_stage && may_have_seed
        });
        let running = running(store, submitter)?.into_iter().filter(is_other).collect();
        Ok(Self { stages: existing, same, running, previous, unscoped: recent })
    }

    /// Whether a job is a stage of the submission, or an expansion of one.
    #[must_use]
    pub fn keeps(&self, job: &Job) -> bool {
        job.workflow.member_of.iter().chain([&job.id]).any(|id| self.stages.contains(&Some(*id)))
    }
}

fn is_version(job: &Job, name: &str) -> bool {
    (job.workflow.is_workflow || job.workflow.member_of.is_empty()) && job.workflow_name() == name
}

/// The header with these stages, or else the newest stage if the workflow has its number.
fn same_version(
    store: &dyn Store,
    name: &str,
    mut ids: Vec<JobId>,
) -> Result<Option<Job>, StoreError> {
    if let Some(header) = header_of(store, name, &ids)? {
        return Ok(Some(header));
    }
    ids.sort_unstable();
    let newest = ids.pop().map(|id| store.job(id)).transpose()?.flatten();
    Ok(newest.filter(|job| job.workflow.stages == ids && job.workflow.deferral.is_none()))
}

/// The submitter's open jobs and the workflows that have them, oldest first.
fn running(store: &dyn Store, submitter: &Key) -> Result<Vec<Job>, StoreError> {
    let mut pending = store.jobs_open(JOBS_OPEN_MAX)?;
    pending.retain(|job| job.submitter == *submitter && !job.workflow.is_stale);
    let (mut seen, mut found) = (BTreeSet::new(), Vec::new());
    while let Some(job) = pending.pop() {
        if seen.insert(job.id) && !job.is_cancelled() {
            for id in job.workflow.member_of.iter().filter(|id| !seen.contains(id)) {
                pending.extend(store.job(*id)?);
            }
            found.push(job);
        }
    }
    found.sort_by_key(|job| job.id);
    Ok(found)
}
