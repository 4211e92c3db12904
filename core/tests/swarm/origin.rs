//! Swarms with an *origin* (the coordinator), which pushes each piece once and replaces lost ones.

use manyhands_core::base::time::Timestamp;
use manyhands_core::internal::MessageReceived;
use manyhands_core::swarm::{Effect, Event, Exchange, Message, PeerId, Pieces, Role};
use proptest::prelude::*;
use rand_chacha::ChaCha8Rng;
use rand_core::SeedableRng;

use crate::swarm::network::{Network, geometry, peer};

fn swarm(seed: u64, peers: usize, pieces: u32) -> Network {
    let mut network = Network::new(seed);
    let origin = network.add(Exchange::origin(geometry(pieces)));
    for at in 1..=peers {
        let host = network.add(Exchange::peer(geometry(pieces), Pieces::none(pieces)));
        network.link(origin, host);
        for other in 1..at {
            network.link(other, host);
        }
    }
    network
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    /// No time passes here, so no peer sends fallback requests, and the budget applies.
    #[test]
    fn origin_stays_within_its_budget(seed: u64, peers in 1_usize..9, pieces in 1_u32..60) {
        let mut network = swarm(seed, peers, pieces);
        while network.step() {}
        prop_assert_eq!(network.unfinished(), []);
        let size_bytes = geometry(pieces).size_bytes();
        let sent_bytes = network.hosts[0].exchange.origin_bytes();
        prop_assert!(sent_bytes >= size_bytes && sent_bytes <= size_bytes + size_bytes / 16);
    }

    #[test]
    fn pieces_of_a_departed_peer_are_pushed_again(
        seed: u64,
        peers in 2_usize..9,
        pieces in 1_u32..60,
        steps in 0_usize..400,
    ) {
        let mut network = swarm(seed, peers, pieces);
        for _step in 0..steps {
            network.step();
        }
        let leaver = 1 + network.random_below(peers);
        network.leave(leaver);
        network.run();
        prop_assert_eq!(network.unfinished(), []);
    }

    /// Peers that cannot reach each other are served beyond the origin's budget.
    #[test]
    fn peers_that_see_only_the_origin_are_served_by_it(seed: u64, pieces in 1_u32..30) {
        let mut network = swarm(seed, 0, pieces);
        let origin = 0;
        for _peer in 0..4 {
            let host = network.add(Exchange::peer(geometry(pieces), Pieces::none(pieces)));
            network.link(origin, host);
        }
        network.run();
        prop_assert_eq!(network.unfinished(), []);
    }

    /// One peer advertises every piece but uploads none.
    #[test]
    fn false_advertisement_does_not_block_seeding(seed: u64, pieces in 1_u32..30) {
        let mut network = swarm(seed, 3, pieces);
        let liar = network.add(Exchange::peer(geometry(pieces), Pieces::all(pieces)));
        network.hosts[liar].exchange.set_uploads_max(0);
        for host in 0..=3 {
            network.link(liar, host);
        }
        network.run();
        prop_assert_eq!(network.unfinished(), []);
    }
}

/// Otherwise the first peers would all request the same pieces from the origin.
#[test]
fn origin_advertises_only_after_pushing_every_piece() {
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let mut origin = Exchange::origin(geometry(4));
    let joined = Event::Joined { peer: peer(1), role: Role::Peer };
    let effects = origin.handle(joined, Timestamp(0), &mut rng);
    let uploads = effects.iter().filter(|effect| matches!(effect, Effect::Upload { .. })).count();
    assert_eq!((uploads, effects.len()), (2, 2), "{effects:?}");
}

/// An origin with one push pending to the first peer. Records the recipients of later pushes.
struct OriginFixture {
    origin: Exchange,
    rng: ChaCha8Rng,
    pushed: Vec<PeerId>,
}

impl OriginFixture {
    fn new(peers: usize) -> Self {
        let mut origin = Exchange::origin(geometry(40));
        origin.set_uploads_max(1);
        let mut fixture = Self { origin, rng: ChaCha8Rng::seed_from_u64(1), pushed: Vec::new() };
        for number in 1..=peers {
            let joined = Event::Joined { peer: peer(number), role: Role::Peer };
            fixture.origin.handle(joined, Timestamp(0), &mut fixture.rng);
        }
        fixture
    }

    /// Applies an event. Each push is acknowledged immediately, which triggers the next.
    fn handle(&mut self, event: Event) {
        let mut events = vec![event];
        while let Some(event) = events.pop() {
            for effect in self.origin.handle(event, Timestamp(0), &mut self.rng) {
                if let Effect::Upload { to, piece } = effect
                    && self.pushed.len() < 20
                {
                    self.pushed.push(to);
                    let message = Message::Have(vec![piece]);
                    events.push(MessageReceived { peer: to, message });
                }
            }
        }
    }
}

/// The accusation may be false, so the peer stays connected.
#[test]
fn accused_peer_is_served_last() {
    let mut fixture = OriginFixture::new(3);
    fixture.handle(Event::Accused { by: peer(1), peer: peer(2) });
    fixture.origin.set_uploads_max(2);
    fixture.handle(Event::Tick);
    assert_eq!(fixture.pushed.len(), 20);
    assert!(!fixture.pushed.contains(&peer(2)), "{:?}", fixture.pushed);
    assert_eq!(fixture.origin.load().neighbours, 3);
}

/// One peer accuses all others. Only its first two accusations count.
#[test]
fn accusations_per_neighbour_are_limited() {
    let mut fixture = OriginFixture::new(6);
    for number in 2..=6 {
        fixture.handle(Event::Accused { by: peer(1), peer: peer(number) });
    }
    fixture.origin.set_uploads_max(2);
    fixture.handle(Event::Tick);
    for number in 4..=6 {
        assert!(fixture.pushed.contains(&peer(number)), "{:?}", fixture.pushed);
    }
}

/// One peer has two pushes running and requests two more pieces. The third upload slot stays free
/// for the next peer.
#[test]
fn one_peer_cannot_take_all_upload_slots() {
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let mut origin = Exchange::origin(geometry(40));
    let joined = |number| Event::Joined { peer: peer(number), role: Role::Peer };
    let uploads = |effects: Vec<Effect>| -> Vec<(PeerId, u32)> {
        let upload = |effect| match effect {
            Effect::Upload { to, piece } => Some((to, piece)),
            _ => None,
        };
        effects.into_iter().filter_map(upload).collect()
    };
    let pushed = uploads(origin.handle(joined(1), Timestamp(0), &mut rng));
    let requested = (0..40).filter(|piece| pushed.iter().all(|(_, it)| it != piece)).take(2);
    for piece in requested {
        let message = Message::Want { piece, is_stranded: true };
        let event = MessageReceived { peer: peer(1), message };
        assert_eq!(uploads(origin.handle(event, Timestamp(0), &mut rng)), []);
    }
    assert_eq!(pushed.len(), 2);
    let next = uploads(origin.handle(joined(2), Timestamp(0), &mut rng));
    assert_eq!(next.iter().map(|(to, _)| *to).collect::<Vec<_>>(), [peer(2)]);
}
