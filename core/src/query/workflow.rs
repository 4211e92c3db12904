//! Queries about dependent units and workflows.

use crate::base::id::{JobId, UnitId};
use crate::base::time::Timestamp;
use crate::job::Job;
use crate::store::{Store, StoreError};
use crate::unit::UnitState;
use crate::unit::replica::Output;

/// The size that each input adds to a page, in addition to its inline bytes.
const INPUT_OVERHEAD_BYTES: usize = 320;

/// Consecutive inputs of a dependent unit.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct InputsPage {
    /// The predecessors' outputs.
    pub inputs: Vec<Output>,
    /// An upper bound on their encoded size.
    pub bytes: usize,
    /// Whether this is the unit's last page.
    pub is_last: bool,
}

/// Reads a unit's inputs from its predecessors, starting at input `from`, until the page reaches
/// `bytes_max`. Returns `None` if an input is unavailable. The caller must compare the inputs with
/// the lease's digest, since a predecessor may have changed.
///
/// # Errors
/// If the store fails.
pub fn inputs(
    store: &dyn Store,
    id: UnitId,
    from: u32,
    bytes_max: usize,
) -> Result<Option<InputsPage>, StoreError> {
    let Some(links) = store.links(id.job)? else { return Ok(None) };
    let mut page = InputsPage::default();
    for input in links.dependencies.predecessors_from(id.index, from) {
        if page.bytes >= bytes_max {
            return Ok(Some(page));
        }
        let name = &links.dependencies.list()[input.dependency].output;
        let unit = store.unit(links.jobs[input.dependency].unit(input.unit))?;
        let unit = unit.filter(|unit| !unit.discarded().contains(name));
        let output = unit.as_ref().and_then(|unit| unit.output(name));
        let Some(output) = output.filter(|output| output.check().is_ok()) else { return Ok(None) };
        page.bytes += INPUT_OVERHEAD_BYTES + output.inline.as_ref().map_or(0, Vec::len);
        page.inputs.push(output.into_owned());
    }
    Ok(Some(InputsPage { is_last: true, ..page }))
}

/// Whether the job has a unit that is ready for its first lease.
///
/// # Errors
/// If the store fails.
pub fn has_unstarted(store: &dyn Store, job: &Job) -> Result<bool, StoreError> {
    Ok(job.counts.waiting > 0
        && (!job.workflow.is_dependent || !store.units_released(job.id, 1)?.is_empty()))
}

/// The stages of the workflow identified by this job, in dependency order, so the job itself comes
/// last. A job that is not a workflow is its own only stage.
///
/// # Errors
/// If the store fails.
pub fn stages(store: &dyn Store, job: &Job) -> Result<Vec<Job>, StoreError> {
    // Sources are read before their readers, so a reader's row reflects its source's end.
    let ids = job.workflow.stages.iter().chain([&job.id]);
    ids.filter_map(|id| store.job(*id).transpose()).collect()
}

/// The stages that belong only to this workflow, newest first: the workflow's own job, and the
/// stages that are not workflows themselves and that no other job needs. Other jobs are considered
/// only if `filter` accepts them.
///
/// # Errors
/// If the store fails.
pub fn own_stages(
    store: &dyn Store,
    job: &Job,
    filter: impl Fn(&Job) -> bool,
) -> Result<Vec<Job>, StoreError> {
    let mut owned: Vec<Job> = Vec::new();
    for stage in stages(store, job)?.into_iter().rev() {
        let state = &stage.workflow;
        let mut is_needed = stage.id != job.id && state.is_workflow && filter(&stage);
        for other in state.readers.iter().chain(&state.member_of).filter(|_| stage.id != job.id) {
            let is_other = owned.iter().all(|it| it.id != *other);
            is_needed = is_needed || (is_other && store.job(*other)?.is_some_and(|it| filter(&it)));
        }
        if !is_needed {
            owned.push(stage);
        }
    }
    Ok(owned)
}

/// The time since which the job's temporary outputs have been unused, if it still has any.
///
/// # Errors
/// If the store fails.
pub fn temporary_since(store: &dyn Store, job: &Job) -> Result<Option<Timestamp>, StoreError> {
    let state = &job.workflow;
    let completed_at = |job: &Job| job.ended_at.filter(|_| job.is_complete());
    let mut since = completed_at(job).filter(|_| state.temporary_until > 0 && !state.is_discarded);
    for reader in &state.readers {
        let Some(latest) = since else { break };
        since = store.job(*reader)?.as_ref().and_then(completed_at).map(|at| at.max(latest));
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

/// Explains what a blocked unit is waiting for.
pub(super) fn explain_blocked(store: &dyn Store, id: UnitId) -> Result<String, StoreError> {
    if let Some(links) = store.links(id.job)? {
        for input in links.dependencies.predecessors(id.index) {
            let source = links.jobs[input.dependency].unit(input.unit);
            if !store.unit(source)?.is_some_and(|it| matches!(it.state, UnitState::Done { .. })) {
                return Ok(format!("unit {id} is waiting for the result of unit {source}"));
            }
        }
    }
    Ok(format!("unit {id} is waiting until its inputs from other units are verified"))
}
