//! Tests with neighbours that violate the protocol.

use manyhands_core::base::time::Timestamp;
use manyhands_core::internal::{MessageReceived, SendMessage};
use manyhands_core::swarm::{
    Effect, Event, Exchange, Fault, Geometry, HAVE_MAX, Message, NEIGHBOURS_MAX, PeerId, Pieces,
    Role,
};
use proptest::prelude::*;
use rand_chacha::ChaCha8Rng;
use rand_core::SeedableRng;

use crate::swarm::checker::InvariantChecker;
use crate::swarm::network::{Network, peer, set};

const PIECES: u32 = 20;

fn geometry() -> Geometry {
    crate::swarm::network::geometry(PIECES)
}

fn piece() -> impl Strategy<Value = u32> {
    prop_oneof![9 => 0..PIECES, 1 => any::<u32>()]
}

fn message() -> impl Strategy<Value = Message> {
    let holds = (prop_oneof![9 => Just(PIECES), 1 => 0_u32..200], any::<[u32; 4]>());
    prop_oneof![
        holds.prop_map(|(count, pieces)| Message::Holds(set(count, pieces.map(|p| p % 200)))),
        prop::collection::vec(piece(), 0..4).prop_map(Message::Have),
        (piece(), any::<bool>())
            .prop_map(|(piece, is_fallback)| Message::Want { piece, is_stranded: is_fallback }),
        piece().prop_map(Message::Cancel),
        piece().prop_map(Message::Refuse),
    ]
}

/// An arbitrary driver event about one of four neighbours.
fn event() -> impl Strategy<Value = Event> {
    let peer_id = || (0_u64..4).prop_map(PeerId);
    prop_oneof![
        1 => (peer_id(), any::<bool>()).prop_map(|(peer, is_origin)| Event::Joined {
            peer,
            role: if is_origin { Role::Origin } else { Role::Peer },
        }),
        1 => peer_id().prop_map(Event::Left),
        8 => (peer_id(), message()).prop_map(|(peer, message)| MessageReceived { peer, message }),
        4 => (peer_id(), piece(), any::<bool>())
            .prop_map(|(from, piece, is_first)| Event::Part { from, piece, is_first }),
        2 => (peer_id(), 0..PIECES).prop_map(|(from, piece)| Event::Arrived { from, piece }),
        1 => (peer_id(), piece()).prop_map(|(from, piece)| Event::Corrupt { from, piece }),
        1 => (peer_id(), piece()).prop_map(|(to, piece)| Event::Sent { to, piece }),
        1 => (peer_id(), peer_id()).prop_map(|(by, peer)| Event::Accused { by, peer }),
        1 => Just(Event::Tick),
    ]
}

proptest! {
    #[test]
    fn arbitrary_events_keep_the_invariants(
        events in prop::collection::vec((event(), 0_u64..3_000), 0..300),
        is_origin: bool,
    ) {
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let mut exchange = match is_origin {
            true => Exchange::origin(geometry()),
            false => Exchange::peer(geometry(), set(PIECES, 0..PIECES / 2)),
        };
        let mut checker = InvariantChecker::default();
        let mut now = Timestamp(0);
        for (event, later_ms) in events {
            now = Timestamp(now.0 + later_ms);
            match &event {
                MessageReceived { peer, message } => checker.on_message(0, *peer, message),
                Event::Arrived { from, piece } => checker.on_fetch_ended(0, *from, *piece),
                Event::Left(peer) => checker.on_disconnect(0, *peer),
                Event::Joined { .. }
                | Event::Part { .. }
                | Event::Corrupt { .. }
                | Event::Sent { .. }
                | Event::Accused { .. }
                | Event::Tick => {}
            }
            let effects = exchange.handle(event, now, &mut rng);
            checker.check(0, &exchange, &effects);
        }
    }

    #[test]
    fn honest_hosts_finish_despite_random_messages(
        seed: u64,
        received in prop::collection::vec(message(), 0..200),
    ) {
        let mut network = Network::new(seed);
        let seeder = network.add(Exchange::peer(geometry(), Pieces::all(PIECES)));
        let leechers: Vec<usize> = (0..3)
            .map(|_| network.add(Exchange::peer(geometry(), Pieces::none(PIECES))))
            .collect();
        let spammer = network.add(Exchange::peer(geometry(), Pieces::none(PIECES)));
        for leecher in &leechers {
            network.link(seeder, *leecher);
            network.link(spammer, *leecher);
        }
        // Stop the spammer's exchange, so that it sends only the random messages.
        network.hosts[spammer].is_online = false;
        for message in received {
            let to = leechers[network.random_below(leechers.len())];
            if let Message::Refuse(piece) = &message {
                network.checker.on_fetch_ended(to, peer(spammer), *piece);
            }
            network.handle(to, MessageReceived { peer: peer(spammer), message });
            network.step();
        }
        network.hosts[spammer].exchange = Exchange::peer(geometry(), Pieces::all(PIECES));
        network.run();
        prop_assert_eq!(network.unfinished(), []);
    }
}

/// Asserts that the events make the exchange drop its neighbour with the `expected` fault.
fn check(events: impl IntoIterator<Item = Event>, expected: Fault) {
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let mut exchange = Exchange::peer(geometry(), set(PIECES, 0..10));
    let joined = Event::Joined { peer: PeerId(7), role: Role::Peer };
    exchange.handle(joined, Timestamp(0), &mut rng);
    let mut effects = Vec::new();
    for event in events {
        effects.extend(exchange.handle(event, Timestamp(0), &mut rng));
    }
    let disconnect = Effect::Drop { peer: PeerId(7), fault: expected };
    assert!(effects.contains(&disconnect), "expected {expected:?} in {effects:?}");
    assert_eq!(exchange.load().neighbours, 0);
}

fn received(message: Message) -> Event {
    MessageReceived { peer: PeerId(7), message }
}

fn want(piece: u32) -> Event {
    received(Message::Want { piece, is_stranded: false })
}

#[test]
fn out_of_range_pieces_are_a_fault() {
    check([received(Message::Have(vec![PIECES]))], Fault::PROTOCOL_VIOLATION);
    check([received(Message::Have(vec![0; HAVE_MAX + 1]))], Fault::PROTOCOL_VIOLATION);
    check([received(Message::Holds(Pieces::none(PIECES + 1)))], Fault::PROTOCOL_VIOLATION);
    check([want(u32::MAX)], Fault::PROTOCOL_VIOLATION);
    check(
        [Event::Part { from: PeerId(7), piece: PIECES, is_first: true }],
        Fault::PROTOCOL_VIOLATION,
    );
}

#[test]
fn requesting_a_missing_piece_is_a_fault() {
    check([want(10)], Fault::PROTOCOL_VIOLATION);
}

#[test]
fn third_concurrent_request_is_a_flood() {
    check([want(0), want(1), want(2)], Fault::Flood);
}

#[test]
fn repeated_redundant_messages_are_a_flood() {
    let repeated = |event: Event| std::iter::repeat_n(event, 100);
    check(repeated(received(Message::Have(vec![3]))), Fault::Flood);
    check(repeated(received(Message::Cancel(3))), Fault::Flood);
    check(repeated(received(Message::Refuse(3))), Fault::Flood);
    check(repeated(received(Message::Holds(Pieces::none(PIECES)))), Fault::Flood);
    check(repeated(Event::Part { from: PeerId(7), piece: 15, is_first: true }), Fault::Flood);
    let want_and_cancel = (0..100).flat_map(|_| [want(0), received(Message::Cancel(0))]);
    check(want_and_cancel, Fault::Flood);
}

#[test]
fn corrupt_piece_is_blamed_on_its_sender() {
    let fault = Fault::Corrupt { piece: 12 };
    check([Event::Corrupt { from: PeerId(7), piece: 12 }], fault);
    assert!(fault.deserves_ban());
}

#[test]
fn stalled_transfer_closes_the_link_without_blame() {
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let mut exchange = Exchange::peer(geometry(), Pieces::none(PIECES));
    let from = PeerId(7);
    let events = [
        (0, Event::Joined { peer: from, role: Role::Peer }),
        (0, received(Message::Have(vec![3]))),
        (9_000, Event::Part { from, piece: 3, is_first: true }),
        (23_000, Event::Tick),
    ];
    for (at, event) in events {
        let effects = exchange.handle(event, Timestamp(at), &mut rng);
        assert!(!effects.iter().any(|effect| matches!(effect, Effect::Drop { .. })));
    }
    let effects = exchange.handle(Event::Tick, Timestamp(24_000), &mut rng);
    assert!(effects.contains(&Effect::Drop { peer: from, fault: Fault::Stalled }));
    assert!(!Fault::Stalled.deserves_ban());
}

#[test]
fn overdue_piece_is_requested_from_another_neighbour() {
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let mut exchange = Exchange::peer(geometry(), Pieces::none(PIECES));
    for number in [7, 8] {
        let joined = Event::Joined { peer: PeerId(number), role: Role::Peer };
        exchange.handle(joined, Timestamp(0), &mut rng);
    }
    let offer = |number| MessageReceived { peer: PeerId(number), message: Message::Have(vec![3]) };
    let request =
        SendMessage { peer: PeerId(8), message: Message::Want { piece: 3, is_stranded: false } };
    exchange.handle(offer(7), Timestamp(0), &mut rng);
    assert!(!exchange.handle(offer(8), Timestamp(0), &mut rng).contains(&request));
    assert!(!exchange.handle(Event::Tick, Timestamp(19_000), &mut rng).contains(&request));
    assert!(exchange.handle(Event::Tick, Timestamp(20_000), &mut rng).contains(&request));
}

#[test]
fn neighbours_beyond_the_limit_are_dropped() {
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let mut exchange = Exchange::peer(geometry(), Pieces::none(PIECES));
    for number in 0..200 {
        let joined = Event::Joined { peer: PeerId(number), role: Role::Peer };
        let effects = exchange.handle(joined, Timestamp(0), &mut rng);
        let is_full = effects.contains(&Effect::Drop { peer: PeerId(number), fault: Fault::Full });
        assert_eq!(is_full, number >= NEIGHBOURS_MAX as u64);
    }
    assert_eq!(exchange.load().neighbours, NEIGHBOURS_MAX);
}
