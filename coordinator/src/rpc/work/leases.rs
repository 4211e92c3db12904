//! Leases on their way to a worker, with the jobs that they belong to.

use std::collections::BTreeMap;

use bytes::Bytes;
use manyhands_core::api::reply::{LeaseGrant, Leased};
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{JobId, UnitId};
use manyhands_core::query::{Answer, Query};
use manyhands_core::store::Store as _;
use manyhands_proto::convert::MANIFEST_SIGNATURE;
use manyhands_proto::v1;
use manyhands_proto::v1::coordinator_message::Message as Out;
use tonic::Status;

use super::inputs;
use super::session::Session;
use crate::rpc::blobs::{off_runtime, reading};
use crate::rpc::jobs::UNSIGNED;
use crate::rpc::{Shared, status};
use crate::secrets::Private;

impl Session {
    /// Sends what the engine granted, if it is anything.
    pub(super) async fn send_leases(&mut self, leased: Leased) -> Result<(), Status> {
        if leased.leases.is_empty() {
            return Ok(());
        }
        self.sent.add(leased.leases.iter().map(|grant| grant.replica));
        let mut jobs = Vec::new();
        for (job, manifest) in &leased.manifests {
            if self.named.insert(*job) {
                let described = describe(&self.shared, *job, *manifest).await?;
                if described.manifest_bytes == 0 {
                    // Its manifest is lost. The next lease describes it again.
                    self.named.remove(job);
                }
                jobs.push(described);
            }
        }
        let leases = leases(&self.shared, leased).await?;
        self.send(Out::Leases(v1::Leases { leases, jobs })).await
    }
}

/// Leases as they are sent, each with the keys of its private inputs and the inputs from its
/// predecessors.
pub(super) async fn leases(shared: &Shared, leased: Leased) -> Result<Vec<v1::Lease>, Status> {
    let mut jobs = BTreeMap::new();
    for (job, manifest) in leased.manifests {
        jobs.insert(job, private(shared, manifest).await?);
    }
    let inputs = inputs::of_leases(shared, &leased.leases).await?;
    let with_keys = |(grant, inputs): (LeaseGrant, _)| {
        let UnitId { job, index } = grant.replica.unit;
        let keys = jobs.get(&job).map_or_else(Vec::new, |private| private.keys(index));
        let input_keys = keys.iter().map(|key| Bytes::copy_from_slice(&key.0)).collect();
        v1::Lease { input_keys, inputs, ..grant.into() }
    };
    Ok(leased.leases.into_iter().zip(inputs).map(with_keys).collect())
}

/// What is private of a job; read from the disk only the first time.
async fn private(shared: &Shared, manifest: Digest) -> Result<Private, Status> {
    if let Some(known) = shared.secrets.known(&manifest) {
        return Ok(known);
    }
    let secrets = shared.secrets.clone();
    reading(&shared.blobs, manifest, move |blobs| secrets.learn(blobs, &manifest)).await
}

/// What a worker needs to know of a job to fetch and check its manifest.
async fn describe(shared: &Shared, id: JobId, manifest: Digest) -> Result<v1::LeasedJob, Status> {
    let job = match shared.query(Query::Job(id)).await? {
        Answer::Job(job) => job,
        _ => return Err(status::confused()),
    };
    let submitter = job.submitter;
    let account = shared.reader.read(move |store| store.account(&submitter)).await;
    let account = account.map_err(status::engine)?;
    let blobs = shared.blobs.clone();
    let size = off_runtime(move || Ok(blobs.held(&[manifest])?.into_values().sum())).await?;
    let (signer, signature) = if job.signature == UNSIGNED {
        let own = &shared.identity;
        (*own.public_key().as_bytes(), own.sign(MANIFEST_SIGNATURE, manifest.as_bytes()))
    } else {
        (submitter.0, job.signature.0)
    };
    Ok(v1::LeasedJob {
        job: id.0,
        manifest: Bytes::copy_from_slice(manifest.as_bytes()),
        manifest_bytes: size,
        submitter: Bytes::copy_from_slice(&signer),
        signature: Bytes::copy_from_slice(&signature),
        submitter_name: account.map_or_else(String::new, |account| account.name),
    })
}
