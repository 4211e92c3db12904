//! A coordinator's connection to the leader: commands go up, replies and effects come down.

use std::error::Error;
use std::future::ready;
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

use super::{Cluster, Node, Route};

/// The largest message: a manifest, or the list of all connected hosts.
pub(crate) const FRAME_BYTES_MAX: usize = 256 << 20;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// The follower's end.
pub(super) struct Link {
    /// The caller bounds how many commands are unanswered.
    pub(super) up: mpsc::UnboundedSender<Command>,
    /// Ends when the link breaks.
    pub(super) down: BoxStream<'static, FromLeader>,
}

type AnyError = Box<dyn Error + Send + Sync>;

impl Link {
    /// Connects; `None` while no leader is known.
    pub(super) async fn open(node: &Node, route: Route) -> Result<Option<Self>, AnyError> {
        let (up, commands) = mpsc::unbounded_channel();
        let commands = UnboundedReceiverStream::new(commands);
        let down = match route {
            Route::Unknown => return Ok(None),
            Route::Local(term) => ReceiverStream::new(term.link(commands.boxed())).boxed(),
            Route::Remote { address, .. } => {
                let dialled = timeout(CONNECT_TIMEOUT, dial(node, &address, commands)).await;
                let dialled = dialled.unwrap_or_else(|_late| Err("no answer".into()));
                dialled.map_err(|error| format!("{address}: {error}"))?
            }
        };
        Ok(Some(Self { up, down }))
    }
}

async fn dial(
    node: &Node,
    address: &str,
    commands: UnboundedReceiverStream<Command>,
) -> Result<BoxStream<'static, FromLeader>, AnyError> {
    let endpoint = match node.is_plain {
        true => Endpoint::Plain(LoopbackAddr::try_from(address.parse::<std::net::SocketAddr>()?)?),
        false => Endpoint::Pinned { address: address.parse()?, key: node.identity.public_key() },
    };
    let client = ClusterClient::new(connect(&endpoint, &node.identity).await?);
    let reply = client.max_decoding_message_size(FRAME_BYTES_MAX).forward(frames(commands)).await;
    let words = |status: Status| status.message().to_owned();
    Ok(messages(reply.map_err(words)?.into_inner()).await.map_err(words)?)
}

/// The leader's end of a link from another coordinator.
pub(crate) async fn accept(
    cluster: &Cluster,
    inbound: Streaming<ClusterFrame>,
) -> Result<BoxStream<'static, Result<ClusterFrame, Status>>, Status> {
    let commands = messages(inbound).await?;
    let term = cluster.term().ok_or_else(|| Status::unavailable("it is not the leader"))?;
    Ok(frames(ReceiverStream::new(term.link(commands))).map(Ok).boxed())
}

/// The layout, then the messages.
fn frames<T: Wire>(messages: impl Stream<Item = T>) -> impl Stream<Item = ClusterFrame> {
    let encoded = messages.map(|message| cluster::encode(&message));
    let layout = stream::once(ready(cluster::layout().0.to_vec()));
    layout.chain(encoded).map(|data| ClusterFrame { data: data.into() })
}

/// Checks the layout, and decodes the messages until the first that fails.
async fn messages<T: Wire + Send + 'static>(
    mut frames: Streaming<ClusterFrame>,
) -> Result<BoxStream<'static, T>, Status> {
    if frames.message().await?.is_none_or(|first| first.data != cluster::layout().0[..]) {
        return Err(Status::failed_precondition(
            "the two coordinators run releases that cannot work together: upgrade the older one",
        ));
    }
    let decode = |_: &mut (), frame: Result<ClusterFrame, Status>| {
        let message = frame.ok().map(|frame| cluster::decode(&frame.data));
        ready(message.and_then(|it| it.inspect_err(|error| tracing::error!("{error}")).ok()))
    };
    Ok(frames.scan((), decode).boxed())
}
