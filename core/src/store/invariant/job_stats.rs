//! Invariant: the per-host audit counts match the units.

use std::collections::BTreeMap;

use super::violation::{Violation, ensure};
use crate::base::id::{HostId, JobId};
use crate::base::limits::PAGE_MAX;
use crate::job::{Job, JobState};
use crate::store::Store;
use crate::trust::Plan;
use crate::trust::job_stats::HostJobStats;
use crate::unit::WorkUnit;

/// In a job with a confidence, each host's counts match the units attributed to it, and the job
/// counts such hosts. A finished job has no outstanding audits.
pub(super) fn check(
    store: &dyn Store,
    units: &[WorkUnit],
    jobs: &BTreeMap<JobId, Job>,
) -> Result<(), Violation> {
    for (id, job) in jobs {
        let Some(confidence) = &job.policy.confidence else { continue };
        let mut derived: BTreeMap<HostId, HostJobStats> = BTreeMap::new();
        for unit in units.iter().filter(|unit| unit.id.job == *id) {
            let Some(host) = unit.attributed_host() else { continue };
            let stats = derived.entry(host).or_insert_with(|| HostJobStats::new(*id, host));
            *stats = stats.with(unit.check());
        }
        let rows = store.job_stats(*id, HostId(0), PAGE_MAX)?;
        let stored: Vec<HostJobStats> =
            rows.into_iter().filter(|stats| stats.accepted() > 0).collect();
        let derived: Vec<HostJobStats> = derived.into_values().collect();
        ensure!(stored == derived, "job {id}: stored {stored:?}, derived {derived:?}")?;
        let hosts = derived.len();
        ensure!(
            job.hosts_with_results() as usize == hosts,
            "job {id}: {} hosts, not {hosts}",
            job.hosts_with_results()
        )?;
        let plan = Plan::new(confidence);
        let owes = |stats: &HostJobStats| plan.audits_owed(stats) > 0;
        let is_settled = job.state != JobState::Finished || !derived.iter().any(owes);
        ensure!(is_settled, "job {id} has finished and owes audits")?;
    }
    Ok(())
}
