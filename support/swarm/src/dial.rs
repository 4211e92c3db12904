//! Opens a blob's stream to a peer or origin.

use std::time::Duration;

use manyhands_core::peer::{Dial, Reach, Source};
use manyhands_core::swarm::Role;
use manyhands_net::link::{self, Endpoint};
use manyhands_proto::identity::{Identity, PublicKey};
use manyhands_proto::v1::peers_client::PeersClient;
use tokio::sync::mpsc;
use tokio::time::timeout;

use crate::event::{Connection, DialFailure, TaskEvent};
use crate::outbox;
use crate::wire::{self, MESSAGE_BYTES_MAX, Open};

/// How long a peer has to accept the stream.
const ACCEPT_TIMEOUT: Duration = Duration::from_secs(10);

/// An origin gets longer, because it may first have to hash a large blob.
const ORIGIN_ACCEPT_TIMEOUT: Duration = Duration::from_secs(60);

/// A host to connect to.
#[derive(Clone, Debug)]
pub(crate) struct Target {
    pub(crate) key: PublicKey,
    pub(crate) endpoint: Endpoint,
    pub(crate) role: Role,
    /// The peer table's dial attempt. `None` for an origin.
    pub(crate) dial: Option<Dial>,
}

/// Connects to `target`, and sends the stream or the failure to the blob's task.
pub(crate) async fn dial(
    target: Target,
    identity: Identity,
    open: Open,
    events: mpsc::Sender<TaskEvent>,
) {
    let mut was_reachable = false;
    let event = match open_stream(&target, &identity, open, &mut was_reachable).await {
        Ok(connection) => TaskEvent::Connected(Box::new(connection)),
        Err(reason) => {
            tracing::debug!(endpoint = %target.endpoint, reason, "cannot reach a peer");
            TaskEvent::DialFailed(DialFailure { key: target.key, dial: target.dial, was_reachable })
        }
    };
    // Sending fails only if the task has ended.
    drop(events.send(event).await);
}

async fn open_stream(
    target: &Target,
    identity: &Identity,
    open: Open,
    was_reachable: &mut bool,
) -> Result<Connection, String> {
    let reach = resolve_reach(&target.endpoint).await;
    let channel = link::connect(&target.endpoint, identity).await.map_err(|e| e.to_string())?;
    *was_reachable = true;
    let (outbox, outgoing) = outbox::channel();
    outbox.send_control(wire::encode_open(open));
    let mut client = PeersClient::new(channel).max_decoding_message_size(MESSAGE_BYTES_MAX);
    let limit = if target.role == Role::Origin { ORIGIN_ACCEPT_TIMEOUT } else { ACCEPT_TIMEOUT };
    let response = timeout(limit, client.exchange(outgoing)).await.map_err(|e| e.to_string())?;
    let incoming = response.map_err(|status| status.to_string())?.into_inner();
    let Target { key, role, dial, .. } = *target;
    let source = dial.map_or(Source::Coordinator, |dial| Source::Peer(dial.address.subnet()));
    Ok(Connection { key, role, reach, source, dial, is_outbound: true, outbox, incoming })
}

/// Classifies an endpoint as local, private or public. For a host name, the widest scope counts.
async fn resolve_reach(endpoint: &Endpoint) -> Reach {
    let Endpoint::Pinned { address, .. } = endpoint else { return Reach::Machine };
    let addrs = tokio::net::lookup_host((address.host(), address.port())).await;
    let widest = addrs.ok().and_then(|addrs| addrs.map(|addr| Reach::of_link(addr.ip())).max());
    widest.unwrap_or(Reach::PUBLIC)
}
