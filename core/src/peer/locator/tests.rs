//! Tests of finding a coordinator that has moved or been replaced.

use super::*;
use crate::base::key::Signature;
use crate::base::time::Span;
use crate::peer::CoordinatorRecord;

const NOW: Timestamp = Timestamp(1_700_000_000_000);
const INVITER: Key = Key([1; 32]);
const SUCCESSOR: Key = Key([2; 32]);
const PROJECT: Key = Key([9; 32]);
const WRONG_PROJECT: CoordinatorsError = CoordinatorsError::Project;

fn target(key: Key, address: &str) -> DialTarget {
    DialTarget { key, address: address.to_owned() }
}

fn invited_host() -> CoordinatorLocator {
    CoordinatorLocator::new(target(INVITER, "old.test:1"))
}

fn record(project: Key, seq: u64, entries: &[(Key, &[&str])]) -> SignedCoordinators {
    let at = |(key, addresses): &(Key, &[&str])| {
        let addresses = addresses.iter().map(|&address| address.to_owned()).collect();
        CoordinatorAt { key: *key, addresses }
    };
    let entries = entries.iter().map(at).collect();
    let end = NOW.plus(Span::hours(24));
    let record = CoordinatorRecord::new(project, entries, seq, end).unwrap();
    SignedCoordinators { record, signature: Signature([0; 64]) }
}

#[test]
fn invite_address_is_used_without_a_record() {
    let host = invited_host();
    assert_eq!(host.dial_targets(), [target(INVITER, "old.test:1")]);
    assert_eq!(host.keys(), [INVITER].into());
}

/// The host can only search the LAN until it connects or receives a record.
#[test]
fn invite_may_have_no_address() {
    let mut host = CoordinatorLocator::of(INVITER);
    assert_eq!((host.dial_targets(), host.keys()), (Vec::new(), [INVITER].into()));
    host.mark_connected(target(INVITER, "10.0.0.1:7"));
    assert_eq!(host.dial_targets(), [target(INVITER, "10.0.0.1:7")]);
    host.insert_record(record(PROJECT, 1, &[(INVITER, &["new.test:2"])]), &INVITER, NOW).unwrap();
    assert_eq!(host.dial_targets().len(), 2);
}

#[test]
fn record_adds_the_address_of_a_moved_coordinator() {
    let mut host = invited_host();
    let entries = record(PROJECT, 1, &[(INVITER, &["old.test:1", "new.test:2"])]);
    assert_eq!(host.insert_record(entries, &INVITER, NOW), Ok(true));
    let both = [target(INVITER, "old.test:1"), target(INVITER, "new.test:2")];
    assert_eq!(host.dial_targets(), both);
    // The last successful target is dialled first.
    host.mark_connected(both[1].clone());
    assert_eq!(host.dial_targets(), [both[1].clone(), both[0].clone()]);
    // That includes a target that no record lists, such as one on the LAN.
    host.mark_connected(target(INVITER, "10.0.0.1:7"));
    assert_eq!(host.dial_targets()[0], target(INVITER, "10.0.0.1:7"));
    assert_eq!(host.dial_targets().len(), 3);
}

#[test]
fn replaced_coordinator_is_no_longer_dialled() {
    let mut host = invited_host();
    host.insert_record(record(PROJECT, 1, &[(INVITER, &["old.test:1"])]), &INVITER, NOW).unwrap();
    host.mark_connected(target(INVITER, "old.test:1"));
    let successor = record(PROJECT, 2, &[(SUCCESSOR, &["new.test:2"])]);
    // The record is accepted from any peer.
    assert_eq!(host.insert_record(successor, &Key([77; 32]), NOW), Ok(true));
    assert_eq!(host.dial_targets(), [target(SUCCESSOR, "new.test:2")]);
    assert_eq!(host.keys(), [SUCCESSOR].into());
    assert!(host.is_coordinator(&SUCCESSOR) && !host.is_coordinator(&INVITER));
    // A thief of the old key cannot redirect the host.
    let old_record = record(PROJECT, 1, &[(INVITER, &["old.test:1"])]);
    let replayed = CoordinatorsError::Replayed { known: 2, seq: 1 };
    assert_eq!(host.insert_record(old_record, &INVITER, NOW), Err(replayed));
    let self_signed = record(INVITER, 99, &[(INVITER, &["old.test:1"])]);
    assert_eq!(host.insert_record(self_signed, &INVITER, NOW), Err(WRONG_PROJECT));
}

#[test]
fn only_the_invited_coordinator_sets_the_project() {
    let mut host = invited_host();
    let foreign = record(PROJECT, 1, &[(SUCCESSOR, &["new.test:2"])]);
    assert_eq!(host.insert_record(foreign.clone(), &SUCCESSOR, NOW), Err(WRONG_PROJECT));
    assert_eq!(host.dial_targets().len(), 1);
    assert_eq!(host.insert_record(foreign, &INVITER, NOW), Ok(true));
}

#[test]
fn self_signed_coordinator_can_adopt_a_project_key_once() {
    let mut host = invited_host();
    let self_signed = record(INVITER, 50, &[(INVITER, &["old.test:1"])]);
    assert_eq!(host.insert_record(self_signed.clone(), &INVITER, NOW), Ok(true));
    let entries = record(PROJECT, 1, &[(INVITER, &["old.test:1"]), (SUCCESSOR, &["new.test:2"])]);
    // Only the coordinator itself may announce the project key.
    assert_eq!(host.insert_record(entries.clone(), &SUCCESSOR, NOW), Err(WRONG_PROJECT));
    assert_eq!(host.insert_record(entries, &INVITER, NOW), Ok(true));
    assert_eq!(host.record().unwrap().record.project(), &PROJECT);
    assert_eq!(host.insert_record(self_signed, &INVITER, NOW), Err(WRONG_PROJECT));
}

#[test]
fn restored_record_is_dialled_after_expiry() {
    let mut host = invited_host();
    host.restore(record(PROJECT, 3, &[(INVITER, &["new.test:2"])]));
    assert_eq!(host.dial_targets().len(), 2);
    let later = NOW.plus(Span::hours(48));
    let older = record(PROJECT, 2, &[(INVITER, &["x.example:2"])]);
    assert!(host.insert_record(older, &INVITER, later).is_err());
    assert_eq!(host.dial_targets().len(), 2);
}

#[test]
fn newer_record_is_accepted_from_any_peer() {
    let peer = Key([77; 32]);
    let mut host = invited_host();
    assert_eq!(host.record_query(), (INVITER, 0));
    host.insert_record(record(PROJECT, 4, &[(INVITER, &["old.test:1"])]), &INVITER, NOW).unwrap();
    assert_eq!(host.record_query(), (PROJECT, 4));
    let mut peer_records = Coordinators::new(PROJECT);
    peer_records.insert_record(record(PROJECT, 5, &[(INVITER, &["new.test:2"])]), NOW).unwrap();
    assert_eq!(peer_records.newer(&PROJECT, 5, NOW), None, "not newer");
    assert_eq!(peer_records.newer(&INVITER, 4, NOW), None, "another project");
    let long_after = NOW.plus(Span::hours(25));
    assert_eq!(peer_records.newer(&PROJECT, 4, long_after), None, "expired");
    let newer = peer_records.newer(&PROJECT, 4, NOW).unwrap().clone();
    assert_eq!(host.insert_record(newer.clone(), &peer, NOW), Ok(true));
    assert_eq!(host.insert_record(newer, &peer, NOW), Ok(false));
    assert_eq!(host.dial_targets().last(), Some(&target(INVITER, "new.test:2")));
}

#[test]
fn invalid_records_from_peers_are_ignored() {
    let liar = Key([77; 32]);
    let mut host = invited_host();
    // Until the project is known, a peer can relay only records that the coordinator signed itself.
    let foreign = record(PROJECT, 1, &[(SUCCESSOR, &["new.test:2"])]);
    assert_eq!(host.insert_record(foreign, &liar, NOW), Err(WRONG_PROJECT));
    let self_signed = record(INVITER, 7, &[(INVITER, &["new.test:2"])]);
    assert_eq!(host.insert_record(self_signed, &liar, NOW), Ok(true));
    let before = host.dial_targets();
    let forged_entries: &[(Key, &[&str])] = &[(INVITER, &["elsewhere.example:2"])];
    let forged = |project, seq| record(project, seq, forged_entries);
    let late = NOW.plus(Span::hours(25));
    for (incoming, now) in [
        (forged(INVITER, 6), NOW),
        (forged(INVITER, 7), NOW),
        (forged(PROJECT, 99), NOW),
        (forged(INVITER, 99), late),
    ] {
        assert!(host.insert_record(incoming, &liar, now).is_err());
        assert_eq!(host.dial_targets(), before);
    }
}

#[test]
fn reread_accepts_only_newer_records() {
    let mut host = invited_host();
    let at = |seq| record(PROJECT, seq, &[(INVITER, &["new.test:2"])]);
    assert_eq!(host.reread(at(3), NOW), Ok(true));
    assert_eq!(host.reread(at(3), NOW), Ok(false));
    assert!(host.reread(at(2), NOW).is_err());
    assert_eq!(host.reread(at(4), NOW), Ok(true));
    assert_eq!(host.record_query(), (PROJECT, 4));
}
