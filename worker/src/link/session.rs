//! One session with the coordinator, from connecting to the end of the stream.

use std::time::Duration;

use bytes::Bytes;
use manyhands_core::base::time::Span;
use manyhands_core::worker::retry::Retry;
use manyhands_net::internal::{LanEndpoint, to_coordinator};
use manyhands_net::link::{Channel, Endpoint, LinkError};
use manyhands_proto::identity::{COPIED_HOST, Identity};
use manyhands_proto::invite::Token;
use manyhands_proto::pushback::pushback;
use manyhands_proto::v1;
use manyhands_proto::v1::coordinator_message::Message;
use manyhands_proto::v1::work_client::WorkClient;
use manyhands_proto::v1::worker_message;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::timeout;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Status, Streaming};

use super::finder::{Connected, Finder};
use crate::cache::{Cache, Origin};

/// Capacity of the outgoing queue. The agent holds back further messages.
const OUTGOING_MAX: usize = 16;

/// The timeout for enrolling and for opening the stream.
const RPC_TIMEOUT: Duration = Duration::from_secs(30);

/// The size limit of a message from the coordinator.
const MESSAGE_BYTES_MAX: usize = 4 << 20;

const FOREIGN_CODE: &str = "this computer already has its own account, so the link was not used; \
    to merge both, run `manyhands worker site`, and paste the link under “Account”";

/// An event from the link to the agent.
#[derive(Debug)]
pub(crate) enum LinkEvent {
    /// The host was enrolled with this id.
    Enrolled(u64),
    /// The stream is about to open. The agent must reply immediately with its `Hello`.
    Hello(oneshot::Sender<v1::Hello>),
    /// The stream is open.
    Attached(Attached),
    /// A message from the coordinator.
    Message(Message),
    /// The stream was lost. The link reconnects automatically.
    Detached(SessionError),
}

/// An open stream.
#[derive(Debug)]
pub(crate) struct Attached {
    /// The coordinator's session parameters.
    pub(crate) welcome: v1::Welcome,
    /// The queue of messages to the coordinator. Sending fails once the stream is lost.
    pub(crate) outgoing: mpsc::Sender<v1::WorkerMessage>,
    /// The connection, for other calls.
    pub(crate) channel: Channel,
    /// The address that was dialled.
    pub(crate) endpoint: Endpoint,
}

impl Attached {
    /// This coordinator, as a source of blobs.
    pub(crate) fn origin(&self) -> Origin {
        let peer = match &self.endpoint {
            Endpoint::Pinned { address, key } if self.welcome.has_swarm => {
                Some((address.clone(), *key))
            }
            Endpoint::Pinned { .. } | LanEndpoint(_) | Endpoint::Plain(_) => None,
        };
        Origin { channel: self.channel.clone(), peer }
    }
}

/// The state and credentials for connecting to one project's coordinator.
#[derive(Debug)]
pub(crate) struct Dialer {
    pub(crate) finder: Finder,
    /// The invite's enrolment token, if it has one.
    pub(crate) token: Option<Token>,
    pub(crate) identity: Identity,
    /// The identity of the machine from which this data folder was copied.
    pub(crate) copied_from: Option<Identity>,
    pub(crate) nickname: String,
    pub(crate) capabilities: v1::Capabilities,
    /// Publishes the channel while a stream is open.
    pub(crate) attached: watch::Sender<Option<Channel>>,
    /// Shows whether transfers have made progress.
    pub(crate) cache: Cache,
}

/// Why a session ended.
#[derive(Debug, thiserror::Error)]
pub enum SessionError {
    /// Connecting failed.
    #[error(transparent)]
    Link(#[from] LinkError),
    /// The coordinator refused to enrol this host.
    #[error("the coordinator refused this host: {}", .0.message())]
    Enrolment(Box<Status>),
    /// The coordinator ended the stream, or the connection was lost.
    #[error("the session with the coordinator ended: {}", .0.message())]
    Stream(Box<Status>),
    /// The coordinator closed the stream without an error.
    #[error("the coordinator closed the connection")]
    Closed,
    /// The coordinator did not respond in time.
    #[error("the coordinator did not respond in time")]
    Silent,
    /// Another machine is connected with the same key.
    #[error("another machine is using this worker's key: the data folder was copied")]
    Copied,
    /// The first message was not a `Welcome`.
    #[error("unexpected first message from the coordinator: it may be an incompatible version")]
    Protocol,
}

impl SessionError {
    /// Whether retrying cannot help until a person changes something.
    pub(crate) fn is_permanent(&self) -> bool {
        match self {
            Self::Enrolment(_) if self.retry_delay().is_some() => false,
            Self::Link(LinkError::WrongKey { .. } | LinkError::Config(_)) => true,
            Self::Enrolment(status) => matches!(
                status.code(),
                Code::PermissionDenied
                    | Code::Unauthenticated
                    | Code::InvalidArgument
                    | Code::FailedPrecondition
                    | Code::NotFound
            ),
            Self::Link(_)
            | Self::Stream(_)
            | Self::Closed
            | Self::Silent
            | Self::Copied // another machine uses the same key
            | Self::Protocol => false,
        }
    }

    /// The retry delay that the coordinator requested, if any. It marks a refusal as temporary.
    pub(crate) fn retry_delay(&self) -> Option<Span> {
        let (Self::Enrolment(status) | Self::Stream(status)) = self else { return None };
        pushback(status)
    }

    /// Whether the coordinator may have moved to another address.
    pub(super) fn suggests_move(&self) -> bool {
        match self {
            Self::Link(LinkError::Config(_)) | Self::Enrolment(_) | Self::Copied => false,
            Self::Link(_) | Self::Closed | Self::Silent | Self::Protocol => true,
            Self::Stream(_) => self.retry_delay().is_none() && !self.is_unknown_host(),
        }
    }

    /// Whether the coordinator does not know this host, for example after it lost its data.
    pub(super) fn is_unknown_host(&self) -> bool {
        let Self::Stream(status) = self else { return false };
        matches!(
            status.code(),
            Code::Unauthenticated
                | Code::PermissionDenied
                | Code::NotFound
                | Code::FailedPrecondition
        )
    }
}

/// Runs one session. Returns `Ok` if the receiver of `events` was dropped.
pub(super) async fn run(
    dialer: &mut Dialer,
    enrolled: &mut bool,
    retry: &mut Retry,
    events: &mpsc::Sender<LinkEvent>,
) -> Result<(), SessionError> {
    let connect = to_coordinator(dialer.finder.connect(&dialer.identity));
    let Connected { channel, target, endpoint } = connect.await?;
    if !*enrolled {
        let host = enrol(dialer, &channel).await?;
        *enrolled = true;
        if events.send(LinkEvent::Enrolled(host)).await.is_err() {
            return Ok(());
        }
    }
    let (reply, hello) = oneshot::channel();
    if events.send(LinkEvent::Hello(reply)).await.is_err() {
        return Ok(());
    }
    let Ok(hello) = hello.await else { return Ok(()) };
    let (outgoing, mut incoming, mut welcome) = attach(&channel, hello).await?;
    if let (Some(record), Some(target)) = (welcome.coordinators.take(), &target) {
        dialer.finder.on_record(record, target).await;
    }
    retry.return_within(Span(welcome.return_ms));
    dialer.attached.send_replace(Some(channel.clone()));
    let attached = Attached { welcome, outgoing, channel, endpoint };
    if events.send(LinkEvent::Attached(attached)).await.is_err() {
        return Ok(());
    }
    while let Some(message) = next_message(&mut incoming).await? {
        if matches!(message, Message::Acknowledged(_)) {
            // The coordinator is healthy, so reset the backoff.
            retry.worked();
        }
        if events.send(LinkEvent::Message(message)).await.is_err() {
            return Ok(());
        }
    }
    Err(SessionError::Closed)
}

async fn enrol(dialer: &Dialer, channel: &Channel) -> Result<u64, SessionError> {
    let request = v1::EnrolRequest {
        token: dialer.token.as_ref().map_or_else(String::new, |token| token.as_str().into()),
        nickname: dialer.nickname.clone(),
        capabilities: Some(dialer.capabilities.clone()),
        ..dialer.copied_from.as_ref().map_or_else(Default::default, |it| vouch_for_copy(it, dialer))
    };
    let mut work = WorkClient::new(channel.clone());
    match timeout(RPC_TIMEOUT, work.enrol(request)).await {
        Ok(Ok(reply)) => {
            let v1::EnrolReply { host, is_foreign_code, .. } = reply.into_inner();
            if is_foreign_code {
                tracing::warn!("{FOREIGN_CODE}");
            }
            Ok(host)
        }
        Ok(Err(status)) => Err(SessionError::Enrolment(Box::new(status))),
        Err(_elapsed) => Err(SessionError::Silent),
    }
}

/// The request fields with which a copied folder's original key vouches for the new key.
fn vouch_for_copy(original: &Identity, dialer: &Dialer) -> v1::EnrolRequest {
    let key = dialer.identity.public_key();
    v1::EnrolRequest {
        copied_from: Bytes::copy_from_slice(original.public_key().as_bytes()),
        vouched: Bytes::copy_from_slice(&original.sign(COPIED_HOST, key.as_bytes())),
        ..Default::default()
    }
}

type OpenStream = (mpsc::Sender<v1::WorkerMessage>, Streaming<v1::CoordinatorMessage>, v1::Welcome);

async fn attach(channel: &Channel, hello: v1::Hello) -> Result<OpenStream, SessionError> {
    let (outgoing, messages) = mpsc::channel(OUTGOING_MAX);
    let hello = v1::WorkerMessage { message: Some(worker_message::Message::Hello(hello)) };
    // Cannot fail: the queue is new and empty.
    outgoing.try_send(hello).map_err(|_full| SessionError::Closed)?;
    let mut work = WorkClient::new(channel.clone()).max_decoding_message_size(MESSAGE_BYTES_MAX);
    let open = async {
        let mut incoming = work.attach(ReceiverStream::new(messages)).await?.into_inner();
        let first = incoming.message().await?;
        Ok::<_, Status>((incoming, first))
    };
    let (incoming, first) = match timeout(RPC_TIMEOUT, open).await {
        Ok(Ok(stream)) => stream,
        Ok(Err(status)) if status.code() == Code::AlreadyExists => {
            return Err(SessionError::Copied);
        }
        Ok(Err(status)) => return Err(SessionError::Stream(Box::new(status))),
        Err(_elapsed) => return Err(SessionError::Silent),
    };
    match first {
        Some(v1::CoordinatorMessage { message: Some(Message::Welcome(welcome)) }) => {
            Ok((outgoing, incoming, welcome))
        }
        Some(_) => Err(SessionError::Protocol),
        None => Err(SessionError::Closed),
    }
}

/// The next message that this version understands; `None` at the end of the stream.
async fn next_message(
    incoming: &mut Streaming<v1::CoordinatorMessage>,
) -> Result<Option<Message>, SessionError> {
    loop {
        match incoming.message().await {
            Ok(Some(v1::CoordinatorMessage { message: Some(message) })) => {
                return Ok(Some(message));
            }
            // Skip message types that a newer coordinator has added.
            Ok(Some(v1::CoordinatorMessage { message: None })) => {}
            Ok(None) => return Ok(None),
            Err(status) => return Err(SessionError::Stream(Box::new(status))),
        }
    }
}
