//! The blobs that a host's leases need: manifests, programs, inputs and checkpoints.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::{Arc, Mutex};

use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{JobId, ReplicaId};
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Timestamp;
use manyhands_core::host::lease::Lease;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::query;
use manyhands_core::store::{Store, StoreError};
use tonic::Status;

use super::blocking::read_manifest;
use crate::engine::Reader;
use crate::storage::blobs::Blobs;
use crate::sync::lock;

/// The number of cached manifests. One may have many megabytes.
const MANIFESTS_MAX: usize = 8;

/// The cache of units is cleared when it has this many digests.
const DIGESTS_MAX: usize = 500_000;

/// The size of one query of a unit's inputs.
const PAGE_BYTES: usize = 2 << 20;

/// A replica's number can be used again, but not with the same deadline.
type LeaseId = (ReplicaId, Timestamp);

/// Caches what each lease needs, since a unit may read thousands of blobs. Whether a host holds the
/// lease is looked up each time.
#[derive(Debug, Default)]
pub(crate) struct LeasedBlobs {
    jobs: Mutex<VecDeque<Arc<JobBlobs>>>,
    units: Mutex<UnitBlobs>,
}

#[derive(Debug)]
struct JobBlobs {
    digest: Digest,
    manifest: Manifest,
    /// The blobs that every unit needs.
    common: BTreeSet<Digest>,
}

#[derive(Debug, Default)]
struct UnitBlobs {
    by_lease: BTreeMap<LeaseId, BTreeSet<Digest>>,
    digests: usize,
}

impl LeasedBlobs {
    /// Whether the host with this key holds a lease that needs the blob.
    pub(crate) async fn contains(
        &self,
        (reader, blobs): (&Reader, &Blobs),
        key: Key,
        blob: &Digest,
    ) -> Result<bool, Status> {
        for (manifest, leases) in reader.read_unflushed(move |store| leases(store, &key)).await? {
            if manifest == *blob {
                return Ok(true);
            }
            let job = match self.job(blobs, manifest).await {
                // The host's other jobs must not depend on a lost manifest.
                Err(status) if status.code() == tonic::Code::NotFound => continue,
                job => job?,
            };
            if job.common.contains(blob) {
                return Ok(true);
            }
            for lease in leases {
                if self.unit_needs(reader, &job.manifest, lease, blob).await? {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    async fn job(&self, blobs: &Blobs, digest: Digest) -> Result<Arc<JobBlobs>, Status> {
        if let Some(job) = lock(&self.jobs).iter().find(|job| job.digest == digest) {
            return Ok(Arc::clone(job));
        }
        let manifest = read_manifest(blobs, digest).await?;
        let files = manifest.fixed_files().map(|file| file.digest);
        let common = files.chain([manifest.draft().app.module]).collect();
        let job = Arc::new(JobBlobs { digest, manifest, common });
        let mut jobs = lock(&self.jobs);
        jobs.push_front(Arc::clone(&job));
        jobs.truncate(MANIFESTS_MAX);
        Ok(job)
    }

    async fn unit_needs(
        &self,
        reader: &Reader,
        manifest: &Manifest,
        lease: Lease,
        blob: &Digest,
    ) -> Result<bool, Status> {
        let id = (lease.replica, lease.hard_deadline_at);
        if let Some(needed) = lock(&self.units).by_lease.get(&id) {
            return Ok(needed.contains(blob));
        }
        let mut needed = reader.read_unflushed(move |store| stored_blobs(store, id.0)).await?;
        if let Some(spec) = manifest.unit(lease.replica.unit.index) {
            let own = spec.inputs.iter().enumerate();
            let own = own.filter(|(at, _)| spec.is_common.get(*at) != Some(&true));
            needed.extend(own.map(|(_, (_, file))| file).chain(&spec.stdin).map(|it| it.digest));
        }
        let is_needed = needed.contains(blob);
        let mut units = lock(&self.units);
        if units.digests > DIGESTS_MAX {
            *units = UnitBlobs::default();
        }
        units.digests += needed.len() + 1;
        units.by_lease.insert(id, needed);
        Ok(is_needed)
    }
}

/// A host's leases, with the manifest of each job that it may still receive.
fn leases(store: &dyn Store, key: &Key) -> Result<Vec<(Digest, Vec<Lease>)>, StoreError> {
    let Some(host) = store.host_by_key(key)? else { return Ok(Vec::new()) };
    let job_of = |lease: &Lease| -> JobId { lease.replica.unit.job };
    let mut jobs = Vec::new();
    for leases in host.leases.chunk_by(|a, b| job_of(a) == job_of(b)) {
        let job = store.job(job_of(&leases[0]))?.filter(|job| host.may_receive(job).is_ok());
        jobs.extend(job.map(|job| (job.manifest, leases.to_vec())));
    }
    Ok(jobs)
}

/// A replica's inputs from predecessors, and the checkpoints that it may start from.
fn stored_blobs(store: &dyn Store, id: ReplicaId) -> Result<BTreeSet<Digest>, StoreError> {
    let mut blobs = BTreeSet::new();
    let mut from = 0;
    while let Some(page) = query::inputs(store, id.unit, from, PAGE_BYTES)? {
        blobs.extend(page.inputs.iter().filter(|it| it.inline.is_none()).map(|it| it.digest));
        from = page.next;
        if page.is_last {
            break;
        }
    }
    let unit = store.unit(id.unit)?;
    match unit.as_ref().and_then(|unit| unit.replica(id.number)) {
        Some(replica) => blobs.extend(replica.resumed_from.as_ref().map(|state| state.digest)),
        // The lease is a question of a dispute.
        None => {
            let dispute = store.dispute(id.unit)?;
            blobs.extend(dispute.iter().flat_map(|it| it.states()).map(|state| state.digest));
        }
    }
    Ok(blobs)
}
