//! A project's connection to its coordinator: the open stream, or the reason why it is down.

use manyhands_core::base::limits::INLINE_BYTES_MAX;
use manyhands_core::worker::protocol::Outbound;
use manyhands_proto::identity::Identity;
use manyhands_proto::v1::worker_message::Message;
use manyhands_proto::{statement, v1};

use crate::link::{Attached, SessionError};

#[derive(Debug)]
pub(super) struct Connection {
    pub(super) attached: Option<Attached>,
    /// The coordinator's reason for temporarily refusing work to this host.
    pub(super) refusal: Option<String>,
    /// Any other reason why the stream is down.
    pub(super) outage: Option<String>,
    /// Larger outputs are uploaded as blobs.
    pub(super) inline_bytes_max: u64,
    /// Whether the stream's queue was full at the last attempt to send.
    is_blocked: bool,
    /// Whether the owner's limit or rule forbids transfers.
    pub(super) is_data_limited: bool,
    /// The cores that the governor allows.
    pub(super) cores: u32,
    /// The last lease request, as it was sent.
    want: v1::Want,
}

impl Connection {
    pub(super) fn new() -> Self {
        let inline_bytes_max = INLINE_BYTES_MAX as u64;
        Self {
            attached: None,
            refusal: None,
            outage: None,
            inline_bytes_max,
            is_blocked: false,
            is_data_limited: false,
            cores: 0,
            want: v1::Want::default(),
        }
    }

    pub(super) fn attach(&mut self, attached: Attached) {
        tracing::info!(host = attached.welcome.host, "connected to the coordinator");
        let inline_bytes_max = attached.welcome.inline_bytes_max.min(INLINE_BYTES_MAX as u64);
        let Self { is_data_limited, cores, .. } = *self;
        let attached = Some(attached);
        *self = Self { attached, inline_bytes_max, is_data_limited, cores, ..Self::new() };
    }

    pub(super) fn detach(&mut self, reason: &SessionError) {
        self.attached = None;
        self.refusal = reason.retry_delay().map(|_| reason.to_string());
        self.outage = self.refusal.is_none().then(|| reason.to_string());
    }

    /// Sends the messages that `next` returns until the stream's queue is full.
    pub(super) fn send(&mut self, identity: &Identity, mut next: impl FnMut() -> Option<Outbound>) {
        let Some(Attached { outgoing, .. }) = &self.attached else { return };
        while let Ok(permit) = outgoing.try_reserve()
            && let Some(message) = next()
        {
            let mut message = Message::from(message);
            match &mut message {
                Message::Reports(reports) => statement::sign(identity, reports),
                Message::Want(want) => {
                    (want.is_data_limited, want.cores) = (self.is_data_limited, self.cores);
                    self.want = *want;
                }
                _ => {}
            }
            permit.send(v1::WorkerMessage { message: Some(message) });
        }
        // Under the limit, and until its next request, the worker wants no leases.
        if self.want.is_data_limited != self.is_data_limited
            && let Ok(permit) = outgoing.try_reserve()
        {
            self.want = v1::Want { leases: 0, is_data_limited: self.is_data_limited, ..self.want };
            permit.send(v1::WorkerMessage { message: Some(Message::Want(self.want)) });
        }
        self.is_blocked = outgoing.capacity() == 0 && !outgoing.is_closed();
    }

    /// Waits until a full queue has capacity again. Never returns if the queue is not full.
    pub(super) async fn writable(&self) {
        match self.attached.as_ref().filter(|_| self.is_blocked) {
            // An error means that the stream is lost, which the link reports separately.
            Some(attached) => drop(attached.outgoing.reserve().await),
            None => std::future::pending().await,
        }
    }
}
