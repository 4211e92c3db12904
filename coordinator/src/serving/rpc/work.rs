//! The `Work` service, for workers. `kept` exports a host's personal data, and `forget` erases it.

mod claims;
mod demand;
mod hello;
mod inputs;
mod leases;
mod pending_changes;
mod personal_data;
mod remote;
mod reports;
mod sent_leases;
mod session;
mod stream;
mod tab;

use std::sync::Arc;

use manyhands_core::api::command::{Command, Enrol};
use manyhands_core::api::reply::Reply;
use manyhands_core::base::address_block::AddressBlock;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::key::Key;
use manyhands_core::store::Store as _;
use manyhands_net::link;
use manyhands_proto::identity::{COPIED_HOST, PublicKey};
use manyhands_proto::v1;
use manyhands_site::StatusStream;
use tokio::sync::mpsc;
use tokio_stream::StreamExt as _;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Response, Status, Streaming};

pub(crate) use self::pending_changes::complete_account_changes;
pub(crate) use self::personal_data::erase as erase_host;
use self::session::Caller;
pub(crate) use self::tab::serve_tab;
use super::access::Access;
use super::types::RpcResult;
use crate::auth::engine_key;
use crate::shared::{Shared, unexpected_reply};

/// The capacity of a stream's outgoing queue.
const OUTBOUND_MAX: usize = 16;

#[derive(Debug)]
pub(super) struct Work(pub(super) Arc<Shared>);

impl Work {
    /// The caller's public address block. The full address is not stored.
    fn block<T>(&self, request: &Request<T>) -> Result<Option<AddressBlock>, Status> {
        Ok(self.0.config.block(link::peer(request)?.addr.ip()))
    }
}

#[tonic::async_trait]
impl v1::work_server::Work for Work {
    async fn enrol(&self, request: Request<v1::EnrolRequest>) -> RpcResult<v1::EnrolReply> {
        let key = Access::of(&request)?.engine_key();
        let block = self.block(&request)?;
        let request = request.into_inner();
        let copied_from = copied_from(&key, &request)?;
        let v1::EnrolRequest { token, nickname, capabilities, .. } = request;
        let token = (!token.is_empty()).then(|| Digest::of(token.as_bytes()));
        let capabilities = hello::decode_capabilities(capabilities)?
            .ok_or_else(|| Status::invalid_argument("capabilities: is missing"))?;
        if capabilities.is_browser() {
            return Err(Status::invalid_argument(
                "browsers must join through the project's website",
            ));
        }
        let enrol = Enrol { key, nickname, block, capabilities, token, copied_from };
        let reply = self.0.execute(Command::Enrol(enrol)).await?;
        let Reply::Enrolled { host, volunteer } = reply else { return Err(unexpected_reply()) };
        // A merge cannot be undone, so a code that is passed off as an invite must not cause one.
        let issuer =
            self.0.read(move |store| token.map_or(Ok(None), |it| store.volunteer_by_code(&it)));
        let is_foreign_code = issuer.await?.is_some_and(|issuer| issuer.id != volunteer);
        Ok(Response::new(v1::EnrolReply { host: host.0, volunteer: volunteer.0, is_foreign_code }))
    }

    async fn inputs(&self, request: Request<v1::InputsRequest>) -> RpcResult<v1::UnitInputs> {
        let access = Access::of(&request)?;
        inputs::page(&self.0, &access, request.into_inner()).await.map(Response::new)
    }

    async fn kept(&self, request: Request<v1::KeptRequest>) -> RpcResult<v1::KeptReply> {
        let key = Access::of(&request)?.key;
        personal_data::export(&self.0, key).await.map(Response::new)
    }

    async fn forget(&self, request: Request<v1::ForgetRequest>) -> RpcResult<v1::ForgetReply> {
        let key = Access::of(&request)?.key;
        personal_data::erase(&self.0, key).await.map(Response::new)
    }

    type AttachStream = StatusStream<v1::CoordinatorMessage>;

    async fn attach(
        &self,
        mut request: Request<Streaming<v1::WorkerMessage>>,
    ) -> RpcResult<Self::AttachStream> {
        let key = Access::of(&request)?.key;
        let block = self.block(&request)?;
        let access = request.extensions_mut().remove().ok_or_else(unexpected_reply)?;
        let (outbound, messages) = mpsc::channel(OUTBOUND_MAX);
        let shared = Arc::clone(&self.0);
        let inbound = request.into_inner();
        let caller = Caller { key, block, access };
        self.0.tasks.spawn(async move {
            let result = stream::serve(shared, caller, Box::pin(inbound), outbound.clone()).await;
            if let Err(status) = result {
                // The worker may have disconnected.
                drop(outbound.send(Box::new(Err(status))).await);
            }
        });
        Ok(Response::new(Box::pin(ReceiverStream::new(messages).map(|boxed| *boxed))))
    }
}

/// The key of the host whose data folder was cloned, if that host has signed the new `key`. The
/// signature is in the `vouched` field.
fn copied_from(key: &Key, request: &v1::EnrolRequest) -> Result<Option<Key>, Status> {
    if request.copied_from.is_empty() {
        return Ok(None);
    }
    let original = PublicKey::from_bytes(&request.copied_from);
    let original =
        original.map_err(|error| Status::invalid_argument(format!("copied_from: {error}")))?;
    let verified = original.verify(COPIED_HOST, key.as_bytes(), &request.vouched);
    verified.map_err(|error| Status::invalid_argument(format!("vouched: {error}")))?;
    Ok(Some(engine_key(original)))
}
