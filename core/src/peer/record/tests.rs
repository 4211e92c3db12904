//! Tests of record validation, witness merging and digests.

use proptest::prelude::*;

use super::*;
use crate::base::time::Span;
use crate::peer::address::PORT_MIN;

const PROJECT: Key = Key([9; 32]);
const NOW: Timestamp = Timestamp(1_700_000_000_000);

fn address(last: u8, port: u16) -> PeerAddress {
    PeerAddress::new([198, 51, 100, last].into(), port).unwrap()
}

fn record(addresses: Vec<PeerAddress>) -> Result<Record, RecordError> {
    Record::new(PROJECT, Key([1; 32]), addresses, 7, NOW.plus(Span::hours(1)))
}

fn witness(by: u8, address: PeerAddress) -> Witness {
    Witness { by: Key([by; 32]), address, seen_at: NOW, signature: Signature([0; 64]) }
}

fn signed(witnesses: Vec<Witness>) -> Result<SignedRecord, RecordError> {
    SignedRecord::new(record(vec![address(1, 2_000)]).unwrap(), Signature([0; 64]), witnesses)
}

#[test]
fn addresses_must_be_sorted_unique_and_of_one_reach() {
    let check = |addresses: Vec<PeerAddress>, error| assert_eq!(record(addresses), Err(error));
    check(vec![], RecordError::Addresses(0));
    let many = (0..5).map(|last| address(last, 2_000)).collect();
    check(many, RecordError::Addresses(5));
    check(vec![address(2, 2_000), address(1, 2_000)], RecordError::Order);
    check(vec![address(1, 2_000), address(1, 2_000)], RecordError::Order);
    let private_address = PeerAddress::new([10, 0, 0, 1].into(), 2_000).unwrap();
    check(vec![private_address, address(1, 2_000)], RecordError::Mixed);
    assert_eq!(record(vec![private_address]).unwrap().reach(), Reach::PRIVATE);
}

#[test]
fn invalid_witnesses_are_rejected() {
    let listed = address(1, 2_000);
    let unlisted = address(2, 2_000);
    assert!(signed(vec![witness(2, listed), witness(3, listed)]).is_ok());
    for bad in [
        vec![witness(1, listed)],
        vec![witness(2, unlisted)],
        vec![witness(2, listed), witness(2, listed)],
        vec![witness(3, listed), witness(2, listed)],
    ] {
        assert_eq!(signed(bad), Err(RecordError::Witness));
    }
    let flood = (2..11).map(|by| witness(by, listed)).collect();
    assert_eq!(signed(flood), Err(RecordError::Witnesses(9)));
}

#[test]
fn check_enforces_project_and_expiry_with_clock_skew() {
    let record = record(vec![address(1, 2_000)]).unwrap();
    let check = |after_ms: u64| record.check(&PROJECT, Timestamp(NOW.0 + after_ms));
    let hour = Span::hours(1).0;
    assert_eq!((check(0), check(hour), check(hour + SKEW_MAX.0)), (Ok(()), Ok(()), Ok(())));
    let late = SKEW_MAX.0 + 1;
    assert_eq!(check(hour + late), Err(RecordError::Expired(Span(late))));
    assert_eq!(record.check(&Key([8; 32]), NOW), Err(RecordError::Project));
    let before = NOW.minus(Span::hours(30));
    assert_eq!(record.check(&PROJECT, before), Err(RecordError::LivesTooLong(Span::hours(31))));
    let far_future = Record { expires_at: Timestamp(u64::MAX), ..record };
    assert!(matches!(far_future.check(&PROJECT, NOW), Err(RecordError::LivesTooLong(_))));
}

#[test]
fn witness_is_fresh_for_a_day() {
    let visit = witness(2, address(1, 2_000));
    let check = |now: Timestamp| visit.is_fresh(now);
    assert!(check(NOW) && check(NOW.plus(VISIT_LIFE_MAX)) && check(NOW.minus(SKEW_MAX)));
    assert!(!check(NOW.minus(SKEW_MAX).minus(Span(1))));
    assert!(!check(NOW.plus(VISIT_LIFE_MAX).plus(SKEW_MAX).plus(Span(1))));
}

/// Accepted witnesses are never displaced, and rejected ones are never added.
#[test]
fn merge_adds_only_accepted_witnesses() {
    let listed = address(1, 2_000);
    let mut stored = signed(vec![witness(2, listed), witness(3, listed)]).unwrap();
    let later = Witness { seen_at: NOW.plus(Span(5)), ..witness(3, listed) };
    let others = [later, witness(4, listed), witness(5, listed), witness(4, address(2, 2_000))];
    stored.merge(&others, |witness| witness.by != Key([5; 32]));
    assert_eq!(stored.witnesses(), [witness(2, listed), later, witness(4, listed)]);
    let flood: Vec<Witness> = (10..40).map(|by| witness(by, listed)).collect();
    stored.merge(&flood, |_| true);
    assert_eq!(stored.witnesses().len(), WITNESSES_MAX);
    assert_eq!(stored.witnesses()[..3], [witness(2, listed), later, witness(4, listed)]);
    stored.merge(&[], |witness| witness.by == Key([4; 32]));
    assert_eq!(stored.witnesses(), [witness(4, listed)]);
}

fn addresses() -> impl Strategy<Value = Vec<PeerAddress>> {
    let v4 = any::<[u8; 4]>().prop_map(std::net::IpAddr::from);
    let v6 = any::<[u8; 16]>().prop_map(std::net::IpAddr::from);
    let single = (prop_oneof![v4, v6], PORT_MIN..)
        .prop_filter_map("no address", |(ip, port)| PeerAddress::new(ip, port).ok());
    prop::collection::btree_set(single, 1..=ADDRESSES_MAX)
        .prop_map(|set| set.into_iter().collect::<Vec<_>>())
}

fn records() -> impl Strategy<Value = Record> {
    let build =
        |(project, key, addresses, seq, expires_at): ([u8; 32], [u8; 32], Vec<_>, u64, u64)| {
            Record::new(Key(project), Key(key), addresses, seq, Timestamp(expires_at)).ok()
        };
    let parts = (any::<[u8; 32]>(), any::<[u8; 32]>(), addresses(), any::<u64>(), any::<u64>());
    parts.prop_filter_map("mixed", build)
}

proptest! {
    #[test]
    fn different_records_have_different_digests(a in records(), b in records(), field in 0..5) {
        prop_assert_eq!(a.digest() == b.digest(), a == b);
        let mut changed = a.clone();
        match field {
            0 => changed.project = b.project,
            1 => changed.key = b.key,
            2 => changed.addresses.clone_from(&b.addresses),
            3 => changed.seq = b.seq,
            _ => changed.expires_at = b.expires_at,
        }
        prop_assert_eq!(a.digest() == changed.digest(), a == changed);
    }

    #[test]
    fn visit_and_record_digests_differ(record in records(), seen_at: u64) {
        let address = record.addresses()[0];
        let visit = Visit {
            project: record.project, key: record.key, address, seen_at: Timestamp(seen_at),
        };
        prop_assert_ne!(visit.digest(), record.digest());
        let moved = Visit { seen_at: Timestamp(seen_at ^ 1), ..visit };
        prop_assert_ne!(visit.digest(), moved.digest());
    }
}
