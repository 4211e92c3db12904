//! Queries about workflows and their stages.

use std::collections::{BTreeMap, BTreeSet};

use crate::base::id::JobId;
use crate::base::time::Timestamp;
use crate::job::Job;
use crate::store::{Store, StoreError};

/// Whether the job has a unit that is ready for its first lease.
///
/// # Errors
/// If the store fails.
pub fn has_unstarted(store: &dyn Store, job: &Job) -> Result<bool, StoreError> {
    Ok(job.visible_counts().waiting > 0
        && (!job.workflow.is_dependent || !store.units_released(job.id, 1)?.is_empty()))
}

/// The stages of the workflow identified by this job, in dependency order. Unless the job is a
/// header, it is the last of them, so a job that is not a workflow is its own only stage. A
/// deferred stage is replaced by its expansion while that is current.
///
/// # Errors
/// If the store fails.
pub fn stages(store: &dyn Store, job: &Job) -> Result<Vec<Job>, StoreError> {
    let mut stages = Vec::new();
    // Sources are read before their readers, so a reader's row reflects its source's end.
    for id in job.workflow.stages.iter().chain((!job.is_header()).then_some(&job.id)) {
        let Some(stage) = store.job(*id)? else { continue };
        let expansion = stage.current_expansion().filter(|_| *id != job.id);
        stages.extend(expansion.map_or(Ok(Some(stage)), |expansion| store.job(expansion))?);
    }
    Ok(stages)
}

/// The job with the state and totals of all its [`stages`], if it is a workflow.
///
/// # Errors
/// If the store fails.
pub fn summary(store: &dyn Store, job: Job) -> Result<Job, StoreError> {
    match job.workflow.stages.is_empty() {
        true => Ok(job),
        false => Ok(job.summary(&stages(store, &job)?)),
    }
}

/// The header with this name and these stages, if there is one.
pub(crate) fn header_of(
    store: &dyn Store,
    name: &str,
    stages: &[JobId],
) -> Result<Option<Job>, StoreError> {
    let newest = stages.iter().max().map(|id| store.job(*id)).transpose()?.flatten();
    for id in newest.into_iter().flat_map(|stage| stage.workflow.member_of) {
        let is_same = |it: &Job| it.is_header() && it.name == name && it.workflow.stages == stages;
        if let Some(header) = store.job(id)?.filter(is_same) {
            return Ok(Some(header));
        }
    }
    Ok(None)
}

/// The job, its stages and their expansions, except those that another job needs or that are
/// workflows themselves. Other jobs are considered only if `filter` accepts them. Each comes before
/// the jobs that it needs.
///
/// # Errors
/// If the store fails.
pub fn own_stages(
    store: &dyn Store,
    job: &Job,
    filter: impl Fn(&Job) -> bool,
) -> Result<Vec<Job>, StoreError> {
    let (mut members, mut pending) = (BTreeMap::new(), job.workflow.members().to_vec());
    while let Some(id) = pending.pop() {
        let Some(member) = store.job(id)?.filter(|it| it.deleted_at.is_none()) else { continue };
        pending.extend(member.workflow.deferral.iter().flat_map(|it| &it.expansions));
        members.insert(id, member);
    }
    let ids: BTreeSet<JobId> = members.keys().copied().collect();
    let (mut owned, mut released) = (vec![job.clone()], BTreeSet::from([job.id]));
    for member in members.values() {
        for other in member.workflow.readers.iter().chain(&member.workflow.member_of) {
            if !ids.contains(other) && !store.job(*other)?.is_some_and(|it| filter(&it)) {
                released.insert(*other);
            }
        }
    }
    // A member is owned once everything that needs it is. An expansion follows its deferred stage.
    loop {
        let is_free = |member: &&Job| {
            let state = &member.workflow;
            let is_idle = |reader: &JobId| members.get(reader).is_some_and(|it| !filter(it));
            let is_own_workflow = state.is_workflow && filter(member);
            !released.contains(&member.id)
                && !is_own_workflow
                && state.readers.iter().all(|it| released.contains(it) || is_idle(it))
                && state.member_of.iter().all(|it| released.contains(it))
        };
        let Some(member) = members.values().rev().find(is_free) else { return Ok(owned) };
        released.insert(member.id);
        owned.push(member.clone());
    }
}

/// The time since which the job's temporary outputs have been unused, if it still has any.
///
/// # Errors
/// If the store fails.
pub fn temporary_since(store: &dyn Store, job: &Job) -> Result<Option<Timestamp>, StoreError> {
    let state = &job.workflow;
    // Until its workflow is defined, readers may be missing.
    let is_defined = state.is_workflow || !state.member_of.is_empty();
    let has_temporary =
        state.temporary_until > 0 && !state.is_discarded && state.deferral.is_none();
    let completed_at = |job: &Job| job.ended_at.filter(|_| job.is_complete());
    let mut since = completed_at(job).filter(|_| is_defined && has_temporary);
    for reader in &state.readers {
        let Some(latest) = since else { break };
        let Some(reader) = store.job(*reader)?.filter(|it| !it.workflow.is_stale) else { continue };
        since = completed_at(&reader).map(|at| at.max(latest));
    }
    Ok(since)
}

/// The first job that this job reads and that has not ended.
///
/// # Errors
/// If the store fails.
pub fn awaited_source(store: &dyn Store, job: &Job) -> Result<Option<JobId>, StoreError> {
    for source in &job.workflow.sources {
        if store.job(*source)?.is_some_and(|source| !source.is_ended()) {
            return Ok(Some(*source));
        }
    }
    Ok(None)
}

/// The workflows of which a job is a stage, oldest first.
///
/// # Errors
/// If the store fails.
pub fn workflows_of(store: &dyn Store, job: &Job) -> Result<Vec<Job>, StoreError> {
    let mut workflows = Vec::new();
    for id in &job.workflow.member_of {
        match store.job(*id)? {
            Some(deferred) if deferred.workflow.deferral.is_some() => {
                workflows.extend(workflows_of(store, &deferred)?);
            }
            workflow => workflows.extend(workflow),
        }
    }
    workflows.sort_by_key(|workflow| workflow.id);
    Ok(workflows)
}

/// Replaces the stages among `jobs` by the [`summary`] of their newest workflow, listed once.
///
/// # Errors
/// If the store fails.
pub fn overview(store: &dyn Store, jobs: Vec<Job>) -> Result<Vec<Job>, StoreError> {
    let (mut seen, mut rows) = (BTreeSet::new(), Vec::new());
    for job in jobs {
        let workflows =
            if job.workflow.is_workflow { Vec::new() } else { workflows_of(store, &job)? };
        let job = workflows.into_iter().max_by_key(|it| !it.is_cancelled()).unwrap_or(job);
        if seen.insert(job.id) {
            rows.push(summary(store, job)?);
        }
    }
    Ok(rows)
}

/// The job whose results a number stands for: the last stage of a header, or else the job itself.
///
/// # Errors
/// If the store fails.
pub fn last_stage(store: &dyn Store, job: Job) -> Result<Job, StoreError> {
    Ok(if job.is_header() { stages(store, &job)?.pop().unwrap_or(job) } else { job })
}

/// The pairs of a stage and a stage that reads it, as positions in [`stages`].
///
/// # Errors
/// If the store fails.
pub fn stage_edges(store: &dyn Store, job: &Job) -> Result<Vec<(usize, usize)>, StoreError> {
    let ids = job.workflow.stages.iter().chain((!job.is_header()).then_some(&job.id));
    let mut edges = Vec::new();
    for (to, id) in ids.clone().enumerate() {
        let sources = store.job(*id)?.map(|stage| stage.workflow.sources).unwrap_or_default();
        let from = sources.iter().filter_map(|source| ids.clone().position(|id| id == source));
        edges.extend(from.map(|from| (from, to)));
    }
    Ok(edges)
}
