//! Peer registration: hosts announce their addresses, and the coordinator probes them.

use std::net::SocketAddr;

use manyhands_core::base::key::Key;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::peer::{PeerAddress, Record, SignedRecord};
use manyhands_net::link::{Bounds, Channel, Endpoint, Incoming, server_config};
use manyhands_proto::identity::Identity;
use manyhands_proto::v1::tracker_client::TrackerClient;
use manyhands_proto::v1::whereabouts_client::WhereaboutsClient;
use manyhands_proto::{peer, v1};
use tokio::net::TcpListener;
use tokio::task::JoinSet;
use tonic::transport::Server;
use tonic::{Code, Status};

use crate::grid::{Grid, fresh_identity};
use crate::worker::Worker;

/// An enrolled host that can listen for peer connections.
struct Host {
    identity: Identity,
    tracker: TrackerClient<Channel>,
    project: Key,
    _worker: Worker,
    serving: JoinSet<()>,
}

impl Host {
    async fn enrol(grid: &Grid) -> Self {
        let worker = grid.host().await;
        let identity = worker.client.identity.clone();
        let tracker = TrackerClient::new(grid.connect(&identity).await);
        let project = key(&grid.operator().await.identity);
        Self { identity, tracker, project, _worker: worker, serving: JoinSet::new() }
    }

    /// Starts a TLS server with this identity, and returns its address.
    async fn listen(&mut self, at: &str, identity: &Identity) -> SocketAddr {
        let listener = TcpListener::bind(at).await.unwrap();
        let address = listener.local_addr().unwrap();
        let incoming = Incoming::tls(listener, server_config(identity).unwrap(), Bounds::default());
        let (_reporter, health) = tonic_health::server::health_reporter();
        self.serving.spawn(async move {
            let server = Server::builder().add_service(health);
            server.serve_with_incoming(incoming).await.unwrap();
        });
        address
    }

    fn record(&self, address: SocketAddr, seq: u64) -> v1::PeerRecord {
        let addresses = vec![PeerAddress::new(address.ip(), address.port()).unwrap()];
        let host_key = key(&self.identity);
        let record = Record::new(self.project, host_key, addresses, seq, in_an_hour()).unwrap();
        peer::sign(&self.identity, record).unwrap().into()
    }

    async fn register(
        &mut self,
        record: Option<v1::PeerRecord>,
    ) -> Result<v1::RegisterReply, Status> {
        Ok(self.tracker.register(v1::RegisterRequest { record }).await?.into_inner())
    }

    async fn registered(&mut self, record: v1::PeerRecord) -> SignedRecord {
        peer::open(self.register(Some(record)).await.unwrap().record.unwrap()).unwrap()
    }

    async fn refused(&mut self, record: v1::PeerRecord) -> (Code, String) {
        let status = self.register(Some(record)).await.unwrap_err();
        (status.code(), status.message().to_owned())
    }
}

fn key(identity: &Identity) -> Key {
    Key(*identity.public_key().as_bytes())
}

fn in_an_hour() -> Timestamp {
    #[expect(clippy::disallowed_methods, reason = "records expire by the coordinator's clock")]
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap();
    Timestamp(u64::try_from(now.as_millis()).unwrap()).plus(Span::hours(1))
}

#[tokio::test]
async fn reachable_host_is_countersigned() {
    let grid = Grid::start().await;
    let mut host = Host::enrol(&grid).await;
    let identity = host.identity.clone();
    let address = host.listen("127.0.0.1:0", &identity).await;
    let registered = host.registered(host.record(address, 1)).await;
    // A witness is a signed attestation that the host was reached at an address.
    let [witness] = registered.witnesses() else { panic!("one witness, not {registered:?}") };
    assert_eq!((witness.by, witness.address.socket_addr()), (host.project, address));
    // Without a record, the reply contains only the caller's IP address.
    let reply = host.register(None).await.unwrap();
    assert_eq!((reply.record, reply.ip.as_ref()), (None, [127, 0, 0, 1].as_slice()));
    grid.stop().await;
}

#[tokio::test]
async fn server_with_other_key_is_not_countersigned() {
    let grid = Grid::start().await;
    let mut host = Host::enrol(&grid).await;
    let address = host.listen("127.0.0.1:0", &fresh_identity()).await;
    assert_eq!(host.registered(host.record(address, 1)).await.witnesses(), []);
    grid.stop().await;
}

/// The coordinator dials only the caller's address, so it cannot be used to probe third parties.
#[tokio::test]
async fn address_other_than_callers_is_not_dialled() {
    let grid = Grid::start().await;
    let mut host = Host::enrol(&grid).await;
    // The server has the right key, but the call does not come from 127.0.0.2.
    let identity = host.identity.clone();
    let address = host.listen("127.0.0.2:0", &identity).await;
    assert_eq!(host.registered(host.record(address, 1)).await.witnesses(), []);
    grid.stop().await;
}

#[tokio::test]
async fn invalid_records_are_refused_with_reason() {
    let grid = Grid::start().await;
    let mut host = Host::enrol(&grid).await;
    let other = Host::enrol(&grid).await;
    let address = "127.0.0.1:7777".parse().unwrap();
    let (code, message) = host.refused(other.record(address, 1)).await;
    assert_eq!(
        (code, message.as_str()),
        (Code::PermissionDenied, "a host can register only its own addresses for file sharing")
    );
    let mut forged = host.record(address, 1);
    forged.seq = 9;
    let (code, message) = host.refused(forged).await;
    assert_eq!(code, Code::InvalidArgument);
    assert!(message.starts_with("the signature by "), "{message}");
    host.project = Key([1; 32]);
    let (code, message) = host.refused(host.record(address, 1)).await;
    assert_eq!(
        (code, message.as_str()),
        (Code::InvalidArgument, "the peer belongs to a different project")
    );
    grid.stop().await;
}

#[tokio::test]
async fn unenrolled_key_cannot_register() {
    let grid = Grid::start().await;
    let mut outsider = TrackerClient::new(grid.connect(&fresh_identity()).await);
    let refused = outsider.register(v1::RegisterRequest { record: None }).await.unwrap_err();
    assert_eq!(refused.code(), Code::PermissionDenied);
    grid.stop().await;
}

/// The record lists the coordinator's addresses and is signed, so any peer can forward it.
#[tokio::test]
async fn coordinator_record_has_address_and_higher_sequence_after_restart() {
    let grid = Grid::start().await;
    let first = coordinator_record(&grid).await;
    let grid = grid.restart().await;
    let second = coordinator_record(&grid).await;
    assert!(second.record.seq() > first.record.seq());
    let Endpoint::Pinned { address, key } = grid.invite.endpoint() else { panic!("no TLS") };
    let [at] = second.record.coordinators() else { panic!("one coordinator") };
    assert_eq!(at.addresses, [address.to_string()]);
    assert_eq!((at.key.as_bytes(), second.record.project()), (key.as_bytes(), &at.key));
    grid.stop().await;
}

async fn coordinator_record(grid: &Grid) -> manyhands_core::peer::SignedCoordinators {
    let reply = Host::enrol(grid).await.register(None).await.unwrap();
    peer::open_coordinators(reply.coordinators.unwrap()).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn only_members_can_query_coordinator_addresses() {
    let grid = Grid::start().await;
    let host = Host::enrol(&grid).await;
    let query = async |identity: &Identity, project: Vec<u8>, seq| {
        let mut client = WhereaboutsClient::new(grid.connect(identity).await);
        let request = v1::CoordinatorsRequest { project: project.into(), seq };
        Ok::<_, Status>(client.coordinators(request).await?.into_inner().record)
    };
    let signed = query(&host.identity, Vec::new(), 0).await.unwrap().unwrap();
    let record = peer::open_coordinators(signed).unwrap().record;
    assert_eq!(record.project(), &host.project);
    let project = host.project.0.to_vec();
    assert_eq!(query(&host.identity, project.clone(), record.seq()).await.unwrap(), None);
    assert!(query(&host.identity, project, record.seq() - 1).await.unwrap().is_some());
    assert_eq!(query(&host.identity, vec![1; 32], 0).await.unwrap(), None);
    let refused = query(&fresh_identity(), Vec::new(), 0).await.unwrap_err();
    assert_eq!(refused.code(), Code::PermissionDenied);
}
