//! Tests of peer registration, dial-backs and sharing.

use rand_chacha::ChaCha8Rng;
use rand_core::SeedableRng;

use super::*;
use crate::base::key::Signature;
use crate::peer::record::Record;
use crate::peer::{ANSWER_MAX, SKEW_MAX};

const PROJECT: Key = Key([9; 32]);
const OWN_KEY: Key = Key([200; 32]);
const NOW: Timestamp = Timestamp(1_700_000_000_000);
const BLOB: Digest = Digest([7; 32]);

type DialBacks = Result<Vec<PeerAddress>, Unregistered>;

fn tracker() -> Tracker {
    Tracker::new(OWN_KEY, PROJECT, 100, 10)
}

fn key(number: u8) -> Key {
    Key([number; 32])
}

fn ip(subnet: u8, last: u8) -> IpAddr {
    IpAddr::from([23, 0, subnet, last])
}

fn at(ip: IpAddr, port: u16) -> PeerAddress {
    PeerAddress::new(ip, port).unwrap()
}

fn record(number: u8, addresses: Vec<PeerAddress>, seq: u64) -> SignedRecord {
    let end = Timestamp(seq).plus(Span::hours(12));
    let record = Record::new(PROJECT, key(number), addresses, seq, end).unwrap();
    SignedRecord::new(record, Signature([0; 64]), Vec::new()).unwrap()
}

fn witness_at(by: Key, address: PeerAddress, seen_at: Timestamp) -> Witness {
    Witness { by, address, seen_at, signature: Signature([0; 64]) }
}

/// Registers a record for `ip`, over a connection from the same address.
fn register_ip(tracker: &mut Tracker, peer: u8, ip: IpAddr) -> DialBacks {
    tracker.register(&key(peer), record(peer, vec![at(ip, 7_777)], NOW.0), ip, NOW)
}

/// Registers peer `number` in its own subnet, witnesses it, and records it as a holder of `BLOB`.
fn register_holder(tracker: &mut Tracker, number: u8) {
    let remote_ip = ip(number, 1);
    let due = register_ip(tracker, number, remote_ip);
    let name = Name { key: key(number), reach: Reach::PUBLIC };
    for address in due.unwrap() {
        tracker.witness(&name, witness_at(OWN_KEY, address, NOW), NOW);
    }
    tracker.claim(BLOB, key(number), remote_ip, NOW).unwrap();
}

fn shared_keys(tracker: &Tracker, reach: Reach) -> BTreeSet<Key> {
    let requester = Asker { key: key(1), reach };
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let mut all = BTreeSet::new();
    for _ in 0..100 {
        let response = tracker.share(requester, &BLOB, NOW, &mut rng);
        assert!(response.len() <= ANSWER_MAX);
        all.extend(response.iter().map(|record| *record.record().key()));
    }
    all
}

#[test]
fn dials_back_only_the_callers_ip() {
    let mut tracker = tracker();
    let addresses = vec![at(ip(1, 1), 7_777), at(ip(1, 1), 7_778), at(ip(66, 1), 7_777)];
    let register = |tracker: &mut Tracker, seq, now| {
        tracker.register(&key(1), record(1, addresses.clone(), seq), ip(1, 1), now)
    };
    let due = register(&mut tracker, NOW.0, NOW);
    assert_eq!(due, Ok(vec![at(ip(1, 1), 7_777), at(ip(1, 1), 7_778)]));
    // No immediate second dial-back, even for a new record.
    assert_eq!(register(&mut tracker, NOW.0, NOW), Ok(vec![]));
    assert_eq!(register(&mut tracker, NOW.0 + 1, NOW), Ok(vec![]));
    // A witnessed address is dialled again after hours, and any other address after a minute.
    let name = Name { key: key(1), reach: Reach::PUBLIC };
    tracker.witness(&name, witness_at(OWN_KEY, at(ip(1, 1), 7_777), NOW), NOW);
    let later = NOW.plus(DIAL_BACK_INTERVAL_MIN);
    assert_eq!(register(&mut tracker, NOW.0 + 1, later), Ok(vec![at(ip(1, 1), 7_778)]));
    let much_later = NOW.plus(WITNESS_RENEWAL_AGE);
    let due = register(&mut tracker, NOW.0 + 2, much_later);
    assert_eq!(due, Ok(vec![at(ip(1, 1), 7_777), at(ip(1, 1), 7_778)]));
    // A dual-stack listener reports the caller as an IPv4-mapped address.
    let mapped = "::ffff:23.0.2.1".parse().unwrap();
    let due = tracker.register(&key(2), record(2, vec![at(ip(2, 1), 7_777)], NOW.0), mapped, NOW);
    assert_eq!(due, Ok(vec![at(ip(2, 1), 7_777)]));
}

#[test]
fn invalid_registrations_are_rejected() {
    let mut tracker = tracker();
    let mut check = |incoming: SignedRecord, link, error| {
        assert_eq!(tracker.register(&key(1), incoming, link, NOW), Err(error));
        assert!(tracker.is_empty());
    };
    let public = vec![at(ip(1, 1), 7_777)];
    check(record(2, public.clone(), NOW.0), ip(1, 1), Unregistered::Other);
    let private_address = IpAddr::from([10, 0, 0, 1]);
    check(
        record(1, vec![at(private_address, 7_777)], NOW.0),
        ip(1, 1),
        Unregistered::LOCAL_ADDRESS,
    );
    let old = NOW.minus(Span::hours(13)).minus(SKEW_MAX);
    let expired = RecordError::Expired(Span(Span::hours(1).0 + SKEW_MAX.0));
    check(record(1, public.clone(), old.0), ip(1, 1), expired.into());
    let foreign = Record::new(key(8), key(1), public, 1, NOW).unwrap();
    let foreign = SignedRecord::new(foreign, Signature([0; 64]), Vec::new()).unwrap();
    check(foreign, ip(1, 1), RecordError::Project.into());
}

#[test]
fn seq_must_increase() {
    let mut tracker = tracker();
    register_holder(&mut tracker, 1);
    let moved = |seq| record(1, vec![at(ip(1, 2), 7_777)], seq);
    let replayed = |seq| Err(Unregistered::Replayed { known: NOW.0, seq });
    let mut register = |incoming| tracker.register(&key(1), incoming, ip(1, 2), NOW);
    assert_eq!(register(moved(NOW.0 - 1)), replayed(NOW.0 - 1));
    assert_eq!(register(moved(NOW.0)), replayed(NOW.0));
    assert!(register(moved(NOW.0 + 1)).is_ok());
    // The old address's witness does not carry over.
    let name = Name { key: key(1), reach: Reach::PUBLIC };
    assert_eq!(tracker.record(&name).unwrap().witnesses(), []);
}

#[test]
fn shares_only_peers_that_it_has_reached() {
    let mut tracker = tracker();
    (1..=20).for_each(|number| register_holder(&mut tracker, number));
    // Peer 30 is registered but not reached. Peer 31 is reached but does not hold the blob.
    let remote_ip = ip(30, 1);
    register_ip(&mut tracker, 30, remote_ip).unwrap();
    tracker.claim(BLOB, key(30), remote_ip, NOW).unwrap();
    register_holder(&mut tracker, 31);
    tracker.holders.withdraw(&BLOB, &key(31));
    // A witness by another host is ignored.
    let name = Name { key: key(30), reach: Reach::PUBLIC };
    tracker.witness(&name, witness_at(key(2), at(remote_ip, 7_777), NOW), NOW);
    assert_eq!(shared_keys(&tracker, Reach::PUBLIC), (2..=20).map(key).collect());
}

#[test]
fn private_records_are_shared_only_locally() {
    let mut tracker = tracker();
    let private_address = IpAddr::from([10, 0, 0, 2]);
    let due = register_ip(&mut tracker, 2, private_address);
    let name = Name { key: key(2), reach: Reach::PRIVATE };
    tracker.witness(&name, witness_at(OWN_KEY, due.unwrap()[0], NOW), NOW);
    tracker.claim(BLOB, key(2), private_address, NOW).unwrap();
    assert_eq!(shared_keys(&tracker, Reach::PUBLIC), BTreeSet::new());
    assert_eq!(shared_keys(&tracker, Reach::PRIVATE), BTreeSet::from([key(2)]));
}

#[test]
fn full_tracker_rejects_peers_until_one_expires() {
    let mut tracker = Tracker::new(OWN_KEY, PROJECT, 2, 10);
    register_holder(&mut tracker, 1);
    register_holder(&mut tracker, 2);
    let remote_ip = ip(3, 1);
    let addresses = || vec![at(remote_ip, 7_777)];
    let full = tracker.register(&key(3), record(3, addresses(), NOW.0), remote_ip, NOW);
    assert_eq!(full, Err(Unregistered::Full));
    let later = NOW.plus(Span::hours(13));
    assert!(tracker.register(&key(3), record(3, addresses(), later.0), remote_ip, later).is_ok());
    assert_eq!(tracker.len(), 1);
}

#[test]
fn sample_contains_only_reachable_hosts() {
    let mut tracker = tracker();
    register_holder(&mut tracker, 1);
    register_holder(&mut tracker, 2);
    let remote_ip = ip(30, 1);
    register_ip(&mut tracker, 30, remote_ip).unwrap();
    let requester = Asker { key: key(1), reach: Reach::PUBLIC };
    let hosts = BTreeSet::from([key(1), key(2), key(30), key(31)]);
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let records = tracker.name(requester, &hosts, NOW, &mut rng);
    assert_eq!(records.iter().map(|it| *it.record().key()).collect::<Vec<_>>(), [key(2)]);
    assert!(tracker.is_reachable(key(1), NOW) && !tracker.is_reachable(key(30), NOW));
    // Reachability expires with the record.
    assert!(!tracker.is_reachable(key(1), NOW.plus(Span::hours(25))));
}

#[test]
fn departed_host_is_not_shared() {
    let mut tracker = tracker();
    (2..5).for_each(|number| register_holder(&mut tracker, number));
    assert_eq!(tracker.addresses(key(3)), [at(ip(3, 1), 7_777)].into());
    tracker.leave(key(3));
    assert_eq!(tracker.addresses(key(3)), BTreeSet::new());
    assert!(!tracker.is_reachable(key(3), NOW));
    assert_eq!(shared_keys(&tracker, Reach::PUBLIC), [key(2), key(4)].into());
    assert_eq!(tracker.len(), 2);
    // Registering again does not restore its blob claims.
    let remote_ip = ip(3, 1);
    let renewed = record(3, vec![at(remote_ip, 7_777)], NOW.0 + 1);
    assert_eq!(tracker.register(&key(3), renewed, remote_ip, NOW), Ok(vec![at(remote_ip, 7_777)]));
    let name = Name { key: key(3), reach: Reach::PUBLIC };
    tracker.witness(&name, witness_at(OWN_KEY, at(remote_ip, 7_777), NOW), NOW);
    assert_eq!(shared_keys(&tracker, Reach::PUBLIC), [key(2), key(4)].into());
}
