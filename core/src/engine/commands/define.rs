//! Groups submitted jobs into a workflow. The workflow takes the id of its newest job, so a job is
//! only ever needed by newer jobs, and they can always be deleted from newest to oldest.

use std::collections::{BTreeMap, BTreeSet};

use crate::api::command::DefineWorkflow;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::id::JobId;
use crate::base::limits::{PATH_BYTES_MAX, READERS_MAX, STAGES_MAX, TEMPORARY_MAX};
use crate::engine::state::check;
use crate::engine::state::context::Decision;
use crate::engine::state::rows::Rows;
use crate::store::{Store, StoreError};

pub(crate) struct Loaded {
    rows: Rows,
    unknown: Option<JobId>,
}

pub(crate) fn load(store: &dyn Store, workflow: &DefineWorkflow) -> Result<Loaded, StoreError> {
    let mut rows = Rows::default();
    let ids = || workflow.stages.iter().take(STAGES_MAX).map(|(job, _)| *job);
    for id in ids() {
        let Some(job) = store.job(id)? else { return Ok(Loaded { rows, unknown: Some(id) }) };
        rows.add_job(job);
    }
    // The workflow may have had other stages before.
    let earlier = ids().max().map(|newest| rows.job(newest).workflow.stages.clone());
    earlier.into_iter().flatten().try_for_each(|stage| rows.load_job(store, stage))?;
    Ok(Loaded { rows, unknown: None })
}

pub(crate) fn decide(loaded: Loaded, workflow: DefineWorkflow) -> Decision {
    if let Err(refusal) = validate(&loaded, &workflow) {
        return Decision::refuse(refusal);
    }
    let mut rows = loaded.rows;
    let stages: BTreeMap<JobId, Vec<String>> = workflow.stages.into_iter().collect();
    let mut stage_ids: BTreeSet<JobId> = stages.keys().copied().collect();
    for (id, mut temporary) in stages {
        let job = rows.job_mut(id);
        let is_read = job.workflow.readers.iter().any(|reader| stage_ids.contains(reader));
        let last_generation =
            job.units_total - job.workflow.generation_units.unwrap_or(job.units_total);
        let mut until = if is_read { job.units_total } else { last_generation };
        // Outputs that an earlier workflow retains must not be discarded for a later one.
        if job.workflow.is_workflow || !job.workflow.member_of.is_empty() {
            temporary.retain(|pattern| job.workflow.temporary.contains(pattern));
            until = until.min(job.workflow.temporary_until);
        }
        // Results of a job with a confidence cannot be recomputed without being audited again.
        let until = if job.policy.confidence.is_some() || temporary.is_empty() { 0 } else { until };
        let state = &mut job.workflow;
        state.is_discarded &= (&state.temporary, state.temporary_until) == (&temporary, until);
        (state.temporary, state.temporary_until) = (temporary, until);
    }
    let newest = stage_ids.pop_last().unwrap_or_default();
    rows.job_mut(newest).workflow.is_workflow = true;
    let stages = &mut rows.job_mut(newest).workflow.stages;
    for stage in std::mem::replace(stages, stage_ids.iter().copied().collect()) {
        rows.job_mut(stage).workflow.member_of.retain(|workflow| *workflow != newest);
    }
    stage_ids.into_iter().for_each(|stage| rows.job_mut(stage).workflow.member_of.push(newest));
    Decision { reply: Reply::WorkflowDefined(newest), writes: rows.into_writes() }
}

fn validate(loaded: &Loaded, workflow: &DefineWorkflow) -> Result<(), Refusal> {
    check::within("stages", workflow.stages.len() as u64, 1, STAGES_MAX as u64)?;
    loaded.unknown.map_or(Ok(()), |job| Err(Refusal::UnknownJob(job)))?;
    for (id, temporary) in &workflow.stages {
        let job = loaded.rows.job(*id);
        if job.submitter != workflow.by {
            return Err(Refusal::NotSubmitter(*id));
        }
        if job.deleted_at.is_some() {
            return Err(Refusal::Deleted(*id));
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
