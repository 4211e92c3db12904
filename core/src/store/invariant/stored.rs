//! Invariant: a job's `stored_bytes` covers its outputs.

use std::collections::{BTreeMap, BTreeSet};

use super::violation::{Violation, ensure};
use crate::base::digest::Digest;
use crate::base::id::JobId;
use crate::job::Job;
use crate::unit::WorkUnit;
use crate::unit::replica::Replica;

/// An undeleted job counts at least the size of its outputs, with each unit's blobs counted once.
pub(super) fn check(units: &[WorkUnit], jobs: &BTreeMap<JobId, Job>) -> Result<(), Violation> {
    let mut output_bytes: BTreeMap<JobId, u64> = BTreeMap::new();
    for unit in units {
        let outputs = unit.replicas.iter().flat_map(Replica::outputs);
        let outputs = outputs.filter(|it| !unit.discarded().contains(&it.name));
        let blobs: BTreeSet<(Digest, u64)> = outputs.map(|it| (it.digest, it.bytes)).collect();
        *output_bytes.entry(unit.id.job).or_default() +=
            blobs.iter().map(|(_, bytes)| bytes).sum::<u64>();
    }
    let is_deleted = |job: &JobId| jobs.get(job).is_some_and(|job| job.deleted_at.is_some());
    output_bytes.iter().filter(|(job, _)| !is_deleted(job)).try_for_each(|(job, bytes)| {
        let counted = jobs.get(job).map_or(0, |job| job.stored_bytes);
        ensure!(counted >= *bytes, "job {job} counts {counted} bytes but wrote {bytes}")
    })
}
