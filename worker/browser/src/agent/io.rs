//! Requests to the script and calls to the coordinator, as futures.
//!
//! The agent polls all futures after each message, so they need no waker.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::{Rc, Weak};
use std::task::Poll;

use bytes::Bytes;
use manyhands_core::worker::protocol::{Failure, FailureKind};
use manyhands_proto::v1;
use prost::Message as _;

use crate::envelope::Envelope;

type Reply = RefCell<Option<Result<Bytes, Failure>>>;

#[derive(Debug, Default)]
pub(super) struct Io {
    outbox: RefCell<Vec<Envelope>>,
    /// Pending requests by id. The flag marks calls to the coordinator.
    pending: RefCell<BTreeMap<u32, (bool, Weak<Reply>)>>,
    last_id: Cell<u32>,
    is_attached: Cell<bool>,
}

impl Io {
    pub(super) fn send(&self, message: Envelope) {
        self.outbox.borrow_mut().push(message);
    }

    pub(super) fn send_frame(&self, message: v1::tab_message::Message) {
        let frame = v1::TabMessage { message: Some(message) }.encode_to_vec();
        self.send(Envelope::new("send", 0, "", frame));
    }

    pub(super) fn take_outbox(&self) -> Vec<Envelope> {
        self.outbox.take()
    }

    /// Sends a request to the script, and waits for its reply.
    pub(super) async fn request(
        &self,
        topic: &str,
        key: &str,
        body: Bytes,
    ) -> Result<Bytes, Failure> {
        self.wait(false, |id| self.send(Envelope::new(topic, id, key, body))).await
    }

    /// Calls the coordinator, and waits for its reply.
    pub(super) async fn call(&self, request: v1::tab_call::Request) -> Result<Bytes, Failure> {
        if !self.is_attached() {
            return Err(disconnected());
        }
        let call = |id| v1::tab_message::Message::Call(v1::TabCall { id, request: Some(request) });
        self.wait(true, |id| self.send_frame(call(id))).await
    }

    pub(super) fn complete(&self, id: u32, result: Result<Bytes, Failure>) {
        let pending = self.pending.borrow_mut().remove(&id);
        if let Some(reply) = pending.and_then(|(_, reply)| reply.upgrade()) {
            reply.replace(Some(result));
        }
    }

    pub(super) fn fail(&self, id: u32, message: String) {
        self.complete(id, Err(Failure { kind: FailureKind::Host, message }));
    }

    pub(super) fn is_attached(&self) -> bool {
        self.is_attached.get()
    }

    /// Records the connection state, and fails the pending calls of the previous connection.
    pub(super) fn set_attached(&self, is_attached: bool) {
        self.is_attached.set(is_attached);
        let call_id = |(id, (is_call, _)): (&u32, &(bool, _))| is_call.then_some(*id);
        let calls: Vec<u32> = self.pending.borrow().iter().filter_map(call_id).collect();
        calls.into_iter().for_each(|id| self.complete(id, Err(disconnected())));
    }

    async fn wait(&self, is_call: bool, send: impl FnOnce(u32)) -> Result<Bytes, Failure> {
        self.last_id.update(|id| id.wrapping_add(1));
        let reply = Rc::new(Reply::default());
        self.pending.borrow_mut().insert(self.last_id.get(), (is_call, Rc::downgrade(&reply)));
        send(self.last_id.get());
        std::future::poll_fn(|_| reply.take().map_or(Poll::Pending, Poll::Ready)).await
    }
}

fn disconnected() -> Failure {
    Failure::new(FailureKind::Transient, &"the coordinator cannot be reached")
}

/// A failure of this tab. It is never a vote.
pub(super) fn host_error(error: impl std::fmt::Display) -> Failure {
    Failure { kind: FailureKind::Host, message: format!("{error}") }
}
