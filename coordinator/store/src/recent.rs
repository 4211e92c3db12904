//! Caches recently written rows, which are usually read again soon, to avoid decoding them.

use std::cell::RefCell;
use std::sync::Arc;

use manyhands_core::host::Host;
use manyhands_core::job::workflow::Links;
use manyhands_core::unit::WorkUnit;

/// Cache slots for units. A unit with two results takes about 1.5 KiB.
const UNITS: usize = 32_768;

const HOSTS: usize = 1_024;

/// Slots for the links of dependent jobs.
const LINKS: usize = 128;

/// Rows that this connection wrote. They are valid only while no other connection writes.
#[derive(Debug)]
pub(super) struct Recent {
    pub(super) units: RowCache<WorkUnit>,
    pub(super) hosts: RowCache<Host>,
    pub(super) links: RowCache<Arc<Links>>,
}

impl Default for Recent {
    fn default() -> Self {
        Self {
            units: RowCache::new(UNITS),
            hosts: RowCache::new(HOSTS),
            links: RowCache::new(LINKS),
        }
    }
}

impl Recent {
    /// Must be called after a rollback, which makes the cached rows stale.
    pub(super) fn clear(&self) {
        self.units.clear();
        self.hosts.clear();
        self.links.clear();
    }
}

/// A direct-mapped cache: a key has one slot, and a newer row evicts the older one there.
#[derive(Debug)]
pub(super) struct RowCache<Row>(RefCell<Box<[Slot<Row>]>>);

type Slot<Row> = Option<(i64, Row)>;

impl<Row> RowCache<Row> {
    fn new(slots: usize) -> Self {
        Self(RefCell::new((0..slots).map(|_| None).collect()))
    }

    pub(super) fn put(&self, key: i64, row: Row) {
        let mut slots = self.0.borrow_mut();
        let at = slot(key, slots.len());
        slots[at] = Some((key, row));
    }

    /// Removes and returns a row. If the caller modifies the row, the write caches it again.
    pub(super) fn take(&self, key: i64) -> Option<Row> {
        let mut slots = self.0.borrow_mut();
        let at = slot(key, slots.len());
        slots[at].take_if(|(cached, _)| *cached == key).map(|(_, row)| row)
    }

    fn clear(&self) {
        self.0.borrow_mut().fill_with(|| None);
    }
}

fn slot(key: i64, slots: usize) -> usize {
    usize::try_from(key.unsigned_abs() % slots as u64).unwrap_or(0)
}
