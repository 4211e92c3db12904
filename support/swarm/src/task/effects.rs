//! Feeds events to the `Exchange` state machine, and executes the effects that it returns.

use std::sync::Arc;
use std::time::Instant;

use bytes::Bytes;
use manyhands_core::internal::SendMessage;
use manyhands_core::swarm::{Effect, Event, Fault, Message, PART_BYTES_MAX, PeerId, Role};
use tokio::task::spawn_blocking;

use super::state::{Neighbour, STALL_BACKOFF, Task};
use crate::event::TaskEvent;
use crate::wire;

impl Task {
    /// Passes `event` to the state machine, and executes the resulting effects.
    pub(super) fn handle(&mut self, event: Event) {
        let now = self.now();
        for effect in self.exchange.handle(event, now, &mut self.rng) {
            self.execute(effect);
        }
        self.publish_status();
    }

    fn execute(&mut self, effect: Effect) {
        match effect {
            SendMessage { peer, message } => {
                if let Message::Cancel(piece) = &message {
                    self.buffers.remove(&(peer, *piece));
                }
                let message = wire::encode(&message);
                if self.neighbours.get(&peer).is_some_and(|n| !n.outbox.send_control(message)) {
                    self.disconnect(peer);
                }
            }
            Effect::Upload { to, piece } => self.upload(to, piece),
            Effect::Stop { to, piece } => {
                if let Some(upload) = self.uploads.remove(&(to, piece)) {
                    upload.abort();
                }
            }
            Effect::Drop { peer, fault } => self.drop_for_fault(peer, fault),
            Effect::FIND_PEERS => self.seek_neighbours(),
            Effect::Finished => self.sync_blob(),
        }
    }

    /// Spawns a subtask that sends a piece part by part, as fast as the pacer and transport allow.
    fn upload(&mut self, to: PeerId, piece: u32) {
        let Some(neighbour) = self.neighbours.get(&to) else { return };
        let outbox = neighbour.outbox.clone();
        let events = self.events.clone();
        let blob = Arc::clone(&self.blob);
        let stats = Arc::clone(&self.stats);
        let key = neighbour.key;
        let path = neighbour.paced_path.clone();
        let upload = self.subtasks.spawn(async move {
            let encoded = match spawn_blocking(move || blob.encode(piece)).await {
                Ok(Ok(encoded)) => Bytes::from(encoded),
                Ok(Err(error)) => {
                    drop(events.send(TaskEvent::ReadFailed { to, error }).await);
                    return;
                }
                Err(_cancelled) => return,
            };
            let mut offset = 0;
            while offset < encoded.len() {
                let part_bytes_max = path.as_ref().map_or(PART_BYTES_MAX, |path| path.part_bytes());
                let bytes = part_bytes_max.min((encoded.len() - offset) as u64);
                if let Some(path) = &path
                    && let Some(probe) = path.acquire(bytes).await
                {
                    outbox.send_control(wire::probe(probe));
                }
                let is_sent = outbox.send_part(wire::part(piece, &encoded, offset, bytes)).await;
                stats.record_sent(&key, bytes);
                if !is_sent || events.send(TaskEvent::PartSent { to, piece }).await.is_err() {
                    return;
                }
                offset = offset.saturating_add(usize::try_from(bytes).unwrap_or(usize::MAX));
            }
        });
        self.uploads.insert((to, piece), upload);
    }

    /// Removes a neighbour, and notifies the state machine.
    pub(super) fn disconnect(&mut self, peer: PeerId) {
        self.remove_neighbour(peer);
        self.handle(Event::Left(peer)); // the peer disconnected
    }

    /// Removes a neighbour because of `fault`, and bans it if the fault proves misbehaviour.
    pub(super) fn drop_for_fault(&mut self, peer: PeerId, fault: Fault) {
        let Some(neighbour) = self.remove_neighbour(peer) else { return };
        if fault == Fault::Stalled && neighbour.role == Role::Peer {
            self.stalled.retain(|_, at| at.elapsed() < STALL_BACKOFF);
            self.stalled.insert(neighbour.key, Instant::now());
        }
        if !fault.deserves_ban() {
            tracing::debug!(key = %neighbour.key, %fault, "disconnected a peer");
            return;
        }
        tracing::warn!(key = %neighbour.key, %fault, "banned a peer");
        self.banned.insert(neighbour.key);
        self.stats.ban(&neighbour.key);
        if matches!(fault, Fault::Corrupt { .. }) {
            for origin in self.neighbours.values().filter(|n| n.role == Role::Origin) {
                origin.outbox.send_control(wire::accuse(&neighbour.key));
            }
        }
    }

    /// Removes a neighbour, and aborts all transfers to and from it.
    fn remove_neighbour(&mut self, peer: PeerId) -> Option<Neighbour> {
        let neighbour = self.neighbours.remove(&peer)?;
        neighbour.reader.abort();
        self.buffers.retain(|(from, _), _| *from != peer);
        self.uploads.retain(|(to, _), upload| {
            if *to == peer {
                upload.abort();
            }
            *to != peer
        });
        Some(neighbour)
    }

    /// Requests peer records from all neighbours, and dials any origins that are not connected.
    fn seek_neighbours(&mut self) {
        let peers: Vec<PeerId> = self.neighbours.keys().copied().collect();
        peers.into_iter().for_each(|peer| self.request_peer_records(peer));
        self.dial_origins();
    }

    fn sync_blob(&mut self) {
        let blob = Arc::clone(&self.blob);
        // A failed sync is not fatal: after a power failure, pieces are verified again before use.
        self.subtasks.spawn(async move {
            if let Ok(Err(error)) = spawn_blocking(move || blob.sync()).await {
                tracing::warn!(%error, "cannot flush a downloaded file to disk");
            }
        });
    }
}
