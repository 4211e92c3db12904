//! A browser tab's socket: the proof of its key, its enrolment, and then a worker's stream.

mod calls;
mod readable;

use std::net::IpAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::{Stream, StreamExt as _, stream};
use manyhands_core::api::command::{Command, Enrol};
use manyhands_core::base::address_block::AddressBlock;
use manyhands_core::host::browser;
use manyhands_core::job::requirement::{BROWSER_OS, Capabilities};
use manyhands_proto::browser::verify;
use manyhands_proto::identity::PublicKey;
use manyhands_proto::v1;
use manyhands_proto::v1::site_message::Message as Out;
use manyhands_proto::v1::tab_message::Message as In;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

use self::calls::Calls;
use super::session::{self, Caller};
use crate::rpc::{Shared, engine_key, status};

/// A tab that sends nothing for so long is frozen or gone.
const SILENCE_MAX: Duration = Duration::from_secs(60);

/// Messages that may wait in each direction.
const QUEUE_MAX: usize = 4;

/// One tab's socket, as messages.
pub(crate) struct Tab {
    pub(crate) shared: Arc<Shared>,
    /// The origin of the site.
    pub(crate) origin: String,
    pub(crate) address: IpAddr,
    /// The block that counts for its votes.
    pub(crate) block: Option<AddressBlock>,
    pub(crate) inbound: Pin<Box<dyn Stream<Item = Result<v1::TabMessage, Status>> + Send>>,
    pub(crate) outbound: mpsc::Sender<Out>,
}

impl Tab {
    /// Serves the socket to its end, and tells the tab why it ends.
    pub(crate) async fn serve(mut self) {
        let (draining, patience) =
            (self.shared.draining.clone(), self.shared.config.limits.request_time);
        let served = match draining.run_until_cancelled(timeout(patience, self.admit())).await {
            Some(Ok(Ok((key, hello)))) => Box::pin(self.attach(key, hello)).await,
            Some(Ok(Err(status))) => Err(status),
            Some(Err(_)) | None => Ok(()),
        };
        if let Err(status) = served {
            drop(self.outbound.send(Out::Closed(error(&status))).await);
        }
    }

    /// Verifies the tab's key and enrols it. Returns its Hello, with the capabilities of a tab.
    async fn admit(&mut self) -> Result<(PublicKey, v1::Hello), Status> {
        let mut nonce = vec![0; 32];
        getrandom::fill(&mut nonce).map_err(|error| Status::unavailable(error.to_string()))?;
        let coordinator = self.shared.identity.public_key().as_bytes().to_vec().into();
        let challenge = v1::TabChallenge { nonce: nonce.into(), coordinator };
        self.outbound.send(Out::Challenge(challenge.clone())).await.map_err(|_unsent| gone())?;
        let key = match self.next().await? {
            In::Proof(proof) => verify(&proof, &challenge, &self.origin),
            In::Work(_) | In::Call(_) => None,
        };
        let key = key.ok_or_else(|| Status::unauthenticated("proof: is missing or wrong"))?;
        let In::Work(v1::WorkerMessage {
            message: Some(v1::worker_message::Message::Hello(hello)),
        }) = self.next().await?
        else {
            return Err(Status::failed_precondition("hello: must follow the proof"));
        };
        let offered = hello.capabilities.clone().unwrap_or_default();
        let offered = v1::Capabilities {
            slots: offered.slots.min(browser::SLOTS_MAX),
            memory_bytes: offered.memory_bytes.min(browser::MEMORY_BYTES_MAX),
            os: BROWSER_OS.to_owned(),
            applies_raised_limits: false,
            ..offered
        };
        let enrol = Enrol {
            key: engine_key(key),
            nickname: "browser tab".to_owned(),
            block: self.block,
            capabilities: Capabilities::try_from(offered.clone()).map_err(status::wire)?,
            token: None,
            copied_from: None,
        };
        self.shared.execute(Command::Enrol(enrol)).await?;
        Ok((key, v1::Hello { capabilities: Some(offered), ..hello }))
    }

    async fn attach(&mut self, key: PublicKey, hello: v1::Hello) -> Result<(), Status> {
        let (work, inbound) = mpsc::channel(QUEUE_MAX);
        let (outbound, mut answers) = mpsc::channel(QUEUE_MAX);
        let hello = v1::WorkerMessage { message: Some(v1::worker_message::Message::Hello(hello)) };
        let inbound = stream::iter([hello]).chain(ReceiverStream::new(inbound)).map(Ok).boxed();
        let caller = Caller { key, block: self.block, is_browser: true };
        let session = session::serve(Arc::clone(&self.shared), caller, inbound, outbound);
        let socket = self.outbound.clone();
        let forward = async move {
            while let Some(answer) = answers.recv().await {
                socket.send(Out::Work((*answer)?)).await.map_err(|_unsent| gone())?;
            }
            Ok(())
        };
        // Either half ends the other by dropping its channel, so the session always runs to its end.
        let relay = async {
            tokio::select! {
                result = self.read(key, work) => result,
                result = forward => result,
            }
        };
        let (session, relay) = tokio::join!(session, relay);
        session.and(relay)
    }

    /// Passes work messages to the session, and answers calls.
    async fn read(
        &mut self,
        key: PublicKey,
        work: mpsc::Sender<v1::WorkerMessage>,
    ) -> Result<(), Status> {
        let mut calls = Calls::new(Arc::clone(&self.shared), key, self.address);
        loop {
            match self.next().await? {
                In::Work(message) => work.send(message).await.map_err(|_unsent| gone())?,
                In::Call(v1::TabCall { id, request }) => {
                    let reply = match calls.answer(request).await {
                        Ok(data) => v1::TabReply { id, data: data.into(), error: None },
                        Err(status) => {
                            v1::TabReply { id, error: Some(error(&status)), ..Default::default() }
                        }
                    };
                    self.outbound.send(Out::Reply(reply)).await.map_err(|_unsent| gone())?;
                }
                In::Proof(_) => return Err(Status::failed_precondition("proof: came twice")),
            }
        }
    }

    async fn next(&mut self) -> Result<In, Status> {
        let next = timeout(SILENCE_MAX, self.inbound.next()).await;
        let next = next.map_err(|_late| Status::deadline_exceeded("the tab is silent"))?;
        next.ok_or_else(gone)??
            .message
            .ok_or_else(|| Status::invalid_argument("message: is missing"))
    }
}

fn gone() -> Status {
    Status::cancelled("the connection is closed")
}

fn error(status: &Status) -> v1::TabError {
    v1::TabError { code: status.code().into(), message: status.message().to_owned() }
}
