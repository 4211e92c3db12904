//! Ranks the open jobs that read each other, so that the longest chain of work starts first.

use std::collections::BTreeMap;

use crate::base::id::JobId;
use crate::job::Job;

/// The place of a job that reads others, or that others read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Rank {
    /// The job at which its longest chain ends. The jobs of one chain take their turn together.
    pub(super) chain: JobId,
    /// Whether it lets temporary outputs go. Such a job comes first, or they would pile up. It
    /// cannot starve their job, as it has only as many units ready as that job has finished.
    pub(super) frees_storage: bool,
    /// The number of units that must run in sequence, from its next unit to the end of its chain.
    pub(super) length: u64,
}

/// Ranks those of `jobs` that are part of a workflow.
pub(super) fn ranks(jobs: &[Job]) -> BTreeMap<JobId, Rank> {
    let is_linked = |job: &&Job| job.workflow.is_dependent || job.has_dependents();
    let linked: BTreeMap<JobId, &Job> =
        jobs.iter().filter(is_linked).map(|it| (it.id, it)).collect();
    let mut ranks: BTreeMap<JobId, Rank> = BTreeMap::new();
    // A job that has units is newer than the jobs that it reads.
    for (id, job) in linked.into_iter().rev() {
        let state = &job.workflow;
        let readers = state.readers.iter().filter_map(|reader| ranks.get(reader));
        let (chain, after) =
            readers.max_by_key(|it| it.length).map_or((id, 0), |it| (it.chain, it.length));
        let generations = state.generation_units.map_or(0, |units| job.counts.waiting / units);
        let frees_storage = state.reads_temporary && state.generation_units.is_none();
        ranks.insert(id, Rank { chain, frees_storage, length: after + 1 + u64::from(generations) });
    }
    ranks
}
