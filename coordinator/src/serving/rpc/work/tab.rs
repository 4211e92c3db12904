//! Serves a browser tab's socket: verifies its key, enrols it, and then runs a worker's stream.

mod calls;

use std::sync::Arc;
use std::time::Duration;

use futures_util::{StreamExt as _, stream};
use manyhands_core::api::command::{Command, Enrol};
use manyhands_core::base::address_block::AddressBlock;
use manyhands_core::host::browser;
use manyhands_core::job::requirement::{BROWSER_OS, Capabilities};
use manyhands_proto::browser::verify;
use manyhands_proto::identity::PublicKey;
use manyhands_proto::v1;
use manyhands_proto::v1::site_message::Message as Out;
use manyhands_proto::v1::tab_message::Message as In;
use manyhands_site::TabSocket;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

use self::calls::Calls;
use super::session::Caller;
use crate::auth::engine_key;
use crate::shared::{Shared, status};

/// A tab that is silent for this long is frozen or closed.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

/// The queue capacity in each direction.
const QUEUE_MAX: usize = 4;

struct Tab {
    shared: Arc<Shared>,
    socket: TabSocket,
    /// The address block that the tab's votes count for.
    block: Option<AddressBlock>,
}

/// Serves a socket to its end, and sends the tab the error that ended it.
pub(crate) async fn serve_tab(shared: Arc<Shared>, socket: TabSocket) {
    let (draining, limit) = (shared.draining.clone(), shared.config.limits.request_time);
    let block = match socket.is_anonymous {
        true => Some(browser::ANONYMOUS),
        false => shared.config.block(socket.address),
    };
    let mut tab = Tab { shared, socket, block };
    let result = match draining.run_until_cancelled(timeout(limit, tab.admit())).await {
        Some(Ok(Ok((key, hello)))) => Box::pin(tab.attach(key, hello)).await,
        Some(Ok(Err(status))) => Err(status),
        Some(Err(_)) | None => Ok(()),
    };
    if let Err(status) = result {
        drop(tab.socket.outbound.send(Out::Closed(error(&status))).await);
    }
}

impl Tab {
    /// Verifies the tab's key and enrols it. Returns its `Hello`, with its capabilities clamped.
    async fn admit(&mut self) -> Result<(PublicKey, v1::Hello), Status> {
        let mut nonce = vec![0; 32];
        getrandom::fill(&mut nonce).map_err(|error| Status::unavailable(error.to_string()))?;
        let coordinator = self.shared.identity.public_key().as_bytes().to_vec().into();
        let challenge = v1::TabChallenge { nonce: nonce.into(), coordinator };
        self.send_to_tab(Out::Challenge(challenge.clone())).await?;
        let key = match self.next().await? {
            In::Proof(proof) => verify(&proof, &challenge, &self.socket.origin),
            In::Work(_) | In::Call(_) => None,
        };
        let key =
            key.ok_or_else(|| Status::unauthenticated("the browser tab failed to sign in"))?;
        let In::Work(v1::WorkerMessage {
            message: Some(v1::worker_message::Message::Hello(hello)),
        }) = self.next().await?
        else {
            return Err(Status::failed_precondition("the browser tab skipped the handshake"));
        };
        let declared = hello.capabilities.clone().unwrap_or_default();
        let declared = v1::Capabilities {
            slots: declared.slots.min(browser::SLOTS_MAX),
            memory_bytes: declared.memory_bytes.min(browser::MEMORY_BYTES_MAX),
            os: BROWSER_OS.to_owned(),
            applies_raised_limits: false,
            supports_confidential: false,
            native: None,
            ..declared
        };
        let enrol = Enrol {
            key: engine_key(key),
            nickname: "browser tab".to_owned(),
            block: self.block,
            capabilities: Capabilities::try_from(declared.clone()).map_err(status::wire)?,
            token: None,
            copied_from: None,
        };
        self.shared.execute(Command::Enrol(enrol)).await?;
        Ok((key, v1::Hello { capabilities: Some(declared), ..hello }))
    }

    async fn attach(&mut self, key: PublicKey, hello: v1::Hello) -> Result<(), Status> {
        let (work, inbound) = mpsc::channel(QUEUE_MAX);
        let (outbound, mut replies) = mpsc::channel(QUEUE_MAX);
        let hello = v1::WorkerMessage { message: Some(v1::worker_message::Message::Hello(hello)) };
        let inbound = stream::iter([hello]).chain(ReceiverStream::new(inbound)).map(Ok).boxed();
        let access = self.shared.callers.authorise_stream(Some(key), "Tab/Attach").await?;
        let caller = Caller { key, block: self.block, access };
        let session = super::stream::serve(Arc::clone(&self.shared), caller, inbound, outbound);
        let socket = self.socket.outbound.clone();
        let forward = async move {
            while let Some(reply) = replies.recv().await {
                socket.send(Out::Work((*reply)?)).await.map_err(|_unsent| closed())?;
            }
            Ok(())
        };
        // The session and the relay stop each other by dropping their channels, so the session
        // always finishes cleanly.
        let relay = async {
            tokio::select! {
                result = self.read(key, work) => result,
                result = forward => result,
            }
        };
        let (session, relay) = tokio::join!(session, relay);
        session.and(relay)
    }

    /// Forwards work messages to the session, and handles calls.
    async fn read(
        &mut self,
        key: PublicKey,
        work: mpsc::Sender<v1::WorkerMessage>,
    ) -> Result<(), Status> {
        let mut calls = Calls::new(Arc::clone(&self.shared), key, self.socket.address);
        loop {
            match self.next().await? {
                In::Work(message) => work.send(message).await.map_err(|_unsent| closed())?,
                In::Call(v1::TabCall { id, request }) => {
                    let (data, error) = match calls.handle(request).await {
                        Ok(data) => (data, None),
                        Err(status) => (Vec::new(), Some(error(&status))),
                    };
                    let reply = v1::TabReply { id, data: data.into(), error };
                    self.send_to_tab(Out::Reply(reply)).await?;
                }
                In::Proof(_) => return Err(Status::failed_precondition("proof: was sent twice")),
            }
        }
    }

    async fn send_to_tab(&mut self, message: Out) -> Result<(), Status> {
        self.socket.outbound.send(message).await.map_err(|_unsent| closed())
    }

    async fn next(&mut self) -> Result<In, Status> {
        let next = timeout(IDLE_TIMEOUT, self.socket.inbound.next()).await;
        let next =
            next.map_err(|_elapsed| Status::deadline_exceeded("the browser tab timed out"))?;
        let message = next.ok_or_else(closed)??.message;
        message.ok_or_else(|| Status::invalid_argument("message: is missing"))
    }
}

fn closed() -> Status {
    Status::cancelled("the connection is closed")
}

fn error(status: &Status) -> v1::TabError {
    v1::TabError { code: status.code().into(), message: status.message().to_owned() }
}
