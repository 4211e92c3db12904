//! Sybil, flooding and eclipse attacks on the peer table. A peer is *tried* once this host has
//! dialled it successfully, and `at(subnet, host)` is a public address.

use super::*;

/// Ten thousand identities in one rented subnet.
#[test]
fn sybil_flood_from_one_subnet_gets_four_entries() {
    let mut table = table();
    add_tried_peer(&mut table, 1, NOW);
    add_tried_peer(&mut table, 2, NOW);
    let retained = (0..10_000_u32).filter(|number| {
        let [.., last] = number.to_be_bytes();
        let incoming = record(key(1_000 + number), at(66, last), NOW, &[COORDINATOR]);
        table.insert_record(incoming, source(66), Reach::PUBLIC, NOW).is_ok()
    });
    assert_eq!(retained.count(), SUBNET_MAX);
    assert_eq!(table.len(), 2 + SUBNET_MAX);
}

/// One source sends thousands of valid records.
#[test]
fn source_evicts_only_its_own_entries() {
    let mut table = table();
    for number in 1..=20 {
        insert(&mut table, verified(number, NOW)).unwrap();
    }
    for number in 101..=110 {
        table.insert_record(verified(number, NOW), source(7), Reach::PUBLIC, NOW).unwrap();
    }
    for number in 1_000..3_000 {
        table.insert_record(verified(number, NOW), source(66), Reach::PUBLIC, NOW).unwrap();
    }
    let count = |from: Source| table.entries.values().filter(|it| it.source == from).count();
    assert_eq!(count(Source::Coordinator), 20);
    assert_eq!(count(source(7)), 10);
    assert_eq!(count(source(66)), SOURCE_MAX);
}

/// The attacker has sources in 200 subnets. The honest peer source keeps its share, and other kinds
/// of source are unaffected.
#[test]
fn many_sources_do_not_evict_an_honest_one() {
    let mut table = table();
    insert(&mut table, verified(1, NOW)).unwrap();
    table.insert_announcement(key(2), lan_address(2), NOW).unwrap();
    table.insert_record(verified(3, NOW), source(7), Reach::PUBLIC, NOW).unwrap();
    let mut number = 1_000;
    for round in 0..50 {
        for subnet in 300..500 {
            number += 1;
            let now = NOW.plus(Span::seconds(round));
            let _full =
                table.insert_record(verified(number, now), source(subnet), Reach::PUBLIC, now);
        }
    }
    let is_known = |number| table.entries.keys().any(|name| name.key == key(number));
    assert!(is_known(1) && is_known(2) && is_known(3));
    assert_eq!(table.len(), PEERS_MAX + 2);
}

/// All records received from peers are the attacker's.
#[test]
fn eclipsed_host_still_dials_honest_peers() {
    let mut table = table();
    for number in 1..=5 {
        add_tried_peer(&mut table, number, NOW);
    }
    for number in 11..=15 {
        insert(&mut table, verified(number, NOW)).unwrap();
    }
    for number in 1_000..6_000 {
        let attacker = source(300 + number % 200);
        let _full = table.insert_record(verified(number, NOW), attacker, Reach::PUBLIC, NOW);
    }
    assert_eq!(table.len(), 10 + PEERS_MAX);

    let mut honest = 0;
    let mut total = 0;
    let mut streak = 0;
    let mut longest_streak = 0;
    let mut rng = rng();
    for second in 0..4_000 {
        let now = NOW.plus(Span::seconds(second));
        let Some(dial) = table.next_dial(&BTreeSet::new(), now, &mut rng) else { continue };
        let is_honest = (1..=15).map(key).any(|key| key == dial.name.key);
        (honest, total) = (honest + u32::from(is_honest), total + 1);
        streak = if is_honest { 0 } else { streak + 1 };
        longest_streak = longest_streak.max(streak);
    }
    // Half of the dials should go to tried peers, and half of the rest to the coordinator's. The
    // share is lower here, because the few honest peers are often still in their dial timeout.
    assert!(total > 3_000, "{total}");
    assert!(honest * 4 > total, "{honest} of {total}");
    assert!(longest_streak < 40, "{longest_streak} dials in a row went to the attacker");
}

/// The attacker has responsive peers in 2,000 subnets.
#[test]
fn tried_peers_are_never_evicted() {
    let mut table = table();
    for number in 1..=10 {
        add_tried_peer(&mut table, number, NOW);
    }
    for number in 1_000..3_000 {
        let now = NOW.plus(Span::seconds(number.into()));
        let _full = table.insert_record(verified(number, now), source(number), Reach::PUBLIC, now);
        let name = Name { key: key(number.into()), reach: Reach::PUBLIC };
        table.linked(&Dial { name, address: at(number, 1) }, now);
    }
    let retained: BTreeSet<Key> = table.remembered().map(|it| it.key).collect();
    assert_eq!(retained.len(), TRIED_MAX);
    assert!((1..=10).all(|number| retained.contains(&key(number))));
    assert!(table.len() <= TRIED_MAX + PEERS_MAX);
}

/// Many records with trusted witnesses all point at one victim's subnet.
#[test]
fn no_network_is_dialled_more_than_twice_a_minute() {
    let mut table = table();
    for number in 0..200 {
        let victim = at(66, u8::try_from(number).unwrap());
        let incoming = record(key(1_000 + number), victim, NOW, &[COORDINATOR]);
        let _full = insert(&mut table, incoming);
    }
    for number in 101..=190 {
        insert(&mut table, verified(number, NOW)).unwrap();
    }
    let mut rng = rng();
    let mut last = None;
    let mut total = 0;
    // Poll ten times a second for ten minutes.
    for tick in 0..6_000 {
        let now = NOW.plus(Span(tick * 100));
        let Some(dial) = table.next_dial(&BTreeSet::new(), now, &mut rng) else { continue };
        total += 1;
        if dial.address.subnet() == at(66, 1).subnet() {
            let pause = last.map_or(Span::hours(1), |last| now.since(last));
            assert!(pause >= Span::seconds(30), "{pause}");
            last = Some(now);
        }
    }
    assert!(last.is_some() && total <= 600 + 4, "{total}");
}

#[test]
fn lan_flood_does_not_evict_earlier_announcements() {
    let mut table = table();
    table.insert_announcement(key(1), lan_address(1), NOW).unwrap();
    let from = |number: u32| {
        let [.., high, low] = number.to_be_bytes();
        PeerAddress::new([10, 0, high, low].into(), 7_777).unwrap()
    };
    let flood = (1_000..10_000)
        .filter(|number| table.insert_announcement(key(*number), from(*number), NOW).is_ok());
    assert_eq!(flood.count(), LAN_MAX - 1);
    let name = Name { key: key(1), reach: Reach::PRIVATE };
    assert!(table.entries.contains_key(&name));
    // The forged peers do not answer, so they are removed within minutes.
    let mut now = NOW;
    let mut rng = rng();
    while table.len() > 1 && now < NOW.plus(Span::minutes(5)) {
        now = now.plus(Span::seconds(1));
        let busy = BTreeSet::from([key(1)]);
        if let Some(dial) = table.next_dial(&busy, now, &mut rng) {
            table.failed(&dial, now, &mut rng);
        }
    }
    assert_eq!(table.len(), 1);
    let same_ip =
        (0..100).filter(|n| table.insert_announcement(key(2_000 + n), lan_address(8), NOW).is_ok());
    assert_eq!(same_ip.count(), LAN_IP_MAX);
}
