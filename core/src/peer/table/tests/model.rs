//! Property test of the invariants in `PEERS.md`, over random sequences of events.

use proptest::prelude::*;

use super::*;

/// A peer *relays* a record, the coordinator *introduces* a peer, or a peer *announces* itself on
/// the LAN. `age` is in minutes, and `by` lists the witnesses.
#[derive(Clone, Debug)]
enum Step {
    Relay { number: u16, subnet: u16, from: u16, age: u8, by: Vec<u16> },
    Introduce { number: u16, subnet: u16, age: u8 },
    Announce { number: u16, last: u8 },
    Dial { succeeds: bool },
    Wait { minutes: u16 },
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let number = || 1_u16..60;
    let by = prop::collection::vec(number(), 0..6);
    let from_peer = (number(), 0_u16..12, 0_u16..8, any::<u8>(), by)
        .prop_map(|(number, subnet, from, age, by)| Step::Relay { number, subnet, from, age, by });
    let introduce = (number(), 0_u16..12, any::<u8>())
        .prop_map(|(number, subnet, age)| Step::Introduce { number, subnet, age });
    let step = prop_oneof![
        8 => from_peer,
        4 => introduce,
        2 => (number(), any::<u8>()).prop_map(|(number, last)| Step::Announce { number, last }),
        8 => any::<bool>().prop_map(|succeeds| Step::Dial { succeeds }),
        1 => (0_u16..400).prop_map(|minutes| Step::Wait { minutes }),
    ];
    prop::collection::vec(step, 0..400)
}

/// Asserts the invariants that hold after every step.
fn check(table: &Table) {
    let count =
        |matches: &dyn Fn(&Entry) -> bool| table.entries.values().filter(|it| matches(it)).count();
    let untried = |source: Source| count(&|entry| !entry.is_tried && entry.source == source);
    assert!(count(&|entry| entry.is_tried) <= TRIED_MAX);
    assert!(untried(Source::Coordinator) <= COORDINATOR_MAX && untried(Source::Lan) <= LAN_MAX);
    let from_peers = |entry: &Entry| !entry.is_tried && matches!(entry.source, Source::Peer(_));
    assert!(count(&from_peers) <= PEERS_MAX);
    for subnet in 0..12 {
        assert!(untried(source(subnet)) <= SOURCE_MAX);
        let is_in_subnet = |entry: &Entry| {
            entry.addresses().iter().any(|address| address.subnet() == at(subnet, 1).subnet())
        };
        assert!(count(&is_in_subnet) <= SUBNET_MAX, "subnet {subnet}");
    }
    for (name, entry) in &table.entries {
        assert!(!entry.has_no_address() && name.key != table.own_key);
        let stored = entry.record.as_ref().map(SignedRecord::record);
        assert!(stored.is_none_or(|it| (*it.key(), it.reach()) == (name.key, name.reach)));
        assert!(!entry.is_tried || entry.last_dial.is_some());
    }
}

/// Applies a step, and asserts its postconditions.
fn apply_step(table: &mut Table, step: &Step, now: &mut Timestamp, rng: &mut ChaCha8Rng) {
    match step {
        Step::Relay { number, subnet, from, age, by } => {
            let by: BTreeSet<u16> = by.iter().copied().filter(|it| it != number).collect();
            let witnesses: Vec<Key> = by.into_iter().map(|it| key(it.into())).collect();
            let [.., last] = number.to_be_bytes();
            let seq = now.minus(Span::minutes((*age).into()));
            let incoming = record(key((*number).into()), at(*subnet, last), seq, &witnesses);
            insert_checked(table, incoming, source(*from), *now);
        }
        Step::Introduce { number, subnet, age } => {
            let [.., last] = number.to_be_bytes();
            let seq = now.minus(Span::minutes((*age).into()));
            let key = key((*number).into());
            let incoming = record(key, at(*subnet, last), seq, &[COORDINATOR]);
            insert_checked(table, incoming, Source::Coordinator, *now);
        }
        Step::Announce { number, last } => {
            let _full = table.insert_announcement(key((*number).into()), lan_address(*last), *now);
        }
        Step::Dial { succeeds } => {
            let Some(dial) = table.next_dial(&BTreeSet::new(), *now, rng) else { return };
            assert!(dial.address.port() >= crate::peer::PORT_MIN);
            assert!(may_dial(table, &dial, *now), "{dial:?}");
            if *succeeds {
                table.linked(&dial, *now);
            } else {
                table.failed(&dial, *now, rng);
            }
        }
        Step::Wait { minutes } => {
            *now = now.plus(Span::minutes((*minutes).into()));
            table.forget(*now);
        }
    }
}

/// Inserts a record, asserting that no sequence number decreases and no tried peer is evicted.
fn insert_checked(table: &mut Table, incoming: SignedRecord, from: Source, now: Timestamp) {
    let seqs = |table: &Table| -> BTreeMap<Name, u64> {
        let stored = |entry: &Entry| entry.record.as_ref().map(|it| it.record().seq());
        table.entries.iter().filter_map(|(name, entry)| Some((*name, stored(entry)?))).collect()
    };
    let tried = |table: &Table| -> BTreeSet<Name> {
        let tried = table.entries.iter().filter(|(_, entry)| entry.is_tried);
        tried.map(|(name, _)| *name).collect()
    };
    let seqs_before = seqs(table);
    let tried_before = tried(table);
    let is_accepted = table.insert_record(incoming, from, Reach::PUBLIC, now).is_ok();
    let seqs_after = seqs(table);
    assert!(is_accepted || seqs_after == seqs_before);
    assert!(seqs_after.iter().all(|(name, seq)| seqs_before.get(name).is_none_or(|it| it <= seq)));
    assert_eq!(tried(table), tried_before);
}

/// An independent oracle. An address may be dialled if it was connected to before, announced on the
/// LAN, or witnessed by the coordinator or by tried peers in two subnets.
fn may_dial(table: &Table, dial: &Dial, now: Timestamp) -> bool {
    let entry = &table.entries[&dial.name];
    let was_connected = entry.last_dial.is_some_and(|last| last.address == dial.address);
    let is_on_lan = entry.announced == Some(dial.address) && dial.address.reach() < Reach::PUBLIC;
    let witnesses = entry.record.as_ref().map_or(&[][..], SignedRecord::witnesses);
    let recent = witnesses.iter().filter(|witness| {
        witness.address == dial.address && now.since(witness.seen_at) <= Span::hours(25)
    });
    let signers: BTreeSet<Key> = recent.map(|witness| witness.by).collect();
    let known = table.entries.iter().filter(|(_, entry)| entry.is_tried);
    let subnets: BTreeSet<_> = known
        .filter(|(name, _)| signers.contains(&name.key))
        .filter_map(|(_, entry)| Some(entry.last_dial?.address.subnet()))
        .collect();
    was_connected || is_on_lan || signers.contains(&COORDINATOR) || subnets.len() >= 2
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]
    #[test]
    fn invariants_hold_after_every_step(steps in steps()) {
        let mut table = table();
        let mut now = NOW;
        let mut rng = rng();
        for step in &steps {
            apply_step(&mut table, step, &mut now, &mut rng);
            check(&table);
        }
    }
}
