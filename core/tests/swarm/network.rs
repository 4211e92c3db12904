//! An in-memory network of hosts. Each link preserves order; links interleave randomly.

use std::collections::{BTreeMap, VecDeque};

use manyhands_core::base::backoff::below;
use manyhands_core::base::time::Timestamp;
use manyhands_core::internal::{MessageReceived, SendMessage};
use manyhands_core::swarm::{
    Effect, Event, Exchange, Fault, Geometry, Message, PIECE_BYTES_MIN, PeerId, Pieces, Role, TICK,
};
use rand_chacha::ChaCha8Rng;
use rand_core::SeedableRng;

use crate::swarm::checker::InvariantChecker;

/// A message or part in transit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Item {
    Message(Message),
    Part { piece: u32, is_first: bool, is_valid: bool },
}

/// A host's exchange, behaviour and observed effects.
#[derive(Debug)]
pub(crate) struct Host {
    pub(crate) exchange: Exchange,
    pub(crate) is_online: bool,
    pub(crate) sends_bad_bytes: bool,
    /// The number of `Finished` effects.
    pub(crate) finished: usize,
    pub(crate) dropped: Vec<(PeerId, Fault)>,
}

pub(crate) struct Network {
    pub(crate) hosts: Vec<Host>,
    pub(crate) links: BTreeMap<(usize, usize), VecDeque<Item>>,
    pub(crate) checker: InvariantChecker,
    pub(crate) now: Timestamp,
    pub(crate) rng: ChaCha8Rng,
}

impl Network {
    pub(crate) fn new(seed: u64) -> Self {
        Self {
            hosts: Vec::new(),
            links: BTreeMap::new(),
            checker: InvariantChecker::default(),
            now: Timestamp(0),
            rng: ChaCha8Rng::seed_from_u64(seed),
        }
    }

    pub(crate) fn add(&mut self, exchange: Exchange) -> usize {
        self.hosts.push(Host {
            exchange,
            is_online: true,
            sends_bad_bytes: false,
            finished: 0,
            dropped: Vec::new(),
        });
        self.hosts.len() - 1
    }

    pub(crate) fn random_below(&mut self, bound: usize) -> usize {
        usize::try_from(below(bound as u64, &mut self.rng)).unwrap()
    }

    pub(crate) fn link(&mut self, a: usize, b: usize) {
        if a == b || self.links.contains_key(&(a, b)) {
            return;
        }
        for (local, remote) in [(a, b), (b, a)] {
            self.links.insert((local, remote), VecDeque::new());
        }
        for (local, remote) in [(a, b), (b, a)] {
            let role =
                if self.hosts[remote].exchange.is_origin() { Role::Origin } else { Role::Peer };
            self.handle(local, Event::Joined { peer: peer(remote), role });
        }
    }

    /// Disconnects a host abruptly.
    pub(crate) fn leave(&mut self, host: usize) {
        self.hosts[host].is_online = false;
        for other in 0..self.hosts.len() {
            self.disconnect(other, host);
        }
    }

    fn disconnect(&mut self, local: usize, remote: usize) {
        let was_linked = self.links.remove(&(local, remote)).is_some();
        self.links.remove(&(remote, local));
        if was_linked {
            self.checker.on_disconnect(local, peer(remote));
            self.checker.on_disconnect(remote, peer(local));
            self.handle(local, Event::Left(peer(remote)));
            self.handle(remote, Event::Left(peer(local)));
        }
    }

    /// Delivers one item from a random link and returns `true`, or ticks if all links are empty.
    pub(crate) fn step(&mut self) -> bool {
        let busy_links: Vec<(usize, usize)> =
            self.links.iter().filter(|(_, items)| !items.is_empty()).map(|(w, _)| *w).collect();
        if busy_links.is_empty() {
            self.tick();
            return false;
        }
        let link = busy_links[self.random_below(busy_links.len())];
        let item = self.links.get_mut(&link).unwrap().pop_front().unwrap();
        self.deliver(link, item);
        true
    }

    pub(crate) fn tick(&mut self) {
        self.now = self.now.plus(TICK);
        for host in 0..self.hosts.len() {
            self.handle(host, Event::Tick);
        }
    }

    fn deliver(&mut self, (from, to): (usize, usize), item: Item) {
        let sender = peer(from);
        match item {
            Item::Message(message) => {
                self.checker.on_message(to, sender, &message);
                self.handle(to, MessageReceived { peer: sender, message });
            }
            Item::Part { piece, is_first, is_valid } => {
                self.handle(to, Event::Part { from: sender, piece, is_first });
                if is_first || !self.hosts[to].exchange.expects(sender, piece) {
                    return;
                }
                self.checker.on_fetch_ended(to, sender, piece);
                let event = match is_valid {
                    true => Event::Arrived { from: sender, piece },
                    false => Event::Corrupt { from: sender, piece },
                };
                self.handle(to, event);
            }
        }
    }

    pub(crate) fn handle(&mut self, host: usize, event: Event) {
        if !self.hosts[host].is_online {
            return;
        }
        let effects = self.hosts[host].exchange.handle(event, self.now, &mut self.rng);
        let exchange = &self.hosts[host].exchange;
        self.checker.check(host, exchange, &effects);
        for effect in effects {
            self.perform(host, effect);
        }
    }

    fn perform(&mut self, host: usize, effect: Effect) {
        match effect {
            SendMessage { peer, message } => self.send(host, index(peer), Item::Message(message)),
            Effect::Upload { to, piece } => {
                let is_valid = !self.hosts[host].sends_bad_bytes;
                for is_first in [true, false] {
                    self.send(host, index(to), Item::Part { piece, is_first, is_valid });
                }
                self.handle(host, Event::Sent { to, piece });
            }
            Effect::Stop { to, piece } => {
                let is_part_of_piece =
                    |item: &Item| matches!(item, Item::Part { piece: p, .. } if *p == piece);
                if let Some(link) = self.links.get_mut(&(host, index(to))) {
                    link.retain(|item| !is_part_of_piece(item));
                }
            }
            Effect::Drop { peer, fault } => {
                self.hosts[host].dropped.push((peer, fault));
                self.disconnect(host, index(peer));
            }
            Effect::FIND_PEERS => {}
            Effect::Finished => self.hosts[host].finished += 1,
        }
    }

    fn send(&mut self, from: usize, to: usize, item: Item) {
        if let Some(link) = self.links.get_mut(&(from, to)) {
            link.push_back(item);
        }
    }

    /// Runs until all online hosts are complete, or a step or time limit is reached.
    pub(crate) fn run(&mut self) {
        for _step in 0..200_000 {
            let is_done = |host: &Host| !host.is_online || host.exchange.held().is_full();
            if self.hosts.iter().all(is_done) || self.now > Timestamp(3_600_000) {
                return;
            }
            self.step();
        }
    }

    pub(crate) fn unfinished(&self) -> Vec<(usize, u32)> {
        let hosts = self.hosts.iter().enumerate().filter(|(_, host)| host.is_online);
        let missing = |host: &Host| host.exchange.held().count() - host.exchange.held().len();
        hosts.map(|(at, host)| (at, missing(host))).filter(|(_, missing)| *missing > 0).collect()
    }
}

/// The id by which neighbours know a host.
pub(crate) fn peer(host: usize) -> PeerId {
    PeerId(host as u64)
}

fn index(peer: PeerId) -> usize {
    usize::try_from(peer.0).unwrap()
}

pub(crate) fn set(count: u32, pieces: impl IntoIterator<Item = u32>) -> Pieces {
    let mut set = Pieces::none(count);
    pieces.into_iter().for_each(|piece| _ = set.insert(piece));
    set
}

pub(crate) fn geometry(pieces: u32) -> Geometry {
    Geometry::new(u64::from(pieces) * PIECE_BYTES_MIN).unwrap()
}
