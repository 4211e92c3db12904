//! Handles messages from neighbours: reassembles and verifies pieces, and replies to delay probes.

use std::sync::Arc;

use manyhands_core::base::time::Span;
use manyhands_core::internal::MessageReceived;
use manyhands_core::peer::SignedRecord;
use manyhands_core::swarm::{Event, Fault, Message, PART_BYTES_MAX, PeerId, Role};
use manyhands_proto::v1::PeerMessage;
use tokio::sync::mpsc;
use tokio::task::spawn_blocking;
use tonic::Streaming;

use super::state::Task;
use crate::blob::BlobError;
use crate::directory::core_key;
use crate::event::TaskEvent;
use crate::wire::{self, Inbound, Part};

/// Minimum interval between replies to one neighbour's delay probes.
const PROBE_REPLY_INTERVAL: Span = Span(50);

impl Task {
    pub(super) fn on_message(&mut self, peer: PeerId, inbound: Inbound) {
        if !self.neighbours.contains_key(&peer) {
            return;
        }
        match inbound {
            Inbound::Message(message) => {
                if let Message::Refuse(piece) = &message {
                    self.buffers.remove(&(peer, *piece));
                }
                self.handle(MessageReceived { peer, message });
            }
            Inbound::Part(part) => self.on_part(peer, part),
            Inbound::Records(records) => self.on_records(peer, records),
            Inbound::Seek => self.send_peer_records(peer),
            Inbound::Probe(probe) => self.reply_to_probe(peer, probe),
            Inbound::ProbeReply { probe_id, at_ms } => self.on_probe_reply(peer, probe_id, at_ms),
            Inbound::Accusation(key) => {
                if let Some(accused) = self.find_neighbour(&key) {
                    tracing::info!(%key, "one peer accused another of sending corrupt data");
                    self.handle(Event::Accused { by: peer, peer: accused });
                }
            }
        }
    }

    /// Bans a neighbour for a message that no honest peer sends.
    pub(super) fn on_protocol_violation(&mut self, peer: PeerId) {
        self.drop_for_fault(peer, Fault::PROTOCOL_VIOLATION);
        self.handle(Event::Left(peer)); // the peer disconnected
    }

    /// Adds peer records to the directory and the dial candidates. An origin may send records at
    /// any time, but a peer only on request.
    fn on_records(&mut self, from: PeerId, records: Vec<SignedRecord>) {
        let Some(neighbour) = self.neighbours.get_mut(&from) else { return };
        let is_origin = neighbour.role == Role::Origin;
        if !neighbour.peer_exchange.accept_response() && !is_origin {
            self.on_protocol_violation(from);
            return;
        }
        for record in records {
            let key = *record.record().key();
            let is_known =
                self.settings.known.add_record(record, neighbour.source, neighbour.reach);
            if is_origin {
                self.candidates.add_trusted(key);
            } else if is_known {
                self.candidates.add_referral(key, core_key(&neighbour.key));
            }
        }
        self.dial_candidates();
    }

    /// Buffers a part if its piece is expected and it is the next part in order.
    fn on_part(&mut self, from: PeerId, part: Part) {
        let Part { piece, offset, is_last, data } = part;
        if let Some(neighbour) = self.neighbours.get(&from) {
            self.stats.record_received(&neighbour.key, data.len() as u64);
        }
        if is_progress(offset, data.len()) {
            self.handle(Event::Part { from, piece, is_first: offset == 0 });
        }
        let is_checking = self.checking.contains(&(from, piece));
        if is_checking || !self.exchange.expects(from, piece) {
            self.buffers.remove(&(from, piece));
            return;
        }
        let buffer = self.buffers.entry((from, piece)).or_default();
        if offset == 0 {
            buffer.clear();
        }
        if offset != buffer.len() {
            // A leftover part of a cancelled transfer.
            self.buffers.remove(&(from, piece));
            return;
        }
        if buffer.len() + data.len() > self.blob.encoded_bytes_max(piece) {
            self.buffers.remove(&(from, piece));
            self.handle(Event::Corrupt { from, piece });
            return;
        }
        buffer.extend_from_slice(&data);
        if is_last {
            let encoded = self.buffers.remove(&(from, piece)).unwrap_or_default();
            self.verify_and_store(from, piece, encoded);
        }
    }

    /// Replies to a delay probe with the time at which it was read. A probe that follows too soon
    /// after another is ignored, since the reply would add no information.
    fn reply_to_probe(&mut self, peer: PeerId, probe: u32) {
        let now = self.now();
        let Some(neighbour) = self.neighbours.get_mut(&peer) else { return };
        if neighbour.probe_replied_at.is_some_and(|last| now.since(last) < PROBE_REPLY_INTERVAL) {
            return;
        }
        neighbour.probe_replied_at = Some(now);
        let at_ms = u32::try_from(now.0 & u64::from(u32::MAX)).unwrap_or_default();
        neighbour.outbox.send_control(wire::probe_reply(probe, at_ms));
    }

    fn on_probe_reply(&mut self, peer: PeerId, probe: u32, at_ms: u32) {
        let path = self.neighbours.get(&peer).and_then(|neighbour| neighbour.paced_path.as_ref());
        if !path.is_some_and(|path| path.record_reply(probe, at_ms)) {
            self.on_protocol_violation(peer);
        }
    }

    /// Verifies and stores a piece in a subtask, because this may block on the disk.
    fn verify_and_store(&mut self, from: PeerId, piece: u32, encoded: Vec<u8>) {
        self.checking.insert((from, piece));
        let blob = Arc::clone(&self.blob);
        let events = self.events.clone();
        self.subtasks.spawn(async move {
            let store = move || blob.store(piece, &encoded);
            let Ok(result) = spawn_blocking(store).await else { return };
            // Sending fails only if the task has ended.
            drop(events.send(TaskEvent::PieceChecked { from, piece, result }).await);
        });
    }

    pub(super) fn on_checked(&mut self, from: PeerId, piece: u32, result: Result<(), BlobError>) {
        self.checking.remove(&(from, piece));
        match result {
            Ok(()) => self.handle(Event::Arrived { from, piece }),
            Err(BlobError::Corrupt { .. }) => self.handle(Event::Corrupt { from, piece }),
            Err(error) => {
                // The peer is not at fault, so it may reconnect and resend the piece.
                tracing::error!(%error, piece, "cannot save part of a downloaded file");
                self.disconnect(from);
            }
        }
    }
}

/// Whether a part counts as progress: it is the first, or crosses a multiple of [`PART_BYTES_MAX`].
/// A sender may use small parts, but cannot keep a transfer alive with a trickle.
fn is_progress(offset: usize, bytes: usize) -> bool {
    let block_index = |bytes: usize| bytes as u64 / PART_BYTES_MAX;
    offset == 0 || block_index(offset) != block_index(offset.saturating_add(bytes))
}

/// Forwards a neighbour's messages to the task, until the stream or the task ends.
pub(super) async fn read_stream(
    peer: PeerId,
    pieces: u32,
    mut incoming: Streaming<PeerMessage>,
    events: mpsc::Sender<TaskEvent>,
) {
    while let Ok(Some(message)) = incoming.message().await {
        let event = match wire::decode(message, pieces) {
            Ok(message) => TaskEvent::Received(peer, message),
            Err(error) => {
                tracing::debug!(?peer, %error, "received an invalid message from a peer");
                TaskEvent::InvalidMessage(peer)
            }
        };
        // A full inbox applies backpressure to the transport, and thus to the neighbour.
        if events.send(event).await.is_err() {
            return;
        }
    }
    // Sending fails only if the task has ended.
    drop(events.send(TaskEvent::Disconnected(peer)).await);
}
