//! A coordinator's connection to the leader: it sends commands, and receives replies and effects.

use std::future::ready;
use std::sync::Arc;
use std::time::Duration;

use futures_util::stream::{self, BoxStream, Stream, StreamExt as _};
use manyhands_core::api::command::Command;
use manyhands_net::link::{Endpoint, LoopbackAddr, connect};
use manyhands_proto::cluster::{self, FromLeader, Wire};
use manyhands_proto::v1::ClusterFrame;
use manyhands_proto::v1::cluster_client::ClusterClient;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_stream::wrappers::{ReceiverStream, UnboundedReceiverStream};
use tonic::{Status, Streaming};

use super::node::Node;
use super::term::{AnyError, Term};

/// The largest message: a manifest, or the list of all connected hosts.
pub(crate) const FRAME_BYTES_MAX: usize = 256 << 20;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// Where the leader is.
#[derive(Clone, Debug, Default)]
pub(super) enum Route {
    #[default]
    Unknown,
    Local(Arc<Term>),
    Remote {
        epoch: u64,
        address: String,
    },
}

/// The follower's end.
pub(super) struct Link {
    /// Unbounded, because the caller limits the number of commands in flight.
    pub(super) to_leader: mpsc::UnboundedSender<Command>,
    /// Ends when the link breaks.
    pub(super) from_leader: BoxStream<'static, FromLeader>,
}

impl Link {
    /// Connects; `None` while no leader is known.
    pub(super) async fn open(node: &Node, route: Route) -> Result<Option<Self>, AnyError> {
        let (to_leader, commands) = mpsc::unbounded_channel();
        let commands = UnboundedReceiverStream::new(commands);
        let from_leader = match route {
            Route::Unknown => return Ok(None),
            Route::Local(term) => ReceiverStream::new(term.link(commands.boxed())).boxed(),
            Route::Remote { address, .. } => {
                let replies = timeout(CONNECT_TIMEOUT, dial(node, &address, commands)).await;
                let replies = replies.unwrap_or_else(|_elapsed| Err("connection timed out".into()));
                replies.map_err(|error| format!("{address}: {error}"))?
            }
        };
        Ok(Some(Self { to_leader, from_leader }))
    }
}

async fn dial(
    node: &Node,
    address: &str,
    commands: UnboundedReceiverStream<Command>,
) -> Result<BoxStream<'static, FromLeader>, AnyError> {
    let endpoint = match node.is_plaintext {
        true => Endpoint::Plain(LoopbackAddr::try_from(address.parse::<std::net::SocketAddr>()?)?),
        false => Endpoint::Pinned { address: address.parse()?, key: node.identity.public_key() },
    };
    let client = ClusterClient::new(connect(&endpoint, &node.identity).await?);
    let reply = client.max_decoding_message_size(FRAME_BYTES_MAX).forward(encode(commands)).await;
    let status_text = |status: Status| status.message().to_owned();
    Ok(decode(reply.map_err(status_text)?.into_inner()).await.map_err(status_text)?)
}

/// Encodes the messages, preceded by the digest of the wire layout.
pub(super) fn encode<T: Wire>(messages: impl Stream<Item = T>) -> impl Stream<Item = ClusterFrame> {
    let encoded = messages.map(|message| cluster::encode(&message));
    let layout = stream::once(ready(cluster::layout().0.to_vec()));
    layout.chain(encoded).map(|data| ClusterFrame { data: data.into() })
}

/// Checks the layout's digest, and decodes messages until the first error.
pub(super) async fn decode<T: Wire + Send + 'static>(
    mut frames: Streaming<ClusterFrame>,
) -> Result<BoxStream<'static, T>, Status> {
    if frames.message().await?.is_none_or(|first| first.data != cluster::layout().0[..]) {
        return Err(Status::failed_precondition(
            "the two coordinators run incompatible releases: upgrade the older one",
        ));
    }
    let decode_frame = |_: &mut (), frame: Result<ClusterFrame, Status>| {
        let message = frame.ok().map(|frame| cluster::decode(&frame.data));
        ready(
            message.and_then(|result| result.inspect_err(|error| tracing::error!("{error}")).ok()),
        )
    };
    Ok(frames.scan((), decode_frame).boxed())
}
