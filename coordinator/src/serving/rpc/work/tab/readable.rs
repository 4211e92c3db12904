//! The blobs that a tab may read: the manifests, programs and inputs of its leases.

use std::collections::BTreeSet;

use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::UnitId;
use manyhands_core::base::key::Key;
use manyhands_core::query;
use manyhands_core::store::{Store, StoreError};
use tonic::Status;

use crate::serving::rpc::work::inputs::MESSAGE_BYTES;
use crate::shared::Shared;

/// Caches the readable blobs. It is refreshed when the tab requests a blob that it lacks.
#[derive(Default)]
pub(super) struct Readable {
    units: BTreeSet<UnitId>,
    blobs: BTreeSet<Digest>,
}

impl Readable {
    /// Whether a blob belongs to a lease of the tab.
    pub(super) async fn contains(
        &mut self,
        shared: &Shared,
        key: Key,
        digest: &Digest,
    ) -> Result<bool, Status> {
        if !self.blobs.contains(digest) {
            let host = shared.reader.read_unflushed(move |store| store.host_by_key(&key)).await;
            let leases = host?.map(|host| host.leases).unwrap_or_default();
            let units: BTreeSet<UnitId> = leases.iter().map(|lease| lease.replica.unit).collect();
            if !units.is_subset(&self.units) {
                *self = Self { blobs: unit_blobs(shared, &units).await?, units };
            }
        }
        Ok(self.blobs.contains(digest))
    }
}

async fn unit_blobs(shared: &Shared, units: &BTreeSet<UnitId>) -> Result<BTreeSet<Digest>, Status> {
    let (units, mut blobs) = (Vec::from_iter(units.iter().copied()), BTreeSet::new());
    for units in units.chunk_by(|a, b| a.job == b.job) {
        let ids = units.to_vec();
        let stored = shared.reader.read_unflushed(move |store| stored_blobs(store, &ids)).await;
        let Some((digest, inputs)) = stored? else { continue };
        let manifest = shared.read_manifest(digest).await?;
        blobs.extend([digest, manifest.draft().app.module].into_iter().chain(inputs));
        blobs.extend(manifest.fixed_files().map(|file| file.digest));
        for spec in units.iter().filter_map(|unit| manifest.unit(unit.index)) {
            let files = spec.inputs.iter().map(|(_, file)| file).chain(&spec.stdin);
            blobs.extend(files.map(|file| file.digest));
        }
    }
    Ok(blobs)
}

/// The manifest of these units' job, and their inputs from predecessors.
fn stored_blobs(
    store: &dyn Store,
    units: &[UnitId],
) -> Result<Option<(Digest, Vec<Digest>)>, StoreError> {
    let Some(job) = store.job(units[0].job)? else { return Ok(None) };
    let mut blobs = Vec::new();
    for unit in units {
        let mut from = 0;
        while let Some(page) = query::inputs(store, *unit, from, MESSAGE_BYTES)? {
            from += u32::try_from(page.inputs.len()).unwrap_or(u32::MAX);
            blobs.extend(
                page.inputs.iter().filter(|input| input.inline.is_none()).map(|input| input.digest),
            );
            if page.is_last {
                break;
            }
        }
    }
    Ok(Some((job.manifest, blobs)))
}
