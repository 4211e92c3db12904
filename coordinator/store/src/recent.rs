//! Rows that were written last, as they were: most are asked for again before long, and need not be decoded then.

use std::cell::RefCell;

use manyhands_core::host::Host;
use manyhands_core::unit::WorkUnit;

/// Units that are kept. One with two answers takes about 1.5 KiB.
const UNITS: usize = 32_768;

/// Hosts that are kept.
const HOSTS: usize = 1_024;

/// What the database has, for those who ask soon. Valid only beside the one connection that writes.
#[derive(Debug)]
pub(super) struct Recent {
    pub(super) units: Kept<WorkUnit>,
    pub(super) hosts: Kept<Host>,
}

impl Default for Recent {
    fn default() -> Self {
        Self { units: Kept::new(UNITS), hosts: Kept::new(HOSTS) }
    }
}

impl Recent {
    /// After a transaction that was given up, the database has other rows than these.
    pub(super) fn clear(&self) {
        self.units.clear();
        self.hosts.clear();
    }
}

/// Rows, each in the one place that its key allows: a newer one takes the place of an older one.
#[derive(Debug)]
pub(super) struct Kept<Row>(RefCell<Box<[Place<Row>]>>);

type Place<Row> = Option<(i64, Row)>;

impl<Row> Kept<Row> {
    fn new(places: usize) -> Self {
        Self(RefCell::new((0..places).map(|_| None).collect()))
    }

    /// Keeps a row that was just written.
    pub(super) fn put(&self, key: i64, row: Row) {
        let mut places = self.0.borrow_mut();
        let at = place(key, places.len());
        places[at] = Some((key, row));
    }

    /// Hands out a row. Whoever changes it will write it, and whoever does not asks the database next time.
    pub(super) fn take(&self, key: i64) -> Option<Row> {
        let mut places = self.0.borrow_mut();
        let at = place(key, places.len());
        places[at].take_if(|(kept, _)| *kept == key).map(|(_, row)| row)
    }

    fn clear(&self) {
        self.0.borrow_mut().fill_with(|| None);
    }
}

fn place(key: i64, places: usize) -> usize {
    usize::try_from(key.unsigned_abs() % places as u64).unwrap_or(0)
}
