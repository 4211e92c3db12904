//! The volunteer's calls.

mod claims;
mod doubt;
mod forgetting;
mod hello;
mod inputs;
mod leases;
mod reports;
mod session;
mod tab;
mod wishes;

use std::pin::Pin;
use std::sync::Arc;

use futures_util::stream::Stream;
use manyhands_core::api::command::{Command, Enrol};
use manyhands_core::api::reply::Reply;
use manyhands_core::base::address_block::AddressBlock;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::key::Key;
use manyhands_core::job::requirement::Capabilities;
use manyhands_net::link;
use manyhands_proto::convert::WireError;
use manyhands_proto::identity::{COPIED_HOST, PublicKey};
use manyhands_proto::v1;
use tokio::sync::mpsc;
use tokio_stream::StreamExt as _;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Response, Status, Streaming};

use self::session::Caller;
pub(crate) use self::tab::Tab;
use super::callers::engine_key;
use super::{RpcResult, Shared, status};

/// Messages to a worker that may wait to be sent.
const OUTBOUND_MAX: usize = 16;

/// The service `Work`.
#[derive(Debug)]
pub(super) struct Work(pub(super) Arc<Shared>);

impl Work {
    /// The public block from which a call comes. The rest of the address is not kept.
    fn block<T>(&self, request: &Request<T>) -> Result<Option<AddressBlock>, Status> {
        Ok(self.0.config.block(link::peer(request)?.addr.ip()))
    }
}

#[tonic::async_trait]
impl v1::work_server::Work for Work {
    async fn enrol(&self, request: Request<v1::EnrolRequest>) -> RpcResult<v1::EnrolReply> {
        let key = engine_key(self.0.callers.key(&request)?);
        let block = self.block(&request)?;
        let request = request.into_inner();
        let copied_from = copied_from(&key, &request)?;
        let v1::EnrolRequest { token, nickname, capabilities, .. } = request;
        let token = (!token.is_empty()).then(|| Digest::of(token.as_bytes()));
        let capabilities = offered(capabilities)?
            .ok_or_else(|| Status::invalid_argument("capabilities: is missing"))?;
        if capabilities.is_browser() {
            return Err(Status::invalid_argument("capabilities.os: browsers join at the site"));
        }
        let enrol = Enrol { key, nickname, block, capabilities, token, copied_from };
        match self.0.execute(Command::Enrol(enrol)).await? {
            Reply::Enrolled { host, volunteer } => {
                Ok(Response::new(v1::EnrolReply { host: host.0, volunteer: volunteer.0 }))
            }
            _ => Err(status::confused()),
        }
    }

    async fn inputs(&self, request: Request<v1::InputsRequest>) -> RpcResult<v1::UnitInputs> {
        let key = engine_key(self.0.callers.key(&request)?);
        inputs::page(&self.0, key, request.into_inner()).await.map(Response::new)
    }

    async fn kept(&self, request: Request<v1::KeptRequest>) -> RpcResult<v1::KeptReply> {
        let key = self.0.callers.key(&request)?;
        forgetting::kept(&self.0, key).await.map(Response::new)
    }

    async fn forget(&self, request: Request<v1::ForgetRequest>) -> RpcResult<v1::ForgetReply> {
        let key = self.0.callers.key(&request)?;
        forgetting::forget(&self.0, key).await.map(Response::new)
    }

    type AttachStream = Pin<Box<dyn Stream<Item = Result<v1::CoordinatorMessage, Status>> + Send>>;

    async fn attach(
        &self,
        request: Request<Streaming<v1::WorkerMessage>>,
    ) -> RpcResult<Self::AttachStream> {
        let key = self.0.callers.key(&request)?;
        let block = self.block(&request)?;
        let (outbound, messages) = mpsc::channel(OUTBOUND_MAX);
        let shared = Arc::clone(&self.0);
        let (inbound, caller) = (request.into_inner(), Caller { key, block, is_browser: false });
        self.0.tasks.spawn(async move {
            if let Err(status) =
                session::serve(shared, caller, Box::pin(inbound), outbound.clone()).await
            {
                // A worker that is gone needs no reason.
                drop(outbound.send(Box::new(Err(status))).await);
            }
        });
        Ok(Response::new(Box::pin(ReceiverStream::new(messages).map(|boxed| *boxed))))
    }
}

/// Whose folder was copied to the host with this key, if that one vouches for it.
fn copied_from(key: &Key, request: &v1::EnrolRequest) -> Result<Option<Key>, Status> {
    if request.copied_from.is_empty() {
        return Ok(None);
    }
    let original = PublicKey::from_bytes(&request.copied_from);
    let original =
        original.map_err(|error| Status::invalid_argument(format!("copied_from: {error}")))?;
    let vouched = original.verify(COPIED_HOST, key.as_bytes(), &request.vouched);
    vouched.map_err(|error| Status::invalid_argument(format!("vouched: {error}")))?;
    Ok(Some(engine_key(original)))
}

/// What a host says it has, if it says.
fn offered(capabilities: Option<v1::Capabilities>) -> Result<Option<Capabilities>, Status> {
    let offered = capabilities.map(Capabilities::try_from).transpose();
    offered.map_err(|error: WireError| Status::invalid_argument(format!("capabilities.{error}")))
}
