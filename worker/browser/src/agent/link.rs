//! The WebSocket connection to the coordinator: handshake, framing and reconnection.

use std::rc::Rc;

use bytes::Bytes;
use manyhands_core::base::limits::INLINE_BYTES_MAX;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::host::browser::MEMORY_BYTES_MAX;
use manyhands_core::job::requirement::BROWSER_OS;
use manyhands_core::worker::protocol::{Event, Failure, FailureKind, Outbound, Protocol};
use manyhands_proto::identity::Identity;
use manyhands_proto::v1::site_message::Message as In;
use manyhands_proto::v1::tab_message::Message as Out;
use manyhands_proto::v1::{coordinator_message, worker_message};
use manyhands_proto::{browser, convert, statement, v1};
use prost::Message as _;

use super::io::Io;
use super::resources::Browser;
use crate::envelope::Envelope;

/// The range of the delay before reconnecting.
const BACKOFF_MIN: Span = Span::seconds(1);
const BACKOFF_MAX: Span = Span::minutes(1);

/// A connection that lasts this long resets the backoff.
const STABLE_AFTER: Span = Span::seconds(30);

/// A connection is dead after this long without a frame, since the agent makes regular calls.
const RECEIVE_TIMEOUT: Span = Span::seconds(90);

/// gRPC status codes.
const FAILED_PRECONDITION: i32 = 9;
const TRANSIENT: [i32; 5] = [1, 4, 8, 10, 14];

#[derive(Debug)]
pub(super) struct Link {
    io: Rc<Io>,
    identity: Identity,
    origin: String,
    /// A random id that distinguishes this agent from other processes with the same key.
    process: [u8; 16],
    slots: u32,
    /// `None` while a socket is open.
    connects_at: Option<Timestamp>,
    opened_at: Timestamp,
    received_at: Timestamp,
    backoff: Span,
    inline_bytes_max: usize,
    /// Why the coordinator closed the last socket.
    pub(super) refusal: Option<String>,
}

impl Link {
    pub(super) fn new(
        io: Rc<Io>,
        identity: Identity,
        origin: String,
        process: [u8; 16],
        slots: u32,
    ) -> Self {
        let epoch = Timestamp(0);
        Self {
            io,
            identity,
            origin,
            process,
            slots,
            connects_at: Some(epoch),
            opened_at: epoch,
            received_at: epoch,
            backoff: BACKOFF_MIN,
            inline_bytes_max: INLINE_BYTES_MAX,
            refusal: None,
        }
    }

    pub(super) fn is_attached(&self) -> bool {
        self.io.is_attached()
    }

    pub(super) fn inline_bytes_max(&self) -> usize {
        self.inline_bytes_max
    }

    pub(super) fn connect_if_due(&mut self, now: Timestamp) {
        if self.connects_at.take_if(|at| *at <= now).is_some() {
            (self.opened_at, self.received_at) = (now, now);
            self.io.send(Envelope::bare("connect", 0));
        } else if self.connects_at.is_none() && now.since(self.received_at) > RECEIVE_TIMEOUT {
            self.received_at = now;
            self.io.send(Envelope::bare("disconnect", 0));
        }
    }

    pub(super) fn send(&self, message: Outbound) {
        let mut message = worker_message::Message::from(message);
        if let worker_message::Message::Reports(reports) = &mut message {
            statement::sign(&self.identity, reports);
        }
        self.io.send_frame(Out::Work(v1::WorkerMessage { message: Some(message) }));
    }

    pub(super) fn on_closed(&mut self, protocol: &mut Protocol<Browser>, now: Timestamp) {
        self.io.set_attached(false);
        protocol.handle(Event::Disconnected, now);
        if now.since(self.opened_at) >= STABLE_AFTER {
            self.backoff = BACKOFF_MIN;
        }
        // Jitter keeps all tabs from reconnecting at the same time.
        let jitter = self.backoff.0 * u64::from(self.process[15]) / 512;
        self.connects_at = Some(now.plus(Span(self.backoff.0 / 2 + jitter)));
        self.backoff = Span(self.backoff.0 * 2).min(BACKOFF_MAX);
    }

    pub(super) fn on_frame(
        &mut self,
        frame: Bytes,
        protocol: &mut Protocol<Browser>,
        now: Timestamp,
    ) {
        self.received_at = now;
        match v1::SiteMessage::decode(frame).ok().and_then(|frame| frame.message) {
            Some(In::Challenge(challenge)) => self.send_hello(&challenge, protocol),
            Some(In::Work(v1::CoordinatorMessage { message: Some(message) })) => {
                self.on_work(message, protocol, now);
            }
            Some(In::Reply(v1::TabReply { id, data, error })) => {
                self.io.complete(id, error.map_or(Ok(data), |error| Err(to_failure(error))));
            }
            Some(In::Closed(error)) => self.refusal = Some(error.message),
            Some(In::Work(_)) | None => {}
        }
    }

    fn send_hello(&self, challenge: &v1::TabChallenge, protocol: &mut Protocol<Browser>) {
        self.io.send_frame(Out::Proof(browser::prove(&self.identity, challenge, &self.origin)));
        let capabilities = v1::Capabilities {
            supports_confidential: false,
            native: None,
            slots: self.slots,
            memory_bytes: MEMORY_BYTES_MAX,
            profiles: manyhands_prepare::PROFILES.to_vec(),
            engine: concat!("manyhands ", env!("CARGO_PKG_VERSION")).to_owned(),
            isa: "wasm32".to_owned(),
            os: BROWSER_OS.to_owned(),
            applies_raised_limits: false,
        };
        let hello = worker_message::Message::Hello(v1::Hello {
            capabilities: Some(capabilities),
            held: protocol.hello().held.into_iter().map(Into::into).collect(),
            claims: Vec::new(),
            process: Bytes::copy_from_slice(&self.process),
            shows_no_work: false,
        });
        self.io.send_frame(Out::Work(v1::WorkerMessage { message: Some(hello) }));
    }

    fn on_work(
        &mut self,
        message: coordinator_message::Message,
        protocol: &mut Protocol<Browser>,
        now: Timestamp,
    ) {
        if let coordinator_message::Message::Welcome(welcome) = &message {
            let inline_bytes_max = usize::try_from(welcome.inline_bytes_max).unwrap_or(usize::MAX);
            (self.inline_bytes_max, self.refusal) = (inline_bytes_max.min(INLINE_BYTES_MAX), None);
            self.io.set_attached(true);
            protocol.handle(Event::Connected(welcome.into()), now);
        } else if let Some(message) = convert::inbound(message, &mut drop) {
            protocol.handle(Event::Received(message), now);
        }
    }
}

fn to_failure(error: v1::TabError) -> Failure {
    let kind = match error.code {
        FAILED_PRECONDITION => FailureKind::Outdated,
        code if TRANSIENT.contains(&code) => FailureKind::Transient,
        _ => FailureKind::Host,
    };
    Failure { kind, message: error.message }
}
