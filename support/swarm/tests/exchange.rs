//! Tests blob transfers between several hosts over loopback sockets.
#![expect(clippy::unwrap_used, reason = "a panic fails the test")]

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use manyhands_core::base::digest::Digest;
use manyhands_core::base::key::Key;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::internal::FromAnnouncement;
use manyhands_core::peer::{
    Name, PeerAddress, Record, SignedRecord, Source, Subnet, Table, Tracker, Visit,
};
use manyhands_core::swarm::Geometry;
use manyhands_net::link::{self, Address, Bounds, Endpoint, Incoming};
use manyhands_proto::identity::{Identity, PublicKey};
use manyhands_proto::peer;
use manyhands_proto::v1::peer_message::Kind;
use manyhands_proto::v1::peers_client::PeersClient;
use manyhands_proto::v1::{PeerHolds, PeerMessage, PeerNames, PeerOpen, PeerPart, PeerRecord};
use manyhands_swarm::internal::BlobRemoved;
use manyhands_swarm::{Blob, FetchError, Pacer, PeerDirectory, Settings, Swarm};
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::timeout;
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Server;
use tonic::{Code, Status};

/// Generous, so that only a hang exceeds it.
const TIMEOUT: Duration = Duration::from_secs(120);

/// 30 pieces, of which the last is short.
const SIZE: usize = 29 * 65_536 + 1_234;

fn content() -> Vec<u8> {
    (0..SIZE).map(|i| u8::try_from(i * i % 251).unwrap()).collect()
}

fn digest() -> Digest {
    Digest::of(&content())
}

fn open_message() -> PeerOpen {
    PeerOpen { digest: digest().0.to_vec().into(), size_bytes: SIZE as u64 }
}

/// The origin's host number. Its key is also the project's key.
const ORIGIN: u8 = 100;

fn identity(number: u8) -> Identity {
    Identity::from_seed(&[number; 32])
}

fn key(number: u8) -> Key {
    Key(*identity(number).public_key().as_bytes())
}

fn now() -> Timestamp {
    #[expect(clippy::disallowed_methods, reason = "records expire by wall-clock time")]
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
    Timestamp(u64::try_from(now.as_millis()).unwrap())
}

/// Runs the test's hosts, and holds their files and the origin's tracker.
struct TestNetwork {
    folder: tempfile::TempDir,
    servers: JoinSet<()>,
    tracker: Arc<Mutex<Tracker>>,
}

struct Host {
    swarm: Swarm,
    identity: Identity,
    table: Arc<Mutex<Table>>,
    addr: SocketAddr,
    out: PathBuf,
}

impl TestNetwork {
    fn new() -> Self {
        let tracker = Tracker::new(key(ORIGIN), key(ORIGIN), 100, 100);
        let tracker = Arc::new(Mutex::new(tracker));
        Self { folder: tempfile::tempdir().unwrap(), servers: JoinSet::new(), tracker }
    }

    /// Starts a host. If `is_reachable`, its address is registered with the tracker.
    async fn host(&mut self, number: u8, is_reachable: bool) -> Host {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let addr = listener.local_addr().unwrap();
        if is_reachable {
            self.register(number, addr);
        }
        let mut table = Table::new(key(number), key(ORIGIN));
        table.set_coordinators(BTreeSet::from([key(ORIGIN)]));
        let table = Arc::new(Mutex::new(table));
        let directory = match number {
            ORIGIN => PeerDirectory::Tracker(Arc::clone(&self.tracker)),
            _ => PeerDirectory::Table(Arc::clone(&table)),
        };
        let identity = identity(number);
        let swarm = Swarm::new(Settings {
            identity: identity.clone(),
            known: directory,
            is_near_only: true, // only loopback and private networks
            pace: Arc::new(Pacer::new(None)),
        });
        let config = link::server_config(&identity).unwrap();
        let incoming = Incoming::tls(listener, config, Bounds::default());
        let server = Server::builder().add_service(swarm.service());
        self.servers.spawn(async move { server.serve_with_incoming(incoming).await.unwrap() });
        Host { swarm, identity, table, addr, out: self.folder.path().join(format!("{number}")) }
    }

    /// Registers a host's address with the tracker, witnessed by the origin.
    fn register(&self, number: u8, addr: SocketAddr) {
        let address = PeerAddress::new(addr.ip(), addr.port()).unwrap();
        let expires_at = now().plus(Span::hours(1));
        let record = Record::new(key(ORIGIN), key(number), vec![address], 1, expires_at).unwrap();
        let record = peer::sign(&identity(number), record).unwrap();
        let mut tracker = self.tracker.lock().unwrap();
        tracker.register(&key(number), record, addr.ip(), now()).unwrap();
        let name = Name { key: key(number), reach: address.reach() };
        let visit = Visit { project: key(ORIGIN), key: name.key, address, seen_at: now() };
        tracker.witness(&name, peer::witness(&identity(ORIGIN), &visit), now());
    }

    async fn origin(&mut self) -> Host {
        let host = self.host(ORIGIN, true).await;
        std::fs::write(&host.out, content()).unwrap();
        let blob = Blob::complete(&host.out, &host.out.with_extension("bao"), digest()).unwrap();
        host.swarm.seed(blob, SIZE as u64 * 17 / 16).unwrap();
        host
    }
}

impl Host {
    fn target(&self) -> (Address, PublicKey) {
        (self.addr.into(), self.identity.public_key())
    }

    fn share(&self, origins: &[(Address, PublicKey)]) {
        let outboard = self.out.with_extension("bao");
        let blob = Blob::partial(&self.out, &outboard, digest(), SIZE as u64).unwrap();
        self.swarm.share(blob, origins).unwrap();
    }

    async fn fetch(&self, origin: &Self) {
        self.share(&[origin.target()]);
        self.assert_completes().await;
    }

    async fn connect_as(&self, caller: &Identity) -> PeersClient<link::Channel> {
        let (address, key) = self.target();
        PeersClient::new(link::connect(&Endpoint::Pinned { address, key }, caller).await.unwrap())
    }

    /// Simulates discovering `other` by mDNS.
    fn discover(&self, other: &Self) {
        let address = PeerAddress::new(other.addr.ip(), other.addr.port()).unwrap();
        let key = Key(*other.identity.public_key().as_bytes());
        self.table.lock().unwrap().insert_announcement(key, address, now()).unwrap();
    }

    /// Simulates receiving the record of `other` from the coordinator.
    fn add_record_of(&self, network: &TestNetwork, other: &Self) {
        let reach = PeerAddress::new(other.addr.ip(), other.addr.port()).unwrap().reach();
        let name = Name { key: Key(*other.identity.public_key().as_bytes()), reach };
        let record = network.tracker.lock().unwrap().record(&name).unwrap().clone();
        let mut table = self.table.lock().unwrap();
        table.insert_record(record, Source::Coordinator, reach, now()).unwrap();
    }

    async fn assert_completes(&self) {
        timeout(TIMEOUT, self.swarm.wait_until_complete(digest())).await.unwrap().unwrap();
        assert_eq!(std::fs::read(&self.out).unwrap(), content());
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn peers_download_from_the_origin_and_from_each_other() {
    let mut network = TestNetwork::new();
    let origin = network.origin().await;
    let mut peers = Vec::new();
    for number in 1..=4 {
        let peer = network.host(number, number % 2 == 0).await;
        peer.share(&[origin.target()]);
        peers.push(peer);
    }
    for peer in &peers {
        peer.assert_completes().await;
    }
    let sent = origin.swarm.status(digest()).unwrap().origin_bytes;
    assert!(sent >= SIZE as u64, "{sent}");
    // Without peer-to-peer transfer, the origin would send four copies.
    assert!(sent < 2 * SIZE as u64, "{sent}");
    for peer in &peers {
        peer.swarm.shut_down().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn local_peer_is_preferred_to_the_origin() {
    let mut network = TestNetwork::new();
    let origin = network.origin().await;
    let first = network.host(1, false).await;
    first.fetch(&origin).await;
    let sent = origin.swarm.status(digest()).unwrap().origin_bytes;
    let second = network.host(2, false).await;
    second.discover(&first);
    second.fetch(&origin).await;
    assert_eq!(origin.swarm.status(digest()).unwrap().origin_bytes, sent);
    let stats = second.swarm.peer_stats();
    let from_first = &stats[&first.identity.public_key()];
    assert!(from_first.received_bytes >= SIZE as u64, "{from_first:?}");
    assert!(!stats.contains_key(&origin.identity.public_key()));
}

#[tokio::test(flavor = "multi_thread")]
async fn peer_falls_back_to_the_origin_if_local_peers_lack_the_blob() {
    let mut network = TestNetwork::new();
    let origin = network.origin().await;
    let idle = network.host(1, false).await;
    let peer = network.host(2, false).await;
    peer.discover(&idle);
    peer.fetch(&origin).await;
}

/// The origin is offline, and the third host learns of the first only from the second.
#[tokio::test(flavor = "multi_thread")]
async fn peer_found_by_peer_exchange_is_used() {
    let mut network = TestNetwork::new();
    let origin = network.origin().await;
    let first = network.host(1, true).await;
    first.fetch(&origin).await;
    origin.swarm.shut_down().await;
    let second = network.host(2, false).await;
    second.add_record_of(&network, &first);
    second.fetch(&origin).await;
    second.swarm.set_uploads_enabled(false);
    let third = network.host(3, false).await;
    third.discover(&second);
    third.share(&[]);
    third.assert_completes().await;
    let stats = third.swarm.peer_stats();
    let received = |host: &Host| stats[&host.identity.public_key()].received_bytes;
    assert_eq!((received(&second), received(&first) >= SIZE as u64), (0, true), "{stats:?}");
    let table = third.table.lock().unwrap();
    let entry = table.peers().find(|peer| peer.name.key == key(1)).unwrap();
    let peer = Source::Peer(Subnet::of(second.addr.ip()));
    assert_eq!(entry.why, FromAnnouncement(peer));
}

/// A peer sends records that only it has witnessed, and then sends them again without a request.
#[tokio::test(flavor = "multi_thread")]
async fn unverified_records_are_ignored_and_unsolicited_records_cause_a_ban() {
    let mut network = TestNetwork::new();
    let victim = network.host(1, true).await;
    victim.share(&[]);
    let attacker = identity(66);
    let mut client = victim.connect_as(&attacker).await;
    let (tx, rx) = mpsc::channel(64);
    let send = async |kind| tx.send(PeerMessage { kind: Some(kind) }).await.unwrap();
    send(Kind::Open(open_message())).await;
    let mut response = client.exchange(ReceiverStream::new(rx)).await.unwrap().into_inner();
    let records_requested = async {
        while !matches!(response.message().await.unwrap().unwrap().kind, Some(Kind::Seek(_))) {}
    };
    timeout(TIMEOUT, records_requested).await.unwrap();
    let unverified =
        || PeerNames { records: (10..18).map(|n| witnessed_record(&attacker, n)).collect() };
    send(Kind::Names(unverified())).await;
    send(Kind::Names(unverified())).await;
    // The second message closes the stream, so the first has been processed by then.
    let closed = async { while let Ok(Some(_)) = response.message().await {} };
    timeout(TIMEOUT, closed).await.unwrap();
    assert_eq!(victim.swarm.status(digest()).unwrap().blamed, [attacker.public_key()]); // banned
    assert!(victim.table.lock().unwrap().is_empty());
}

/// A loopback peer record whose only witness is `witness`.
fn witnessed_record(witness: &Identity, number: u8) -> PeerRecord {
    let address = PeerAddress::new([127, 0, 0, 1].into(), 2_000 + u16::from(number)).unwrap();
    let expires_at = now().plus(Span::hours(1));
    let record = Record::new(key(ORIGIN), key(number), vec![address], 1, expires_at).unwrap();
    let signed = peer::sign(&identity(number), record).unwrap();
    let visit = Visit { project: key(ORIGIN), key: key(number), address, seen_at: now() };
    let record = signed.record().clone();
    let signature = *signed.signature();
    SignedRecord::new(record, signature, vec![peer::witness(witness, &visit)]).unwrap().into()
}

#[tokio::test(flavor = "multi_thread")]
async fn host_with_uploads_disabled_sends_nothing() {
    let mut network = TestNetwork::new();
    let origin = network.origin().await;
    let first = network.host(1, true).await;
    first.fetch(&origin).await;
    first.swarm.set_uploads_enabled(false);
    let second = network.host(2, true).await;
    second.fetch(&origin).await;
    let from_first = first.swarm.peer_stats().remove(&second.identity.public_key());
    assert_eq!(from_first.map_or(0, |stats| stats.sent_bytes), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn valid_pieces_on_disk_are_not_downloaded_again() {
    let mut network = TestNetwork::new();
    let origin = network.origin().await;
    let peer = network.host(1, true).await;
    std::fs::write(&peer.out, content()).unwrap();
    std::fs::copy(origin.out.with_extension("bao"), peer.out.with_extension("bao")).unwrap();
    let damaged = std::fs::OpenOptions::new().write(true).open(&peer.out).unwrap();
    std::os::unix::fs::FileExt::write_all_at(&damaged, b"damage", 3 * 65_536).unwrap();
    peer.fetch(&origin).await;
    // The origin sends only the corrupt piece, and any that it pushes before seeing the bitmap.
    let sent = origin.swarm.status(digest()).unwrap().origin_bytes;
    assert!(sent < SIZE as u64 / 2, "{sent}");
}

#[tokio::test(flavor = "multi_thread")]
async fn sender_of_corrupt_data_is_banned_and_its_data_discarded() {
    let mut network = TestNetwork::new();
    let origin = network.origin().await;
    let peer = network.host(1, true).await;
    let attacker = identity(66);
    // Start without an origin, so that the attacker is the peer's only neighbour.
    peer.share(&[]);
    timeout(TIMEOUT, poison(&peer, &attacker)).await.unwrap();
    assert_eq!(peer.swarm.status(digest()).unwrap().blamed, [attacker.public_key()]);
    assert_eq!(peer.swarm.banned_peers(), BTreeSet::from([attacker.public_key()]));
    peer.swarm.leave(digest());
    peer.fetch(&origin).await;
}

/// Advertises all pieces and answers requests with corrupt data, until it is disconnected.
async fn poison(victim: &Host, attacker: &Identity) {
    let mut client = victim.connect_as(attacker).await;
    let (tx, rx) = mpsc::channel(64);
    // Sending fails once the victim has closed the stream.
    let send = async |kind| drop(tx.send(PeerMessage { kind: Some(kind) }).await);
    send(Kind::Open(open_message())).await;
    let pieces = Geometry::new(SIZE as u64).unwrap().pieces();
    let all = manyhands_core::swarm::Pieces::all(pieces).to_bytes();
    send(Kind::Holds(PeerHolds { pieces: all.into() })).await; // advertises all pieces
    let mut response = client.exchange(ReceiverStream::new(rx)).await.unwrap().into_inner();
    while let Ok(Some(message)) = response.message().await {
        if let Some(Kind::Want(want)) = message.kind {
            let data = vec![0x66; 65_536].into();
            let part = PeerPart { piece: want.piece, offset: 0, is_last: true, data };
            send(Kind::Part(part)).await;
        }
    }
}

async fn open_and_expect_error(host: &Host, first: Option<Kind>) -> Status {
    let mut client = host.connect_as(&identity(50)).await;
    let messages = first.map(|kind| PeerMessage { kind: Some(kind) });
    client.exchange(tokio_stream::iter(messages)).await.unwrap_err()
}

#[tokio::test(flavor = "multi_thread")]
async fn stream_without_a_valid_open_message_is_rejected() {
    let mut network = TestNetwork::new();
    let origin = network.origin().await;
    let check = async |first: Option<Kind>, code: Code| {
        let status = open_and_expect_error(&origin, first).await;
        assert_eq!(status.code(), code, "{status}");
    };
    check(None, Code::InvalidArgument).await;
    check(Some(Kind::Cancel(1)), Code::InvalidArgument).await;
    let short = PeerOpen { digest: vec![1; 31].into(), ..open_message() };
    check(Some(Kind::Open(short)), Code::InvalidArgument).await;
    let other = PeerOpen { digest: vec![1; 32].into(), ..open_message() };
    check(Some(Kind::Open(other)), Code::NotFound).await;
    let larger = PeerOpen { size_bytes: SIZE as u64 + 1, ..open_message() };
    check(Some(Kind::Open(larger)), Code::NotFound).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn adding_a_blob_twice_fails_and_leaving_removes_it() {
    let mut network = TestNetwork::new();
    let origin = network.origin().await;
    let blob = Blob::complete(&origin.out, &origin.out.with_extension("bao"), digest()).unwrap();
    let result = origin.swarm.seed(blob, 0);
    assert!(matches!(result, Err(FetchError::Twice(duplicate)) if duplicate == digest()));
    origin.swarm.leave(digest());
    assert!(matches!(origin.swarm.wait_until_complete(digest()).await, Err(BlobRemoved(_))));
}
