//! Fixtures for the peer table's tests.

mod attacks;
mod model;
mod scenarios;

use rand_chacha::ChaCha8Rng;
use rand_core::SeedableRng;

use super::*;
use crate::base::key::Signature;
use crate::base::time::Span;
use crate::peer::record::{Record, RecordError};

const PROJECT: Key = Key([9; 32]);
const COORDINATOR: Key = Key([200; 32]);
const NOW: Timestamp = Timestamp(1_700_000_000_000);
const TTL: Span = Span::hours(12);

fn rng() -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(1)
}

/// An empty table for a project with one coordinator.
fn table() -> Table {
    let mut table = Table::new(Key([255; 32]), PROJECT);
    table.set_coordinators(BTreeSet::from([COORDINATOR]));
    table
}

/// A distinct key for each number.
fn key(number: u32) -> Key {
    let mut bytes = [1; 32];
    bytes[..4].copy_from_slice(&number.to_be_bytes());
    Key(bytes)
}

/// An address in the public subnet `subnet`.
fn at(subnet: u16, last: u8) -> PeerAddress {
    let [high, low] = subnet.to_be_bytes();
    PeerAddress::new([23, high, low, last].into(), 7_777).unwrap()
}

fn lan_address(last: u8) -> PeerAddress {
    PeerAddress::new([10, 0, 0, last].into(), 7_777).unwrap()
}

fn source(subnet: u16) -> Source {
    Source::Peer(at(subnet, 1).subnet())
}

fn witness_at(by: Key, address: PeerAddress, seen_at: Timestamp) -> Witness {
    Witness { by, address, seen_at, signature: Signature([0; 64]) }
}

/// A record with one address, witnessed by the keys in `by`. `seq` is also its signing time.
fn record(key: Key, address: PeerAddress, seq: Timestamp, by: &[Key]) -> SignedRecord {
    let record = Record::new(PROJECT, key, vec![address], seq.0, seq.plus(TTL)).unwrap();
    let mut witnesses: Vec<Witness> = by.iter().map(|by| witness_at(*by, address, seq)).collect();
    witnesses.sort_by_key(|witness| witness.by);
    SignedRecord::new(record, Signature([0; 64]), witnesses).unwrap()
}

/// A record of peer `number`, in its own subnet, witnessed by the coordinator.
fn verified(number: u16, seq: Timestamp) -> SignedRecord {
    record(key(number.into()), at(number, 1), seq, &[COORDINATOR])
}

/// Inserts a record that the coordinator sent.
fn insert(table: &mut Table, incoming: SignedRecord) -> Result<Heard, Rejection> {
    table.insert_record(incoming, Source::Coordinator, Reach::PUBLIC, NOW)
}

/// Adds a peer and records a successful dial, which makes it *tried*.
fn add_tried_peer(table: &mut Table, number: u16, now: Timestamp) {
    table.insert_record(verified(number, now), Source::Coordinator, Reach::PUBLIC, now).unwrap();
    let name = Name { key: key(number.into()), reach: Reach::PUBLIC };
    table.linked(&Dial { name, address: at(number, 1) }, now);
}

/// Polls for a dial once a second, and returns all dials.
fn dials(table: &mut Table, from: Timestamp, seconds: u32) -> Vec<Dial> {
    let mut rng = rng();
    let time = |second| from.plus(Span::seconds(second));
    (0..seconds)
        .filter_map(|second| table.next_dial(&BTreeSet::new(), time(second), &mut rng))
        .collect()
}
