//! Swarms without an origin: every peer gets all pieces that the peers hold between them.

use manyhands_core::base::time::Timestamp;
use manyhands_core::internal::{MessageReceived, SendMessage};
use manyhands_core::swarm::{Effect, Event, Exchange, Fault, Message, Pieces, Role};
use proptest::prelude::*;
use rand_chacha::ChaCha8Rng;
use rand_core::SeedableRng;

use crate::swarm::network::{Network, geometry, peer, set};

/// A connected network in which each piece is held by at least one host.
fn scattered_swarm(seed: u64, hosts: usize, pieces: u32) -> Network {
    let mut network = Network::new(seed);
    let mut held = vec![Pieces::none(pieces); hosts];
    for piece in 0..pieces {
        let copies = 1 + network.random_below(2);
        for _copy in 0..copies {
            let host = network.random_below(hosts);
            held[host].insert(piece);
        }
    }
    for pieces_held in held {
        network.add(Exchange::peer(geometry(pieces), pieces_held));
    }
    for host in 1..hosts {
        let other = network.random_below(host);
        network.link(host, other);
        let other = network.random_below(hosts);
        network.link(host, other);
    }
    network
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn connected_hosts_all_finish(seed: u64, hosts in 2_usize..9, pieces in 1_u32..40) {
        let mut network = scattered_swarm(seed, hosts, pieces);
        network.run();
        prop_assert_eq!(network.unfinished(), []);
        prop_assert!(network.hosts.iter().all(|host| host.dropped.is_empty()));
    }

    #[test]
    fn remaining_hosts_finish_after_one_leaves(
        seed: u64,
        hosts in 3_usize..9,
        pieces in 1_u32..40,
        steps in 0_usize..400,
    ) {
        let mut network = scattered_swarm(seed, hosts, pieces);
        let seeder = network.add(Exchange::peer(geometry(pieces), Pieces::all(pieces)));
        for host in 0..hosts {
            network.link(seeder, host);
        }
        for _step in 0..steps {
            network.step();
        }
        let leaver = network.random_below(hosts);
        network.leave(leaver);
        network.run();
        prop_assert_eq!(network.unfinished(), []);
    }

    #[test]
    fn only_the_sender_of_corrupt_data_is_dropped(
        seed: u64,
        hosts in 2_usize..8,
        pieces in 1_u32..40,
    ) {
        let mut network = scattered_swarm(seed, hosts, pieces);
        let seeder = network.add(Exchange::peer(geometry(pieces), Pieces::all(pieces)));
        let liar = network.add(Exchange::peer(geometry(pieces), Pieces::all(pieces)));
        network.hosts[liar].sends_bad_bytes = true;
        for host in 0..hosts {
            network.link(seeder, host);
            network.link(liar, host);
        }
        network.run();
        prop_assert_eq!(network.unfinished(), []);
        for (at, host) in network.hosts.iter().enumerate() {
            for (dropped, fault) in &host.dropped {
                prop_assert_eq!(*dropped, peer(liar), "by host {}", at);
                let is_corruption = matches!(fault, Fault::Corrupt { .. });
                prop_assert!(is_corruption, "{:?}", fault);
            }
        }
    }
}

#[test]
fn hosts_with_complementary_halves_both_finish() {
    let mut network = Network::new(1);
    let low = network.add(Exchange::peer(geometry(16), set(16, 0..8)));
    let high = network.add(Exchange::peer(geometry(16), set(16, 8..16)));
    network.link(low, high);
    network.run();
    assert_eq!(network.unfinished(), []);
    assert!(network.hosts.iter().all(|host| host.finished == 1 && host.dropped.is_empty()));
    assert_eq!(network.checker.duplicate_requests, 0);
}

/// The slower of the two transfers is cancelled.
#[test]
fn endgame_requests_pieces_from_two_neighbours() {
    let mut network = Network::new(1);
    let leecher = network.add(Exchange::peer(geometry(3), Pieces::none(3)));
    for _seeder in 0..2 {
        let seeder = network.add(Exchange::peer(geometry(3), Pieces::all(3)));
        network.link(leecher, seeder);
    }
    network.run();
    assert_eq!(network.unfinished(), []);
    assert!(network.checker.duplicate_requests > 0);
}

/// A host on a metered connection refuses immediately, so that the requester need not wait.
#[test]
fn requests_are_refused_while_uploads_are_disabled() {
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let mut host = Exchange::peer(geometry(4), Pieces::all(4));
    host.handle(Event::Joined { peer: peer(1), role: Role::Peer }, Timestamp(0), &mut rng);
    host.set_uploads_enabled(false);
    let mut request = |host: &mut Exchange| {
        let message = Message::Want { piece: 2, is_stranded: false };
        host.handle(MessageReceived { peer: peer(1), message }, Timestamp(0), &mut rng)
    };
    let refusal = SendMessage { peer: peer(1), message: Message::Refuse(2) };
    assert_eq!(request(&mut host), [refusal]);
    host.set_uploads_enabled(true);
    assert_eq!(request(&mut host), [Effect::Upload { to: peer(1), piece: 2 }]);
}
