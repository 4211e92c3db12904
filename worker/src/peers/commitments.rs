//! Exchanges commitments with peers during a coordinator outage. A *commitment* is a worker's
//! signed statement that it has finished a self-assigned unit, so that other workers can pick
//! different units. The gRPC service for this is called `Chosen`.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use manyhands_core::base::digest::Digest;
use manyhands_core::base::key::Key;
use manyhands_core::worker::self_assign::Commitment;
use manyhands_net::link::Channel;
use manyhands_proto::chosen::{self, CHOSEN_BYTES_MAX};
use manyhands_proto::convert::digest;
use manyhands_proto::identity::PublicKey;
use manyhands_proto::v1::ChosenUnits;
use manyhands_proto::v1::chosen_client::ChosenClient;
use manyhands_proto::v1::chosen_server::{Chosen, ChosenServer};
use rand_core::Rng;
use tokio::time::sleep;
use tonic::{Request, Response, Status};

use super::state::{PeerState, Peers, with_timeout};
use crate::clock;

const RPC_TIMEOUT: Duration = Duration::from_secs(5);

/// How often a worker with self-assigned jobs contacts a peer.
const EXCHANGE_INTERVAL: Duration = Duration::from_secs(10);

impl Peers {
    /// Sets the jobs in which this worker self-assigns units; empty while a coordinator is
    /// connected.
    pub(crate) fn set_self_assigned_jobs(&self, jobs: &BTreeSet<Digest>) {
        if let Some(shared) = &self.shared {
            shared.commitments().set_jobs(jobs);
        }
    }

    /// Signs and publishes a commitment to a finished self-assigned unit.
    pub(crate) fn commit(&self, commitment: Commitment) {
        if let Some(shared) = &self.shared {
            let signed = chosen::sign(&shared.identity, commitment);
            shared.commitments().commit(signed);
        }
    }

    /// Whether a peer claims to have finished the unit.
    pub(crate) fn is_done_by_peer(&self, manifest: &Digest, unit: u32) -> bool {
        self.shared.as_ref().is_some_and(|it| it.commitments().is_done_by_peer(manifest, unit))
    }
}

impl PeerState {
    /// Exchanges commitments with one peer that is not yet in `queried`. Returns `false` if there
    /// is no such peer.
    pub(super) async fn exchange_commitments(
        &self,
        queried: &mut BTreeSet<Key>,
        rng: &mut impl Rng,
    ) -> bool {
        let Some((dial, channel)) = self.dial_next(queried, rng).await else { return false };
        let Some(channel) = channel else { return true };
        let Ok(host) = PublicKey::from_bytes(dial.name.key.as_bytes()) else { return true };
        let jobs = self.commitments().manifests();
        for manifest in jobs {
            let message = chosen::message(&manifest, self.commitments().local(&manifest));
            match call_compare(channel.clone(), message, &manifest, &host).await {
                Ok(commitments) => self.commitments().add_from_peer(&manifest, &commitments),
                Err(error) => {
                    tracing::debug!(
                        at = %dial.address, %error,
                        "cannot compare lists of finished units with another worker"
                    );
                    break;
                }
            }
        }
        true
    }
}

async fn call_compare(
    channel: Channel,
    message: ChosenUnits,
    manifest: &Digest,
    host: &PublicKey,
) -> Result<Vec<Commitment>, Status> {
    let mut client = ChosenClient::new(channel).max_decoding_message_size(CHOSEN_BYTES_MAX);
    let reply = with_timeout(RPC_TIMEOUT, client.compare(message)).await?;
    let (reply_manifest, commitments) =
        chosen::open(&reply, host).map_err(|error| invalid(&error))?;
    if reply_manifest != *manifest {
        return Err(Status::invalid_argument("the other worker replied about a different job"));
    }
    Ok(commitments)
}

fn invalid(error: &chosen::ChosenError) -> Status {
    Status::invalid_argument(error.to_string())
}

/// Periodically exchanges commitments with a peer while units are self-assigned.
pub(super) async fn run(shared: Arc<PeerState>) {
    let mut rng = clock::seeded_rng();
    let mut queried = BTreeSet::new();
    loop {
        sleep(EXCHANGE_INTERVAL).await;
        let is_active = !shared.commitments().manifests().is_empty();
        if is_active && !shared.exchange_commitments(&mut queried, &mut rng).await {
            // Start over, since the first peers may have finished more units by now.
            queried.clear();
        }
    }
}

/// The service that exchanges commitments with peers.
pub(super) fn service(shared: Arc<PeerState>) -> ChosenServer<CommitmentService> {
    ChosenServer::new(CommitmentService(shared)).max_decoding_message_size(CHOSEN_BYTES_MAX)
}

pub(super) struct CommitmentService(Arc<PeerState>);

#[tonic::async_trait]
impl Chosen for CommitmentService {
    async fn compare(
        &self,
        request: Request<ChosenUnits>,
    ) -> Result<Response<ChosenUnits>, Status> {
        let Self(shared) = self;
        let host = shared.check_caller(&request)?.require_key()?;
        let message = request.into_inner();
        // Keys are free to create, so only known peers' commitments are trusted. This also avoids
        // verifying signatures for unknown callers.
        let is_known = shared.table().tried_keys().contains(&Key(*host.as_bytes()));
        let result = if is_known {
            chosen::open(&message, &host)
        } else {
            digest("manifest", &message.manifest).map(|it| (it, Vec::new())).map_err(Into::into)
        };
        let (manifest, commitments) = result.map_err(|error| invalid(&error))?;
        let mut table = shared.commitments();
        table.add_from_peer(&manifest, &commitments);
        Ok(Response::new(chosen::message(&manifest, table.local(&manifest))))
    }
}

#[cfg(test)]
mod tests;
