//! Tests that signed records round-trip, and that modified or invalid ones are rejected.

use bytes::Bytes;
use manyhands_core::base::time::Timestamp;
use manyhands_core::peer::{CoordinatorAt, PeerAddress};
use proptest::prelude::*;
use prost::Message as _;

use super::*;

fn identity(number: u8) -> Identity {
    Identity::from_seed(&[number; 32])
}

fn key(number: u8) -> Key {
    Key(*identity(number).public_key().as_bytes())
}

fn addresses() -> Vec<PeerAddress> {
    let v4 = PeerAddress::new([198, 51, 100, 7].into(), 7_777).unwrap();
    let v6 = PeerAddress::new("2001:db8::7".parse().unwrap(), 7_778).unwrap();
    vec![v4, v6]
}

/// The record of peer 1 in project 9, witnessed by hosts 2 and 3.
fn sample() -> SignedRecord {
    let record = Record::new(key(9), key(1), addresses(), 5, Timestamp(1_000)).unwrap();
    let signed = sign(&identity(1), record.clone()).unwrap();
    // A witness is a host's signed attestation that it reached the peer at an address.
    let mut witnesses: Vec<Witness> = [(2, 0), (3, 1), (2, 1)]
        .map(|(by, index)| {
            let address = addresses()[index];
            let visit = Visit { project: key(9), key: key(1), address, seen_at: Timestamp(900) };
            witness(&identity(by), &visit)
        })
        .into();
    witnesses.sort_by_key(|witness| (witness.address, witness.by));
    SignedRecord::new(record, *signed.signature(), witnesses).unwrap()
}

fn wire() -> v1::PeerRecord {
    sample().into()
}

fn coordinators() -> v1::CoordinatorRecord {
    let mut entries: Vec<CoordinatorAt> = [(1, "grid.example.org:443"), (2, "[2001:db8::1]:7777")]
        .map(|(number, address)| CoordinatorAt {
            key: key(number),
            addresses: vec![address.to_owned()],
        })
        .into();
    entries.sort_by_key(|entry| entry.key);
    let record = CoordinatorRecord::new(key(9), entries, 3, Timestamp(1_000)).unwrap();
    sign_coordinators(&identity(9), record).unwrap().into()
}

fn error_of(wire: v1::PeerRecord) -> String {
    open(wire).unwrap_err().to_string()
}

#[test]
fn signed_records_round_trip() {
    let bytes = wire().encode_to_vec();
    assert!(bytes.len() <= RECORD_BYTES_MAX, "{}", bytes.len());
    assert_eq!(open(v1::PeerRecord::decode(bytes.as_slice()).unwrap()), Ok(sample()));
    let opened = open_coordinators(coordinators()).unwrap();
    assert_eq!(v1::CoordinatorRecord::from(opened), coordinators());
}

#[test]
fn largest_record_is_within_the_size_limit() {
    let addresses = (1..=4).map(|last: u16| {
        PeerAddress::new([0x2001, 0xdb8, 0, 0, 0, 0, 0, last].into(), u16::MAX).unwrap()
    });
    let addresses: Vec<PeerAddress> = addresses.collect();
    let record = Record::new(key(9), key(1), addresses.clone(), u64::MAX, Timestamp(u64::MAX));
    let record = record.unwrap();
    let signed = sign(&identity(1), record.clone()).unwrap();
    let visits = addresses.iter().flat_map(|address| [2, 3].map(|by| (by, *address)));
    let mut witnesses: Vec<Witness> = visits
        .map(|(by, address)| {
            let seen_at = Timestamp(u64::MAX);
            witness(&identity(by), &Visit { project: key(9), key: key(1), address, seen_at })
        })
        .collect();
    witnesses.sort_by_key(|witness| (witness.address, witness.by));
    let largest = SignedRecord::new(record, *signed.signature(), witnesses).unwrap();
    assert!(v1::PeerRecord::from(largest).encoded_len() <= RECORD_BYTES_MAX);
}

#[test]
fn signing_with_the_wrong_key_fails() {
    let record = sample().record().clone();
    assert_eq!(sign(&identity(2), record), None);
    let opened = open_coordinators(coordinators()).unwrap();
    assert_eq!(sign_coordinators(&identity(1), opened.record), None);
}

#[test]
fn forged_record_is_rejected() {
    let forged = "the signature by `key` is invalid: the address record was changed or forged";
    let newer = v1::PeerRecord { seq: 6, ..wire() };
    assert_eq!(error_of(newer), forged);
    let extended = v1::PeerRecord { expires_at_ms: 2_000, ..wire() };
    assert_eq!(error_of(extended), forged);
    let project = Bytes::copy_from_slice(key(8).as_bytes());
    assert_eq!(error_of(v1::PeerRecord { project, ..wire() }), forged);
    let mut moved = wire();
    moved.addresses[0].port = 7_776;
    assert_eq!(error_of(moved), forged);
    // A weak key, whose signatures anyone can forge.
    let mut weak = wire();
    weak.key = Bytes::from_static(&[0; 32]);
    assert_eq!(error_of(weak), forged);
}

#[test]
fn record_with_a_forged_witness_is_rejected() {
    let expected = |i| {
        format!("confirmation {i} of a peer's address has an invalid signature: it may be forged")
    };
    let mut later = wire();
    later.witnesses[1].seen_at_ms += 1;
    assert_eq!(error_of(later), expected(1));
    // The witness signed a different address.
    let mut wrong_address = wire();
    wrong_address.witnesses.remove(0);
    wrong_address.witnesses.truncate(1);
    wrong_address.witnesses[0].address = 0;
    assert_eq!(error_of(wrong_address), expected(0));
    let mut wrong_signer = wire();
    wrong_signer.witnesses.truncate(1);
    wrong_signer.witnesses[0].by = Bytes::copy_from_slice(key(4).as_bytes());
    assert_eq!(error_of(wrong_signer), expected(0));
}

#[test]
fn invalid_record_error_names_the_field_and_limit() {
    let check = |change: &dyn Fn(&mut v1::PeerRecord), expected: &str| {
        let mut invalid = wire();
        change(&mut invalid);
        assert_eq!(error_of(invalid), expected);
    };
    check(&|r| r.addresses.clear(), "a peer announced 0 addresses; it must announce 1 to 4");
    let five = vec![wire().addresses[0].clone(); 5];
    check(&|r| r.addresses.clone_from(&five), "addresses: too many items: 5 (maximum 4)");
    check(&|r| r.addresses.reverse(), "a peer's addresses must be sorted, without duplicates");
    let expected = "addresses[1]: peer port 80 is not allowed: it must be at least 1024";
    check(&|r| r.addresses[1].port = 80, expected);
    check(&|r| r.addresses[1].port = 65_536, "addresses[1].port: must be at most 65535, got 65536");
    let expected = "addresses[0].ip: expected 16 bytes, got 3";
    check(&|r| r.addresses[0].ip = Bytes::from_static(&[1, 2, 3]), expected);
    let expected = "addresses[0]: 169.254.169.254 is not a routable unicast address";
    check(&|r| r.addresses[0].ip = Bytes::from_static(&[169, 254, 169, 254]), expected);
    let expected = "witnesses[2].address: must be at most 1, got 4294967295";
    check(&|r| r.witnesses[2].address = u32::MAX, expected);
    let nine = vec![wire().witnesses[0].clone(); 9];
    check(&|r| r.witnesses.clone_from(&nine), "witnesses: too many items: 9 (maximum 8)");
    check(&|r| r.key = Bytes::new(), "key: expected 32 bytes, got 0");
}

#[test]
fn forged_or_invalid_coordinator_record_is_rejected() {
    let check = |change: &dyn Fn(&mut v1::CoordinatorRecord), expected: &str| {
        let mut changed = coordinators();
        change(&mut changed);
        assert_eq!(open_coordinators(changed).unwrap_err().to_string(), expected);
    };
    let forged = "the signature by `project` is invalid: the address record was changed or forged";
    check(&|r| r.seq += 1, forged);
    check(&|r| r.coordinators[0].addresses[0] = "evil.example:443".into(), forged);
    check(&|r| r.project = Bytes::copy_from_slice(key(8).as_bytes()), forged);
    let expected = "coordinators[1].addresses[0]: `grid.example.org` has no port: write host:port";
    check(&|r| r.coordinators[1].addresses[0] = "grid.example.org".into(), expected);
    let expected =
        "coordinators[1].addresses[0]: not written exactly as Manyhands itself writes this value";
    check(&|r| r.coordinators[1].addresses[0] = "Grid.Example.Org:443".into(), expected);
    let expected = "coordinators[0].addresses[0]: too long: 302 bytes (maximum 259)";
    check(&|r| r.coordinators[0].addresses[0] = format!("{}:1", "x".repeat(300)), expected);
}

proptest! {
    /// After a bit flip, the record is either rejected or has unchanged signed content.
    #[test]
    fn bit_flip_cannot_change_a_record(index: prop::sample::Index, bit in 0..8_u8) {
        let mut bytes = wire().encode_to_vec();
        let index = index.index(bytes.len());
        bytes[index] ^= 1 << bit;
        if let Ok(decoded) = v1::PeerRecord::decode(bytes.as_slice()) {
            // A changed field number can turn a witness into an unknown field, which is skipped.
            if let Ok(opened) = open(decoded) {
                prop_assert_eq!(opened.record().digest(), sample().record().digest());
            }
        }
    }

    #[test]
    fn arbitrary_bytes_are_rejected(bytes in prop::collection::vec(any::<u8>(), 0..400)) {
        if let Ok(decoded) = v1::PeerRecord::decode(bytes.as_slice()) {
            prop_assert!(open(decoded).is_err());
        }
        if let Ok(decoded) = v1::CoordinatorRecord::decode(bytes.as_slice()) {
            prop_assert!(open_coordinators(decoded).is_err());
        }
    }
}
