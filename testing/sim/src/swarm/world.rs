//! The event loop of a simulated swarm: nodes arrive, connect to each other and exchange pieces.

use manyhands_core::base::time::Timestamp;
use manyhands_core::internal::{MessageReceived, SendMessage};
use manyhands_core::swarm::{
    self, Effect, Exchange, Fault, Geometry, GeometryError, Message, PART_BYTES_MAX, PeerId,
    Pieces, Role, TICK,
};

use super::access_link::AccessLink;
use super::event::{Event, EventQueue, NodeIndex, Part};
use super::node::{Node, NodeKind};
use super::outcome::Outcome;
use super::plan::Plan;
use crate::random::SimRng;

const ORIGIN: NodeIndex = 0;

/// The number of peers in one response of the tracker.
const TRACKER_PEERS_MAX: usize = 8;

/// A run is abandoned after this multiple of the lower bound on its duration.
const TIMEOUT_FACTOR: f64 = 50.0;

struct World {
    plan: Plan,
    nodes: Vec<Node>,
    /// The two ends of each connection, or `None` once it is closed. Both ends use the
    /// connection's index as the `PeerId` of the other end.
    connections: Vec<Option<[NodeIndex; 2]>>,
    queue: EventQueue,
    rng: SimRng,
    now_us: u64,
    latency_us: u64,
    /// The number of honest peers that stay and do not have the blob yet.
    unfinished: u32,
    /// The nodes that a peer has banned for sending corrupt data.
    caught: Vec<NodeIndex>,
    events: u64,
}

/// Simulates a swarm until every honest peer that stays has the blob, or the run times out.
///
/// # Errors
/// If a swarm cannot distribute a blob of this size.
pub fn run(plan: &Plan, seed: u64) -> Result<Outcome, GeometryError> {
    let geometry = Geometry::new(plan.size_bytes)?;
    let mut world = World::new(*plan, geometry, &SimRng::new(seed));
    let limit_us = micros(plan.bound_s() * TIMEOUT_FACTOR);
    while world.unfinished > 0
        && let Some((at_us, (host, event))) = world.queue.take()
        && at_us <= limit_us
    {
        world.now_us = at_us;
        world.events += 1;
        world.dispatch(host, event);
    }
    Ok(world.outcome())
}

impl World {
    fn new(plan: Plan, geometry: Geometry, rng: &SimRng) -> Self {
        let link = AccessLink::new(plan.origin_up, plan.down);
        let exchange = Exchange::origin(geometry);
        let mut origin = Node::new(NodeKind::Origin, exchange, link, rng.stream(1));
        origin.is_online = true;
        let mut world = Self {
            plan,
            nodes: vec![origin],
            connections: Vec::new(),
            queue: EventQueue::default(),
            rng: rng.stream(0),
            now_us: 0,
            latency_us: 1_000 * plan.latency.0,
            unfinished: 0,
            caught: Vec::new(),
            events: 0,
        };
        world.queue.schedule(0, (ORIGIN, Event::Tick));
        for number in 0..plan.peers + share_of(plan.peers, plan.poisoners) {
            world.add_peer(number, geometry, rng.stream(2 + u64::from(number)));
        }
        world
    }

    fn add_peer(&mut self, number: u32, geometry: Geometry, mut rng: SimRng) {
        let plan = self.plan;
        let host = self.nodes.len();
        let kind = match number.checked_sub(plan.peers) {
            Some(hostile) if hostile % 2 == 0 => NodeKind::FakeSeeder,
            Some(_) => NodeKind::CorruptRelay,
            None if number < share_of(plan.peers, plan.leaving) => NodeKind::Leaving,
            None => NodeKind::Honest,
        };
        let pieces = geometry.pieces();
        let is_seeder = kind == NodeKind::FakeSeeder;
        let held = if is_seeder { Pieces::all(pieces) } else { Pieces::none(pieces) };
        let arrives_at_us = 1_000 * rng.up_to(plan.arrival).0;
        let leaves_at_us = micros(plan.bound_s() * rng.fraction());
        let link = AccessLink::new(plan.up, plan.down);
        let mut node = Node::new(kind, Exchange::peer(geometry, held), link, rng);
        // Apply the share within each group of 100, so that it covers both leaving and staying
        // peers.
        node.is_reachable = number % 100 >= share_of(100, plan.dial_out) || number >= plan.peers;
        if plan.peers < 100 {
            node.is_reachable = number >= share_of(plan.peers, plan.dial_out);
        }
        self.queue.schedule(arrives_at_us, (host, Event::Arrive));
        match kind {
            NodeKind::Honest => self.unfinished += 1,
            NodeKind::Leaving => {
                self.queue.schedule(arrives_at_us.max(leaves_at_us) + 1, (host, Event::Leave));
            }
            NodeKind::Origin | NodeKind::FakeSeeder | NodeKind::CorruptRelay => {}
        }
        self.nodes.push(node);
    }

    fn outcome(&self) -> Outcome {
        let staying = || self.nodes.iter().filter(|node| node.kind == NodeKind::Honest);
        let mut times: Vec<u64> = staying().filter_map(|node| node.finished_at_us).collect();
        times.sort_unstable();
        let seconds = |at_us: Option<&u64>| at_us.map_or(f64::NAN, |at_us| *at_us as f64 / 1e6);
        Outcome {
            plan: self.plan,
            staying: u32::try_from(staying().count()).unwrap_or(u32::MAX), // did not leave
            finished: u32::try_from(times.len()).unwrap_or(u32::MAX),
            median_s: seconds(times.get(times.len() / 2)),
            last_s: seconds(times.last()),
            origin_bytes: self.nodes[ORIGIN].link.sent_bytes,
            wasted_bytes: staying().map(|node| node.wasted_bytes).sum(),
            caught: u32::try_from(self.caught.len()).unwrap_or(u32::MAX),
            hostile: share_of(self.plan.peers, self.plan.poisoners),
            events: self.events,
        }
    }

    fn dispatch(&mut self, host: NodeIndex, event: Event) {
        match event {
            Event::Arrive => {
                let tick_at_us = self.now_us + self.rng.below(1_000 * TICK.0);
                self.queue.schedule(tick_at_us, (host, Event::Tick));
                self.nodes[host].is_online = true;
                self.find_peers(host);
            }
            Event::Leave => {
                self.nodes[host].is_online = false;
                let peers: Vec<PeerId> = self.nodes[host].peers.keys().copied().collect();
                peers.into_iter().for_each(|peer| self.disconnect(host, peer));
            }
            Event::Tick => {
                self.queue.schedule(self.now_us + 1_000 * TICK.0, (host, Event::Tick));
                self.handle(host, swarm::Event::Tick);
            }
            Event::PartSent => self.on_part_sent(host),
            Event::Connected(peer) => {
                let Some(other) = self.other_end(host, peer) else { return };
                let role = if other == ORIGIN { Role::Origin } else { Role::Peer };
                self.handle(host, swarm::Event::Joined { peer, role });
            }
            Event::Disconnected(peer) => {
                self.nodes[host].remove_peer(peer);
                self.handle(host, swarm::Event::Left(peer));
            }
            Event::Message(peer, message) => {
                self.handle(host, MessageReceived { peer, message: *message });
            }
            Event::PartReceived(peer, part) => self.on_part_received(host, peer, part),
            Event::Accusation { accuser, accused } => {
                let node = &self.nodes[host];
                if let (Some(by), Some(peer)) = (node.peer_id(accuser), node.peer_id(accused)) {
                    self.handle(host, swarm::Event::Accused { by, peer });
                }
            }
        }
    }

    /// Passes an event to a node's state machine and performs the resulting effects.
    fn handle(&mut self, host: NodeIndex, event: swarm::Event) {
        let node = &mut self.nodes[host];
        if !node.is_online {
            return;
        }
        let effects = node.exchange.handle(event, Timestamp(self.now_us / 1_000), &mut node.rng);
        for effect in effects {
            self.perform(host, effect);
        }
        self.send_next_part(host);
    }

    fn perform(&mut self, host: NodeIndex, effect: Effect) {
        let node = &mut self.nodes[host];
        match effect {
            SendMessage { peer, message } => self.send_message(host, peer, message),
            Effect::Upload { to, piece } => {
                node.link.enqueue(to, piece, node.exchange.geometry().bytes_of(piece));
            }
            Effect::Stop { to, piece } => node.link.cancel(to, piece),
            Effect::Drop { peer, fault } => self.drop_peer(host, peer, fault),
            Effect::FIND_PEERS => self.find_peers(host),
            Effect::Finished => {
                node.finished_at_us = Some(self.now_us);
                self.unfinished -= u32::from(node.kind == NodeKind::Honest);
            }
        }
    }

    fn send_message(&mut self, host: NodeIndex, peer: PeerId, message: Message) {
        let Some(other) = self.other_end(host, peer) else { return };
        let at_us = self.nodes[host].link.message_sent_at(self.now_us) + self.latency_us;
        self.queue.schedule(at_us, (other, Event::Message(peer, Box::new(message))));
    }

    /// Disconnects a peer. If the peer is to blame, also bans it and reports it to the origin.
    fn drop_peer(&mut self, host: NodeIndex, peer: PeerId, fault: Fault) {
        if fault.deserves_ban()
            && let Some(other) = self.other_end(host, peer)
        {
            self.nodes[host].banned.push(other);
            if !self.caught.contains(&other) {
                self.caught.push(other);
            }
            let accusation = Event::Accusation { accuser: host, accused: other };
            self.queue.schedule(self.now_us + self.latency_us, (ORIGIN, accusation));
        }
        self.disconnect(host, peer);
    }

    /// Dials the origin and a few random peers, which simulates a tracker's response.
    fn find_peers(&mut self, host: NodeIndex) {
        self.dial(host, ORIGIN);
        for _attempt in 0..3 * TRACKER_PEERS_MAX {
            if self.nodes[host].peers.len() > TRACKER_PEERS_MAX {
                break;
            }
            let other = self.rng.index(self.nodes.len());
            self.dial(host, other);
        }
    }

    fn dial(&mut self, host: NodeIndex, other: NodeIndex) {
        let local = &self.nodes[host];
        let remote = &self.nodes[other];
        let is_possible = remote.is_reachable && remote.is_online && local.is_online;
        if !is_possible || host == other || local.rejects(other) || remote.rejects(host) {
            return;
        }
        let peer = PeerId(self.connections.len() as u64);
        self.connections.push(Some([host, other]));
        for (near, far) in [(host, other), (other, host)] {
            self.nodes[near].peers.insert(peer, far);
            self.queue.schedule(self.now_us + 2 * self.latency_us, (near, Event::Connected(peer)));
        }
    }

    /// The node at the other end of a connection, or `None` if the connection is closed.
    fn other_end(&self, host: NodeIndex, peer: PeerId) -> Option<NodeIndex> {
        let ends = (*self.connections.get(usize::try_from(peer.0).ok()?)?)?;
        ends.into_iter().find(|end| *end != host)
    }

    /// Closes a connection. The other end notices after the latency.
    fn disconnect(&mut self, host: NodeIndex, peer: PeerId) {
        let other = self.other_end(host, peer);
        if let Some(ends) = usize::try_from(peer.0).ok().and_then(|i| self.connections.get_mut(i)) {
            *ends = None;
        }
        self.nodes[host].remove_peer(peer);
        if let Some(other) = other {
            self.queue.schedule(self.now_us + self.latency_us, (other, Event::Disconnected(peer)));
        }
    }

    fn send_next_part(&mut self, host: NodeIndex) {
        if let Some(at_us) = self.nodes[host].link.start_part(self.now_us) {
            self.queue.schedule(at_us, (host, Event::PartSent));
        }
    }

    /// Schedules the arrival of the part that has left a node's uplink, and starts the next part.
    fn on_part_sent(&mut self, host: NodeIndex) {
        let is_corrupt = self.nodes[host].is_hostile();
        let Some((upload, bytes, is_last)) = self.nodes[host].link.finish_part() else {
            return self.send_next_part(host);
        };
        if let Some(other) = self.other_end(host, upload.to) {
            let part = Part { piece: upload.piece, index: upload.next_part, is_last, is_corrupt };
            let at_us = self.nodes[other].link.receive(self.now_us, bytes) + self.latency_us;
            self.queue.schedule(at_us, (other, Event::PartReceived(upload.to, part)));
        }
        self.handle(host, swarm::Event::Sent { to: upload.to, piece: upload.piece });
    }

    fn on_part_received(&mut self, host: NodeIndex, from: PeerId, part: Part) {
        let Part { piece, index, is_last, is_corrupt } = part;
        self.handle(host, swarm::Event::Part { from, piece, is_first: index == 0 });
        let node = &mut self.nodes[host];
        let piece_bytes = node.exchange.geometry().bytes_of(piece);
        let expected_index = node.parts_received.remove(&(from, piece)).unwrap_or(0);
        if !node.exchange.expects(from, piece) || index != expected_index {
            // The part belongs to an upload that has since been cancelled.
            node.wasted_bytes += piece_bytes.min(PART_BYTES_MAX);
        } else if !is_last {
            node.parts_received.insert((from, piece), index + 1);
        } else if is_corrupt {
            node.wasted_bytes += piece_bytes;
            self.handle(host, swarm::Event::Corrupt { from, piece });
        } else {
            self.handle(host, swarm::Event::Arrived { from, piece });
        }
    }
}

/// The given share of `total`, rounded.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the cast saturates, and shares are never negative"
)]
fn share_of(total: u32, share: f64) -> u32 {
    (f64::from(total) * share).round() as u32
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the cast saturates, and times are never negative"
)]
fn micros(seconds: f64) -> u64 {
    (seconds * 1e6) as u64
}
