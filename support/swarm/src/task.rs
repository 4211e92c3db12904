//! The event loop of one blob, which drives the blob's `Exchange` state machine.
//!
//! `state` holds the data, `discovery` finds peers, `effects` executes the state machine's output,
//! and `receive` handles messages. Each module depends only on those listed before it.

mod discovery;
mod effects;
mod receive;
mod state;

use std::sync::Arc;
use std::time::{Duration, Instant};

use manyhands_core::peer::{PeerExchange, Reach};
use manyhands_core::swarm::{Event, NEIGHBOURS_MAX, NEIGHBOURS_MIN, PeerId, Role, TICK};
use tokio::sync::mpsc;
use tokio::time::interval;
use tokio_util::sync::CancellationToken;

use self::receive::read_stream;
use self::state::Neighbour;
pub(crate) use self::state::Task;
use crate::event::{Connection, TaskEvent};
use crate::pacer::Pacer;
use crate::wire;

/// An origin stops seeding after this long without neighbours, and forgets which pieces it sent.
const ORIGIN_IDLE_TIMEOUT: Duration = Duration::from_secs(60);

impl Task {
    /// Runs until `stop` is cancelled or, on an origin, until the idle timeout.
    pub(crate) async fn run(
        mut self,
        mut inbox: mpsc::Receiver<TaskEvent>,
        stop: CancellationToken,
    ) {
        let mut ticks = interval(Duration::from_millis(TICK.0));
        self.apply_upload_setting();
        self.start_discovery();
        self.publish_status();
        while !self.has_timed_out() {
            tokio::select! {
                () = stop.cancelled() => break,
                Some(event) = inbox.recv() => self.dispatch(event),
                _ = ticks.tick() => self.tick(),
                Ok(()) = self.is_uploading.changed() => self.apply_upload_setting(),
                // Reap finished subtasks.
                Some(_result) = self.subtasks.join_next(), if !self.subtasks.is_empty() => {}
            }
        }
        let digest = self.blob.digest();
        self.stats.set_neighbours(digest, 0, []);
        if self.exchange.is_origin() {
            let sent_bytes = self.exchange.origin_bytes();
            let size_bytes = self.blob.geometry().size_bytes();
            tracing::info!(%digest, sent_bytes, size_bytes, "stopped sharing a file with peers");
        }
    }

    fn tick(&mut self) {
        self.handle(Event::Tick);
        self.fall_back_to_origins();
        self.dial_candidates();
        let pieces = self.exchange.geometry().pieces();
        let held = self.neighbours.iter().map(|(id, peer)| (peer.key, self.exchange.held_by(*id)));
        self.stats.set_neighbours(self.blob.digest(), pieces, held);
        self.publish_status();
    }

    fn apply_upload_setting(&mut self) {
        self.exchange.set_uploads_enabled(*self.is_uploading.borrow_and_update());
    }

    /// Updates the idle timer, and returns whether it has expired. Only an origin times out.
    fn has_timed_out(&mut self) -> bool {
        if !self.exchange.is_origin() || !self.neighbours.is_empty() {
            self.active_at = Instant::now();
        }
        self.active_at.elapsed() >= ORIGIN_IDLE_TIMEOUT
    }

    fn dispatch(&mut self, event: TaskEvent) {
        match event {
            TaskEvent::Connected(connection) => self.add_neighbour(*connection),
            TaskEvent::DialFailed(failure) => self.on_dial_failure(&failure),
            TaskEvent::Received(peer, message) => self.on_message(peer, message),
            TaskEvent::InvalidMessage(peer) => self.on_protocol_violation(peer),
            TaskEvent::Disconnected(peer) => self.disconnect(peer),
            TaskEvent::PartSent { to, piece } => self.handle(Event::Sent { to, piece }),
            TaskEvent::ReadFailed { to, error } => {
                tracing::error!(%error, "cannot read a shared file from disk to send it to a peer");
                self.disconnect(to);
            }
            TaskEvent::PieceChecked { from, piece, result } => self.on_checked(from, piece, result),
        }
    }

    /// Adds a connection as a neighbour, unless its key is blocked or the neighbour limit is
    /// exceeded. Each key has at most one connection.
    fn add_neighbour(&mut self, connection: Connection) {
        let Connection { key, role, reach, source, dial, is_outbound, outbox, incoming } =
            connection;
        self.dialling.remove(&key);
        if let Some(dial) = dial {
            self.settings.known.record_success(&dial, &self.settings.identity);
        }
        if self.is_blocked(&key) || self.neighbours.len() > NEIGHBOURS_MAX {
            return;
        }
        if let Some(old) = self.find_neighbour(&key) {
            // If two peers dial each other simultaneously, both keep the connection opened by the
            // lower key. A reconnection in the same direction replaces the old connection.
            let has_lower_key = self.settings.identity.public_key() < key;
            if is_outbound != self.neighbours[&old].is_outbound && is_outbound != has_lower_key {
                return;
            }
            self.disconnect(old);
        }
        let peer = PeerId(self.next_peer);
        self.next_peer += 1;
        let pieces = self.exchange.geometry().pieces();
        // Only uploads to the internet are rate-limited.
        let path = (reach == Reach::PUBLIC).then(|| Pacer::new_path(&self.settings.pace)).flatten();
        let neighbour = Neighbour {
            key,
            role,
            reach,
            is_outbound,
            outbox,
            reader: self.subtasks.spawn(read_stream(peer, pieces, incoming, self.events.clone())),
            source,
            peer_exchange: PeerExchange::default(),
            paced_path: path.map(Arc::new),
            probe_replied_at: None,
        };
        self.stats.record_connection(key, role, reach);
        if role == Role::Origin {
            // Report the peers that were banned before the origin connected.
            for banned in &self.banned {
                neighbour.outbox.send_control(wire::accuse(banned));
            }
        }
        self.neighbours.insert(peer, neighbour);
        if self.exchange.is_origin() {
            self.send_peer_records(peer);
        }
        self.introduce_to_unreachable_peers(peer);
        if !self.exchange.held().is_full() && self.neighbours.len() < NEIGHBOURS_MIN {
            self.request_peer_records(peer);
        }
        self.handle(Event::Joined { peer, role });
    }
}
