//! Reads the first message of an incoming stream, which names the requested blob.

use std::net::IpAddr;
use std::time::Duration;

use manyhands_core::base::digest::Digest;
use manyhands_core::peer::Reach;
use manyhands_net::link;
use manyhands_proto::identity::PublicKey;
use manyhands_proto::v1::PeerMessage;
use tokio::time::timeout;
use tonic::{Request, Status, Streaming};

use crate::wire::{self, Open};

/// Timeout for the first message of a stream.
const OPEN_TIMEOUT: Duration = Duration::from_secs(10);

/// A stream that a peer has opened. The server can inspect it, and start sharing the requested
/// blob, before it calls [`Swarm::admit`](crate::Swarm::admit).
#[derive(Debug)]
pub struct IncomingStream {
    pub(crate) key: PublicKey,
    pub(crate) ip: IpAddr,
    pub(crate) open: Open,
    pub(crate) incoming: Streaming<PeerMessage>,
}

impl IncomingStream {
    /// Waits up to ten seconds for the first message.
    ///
    /// # Errors
    /// The status to return to a caller that has no key, or sends no valid `open` message in time.
    pub async fn read(request: Request<Streaming<PeerMessage>>) -> Result<Self, Status> {
        let caller = link::peer(&request)?;
        let key = caller.require_key()?;
        let mut incoming = request.into_inner();
        let timed_out = |_elapsed| Status::deadline_exceeded("no file was requested within 10 s");
        let first = timeout(OPEN_TIMEOUT, incoming.message()).await.map_err(timed_out)??;
        let first = first.ok_or_else(|| Status::invalid_argument("missing `open` message"))?;
        let invalid = |error: wire::WireError| Status::invalid_argument(error.to_string());
        let open = wire::decode_open(first).map_err(invalid)?;
        Ok(Self { key, ip: caller.addr.ip(), open, incoming })
    }

    /// The peer's authenticated key.
    #[must_use]
    pub fn key(&self) -> PublicKey {
        self.key
    }

    /// Whether the peer is on this machine, a private network or the internet.
    #[must_use]
    pub fn reach(&self) -> Reach {
        Reach::of_link(self.ip)
    }

    /// The digest of the requested blob.
    #[must_use]
    pub fn digest(&self) -> Digest {
        self.open.digest
    }

    /// The size of the requested blob, according to the peer.
    #[must_use]
    pub fn size_bytes(&self) -> u64 {
        self.open.geometry.size_bytes()
    }
}
