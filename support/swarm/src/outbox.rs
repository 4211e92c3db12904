//! The sending half of a neighbour's stream. Control messages have priority over piece data.

use std::pin::Pin;
use std::task::{Context, Poll};

use manyhands_proto::v1::PeerMessage;
use tokio::sync::mpsc;
use tokio_stream::Stream;

/// Maximum queued control messages. A neighbour that lets the queue fill up is not reading.
const CONTROL_MESSAGES_MAX: usize = 4_096;

/// Maximum queued parts. A longer queue would add nothing but delay.
const PARTS_MAX: usize = 1;

/// The task's end of the queues.
#[derive(Clone, Debug)]
pub(crate) struct Outbox {
    control: mpsc::Sender<PeerMessage>,
    parts: mpsc::Sender<PeerMessage>,
}

/// The transport's end of the queues.
#[derive(Debug)]
pub(crate) struct Outgoing {
    control: mpsc::Receiver<PeerMessage>,
    parts: mpsc::Receiver<PeerMessage>,
}

pub(crate) fn channel() -> (Outbox, Outgoing) {
    let (control, control_rx) = mpsc::channel(CONTROL_MESSAGES_MAX);
    let (parts, parts_rx) = mpsc::channel(PARTS_MAX);
    (Outbox { control, parts }, Outgoing { control: control_rx, parts: parts_rx })
}

impl Outbox {
    /// Queues a control message. Returns `false` if the queue is full or the stream is closed.
    pub(crate) fn send_control(&self, message: PeerMessage) -> bool {
        self.control.try_send(message).is_ok()
    }

    /// Queues a part, waiting for capacity. Returns `false` if the stream is closed.
    pub(crate) async fn send_part(&self, part: PeerMessage) -> bool {
        self.parts.send(part).await.is_ok()
    }
}

impl Stream for Outgoing {
    type Item = PeerMessage;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<PeerMessage>> {
        match self.control.poll_recv(cx) {
            // `None` means that all senders are gone, so any queued part is obsolete.
            Poll::Ready(message) => Poll::Ready(message),
            Poll::Pending => match self.parts.poll_recv(cx) {
                Poll::Ready(Some(part)) => Poll::Ready(Some(part)),
                Poll::Ready(None) | Poll::Pending => Poll::Pending,
            },
        }
    }
}
