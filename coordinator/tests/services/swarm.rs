//! The coordinator as the origin of large blobs, which the swarm transfers in pieces.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use manyhands_core::base::digest::Digest;
use manyhands_core::base::key::Key;
use manyhands_core::peer::Table;
use manyhands_net::link::Endpoint;
use manyhands_proto::identity::Identity;
use manyhands_proto::v1;
use manyhands_proto::v1::peer_message::Kind;
use manyhands_proto::v1::peers_client::PeersClient;
use manyhands_swarm::{Blob, Pacer, PeerDirectory, Settings, Swarm};
use tonic::{Code, Status};

use crate::grid::{Grid, digest_bytes, fresh_identity};

const SIZE: usize = 300_000;

fn content() -> Vec<u8> {
    (0..SIZE).map(|at| u8::try_from(at * at % 251).unwrap()).collect()
}

fn key(identity: &Identity) -> Key {
    Key(*identity.public_key().as_bytes())
}

/// Creates the swarm client of a host that trusts the grid's coordinator.
async fn swarm(grid: &Grid, identity: &Identity) -> Swarm {
    let project = key(&grid.operator().await.identity);
    let mut table = Table::new(key(identity), project);
    table.set_coordinators(BTreeSet::from([project]));
    Swarm::new(Settings {
        identity: identity.clone(),
        known: PeerDirectory::Table(Arc::new(Mutex::new(table))),
        is_near_only: true,
        pace: Arc::new(Pacer::new(None)),
    })
}

/// Requests a blob in pieces, and returns the coordinator's error.
async fn refusal(grid: &Grid, identity: &Identity, digest: Digest, size_bytes: u64) -> Status {
    let mut peers = PeersClient::new(grid.connect(identity).await);
    let open = v1::PeerOpen { digest: digest_bytes(digest), size_bytes };
    let first = v1::PeerMessage { kind: Some(Kind::Open(open)) };
    peers.exchange(tokio_stream::once(first)).await.unwrap_err()
}

#[tokio::test(flavor = "multi_thread")]
async fn enrolled_host_gets_a_blob_in_pieces() {
    let grid = Grid::start().await;
    let digest = grid.scientist().await.put(&content()).await.unwrap();
    let host = grid.host().await;
    let swarm = swarm(&grid, &host.client.identity).await;
    let dir = tempfile::tempdir().unwrap();
    let (out, outboard) = (dir.path().join("out"), dir.path().join("outboard"));
    let Endpoint::Pinned { address, key } = grid.invite.endpoint().clone() else { panic!("TLS") };
    // In the second round, the coordinator serves the pieces with its cached hash tree.
    for _round in 0..2 {
        drop(std::fs::remove_file(&out));
        let blob = Blob::partial(&out, &outboard, digest, SIZE as u64).unwrap();
        swarm.share(blob, &[(address.clone(), key)]).unwrap();
        swarm.wait_until_complete(digest).await.unwrap();
        assert_eq!(std::fs::read(&out).unwrap(), content());
        swarm.leave(digest);
    }
    // Shutdown does not wait for connected peers.
    let blob = Blob::partial(&out, &outboard, digest, SIZE as u64).unwrap();
    swarm.share(blob, &[(address, key)]).unwrap();
    grid.stop().await;
}

#[tokio::test]
async fn unauthorised_unknown_and_small_blob_requests_are_refused() {
    let grid = Grid::start().await;
    let digest = grid.scientist().await.put(&content()).await.unwrap();
    let host = grid.host().await;
    let identity = &host.client.identity;
    let outsider = refusal(&grid, &fresh_identity(), digest, SIZE as u64).await;
    assert_eq!(outsider.code(), Code::PermissionDenied);
    let unknown = refusal(&grid, identity, Digest::of(b"another"), SIZE as u64).await;
    assert_eq!(unknown.code(), Code::NotFound);
    let larger = refusal(&grid, identity, digest, SIZE as u64 + 1).await;
    assert_eq!(larger.code(), Code::NotFound);
    let small = refusal(&grid, identity, digest, 65_536).await;
    assert_eq!(small.code(), Code::InvalidArgument);
    assert!(small.message().contains("must be downloaded directly"), "{small}");
    grid.stop().await;
}

#[tokio::test]
async fn piece_requests_are_unimplemented_when_sharing_is_off() {
    let grid = Grid::with(|config| config.peers.share = false).await;
    let host = grid.host().await;
    let refused = refusal(&grid, &host.client.identity, Digest::of(b"any"), SIZE as u64).await;
    assert_eq!(refused.code(), Code::Unimplemented);
    grid.stop().await;
}
