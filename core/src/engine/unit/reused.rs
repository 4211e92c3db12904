//! Adds a reused result to a job.

use std::collections::BTreeSet;

use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::job::Job;
use crate::unit::WorkUnit;
use crate::unit::replica::Replica;

/// Makes `unit`, a copy of a verified result, the row of a unit that was waiting.
pub(crate) fn insert(rows: &mut Rows, unit: WorkUnit, cx: &mut Context<'_>) {
    let id = unit.id;
    let outputs = unit.canonical().into_iter().flat_map(Replica::outputs);
    let kept = outputs.filter(|output| !unit.discarded().contains(&output.name));
    let blobs: BTreeSet<_> = kept.map(|output| (output.digest, output.bytes)).collect();
    let job = rows.job_mut(id.job);
    job.stored_bytes =
        blobs.iter().map(|(_, bytes)| *bytes).fold(job.stored_bytes, u64::saturating_add);
    *job.started_ahead_mut() +=
        u32::from(!job.workflow.is_dependent && job.fresh_next() != Some(id.index));
    job.counts.waiting -= 1;
    job.counts.done += 1;
    job.reused += 1;
    count_result(job, &unit);
    cx.unit_changed(job, id.index, true);
    cx.effects.job_changed(id.job);
    unit.hosts().for_each(|host| rows.record_vote(host, id));
    rows.create_unit(WorkUnit::new(id));
    *rows.unit_mut(id) = unit;
}

/// Notes a unit's new result, if other jobs can reuse it.
pub(crate) fn count_result(job: &mut Job, unit: &WorkUnit) {
    if job.reuse.has_seed || unit.ignores_seed(job) {
        job.reuse.results = job.reuse.results.wrapping_add(1);
    }
}
