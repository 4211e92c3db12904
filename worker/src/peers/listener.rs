//! Accepts connections from other workers and serves their requests.
//!
//! Callers are authenticated by key, but not checked against a list of members. They can fetch only
//! cached blobs, and only by digest, which they learn from a lease or a job.

use std::sync::Arc;

use manyhands_core::base::digest::Digest;
use manyhands_core::peer::Reach;
use manyhands_core::swarm::WHOLE_BYTES_MAX;
use manyhands_net::internal::metered;
use manyhands_net::link::{self, Bounds, Incoming, Services, server_config};
use manyhands_proto::v1::PeerMessage;
use manyhands_proto::v1::peers_server::{Peers, PeersServer};
use manyhands_swarm::{ExchangeStream, IncomingStream, MESSAGE_BYTES_MAX};
use tokio::net::TcpListener;
use tokio::sync::Mutex;
use tokio_util::sync::CancellationToken;
use tonic::service::Routes;
use tonic::{Request, Response, Status, Streaming};

use super::state::PeerState;
use super::{commitments, lookup};
use crate::cache::Cache;
use crate::config::Mode;

/// Limits on the resources that untrusted clients can use.
const BOUNDS: Bounds = Bounds {
    handshakes_max: 16,
    handshake_max: std::time::Duration::from_secs(10),
    connections_max: 256,
};

/// The limit on concurrent blob streams per connection.
const STREAMS_MAX: u32 = 64;

struct PeerListener {
    shared: Arc<PeerState>,
    cache: Cache,
    /// Serialises the opening of cached blobs.
    open_lock: Mutex<()>,
}

/// Serves until the future is dropped.
pub(super) async fn serve(shared: Arc<PeerState>, listener: TcpListener, cache: Cache) {
    let config = match server_config(&shared.identity) {
        Ok(config) => config,
        Err(error) => return tracing::warn!(%error, "cannot set up TLS for file sharing"),
    };
    let incoming = metered(Incoming::tls(listener, config, BOUNDS), &shared.identity.public_key());
    let lookup = lookup::service(Arc::clone(&shared));
    let commitments = commitments::service(Arc::clone(&shared));
    let peers = PeerListener { shared, cache, open_lock: Mutex::new(()) };
    let service = PeersServer::new(peers).max_decoding_message_size(MESSAGE_BYTES_MAX);
    let routes = Routes::new(service).add_service(lookup).add_service(commitments);
    let services = Services::new(routes.prepare());
    let never_cancelled = CancellationToken::new();
    if let Err(error) = link::serve(incoming, services, Some(STREAMS_MAX), never_cancelled).await {
        tracing::warn!(%error, "stopped accepting connections from other workers");
    }
}

impl PeerListener {
    /// Starts sharing a blob, if it is cached.
    async fn offer(&self, digest: Digest) -> Result<(), Status> {
        let swarm = &self.shared.swarm;
        if swarm.status(digest).is_some() {
            return Ok(());
        }
        let _guard = self.open_lock.lock().await;
        if swarm.status(digest).is_some() {
            return Ok(());
        }
        let missing = || Status::not_found(format!("file {digest} is not in this worker's cache"));
        let blob = self.cache.open_for_sharing(digest).await.map_err(|error| {
            tracing::warn!(%digest, %error, "cannot share a file with other workers");
            missing()
        })?;
        let (_pin, blob) = blob.ok_or_else(missing)?;
        // No origin is passed: the caller either knows one or needs none.
        swarm.share(blob, &[]).map_err(|error| Status::resource_exhausted(error.to_string()))
    }
}

#[tonic::async_trait]
impl Peers for PeerListener {
    type ExchangeStream = ExchangeStream;

    async fn exchange(
        &self,
        request: Request<Streaming<PeerMessage>>,
    ) -> Result<Response<ExchangeStream>, Status> {
        let opening = IncomingStream::read(request).await?;
        let is_outside = opening.reach() == Reach::PUBLIC;
        if is_outside && self.shared.sharing.mode != Mode::Full {
            // Refuse before doing any disk I/O for the caller.
            let refusal = "this worker shares only with its local network";
            return Err(Status::permission_denied(refusal));
        }
        if opening.size_bytes() > WHOLE_BYTES_MAX {
            self.offer(opening.digest()).await?;
        }
        self.shared.swarm.admit(opening).await
    }
}
