//! Measures the scan of a million units for a receipt, relative to only reading them.

use std::time::{Duration, Instant};

use manyhands_coordinator::store::sqlite::SqliteStore;
use manyhands_core::base::id::JobId;
use manyhands_core::base::limits::PAGE_MAX;
use manyhands_core::query::Survey;
use manyhands_core::store::{Store as _, Write};

use crate::baseline;
use crate::memory::resident_bytes;

pub(crate) struct SurveyCost {
    pub(crate) elapsed: Duration,
    /// The longest time for one page, during which other queries would wait.
    pub(crate) page_max: Duration,
    /// The time to read the same pages without processing them.
    pub(crate) read_time: Duration,
    pub(crate) memory_bytes: u64,
}

/// Scans `units` finished units with two replicas each.
pub(crate) fn survey(units: u32) -> SurveyCost {
    let dir = tempfile::tempdir().unwrap();
    let mut store = SqliteStore::open(&dir.path().join("receipt.db")).unwrap();
    store.begin().unwrap();
    for index in 0..units {
        store.apply(vec![Write::PutUnit(baseline::unit(index, 4))]).unwrap();
    }
    store.commit().unwrap();
    // Warm the page cache for both measurements.
    read(&store, |_| {});
    let (read_time, _) = read(&store, |_| {});
    let before = resident_bytes();
    let mut survey = Survey::new(units);
    let (elapsed, page_max) = read(&store, |unit| survey.add(unit));
    assert_eq!(survey.results.digest().files, u64::from(units));
    let memory_bytes = resident_bytes().saturating_sub(before);
    SurveyCost { elapsed, page_max, read_time, memory_bytes }
}

/// Reads all units page by page. Returns the total time and the longest time for one page.
fn read(
    store: &SqliteStore,
    mut each: impl FnMut(&manyhands_core::unit::WorkUnit),
) -> (Duration, Duration) {
    let (started_at, mut from, mut page_max) = (Instant::now(), Some(0), Duration::ZERO);
    while let Some(first) = from {
        let page_started_at = Instant::now();
        let page = store.units(JobId(1), first, PAGE_MAX).unwrap();
        page.iter().for_each(&mut each);
        from = page.last().and_then(|unit| unit.id.index.checked_add(1));
        page_max = page_max.max(page_started_at.elapsed());
    }
    (started_at.elapsed(), page_max)
}
