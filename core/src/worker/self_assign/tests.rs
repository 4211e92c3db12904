//! Tests of rendezvous hashing and commitments.

use proptest::prelude::*;

use super::*;
use crate::trust::statement::Class;

const MANIFEST: Digest = Digest([7; 32]);

fn key(number: u32) -> Key {
    Key(Digest::of(&number.to_le_bytes()).0)
}

fn keys(count: u32) -> BTreeSet<Key> {
    (0..count).map(key).collect()
}

/// Each host's choice from an unstarted job.
fn chosen(hosts: u32, units_total: u32, count: usize) -> Vec<Vec<u32>> {
    let peers = keys(hosts);
    let choose = |host| {
        let own = key(host);
        let offer = Offer { manifest: &MANIFEST, units_total, own: &own, peers: &peers };
        offer.choose(count, |_| false)
    };
    (0..hosts).map(choose).collect()
}

fn count_duplicates(chosen: &[Vec<u32>]) -> usize {
    let all: usize = chosen.iter().map(Vec::len).sum();
    all - chosen.iter().flatten().collect::<BTreeSet<_>>().len()
}

#[test]
fn hosts_that_know_each_other_choose_different_units() {
    let chosen = chosen(20, 100_000, 50);
    assert!(chosen.iter().all(|units| units.len() == 50));
    assert_eq!(count_duplicates(&chosen), 0);
}

#[test]
fn lone_host_chooses_any_remaining_unit() {
    let own = key(1);
    let none = BTreeSet::new();
    let offer = Offer { manifest: &MANIFEST, units_total: 10, own: &own, peers: &none };
    let mut all = offer.choose(64, |_| false);
    all.sort_unstable();
    assert_eq!(all, (0..10).collect::<Vec<_>>());
    assert_eq!(offer.choose(64, |unit| unit != 3), [3]);
    assert!(offer.choose(64, |_| true).is_empty());
    assert!(Offer { units_total: 0, ..offer }.choose(1, |_| false).is_empty());
}

#[test]
fn falls_back_to_second_choice_units() {
    let peers = keys(3);
    let own = key(0);
    let offer = Offer { manifest: &MANIFEST, units_total: 300, own: &own, peers: &peers };
    let firsts = offer.choose(300, |_| false);
    let weight = |unit, host| Rendezvous::new(&MANIFEST, host).weight(unit);
    let heavier =
        |unit| peers.iter().filter(|peer| weight(unit, peer) > weight(unit, &own)).count();
    let own_firsts: BTreeSet<u32> = (0..300).filter(|unit| heavier(*unit) == 0).collect();
    assert!((70..130).contains(&own_firsts.len()), "about a third: {}", own_firsts.len());
    let later = offer.choose(10, |unit| own_firsts.contains(&unit));
    assert_eq!(later.len(), 10);
    assert!(later.iter().all(|unit| heavier(*unit) == 1));
    assert!(firsts.iter().take(own_firsts.len()).all(|unit| own_firsts.contains(unit)));
}

/// Each of twenty hosts knows ten others, as in a realistic peer table.
#[test]
fn partial_peer_knowledge_causes_few_duplicates() {
    let choose = |host: u32| {
        let peers: BTreeSet<Key> = (1..=10).map(|step| key((host + step * 3) % 20)).collect();
        let own = key(host);
        let offer = Offer { manifest: &MANIFEST, units_total: 100_000, own: &own, peers: &peers };
        offer.choose(50, |_| false)
    };
    let chosen: Vec<_> = (0..20).map(choose).collect();
    let duplicates = count_duplicates(&chosen);
    assert!(duplicates <= 20, "{duplicates} of 1000");
}

#[test]
fn joining_host_moves_only_its_own_units() {
    let top_host = |hosts: u32, unit| {
        (0..hosts).max_by_key(|host| Rendezvous::new(&MANIFEST, &key(*host)).weight(unit))
    };
    let moved = (0..1_000).filter(|unit| top_host(9, *unit) != top_host(10, *unit));
    let moved: Vec<u32> = moved.collect();
    assert!(moved.iter().all(|unit| top_host(10, *unit) == Some(9)));
    assert!((60..150).contains(&moved.len()), "about a tenth: {}", moved.len());
}

fn class(answer: u8, work: u64) -> Class {
    Class::Outputs { answer: Digest([answer; 32]), work }
}

#[test]
fn commitment_opens_only_to_its_result() {
    let salt = [5; 32];
    let commitment = Commitment::new(MANIFEST, 3, key(1), class(1, 10), &salt);
    assert!(commitment.matches(class(1, 10), &salt));
    assert!(!commitment.matches(class(2, 10), &salt) && !commitment.matches(class(1, 11), &salt));
    assert!(!commitment.matches(class(1, 10), &[6; 32]));
    assert!(!commitment.matches(Class::Error { error: Digest([1; 32]), work: 10 }, &salt));
    // A commitment cannot be reused by another host or for another unit.
    for other in [Commitment { unit: 4, ..commitment }, Commitment { host: key(2), ..commitment }] {
        assert!(!other.matches(class(1, 10), &salt));
        assert_ne!(other.digest(), commitment.digest());
    }
}

#[test]
fn completed_units_per_peer_are_limited() {
    let mut done = Done::default();
    let commitment = |unit, host: u32| Commitment {
        manifest: MANIFEST,
        unit,
        host: key(host),
        sealed: Digest([0; 32]),
    };
    let accepted = (0..10_000).filter(|unit| done.hear(&commitment(*unit, 1))).count();
    assert_eq!(accepted, CHOSEN_MAX);
    assert!(done.has(0) && !done.has(9_999));
    assert!(!done.hear(&commitment(0, 1)), "duplicate commitment");
    let others = (2..10_000).filter(|host| done.hear(&commitment(9_999, *host))).count();
    assert_eq!(others, PEERS_MAX - 1);
}

proptest! {
    #[test]
    fn choices_are_units_of_the_job_that_are_not_done(
        units_total in 0_u32..500, hosts in 0_u32..40, own: u32, count in 0_usize..80, done: u32,
    ) {
        let peers = keys(hosts);
        let own = key(own);
        let offer = Offer { manifest: &MANIFEST, units_total, own: &own, peers: &peers };
        let is_done = |unit: u32| unit.wrapping_mul(done) & 1 == 1;
        let chosen = offer.choose(count, is_done);
        prop_assert!(chosen.len() <= count);
        prop_assert!(chosen.iter().all(|unit| *unit < units_total && !is_done(*unit)));
        prop_assert_eq!(chosen.iter().collect::<BTreeSet<_>>().len(), chosen.len());
    }
}
