//! Builds the messages that give a worker leases, and describe their jobs.

use std::collections::BTreeMap;

use bytes::Bytes;
use manyhands_core::api::reply::{LeaseGrant, Leased};
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{JobId, UnitId};
use manyhands_core::store::Store as _;
use manyhands_proto::convert::MANIFEST_SIGNATURE;
use manyhands_proto::v1;
use manyhands_proto::v1::coordinator_message::Message as Out;
use tonic::Status;

use super::inputs;
use super::session::Session;
use crate::serving::rpc::jobs::UNSIGNED;
use crate::shared::{Shared, read_blob, stored_sizes};
use crate::storage::secrets::JobKeys;

/// Sends the granted leases, if any, with descriptions of jobs that are new to the worker.
pub(super) async fn send(session: &mut Session, leased: Leased) -> Result<(), Status> {
    if leased.leases.is_empty() {
        return Ok(());
    }
    session.sent.add(leased.leases.iter().map(|grant| grant.replica));
    let mut jobs = Vec::new();
    for (job, manifest) in &leased.manifests {
        if session.known_jobs.insert(*job) {
            let description = describe(&session.shared, *job, *manifest).await?;
            if description.manifest_bytes == 0 {
                // The manifest is lost, so describe the job again with the next lease.
                session.known_jobs.remove(job);
            }
            jobs.push(description);
        }
    }
    let leases = to_wire(&session.shared, leased).await?;
    session.send(Out::Leases(v1::Leases { leases, jobs })).await
}

/// Encodes leases, each with the keys of its private inputs and the inputs from its predecessors.
pub(super) async fn to_wire(shared: &Shared, leased: Leased) -> Result<Vec<v1::Lease>, Status> {
    let mut jobs = BTreeMap::new();
    for (job, manifest) in leased.manifests {
        jobs.insert(job, job_keys(shared, manifest).await?);
    }
    let inputs = inputs::for_leases(shared, &leased.leases).await?;
    let with_keys = |(grant, inputs): (LeaseGrant, _)| {
        let UnitId { job, index } = grant.replica.unit;
        let keys = jobs.get(&job).map_or_else(Vec::new, |keys| keys.keys(index));
        let input_keys = keys.iter().map(|key| Bytes::copy_from_slice(&key.0)).collect();
        v1::Lease { input_keys, inputs, ..grant.into() }
    };
    Ok(leased.leases.into_iter().zip(inputs).map(with_keys).collect())
}

async fn job_keys(shared: &Shared, manifest: Digest) -> Result<JobKeys, Status> {
    if let Some(keys) = shared.secrets.cached(&manifest) {
        return Ok(keys);
    }
    let secrets = shared.secrets.clone();
    read_blob(&shared.blobs, manifest, move |blobs| secrets.load(blobs, &manifest)).await
}

/// The facts that a worker needs to fetch and verify a job's manifest.
async fn describe(shared: &Shared, id: JobId, manifest: Digest) -> Result<v1::LeasedJob, Status> {
    let job = shared.job(id).await?;
    let submitter = job.submitter;
    let account = shared.read(move |store| store.account(&submitter)).await?;
    let size = stored_sizes(&shared.blobs, vec![manifest]).await?.into_values().sum();
    let (signer, signature) = if job.signature == UNSIGNED {
        let identity = &shared.identity;
        (*identity.public_key().as_bytes(), identity.sign(MANIFEST_SIGNATURE, manifest.as_bytes()))
    } else {
        (submitter.0, job.signature.0)
    };
    Ok(v1::LeasedJob {
        job: id.0,
        manifest: Bytes::copy_from_slice(manifest.as_bytes()),
        manifest_bytes: size,
        submitter: Bytes::copy_from_slice(&signer),
        signature: Bytes::copy_from_slice(&signature),
        confidential: job.restrictions.is_confidential,
        submitter_name: account.map_or_else(String::new, |account| account.name),
    })
}
