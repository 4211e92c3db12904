//! Coordinator lookup through peers. A worker that cannot reach a coordinator asks its peers for a
//! newer *coordinator record*, the list of addresses that the project's key has signed. The gRPC
//! service for this is called `Whereabouts`.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use manyhands_core::base::key::Key;
use manyhands_core::peer::{Dial, Reach, SignedCoordinators, Visit};
use manyhands_net::link::{self, Channel, Endpoint, Peer};
use manyhands_proto::convert::key;
use manyhands_proto::document::coordinators::COORDINATORS_BYTES_MAX;
use manyhands_proto::identity::PublicKey;
use manyhands_proto::peer;
use manyhands_proto::v1::whereabouts_client::WhereaboutsClient;
use manyhands_proto::v1::whereabouts_server::{Whereabouts, WhereaboutsServer};
use manyhands_proto::v1::{CoordinatorsReply, CoordinatorsRequest};
use rand_core::Rng;
use tonic::{Request, Response, Status};

use super::state::{PeerState, Peers, with_timeout};
use crate::clock;

const RPC_TIMEOUT: Duration = Duration::from_secs(5);

/// Enough for a key and a sequence number.
const REQUEST_BYTES_MAX: usize = 256;

impl Peers {
    /// Asks one peer that is not yet in `queried` for a record of `project` that is newer than
    /// `seq`. Returns the peer's key and the record, of which only the signature has been verified.
    pub(crate) async fn query_coordinators(
        &self,
        project: Key,
        seq: u64,
        queried: &mut BTreeSet<Key>,
        rng: &mut impl Rng,
    ) -> Option<(Key, SignedCoordinators)> {
        let shared = self.shared.as_ref()?;
        let (dial, channel) = shared.dial_next(queried, rng).await?;
        match request_record(channel?, project, seq).await {
            Ok(record) => Some((dial.name.key, record?)),
            Err(error) => {
                tracing::debug!(
                    at = %dial.address, %error,
                    "cannot get the coordinator's current addresses from another worker"
                );
                None
            }
        }
    }
}

impl PeerState {
    /// Dials one eligible peer that is not yet in `queried`. Returns `None` if there is no such
    /// peer, and no channel if the dial fails.
    pub(super) async fn dial_next(
        &self,
        queried: &mut BTreeSet<Key>,
        rng: &mut impl Rng,
    ) -> Option<(Dial, Option<Channel>)> {
        let dial = self.table().next_to_ask(self.max_reach(), queried, clock::now(), rng)?;
        let channel = self.dial(&dial).await;
        match channel {
            Some(_) => self.on_dial_succeeded(&dial),
            None => self.table().failed(&dial, clock::now(), rng),
        }
        Some((dial, channel))
    }

    /// Returns the caller, unless it is outside the scope of the sharing mode.
    pub(super) fn check_caller<T>(&self, request: &Request<T>) -> Result<Peer, Status> {
        let caller = link::peer(request)?;
        if Reach::of_link(caller.addr.ip()) > self.max_reach() {
            return Err(Status::permission_denied("this worker serves only its local network"));
        }
        Ok(caller)
    }

    async fn dial(&self, dial: &Dial) -> Option<Channel> {
        let key = PublicKey::from_bytes(dial.name.key.as_bytes()).ok()?;
        let endpoint = Endpoint::Pinned { address: dial.address.socket_addr().into(), key };
        link::connect(&endpoint, &self.identity).await.ok()
    }

    /// Records a successful dial, and signs a witness statement that the peer is reachable.
    fn on_dial_succeeded(&self, dial: &Dial) {
        let (mut table, seen_at) = (self.table(), clock::now());
        table.linked(dial, seen_at);
        let (key, address, project) = (dial.name.key, dial.address, table.project());
        let visit = Visit { project, key, address, seen_at };
        table.witness(&dial.name, peer::witness(&self.identity, &visit), seen_at);
    }
}

async fn request_record(
    channel: Channel,
    project: Key,
    seq: u64,
) -> Result<Option<SignedCoordinators>, Status> {
    let mut client =
        WhereaboutsClient::new(channel).max_decoding_message_size(COORDINATORS_BYTES_MAX);
    let request = CoordinatorsRequest { project: project.0.to_vec().into(), seq };
    let reply = with_timeout(RPC_TIMEOUT, client.coordinators(request)).await?;
    let record = reply.record.map(peer::open_coordinators).transpose();
    record.map_err(|error| Status::invalid_argument(error.to_string()))
}

/// The service that sends newer coordinator records to peers.
pub(super) fn service(shared: Arc<PeerState>) -> WhereaboutsServer<LookupService> {
    WhereaboutsServer::new(LookupService(shared)).max_decoding_message_size(REQUEST_BYTES_MAX)
}

pub(super) struct LookupService(Arc<PeerState>);

#[tonic::async_trait]
impl Whereabouts for LookupService {
    async fn coordinators(
        &self,
        request: Request<CoordinatorsRequest>,
    ) -> Result<Response<CoordinatorsReply>, Status> {
        let Self(shared) = self;
        shared.check_caller(&request)?;
        let CoordinatorsRequest { project, seq } = request.into_inner();
        let project = key("project", &project);
        let project = project.map_err(|error| Status::invalid_argument(error.to_string()))?;
        let coordinators = shared.coordinators();
        let newer = coordinators
            .as_ref()
            .and_then(|coordinators| coordinators.newer(&project, seq, clock::now()));
        Ok(Response::new(CoordinatorsReply { record: newer.cloned().map(Into::into) }))
    }
}

#[cfg(test)]
mod tests;
