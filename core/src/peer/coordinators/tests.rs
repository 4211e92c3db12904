//! Tests of coordinator record validation and replacement.

use super::*;

const PROJECT: Key = Key([9; 32]);
const NOW: Timestamp = Timestamp(1_700_000_000_000);

fn entry(key: u8, addresses: &[&str]) -> CoordinatorAt {
    let addresses = addresses.iter().map(|&address| address.to_owned()).collect();
    CoordinatorAt { key: Key([key; 32]), addresses }
}

fn signed(seq: u64, address: &str, ttl: Span) -> SignedCoordinators {
    let coordinators = vec![entry(1, &[address]), entry(2, &["other.example:7777"])];
    let record = CoordinatorRecord::new(PROJECT, coordinators, seq, NOW.plus(ttl)).unwrap();
    SignedCoordinators { record, signature: Signature([0; 64]) }
}

fn first_address(cache: &Coordinators) -> Option<&str> {
    cache.known().first().map(|it| it.addresses[0].as_str())
}

#[test]
fn newer_record_replaces_older() {
    let mut cache = Coordinators::new(PROJECT);
    assert_eq!(first_address(&cache), None);
    assert_eq!(cache.insert_record(signed(1, "old.example:7777", Span::hours(24)), NOW), Ok(true));
    // A newer record is accepted from any source.
    assert_eq!(cache.insert_record(signed(2, "new.example:1", Span::hours(24)), NOW), Ok(true));
    assert_eq!(first_address(&cache), Some("new.example:1"));
    assert_eq!(cache.trusted_keys(NOW), BTreeSet::from([Key([1; 32]), Key([2; 32])]));
    // A duplicate is not new, and an older record is rejected.
    assert_eq!(cache.insert_record(signed(2, "new.example:1", Span::hours(24)), NOW), Ok(false));
    let replayed = cache.insert_record(signed(1, "old.example:7777", Span::hours(24)), NOW);
    assert_eq!(replayed, Err(CoordinatorsError::Replayed { known: 2, seq: 1 }));
    let same_seq = cache.insert_record(signed(2, "third.example:7777", Span::hours(24)), NOW);
    assert_eq!(same_seq, Err(CoordinatorsError::Replayed { known: 2, seq: 2 }));
    assert_eq!(first_address(&cache), Some("new.example:1"));
}

/// An attacker cannot replay an old record by waiting for the current one to expire.
#[test]
fn expired_record_is_dialled_but_not_trusted_and_keeps_its_seq() {
    let mut cache = Coordinators::new(PROJECT);
    cache.insert_record(signed(5, "old.example:7777", Span::hours(1)), NOW).unwrap();
    let later = NOW.plus(Span::hours(2));
    assert_eq!(first_address(&cache), Some("old.example:7777"));
    assert_eq!((cache.newest(later), cache.trusted_keys(later)), (None, BTreeSet::new()));
    let older = cache.insert_record(signed(4, "older.example:7777", Span::hours(24)), later);
    assert_eq!(older, Err(CoordinatorsError::Replayed { known: 5, seq: 4 }));
    assert_eq!(cache.insert_record(signed(6, "new.example:1", Span::hours(24)), later), Ok(true));
}

#[test]
fn invalid_records_are_rejected() {
    let mut cache = Coordinators::new(PROJECT);
    let foreign = {
        let record = signed(9, "x:1", Span::hours(1)).record;
        let record = CoordinatorRecord { project: Key([8; 32]), ..record };
        SignedCoordinators { record, signature: Signature([0; 64]) }
    };
    assert_eq!(cache.insert_record(foreign, NOW), Err(CoordinatorsError::Project));
    let late = NOW.plus(Span::hours(2));
    let expired = cache.insert_record(signed(9, "x:1", Span::hours(1)), late);
    assert_eq!(expired, Err(CoordinatorsError::Expired(Span::hours(1))));
    let too_long = cache.insert_record(signed(9, "x:1", Span::hours(500 * 24)), NOW);
    assert_eq!(too_long, Err(CoordinatorsError::LivesTooLong(Span::hours(500 * 24))));
    assert_eq!(first_address(&cache), None);
}

#[test]
fn coordinator_list_must_be_bounded_and_sorted() {
    let check = |coordinators: Vec<CoordinatorAt>, error| {
        let record = CoordinatorRecord::new(PROJECT, coordinators, 1, NOW);
        assert_eq!(record, Err(error));
    };
    check(vec![], CoordinatorsError::Coordinators(0));
    check((0..9).map(|key| entry(key, &["x:1"])).collect(), CoordinatorsError::Coordinators(9));
    check(vec![entry(2, &["x:1"]), entry(1, &["x:1"])], CoordinatorsError::Order);
    check(vec![entry(1, &["x:1"]), entry(1, &["y:1"])], CoordinatorsError::Order);
    check(vec![entry(1, &[])], CoordinatorsError::Addresses(0));
    check(vec![entry(1, &["x:1"; 5])], CoordinatorsError::Addresses(5));
    check(vec![entry(1, &[""])], CoordinatorsError::AddressBytes(0));
    check(vec![entry(1, &[&"x".repeat(260)])], CoordinatorsError::AddressBytes(260));
}

#[test]
fn digest_covers_every_field() {
    let digest_of = |coordinators: Vec<CoordinatorAt>, seq, expires_at| {
        CoordinatorRecord::new(PROJECT, coordinators, seq, Timestamp(expires_at)).unwrap().digest()
    };
    let base = digest_of(vec![entry(1, &["ab:1", "c:1"]), entry(2, &["d:1"])], 1, 2);
    let others = [
        digest_of(vec![entry(1, &["a:1", "bc:1"]), entry(2, &["d:1"])], 1, 2),
        digest_of(vec![entry(1, &["c:1", "ab:1"]), entry(2, &["d:1"])], 1, 2),
        digest_of(vec![entry(1, &["ab:1"]), entry(2, &["c:1", "d:1"])], 1, 2),
        digest_of(vec![entry(1, &["ab:1", "c:1"]), entry(3, &["d:1"])], 1, 2),
        digest_of(vec![entry(1, &["ab:1", "c:1"]), entry(2, &["d:1"])], 3, 2),
        digest_of(vec![entry(1, &["ab:1", "c:1"]), entry(2, &["d:1"])], 1, 3),
    ];
    assert!(others.iter().all(|other| *other != base));
}
