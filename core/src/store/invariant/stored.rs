//! What a job holds is counted.

use std::collections::{BTreeMap, BTreeSet};

use super::violation::{Violation, ensure};
use crate::base::digest::Digest;
use crate::base::id::JobId;
use crate::job::Job;
use crate::unit::WorkUnit;
use crate::unit::replica::Replica;

/// A job counts at least what its units have written, each blob of a unit once; nothing if it was deleted.
pub(super) fn check(units: &[WorkUnit], jobs: &BTreeMap<JobId, Job>) -> Result<(), Violation> {
    let mut written: BTreeMap<JobId, u64> = BTreeMap::new();
    for unit in units {
        let outputs = unit.replicas.iter().flat_map(Replica::outputs);
        let outputs = outputs.filter(|it| !unit.discarded().contains(&it.name));
        let blobs: BTreeSet<(Digest, u64)> = outputs.map(|it| (it.digest, it.bytes)).collect();
        *written.entry(unit.id.job).or_default() +=
            blobs.iter().map(|(_, bytes)| bytes).sum::<u64>();
    }
    let is_deleted = |job: &JobId| jobs.get(job).is_some_and(|job| job.deleted_at.is_some());
    written.iter().filter(|(job, _)| !is_deleted(job)).try_for_each(|(job, written)| {
        let counted = jobs.get(job).map_or(0, |job| job.stored_bytes);
        let what = format_args!("job {job} counts {counted} bytes and its units wrote {written}");
        ensure(counted >= *written, what)
    })
}
