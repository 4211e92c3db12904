//! Scenarios for admitting, dialling, restoring and sharing peer records. A peer is *tried* once
//! this host has dialled it successfully, and `at(subnet, host)` is a public address.

use super::*;
use crate::internal::FromAnnouncement;

#[test]
fn peer_verified_by_the_coordinator_is_dialled() {
    let mut table = table();
    assert_eq!(insert(&mut table, verified(1, NOW)), Ok(Heard::New));
    let dial = table.next_dial(&BTreeSet::new(), NOW, &mut rng()).unwrap();
    assert_eq!((dial.name.key, dial.address), (key(1), at(1, 1)));
    // The peer is not dialled again while a dial is pending or it is connected.
    assert_eq!(table.next_dial(&BTreeSet::new(), NOW, &mut rng()), None);
    let later = NOW.plus(Span::minutes(2));
    assert_eq!(table.next_dial(&BTreeSet::from([key(1)]), later, &mut rng()), None);
    assert!(table.next_dial(&BTreeSet::new(), later, &mut rng()).is_some());
}

#[test]
fn next_dial_to_applies_filter_and_rate_limit() {
    let mut table = table();
    (1..=6).for_each(|number| _ = insert(&mut table, verified(number, NOW)).unwrap());
    assert_eq!(table.next_dial_to(|name| name.key == key(7), NOW, &mut rng()), None);
    let dial = table.next_dial_to(|name| name.key == key(3), NOW, &mut rng()).unwrap();
    assert_eq!(dial.name.key, key(3));
    let dials = std::iter::from_fn(|| table.next_dial_to(|_| true, NOW, &mut rng()));
    assert_eq!(dials.count(), 3, "the burst is four, and one dial was used");
}

#[test]
fn peer_list_shows_provenance() {
    let mut table = table();
    insert(&mut table, verified(1, NOW)).unwrap();
    let lan = PeerAddress::new([10, 0, 0, 2].into(), 7_777).unwrap();
    table.insert_announcement(key(2), lan, NOW).unwrap();
    let linked_at = NOW.minus(Span::hours(1));
    let address = at(3, 1);
    let record = None;
    table.remember([Remembered { key: key(3), address, linked_at, record }], NOW);
    let peers: Vec<_> =
        table.peers().map(|peer| (peer.name.key, peer.why, peer.address, peer.linked_at)).collect();
    assert_eq!(
        peers,
        [
            (key(1), FromAnnouncement(Source::Coordinator), Some(at(1, 1)), None),
            (key(2), FromAnnouncement(Source::Lan), Some(lan), None),
            (key(3), Provenance::Remembered, Some(at(3, 1)), Some(linked_at)),
        ]
    );
}

#[test]
fn an_expired_record_is_refused() {
    let signed_at = NOW.minus(Span::hours(13));
    let expired = RecordError::Expired(Span::hours(1));
    assert_eq!(insert(&mut table(), verified(1, signed_at)), Err(expired.into()));
}

#[test]
fn record_with_excessive_lifetime_is_refused() {
    let ahead = RecordError::LivesTooLong(Span::hours(42));
    let incoming = verified(1, NOW.plus(Span::hours(30)));
    assert_eq!(insert(&mut table(), incoming), Err(ahead.into()));
}

#[test]
fn another_projects_record_is_refused() {
    let foreign = Record::new(Key([8; 32]), key(1), vec![at(1, 1)], 1, NOW.plus(TTL)).unwrap();
    let foreign = SignedRecord::new(foreign, Signature([0; 64]), vec![]).unwrap();
    assert_eq!(insert(&mut table(), foreign), Err(RecordError::Project.into()));
}

#[test]
fn own_record_is_refused() {
    let local = record(Key([255; 32]), at(1, 1), NOW, &[COORDINATOR]);
    assert_eq!(insert(&mut table(), local), Err(Rejection::Own));
}

#[test]
fn a_record_is_replaced_by_a_newer_one_only() {
    let mut table = table();
    insert(&mut table, verified(1, NOW)).unwrap();
    let earlier = NOW.minus(Span(1));
    let later = NOW.plus(Span(1));
    let replayed = Rejection::Replayed { known: NOW.0, seq: earlier.0 };
    assert_eq!(insert(&mut table, verified(1, earlier)), Err(replayed));
    // A different record with the same sequence number is rejected too.
    let same_seq = record(key(1), at(2, 1), NOW, &[COORDINATOR]);
    assert!(matches!(insert(&mut table, same_seq), Err(Rejection::Replayed { .. })));
    assert_eq!(insert(&mut table, verified(1, NOW)), Ok(Heard::Same));
    let moved = record(key(1), at(2, 1), later, &[COORDINATOR]);
    assert_eq!(insert(&mut table, moved), Ok(Heard::Newer));
    let dial = table.next_dial(&BTreeSet::new(), NOW, &mut rng()).unwrap();
    assert_eq!(dial.address, at(2, 1));
}

/// A newer record without a trusted witness must not redirect dials to a third party.
#[test]
fn an_address_without_a_witness_replaces_nothing() {
    let mut table = table();
    insert(&mut table, verified(1, NOW)).unwrap();
    let redirected = record(key(1), at(66, 1), NOW.plus(Span(1)), &[key(1_000), key(1_001)]);
    assert_eq!(insert(&mut table, redirected), Err(Rejection::Unvouched));
    let dial = table.next_dial(&BTreeSet::new(), NOW, &mut rng()).unwrap();
    assert_eq!(dial.address, at(1, 1));
}

#[test]
fn only_the_addresses_with_a_witness_are_dialled() {
    let mut table = table();
    let addresses = vec![at(1, 1), at(66, 1), at(67, 1)];
    let record = Record::new(PROJECT, key(1), addresses, 1, NOW.plus(TTL)).unwrap();
    let witnesses = vec![witness_at(COORDINATOR, at(1, 1), NOW)];
    let incoming = SignedRecord::new(record, Signature([0; 64]), witnesses).unwrap();
    insert(&mut table, incoming).unwrap();
    let dialled = dials(&mut table, NOW, 600);
    assert!(dialled.len() > 5 && dialled.iter().all(|dial| dial.address == at(1, 1)));
}

/// A public address needs witnesses from two tried peers in different subnets.
#[test]
fn two_tried_peers_verify_an_address() {
    let mut table = table();
    for number in [1, 2] {
        add_tried_peer(&mut table, number, NOW);
    }
    let from = source(1);
    let relay = |table: &mut Table, number, by: &[Key]| {
        let incoming = record(key(number), at(50, 1), NOW, by);
        table.insert_record(incoming, from, Reach::PUBLIC, NOW)
    };
    assert_eq!(relay(&mut table, 50, &[key(1)]), Err(Rejection::Unvouched));
    assert_eq!(relay(&mut table, 50, &[key(1), key(3)]), Err(Rejection::Unvouched));
    assert_eq!(relay(&mut table, 50, &[key(1), key(2)]), Ok(Heard::New));
    // Witnesses expire after a day.
    let visits = [witness_at(key(1), at(51, 1), NOW), witness_at(key(2), at(51, 1), NOW)];
    let later = NOW.plus(Span::hours(25));
    let record = Record::new(PROJECT, key(51), vec![at(51, 1)], 1, later.plus(TTL)).unwrap();
    let stale = SignedRecord::new(record, Signature([0; 64]), visits.to_vec()).unwrap();
    assert_eq!(table.insert_record(stale, from, Reach::PUBLIC, later), Err(Rejection::Unvouched));
}

#[test]
fn remote_source_cannot_name_local_addresses() {
    let mut table = table();
    let printer = record(key(1), lan_address(9), NOW, &[COORDINATOR]);
    let mut receive = |link| table.insert_record(printer.clone(), Source::Coordinator, link, NOW);
    assert_eq!(receive(Reach::PUBLIC), Err(Rejection::LOCAL_ADDRESS));
    assert_eq!(receive(Reach::PRIVATE), Ok(Heard::New));
    let local = PeerAddress::new([127, 0, 0, 1].into(), 5_432).unwrap();
    let local = record(key(2), local, NOW, &[COORDINATOR]);
    let result = table.insert_record(local, Source::Coordinator, Reach::PRIVATE, NOW);
    assert_eq!(result, Err(Rejection::LOCAL_ADDRESS));
}

#[test]
fn lan_announcement_must_have_a_private_address() {
    let mut table = table();
    assert_eq!(table.insert_announcement(key(1), at(66, 1), NOW), Err(Rejection::Unvouched));
    assert_eq!(table.insert_announcement(Key([255; 32]), lan_address(1), NOW), Err(Rejection::Own));
    table.insert_announcement(key(1), lan_address(1), NOW).unwrap();
    let dial = table.next_dial(&BTreeSet::new(), NOW, &mut rng()).unwrap();
    assert_eq!(dial.address, lan_address(1));
    // A failed dial removes the announcement.
    table.failed(&dial, NOW, &mut rng());
    assert!(table.is_empty());
}

/// Any LAN host can forge an announcement for a known peer.
#[test]
fn false_announcement_does_not_penalise_a_known_peer() {
    let mut table = table();
    let lan_record = record(key(1), lan_address(1), NOW, &[COORDINATOR]);
    table.insert_record(lan_record, Source::Coordinator, Reach::PRIVATE, NOW).unwrap();
    let name = Name { key: key(1), reach: Reach::PRIVATE };
    table.linked(&Dial { name, address: lan_address(1) }, NOW);
    for _ in 0..50 {
        table.insert_announcement(key(1), lan_address(66), NOW).unwrap();
        table.failed(&Dial { name, address: lan_address(66) }, NOW, &mut rng());
    }
    let dialled = dials(&mut table, NOW, 300);
    assert!(!dialled.is_empty() && dialled.iter().all(|dial| dial.address == lan_address(1)));
}

#[test]
fn unreachable_peer_is_retried_then_removed() {
    let mut table = table();
    add_tried_peer(&mut table, 1, NOW);
    insert(&mut table, verified(2, NOW)).unwrap();
    let mut attempts = BTreeMap::new();
    let mut now = NOW;
    let mut rng = rng();
    while now < NOW.plus(Span::hours(11)) {
        if let Some(dial) = table.next_dial(&BTreeSet::new(), now, &mut rng) {
            *attempts.entry(dial.name.key).or_insert(0) += 1;
            table.failed(&dial, now, &mut rng);
        }
        now = now.plus(Span::seconds(10));
    }
    assert_eq!(attempts, BTreeMap::from([(key(1), 10), (key(2), 3)]));
    assert!(table.is_empty());
}

#[test]
fn tried_peers_are_restored_for_thirty_days() {
    let mut before = table();
    for number in 1..=5 {
        add_tried_peer(&mut before, number, NOW);
    }
    insert(&mut before, verified(6, NOW)).unwrap();
    let saved: Vec<Remembered> = before.remembered().collect();
    assert_eq!(saved.len(), 5);

    let later = NOW.plus(Span::hours(29 * 24));
    let mut after = table();
    after.remember(saved.clone(), later);
    let dialled: BTreeSet<Key> = dials(&mut after, later, 5).iter().map(|it| it.name.key).collect();
    assert_eq!(dialled, (1..=5).map(key).collect());
    after.forget(NOW.plus(Span::hours(31 * 24)));
    assert!(after.is_empty());
    // Records of another project and entries dated in the future are ignored.
    let mut other = Table::new(key(1), Key([8; 32]));
    other.remember(saved.clone(), NOW);
    assert_eq!(other.remembered().filter(|it| it.record.is_some()).count(), 0);
    let mut early = table();
    early.remember(saved, NOW.minus(Span(1)));
    assert!(early.is_empty());
}

#[test]
fn share_returns_a_sample_of_tried_holders() {
    let mut table = table();
    for number in 1..=20 {
        add_tried_peer(&mut table, number, NOW);
    }
    insert(&mut table, verified(21, NOW)).unwrap();
    let requester = Asker { key: key(3), reach: Reach::PUBLIC };
    let holders: BTreeSet<Key> = (1..=30).map(key).collect();
    let mut rng = rng();
    let mut shared = BTreeSet::new();
    for _ in 0..200 {
        let response = table.share(requester, &holders, NOW, &mut rng);
        assert_eq!(response.len(), crate::peer::ANSWER_MAX);
        shared.extend(response.iter().map(|record| *record.record().key()));
    }
    // Every tried holder is eventually shared, except the requester. Untried and unknown peers are
    // not.
    assert_eq!(shared, (1..=20).filter(|number| *number != 3).map(key).collect());
    assert_eq!(table.share(requester, &BTreeSet::new(), NOW, &mut rng), []);
    assert_eq!(table.share(requester, &holders, NOW.plus(Span::hours(25)), &mut rng), []);
}

#[test]
fn private_records_are_shared_only_locally() {
    let mut table = table();
    let lan_record = record(key(1), lan_address(1), NOW, &[COORDINATOR]);
    table.insert_record(lan_record.clone(), Source::Coordinator, Reach::PRIVATE, NOW).unwrap();
    let name = Name { key: key(1), reach: Reach::PRIVATE };
    table.linked(&Dial { name, address: lan_address(1) }, NOW);
    let holders = BTreeSet::from([key(1)]);
    let shared = |reach| table.share(Asker { key: key(2), reach }, &holders, NOW, &mut rng());
    assert_eq!(shared(Reach::PUBLIC), []);
    assert_eq!(shared(Reach::PRIVATE), [lan_record]);
}

#[test]
fn own_witness_is_added_to_the_record() {
    let mut table = table();
    add_tried_peer(&mut table, 1, NOW);
    let name = Name { key: key(1), reach: Reach::PUBLIC };
    let local = witness_at(Key([255; 32]), at(1, 1), NOW);
    table.witness(&name, local, NOW);
    let witnesses = table.record(&name).unwrap().witnesses();
    assert!(witnesses.contains(&local) && witnesses.len() == 2);
}

/// A host initially uses its coordinator's key as the project key, until it learns the real key.
#[test]
fn changing_the_project_drops_records() {
    let mut table = table();
    add_tried_peer(&mut table, 1, NOW);
    insert(&mut table, verified(3, NOW)).unwrap();
    table.insert_announcement(key(4), lan_address(4), NOW).unwrap();
    table.set_project(PROJECT);
    assert_eq!(table.len(), 3, "the project is unchanged");
    table.set_project(COORDINATOR);
    assert_eq!(table.project(), COORDINATOR);
    // Tried peers and LAN announcements remain.
    let known: Vec<Key> = table.peers().map(|it| it.name.key).collect();
    assert_eq!(known, [key(1), key(4)]);
    assert_eq!(table.record(&Name { key: key(1), reach: Reach::PUBLIC }), None);
    let incoming = insert(&mut table, verified(2, NOW));
    assert!(incoming.is_err(), "the record belongs to the old project");
}
