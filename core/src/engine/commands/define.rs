//! Groups submitted jobs into a workflow, which gets a header or takes the id of its newest job.

use std::collections::BTreeSet;

use crate::api::command::DefineWorkflow;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::id::JobId;
use crate::base::limits::{NAME_BYTES_MAX, PATH_BYTES_MAX, READERS_MAX, STAGES_MAX, TEMPORARY_MAX};
use crate::engine::state::check;
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::rows::Rows;
use crate::job::restrictions::RestrictionError;
use crate::job::workflow::{Scope, WorkflowState};
use crate::job::{Job, JobState};
use crate::query::header_of;
use crate::store::{Store, StoreError};

pub(crate) struct Loaded {
    rows: Rows,
    unknown: Option<JobId>,
    /// The id of the existing header with this name and these stages, or else the next id.
    header: JobId,
}

pub(crate) fn load(store: &dyn Store, workflow: &DefineWorkflow) -> Result<Loaded, StoreError> {
    let (mut rows, mut header) = (Rows::default(), JobId(store.last_ids()?.job + 1));
    let ids: Vec<JobId> = workflow.stages.iter().take(STAGES_MAX).map(|(job, _)| *job).collect();
    for id in ids.iter().copied() {
        let Some(job) = store.job(id)?.filter(|job| !job.is_header()) else {
            return Ok(Loaded { rows, unknown: Some(id), header });
        };
        expansion(&job).map_or(Ok(()), |expansion| rows.load_job(store, expansion))?;
        rows.add_job(job);
    }
    match &workflow.name {
        Some(name) => {
            if let Some(existing) = header_of(store, name, &ids)? {
                header = existing.id;
                rows.add_job(existing);
            }
        }
        None => {
            // The workflow may have had other stages before.
            let earlier = ids.iter().max().map(|newest| rows.job(*newest).workflow.stages.clone());
            earlier.into_iter().flatten().try_for_each(|stage| rows.load_job(store, stage))?;
        }
    }
    Ok(Loaded { rows, unknown: None, header })
}

fn expansion(job: &Job) -> Option<JobId> {
    job.workflow.deferral.as_ref()?.expansion
}

pub(crate) fn decide(loaded: Loaded, workflow: DefineWorkflow, cx: &mut Context<'_>) -> Decision {
    if let Err(refusal) = validate(&loaded, &workflow) {
        return Decision::refuse(refusal);
    }
    let Loaded { mut rows, header, .. } = loaded;
    let mut ids: Vec<JobId> = workflow.stages.iter().map(|(id, _)| *id).collect();
    let mut has_temporary = BTreeSet::new();
    for (id, temporary) in &workflow.stages {
        let is_read = rows.job(*id).workflow.readers.iter().any(|reader| ids.contains(reader));
        for id in expansion(rows.job(*id)).into_iter().chain([*id]) {
            set_temporary(rows.job_mut(id), temporary.clone(), is_read, cx);
            has_temporary.extend((rows.job(id).workflow.temporary_until > 0).then_some(id));
        }
    }
    for id in &ids {
        let state = &mut rows.job_mut(*id).workflow;
        let own = state.generation_units.map(|_| id);
        state.reads_temporary |=
            state.sources.iter().chain(own).any(|it| has_temporary.contains(it));
    }
    let id = match workflow.name {
        Some(name) => {
            let last = rows.job(ids[ids.len() - 1]);
            rows.add_job(last.header(header, name, cx.now));
            // A workflow that was cancelled is submitted again.
            rows.job_mut(header).state = JobState::Finished;
            header
        }
        None => {
            ids.sort_unstable();
            ids.dedup();
            ids.pop().unwrap_or_default()
        }
    };
    let state = &mut rows.job_mut(id).workflow;
    state.is_workflow = true;
    for stage in std::mem::replace(&mut state.stages, ids.clone()) {
        rows.job_mut(stage).workflow.member_of.retain(|workflow| *workflow != id);
    }
    ids.into_iter().for_each(|stage| rows.job_mut(stage).workflow.member_of.push(id));
    cx.effects.job_changed(id);
    Decision { reply: Reply::WorkflowDefined(id), writes: rows.into_writes() }
}

/// Sets which outputs are temporary, and has those recomputed that no longer are.
fn set_temporary(job: &mut Job, mut temporary: Vec<String>, is_read: bool, cx: &mut Context<'_>) {
    let WorkflowState { temporary: old, temporary_until: old_until, .. } = &job.workflow;
    let mut until = job.workflow.temporary_end(job.units_total, is_read);
    // Outputs that an earlier workflow retains must not be discarded for a later one.
    if job.workflow.is_workflow || !job.workflow.member_of.is_empty() {
        temporary.retain(|pattern| old.contains(pattern));
        until = until.min(*old_until);
    }
    // Results of a job with a confidence cannot be recomputed without being audited again.
    let until = if job.policy.confidence.is_some() || temporary.is_empty() { 0 } else { until };
    if *old_until > 0 && (until < *old_until || old.iter().any(|it| !temporary.contains(it))) {
        cx.update(job.id, Scope::Restore(0));
    }
    let state = &mut job.workflow;
    state.is_discarded &= (&state.temporary, state.temporary_until) == (&temporary, until);
    (state.temporary, state.temporary_until) = (temporary, until);
}

fn validate(loaded: &Loaded, workflow: &DefineWorkflow) -> Result<(), Refusal> {
    check::within("stages", workflow.stages.len() as u64, 1, STAGES_MAX as u64)?;
    workflow.name.iter().try_for_each(|name| check::text("name", name, NAME_BYTES_MAX))?;
    loaded.unknown.map_or(Ok(()), |job| Err(Refusal::UnknownJob(job)))?;
    for (id, temporary) in &workflow.stages {
        let job = loaded.rows.job(*id);
        if job.submitter != workflow.by {
            return Err(Refusal::NotSubmitter(*id));
        }
        if job.deleted_at.is_some() {
            return Err(Refusal::Deleted(*id));
        }
        let first = loaded.rows.job(workflow.stages[0].0);
        if job.restrictions.is_confidential != first.restrictions.is_confidential {
            return Err(Refusal::Restriction(RestrictionError::MixedStages));
        }
        let workflows = job.workflow.member_of.len() as u64;
        check::within(
            "the number of workflows that share a job",
            workflows + 1,
            1,
            READERS_MAX as u64,
        )?;
        check::within("temporary", temporary.len() as u64, 0, TEMPORARY_MAX as u64)?;
        temporary.iter().try_for_each(|it| check::text("temporary", it, PATH_BYTES_MAX))?;
    }
    Ok(())
}
