//! Tests the coordinator lookup service (`Whereabouts`) against honest and dishonest peers.

use manyhands_core::base::time::Span;
use manyhands_core::peer::{CoordinatorAt, CoordinatorRecord};
use manyhands_proto::v1;
use tokio::task::JoinSet;
use tonic::service::Routes;

use super::*;
use crate::testing::{self, identity, key};

const PROJECT: u8 = 1;
const COORDINATOR: u8 = 2;
const PEER: u8 = 3;
const CLIENT: u8 = 4;

/// A record signed by `project` that lists the coordinator at `address`.
fn record(project: u8, seq: u64, address: &str) -> SignedCoordinators {
    let at = CoordinatorAt { key: key(COORDINATOR), addresses: vec![address.to_owned()] };
    let end = clock::now().plus(Span::hours(24));
    let record = CoordinatorRecord::new(key(project), vec![at], seq, end).unwrap();
    peer::sign_coordinators(&identity(project), record).unwrap()
}

/// Serves `service` as `PEER`. Returns a worker that knows this peer, and the server's task.
async fn client_of(service: impl Whereabouts) -> (Peers, JoinSet<()>) {
    let service = WhereaboutsServer::new(service).max_decoding_message_size(REQUEST_BYTES_MAX);
    let (address, task) = testing::serve(PEER, Routes::new(service)).await;
    (Peers::for_test(CLIENT, Some((PEER, address)), None), task)
}

fn honest_service(record: SignedCoordinators) -> LookupService {
    LookupService(Peers::for_test(PEER, None, Some(record)).shared.unwrap())
}

async fn query(client: &Peers, project: Key, seq: u64) -> Option<SignedCoordinators> {
    let mut rng = clock::seeded_rng();
    let (sender, record) =
        client.query_coordinators(project, seq, &mut BTreeSet::new(), &mut rng).await?;
    assert_eq!(sender, key(PEER));
    Some(record)
}

#[tokio::test]
async fn peer_returns_only_newer_records_of_the_same_project() {
    let newest = record(PROJECT, 5, "new.example:2");
    let (client, _task) = client_of(honest_service(newest.clone())).await;
    assert_eq!(query(&client, key(PROJECT), 4).await, Some(newest));
    assert_eq!(query(&client, key(PROJECT), 5).await, None);
    assert_eq!(query(&client, key(COORDINATOR), 0).await, None);
    let mut queried = BTreeSet::from([key(PEER)]);
    let again =
        client.query_coordinators(key(PROJECT), 4, &mut queried, &mut clock::seeded_rng()).await;
    assert!(again.is_none(), "the only peer was already queried");
}

/// Returns the same response to every request.
struct FixedReply(v1::CoordinatorRecord);

#[tonic::async_trait]
impl Whereabouts for FixedReply {
    async fn coordinators(
        &self,
        _request: Request<CoordinatorsRequest>,
    ) -> Result<Response<CoordinatorsReply>, Status> {
        Ok(Response::new(CoordinatorsReply { record: Some(self.0.clone()) }))
    }
}

#[tokio::test]
async fn forged_or_oversized_records_are_rejected() {
    let mut forged = v1::CoordinatorRecord::from(record(PROJECT, 5, "new.example:2"));
    forged.seq = 6;
    let mut large = v1::CoordinatorRecord::from(record(PROJECT, 5, "new.example:2"));
    large.coordinators[0].addresses = vec!["a".repeat(COORDINATORS_BYTES_MAX)];
    for reply in [forged, large] {
        let (client, _task) = client_of(FixedReply(reply)).await;
        assert_eq!(query(&client, key(PROJECT), 4).await, None);
    }
}

#[tokio::test]
async fn malformed_requests_are_rejected() {
    let (client, _task) = client_of(honest_service(record(PROJECT, 5, "new.example:2"))).await;
    let shared = client.shared.as_ref().unwrap();
    let mut rng = clock::seeded_rng();
    let dial = shared.table().next_dial_to(|_| true, clock::now(), &mut rng).unwrap();
    let mut rpc = WhereaboutsClient::new(shared.dial(&dial).await.unwrap());
    let short = CoordinatorsRequest { project: vec![1; 31].into(), seq: 0 };
    let error = rpc.coordinators(short).await.unwrap_err();
    assert_eq!(error.code(), tonic::Code::InvalidArgument, "{error}");
    let long = CoordinatorsRequest { project: vec![1; REQUEST_BYTES_MAX + 1].into(), seq: 0 };
    assert_eq!(rpc.coordinators(long).await.unwrap_err().code(), tonic::Code::OutOfRange);
}
