//! A malicious peer for benchmarks: it advertises every piece, and sends corrupt data.

use std::time::Duration;

use manyhands_core::swarm::{Geometry, PART_BYTES_MAX, Pieces};
use manyhands_net::link::{self, Address, Endpoint};
use manyhands_proto::identity::{Identity, PublicKey};
use manyhands_proto::v1::peer_message::Kind;
use manyhands_proto::v1::peers_client::PeersClient;
use manyhands_proto::v1::{PeerHolds, PeerMessage, PeerOpen, PeerPart};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::sleep;
use tokio_stream::wrappers::ReceiverStream;

use super::{BoxError, Config};

/// Connection attempts per peer, since a peer may not be listening yet.
const ATTEMPTS: u32 = 200;

/// Sends corrupt data to every peer that the origin introduces.
pub(crate) async fn run(config: &Config) -> Result<(), BoxError> {
    let (address, key) = config.origin()?;
    let (digest, size_bytes) = config.blob()?;
    let geometry = Geometry::new(size_bytes)?;
    let open = PeerOpen { digest: digest.0.to_vec().into(), size_bytes };
    let identity = config.identity();
    let mut victims = JoinSet::new();
    let (tx, rx) = mpsc::channel(64);
    tx.send(message(Kind::Open(open.clone()))).await?;
    let channel = link::connect(&Endpoint::Pinned { address, key }, &identity).await?;
    let mut origin = PeersClient::new(channel).exchange(ReceiverStream::new(rx)).await?;
    while let Some(received) = origin.get_mut().message().await? {
        let Some(Kind::Names(names)) = received.kind else { continue };
        for record in names.records {
            let key = PublicKey::from_bytes(&record.key)?;
            let record = manyhands_proto::peer::open(record)?;
            let Some(address) = record.record().addresses().first() else { continue };
            let address: Address = address.socket_addr().into();
            let (identity, open) = (identity.clone(), open.clone());
            let victim = Endpoint::Pinned { address, key };
            victims.spawn(async move {
                for _attempt in 0..ATTEMPTS {
                    // Retry regardless of the result.
                    drop(poison(&victim, &identity, open.clone(), geometry).await);
                    sleep(Duration::from_millis(200)).await;
                }
            });
        }
    }
    while victims.join_next().await.is_some() {}
    Ok(())
}

async fn poison(
    victim: &Endpoint,
    identity: &Identity,
    open: PeerOpen,
    geometry: Geometry,
) -> Result<(), BoxError> {
    let channel = link::connect(victim, identity).await?;
    let (tx, rx) = mpsc::channel(64);
    let all = Pieces::all(geometry.pieces()).to_bytes().into();
    tx.send(message(Kind::Open(open))).await?;
    tx.send(message(Kind::Holds(PeerHolds { pieces: all }))).await?;
    let mut response = PeersClient::new(channel).exchange(ReceiverStream::new(rx)).await?;
    while let Some(received) = response.get_mut().message().await? {
        let Some(Kind::Want(want)) = received.kind else { continue };
        let mut remaining_bytes = geometry.bytes_of(want.piece);
        let mut offset = 0;
        while remaining_bytes > 0 {
            let bytes = remaining_bytes.min(PART_BYTES_MAX);
            remaining_bytes -= bytes;
            let data = vec![0x66; usize::try_from(bytes)?].into();
            let is_last = remaining_bytes == 0;
            let part = PeerPart { piece: want.piece, offset, is_last, data };
            tx.send(message(Kind::Part(part))).await?;
            offset += u32::try_from(bytes)?;
        }
    }
    Ok(())
}

fn message(kind: Kind) -> PeerMessage {
    PeerMessage { kind: Some(kind) }
}
