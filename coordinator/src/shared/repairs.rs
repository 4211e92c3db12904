//! The set of known damaged files, and the requests that ask workers to upload their copies.

use std::collections::BTreeSet;
use std::ops::Bound;
use std::sync::Mutex;

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::base::limits::REPAIR_BATCH;
use manyhands_core::store::StoreError;
use manyhands_proto::v1;
use manyhands_store::SqlStore;
use tokio::sync::watch;

use crate::storage::damage::{Damage, Lost};
use crate::sync::lock;

/// The repair task writes this state, and the services read it.
#[derive(Debug, Default)]
pub(crate) struct Repairs {
    pub(crate) damage: Mutex<BTreeSet<Damage>>,
    pub(crate) request: watch::Sender<BlobRequest>,
}

/// Lost blobs, and which hosts are asked for them in this round.
#[derive(Clone, Debug, Default)]
pub(crate) struct BlobRequest {
    /// Each blob, with its job if that is confidential.
    pub(crate) blobs: Vec<(Digest, Option<JobId>)>,
    /// Hosts are split into this many groups, and one group is asked per round.
    pub(crate) groups: u64,
    pub(crate) round: u64,
}

impl BlobRequest {
    /// Whether this host is asked in this round.
    pub(crate) fn asks(&self, host: HostId) -> bool {
        host.0.wrapping_add(self.round).is_multiple_of(self.groups.max(1))
    }

    /// The message for a host. It names a confidential job's blobs only to that job's hosts.
    pub(crate) fn message(
        &self,
        host: HostId,
        store: &SqlStore,
    ) -> Result<v1::LostBlobs, StoreError> {
        let mut digests = Vec::new();
        for (blob, job) in &self.blobs {
            if job.map_or(Ok(true), |job| store.has_helped(job, host))? {
                digests.push(Bytes::copy_from_slice(&blob.0));
            }
        }
        Ok(v1::LostBlobs { digests })
    }
}

impl Repairs {
    /// The number of distinct lost files.
    pub(crate) fn count(&self) -> usize {
        lock(&self.damage).iter().map(|item| item.blob().ok_or(item)).collect::<BTreeSet<_>>().len()
    }

    pub(crate) fn has_lost_outputs(&self, job: JobId) -> bool {
        job_damage(&lock(&self.damage), job).any(|damage| damage.unit().is_some())
    }

    /// Describes the damage to a job, or to the files that one of its units needs.
    pub(crate) fn warning(&self, job: JobId, unit: Option<u32>) -> Option<String> {
        let entries = lock(&self.damage);
        let is_relevant = |damage: &&Damage| unit.zip(damage.unit()).is_none_or(|(a, b)| a == b);
        let mut matches = job_damage(&entries, job).filter(is_relevant);
        let first = matches.next()?;
        let more = match matches.count() {
            0 => String::new(),
            more => format!(", and {more} more"),
        };
        let remedy = match first.unit() {
            Some(_) => "the grid will restore outputs from a worker's cache or recompute them",
            None => "unless a worker still has a copy, submit the job file again to restore it",
        };
        Some(format!("{first}{more}; {remedy}"))
    }

    /// The next batch of entries after `last`, wrapping around.
    pub(crate) fn batch(&self, last: Option<Damage>) -> Vec<Damage> {
        let entries = lock(&self.damage);
        let after = last.map_or(Bound::Unbounded, Bound::Excluded);
        let rest = entries.range((after, Bound::Unbounded));
        rest.chain(entries.iter()).take(REPAIR_BATCH.min(entries.len())).copied().collect()
    }
}

pub(crate) fn job_damage(entries: &BTreeSet<Damage>, job: JobId) -> impl Iterator<Item = &Damage> {
    let first = Damage { job, lost: Lost::Manifest(Digest([0; 32])) };
    entries.range(first..).take_while(move |damage| damage.job == job)
}
