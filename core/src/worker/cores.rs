//! Decides which runs get a worker's cores, when a unit may need several.
//!
//! A wide unit does not wait until enough narrow ones have ended, which would leave cores idle for
//! as long as they run. It starts as soon as one core is free, and *displaces* narrower runs: they
//! are suspended until cores are free again. A run that was displaced is then protected for as
//! long as it had to wait, so that a series of wide units cannot starve it.

use crate::base::time::{Span, Timestamp};

/// The longest protection, and so the longest time for which a wide unit waits beside idle cores.
const PROTECTION_MAX: Span = Span::minutes(30);

/// The runs of one machine, in the order in which they get cores. `allowed` is always the number of
/// cores that the machine's owner currently allows.
#[derive(Clone, Debug)]
pub struct CoreTable<K>(Vec<Entry<K>>);

#[derive(Clone, Copy, Debug)]
struct Entry<K> {
    key: K,
    cores: u32,
    is_running: bool,
    displaced_at: Option<Timestamp>,
    protected_until: Timestamp,
}

impl<K> Default for CoreTable<K> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<K> Entry<K> {
    /// Whether a new unit with this many cores may displace it.
    fn yields_to(&self, cores: u32, now: Timestamp) -> bool {
        self.cores < cores && self.protected_until <= now && self.displaced_at.is_none()
    }
}

impl<K: PartialEq> CoreTable<K> {
    /// Whether a unit with this many cores may start.
    pub fn admits(&self, cores: u32, allowed: u32, now: Timestamp) -> bool {
        // A run that is wider than the allowance is suspended, and takes no cores from the others.
        let runs = || self.0.iter().filter(|run| run.cores <= allowed);
        let taken: u32 = runs().map(|run| run.cores).sum();
        let fixed: u32 = runs().filter(|run| !run.yields_to(cores, now)).map(|run| run.cores).sum();
        taken < allowed && fixed + cores <= allowed
    }

    /// Adds a run that was [admitted](Self::admits).
    pub fn start(&mut self, key: K, cores: u32, allowed: u32, now: Timestamp) {
        self.update(allowed, now);
        let was_running = |run: &mut Entry<K>| run.is_running && run.yields_to(cores, now);
        let yielding: Vec<Entry<K>> = self.0.extract_if(.., was_running).collect();
        let first_yielding = self.0.len() + 1;
        let protected_until = Timestamp(0);
        self.0.push(Entry { key, cores, is_running: true, displaced_at: None, protected_until });
        self.0.extend(yielding);
        self.update(allowed, now);
        for run in self.0[first_yielding..].iter_mut().filter(|run| !run.is_running) {
            run.displaced_at = Some(now);
        }
    }

    /// Removes the runs that have ended.
    pub fn retain(&mut self, is_alive: impl Fn(&K) -> bool) {
        self.0.retain(|run| is_alive(&run.key));
    }

    /// Gives the allowed cores to the runs.
    pub fn update(&mut self, allowed: u32, now: Timestamp) {
        let mut free = allowed;
        for run in &mut self.0 {
            run.is_running = run.cores <= free;
            if run.is_running {
                free -= run.cores;
                if let Some(since) = run.displaced_at.take() {
                    run.protected_until = now.plus(now.since(since).min(PROTECTION_MAX));
                }
            }
        }
    }

    /// Whether a run got its cores in the last [update](Self::update).
    pub fn is_running(&self, key: &K) -> bool {
        self.0.iter().any(|run| run.is_running && run.key == *key)
    }

    /// The cores of those runs.
    pub fn busy(&self) -> u32 {
        self.0.iter().filter(|run| run.is_running).map(|run| run.cores).sum()
    }

    /// Whether a run is suspended for a wider one.
    pub fn has_displaced(&self) -> bool {
        self.0.iter().any(|run| run.displaced_at.is_some())
    }

    /// The next time at which a unit may be admitted although no run has ended.
    pub fn changes_at(&self, now: Timestamp) -> Option<Timestamp> {
        self.0.iter().map(|run| run.protected_until).filter(|at| *at > now).min()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn minute(minutes: u32) -> Timestamp {
        Timestamp(0).plus(Span::minutes(minutes))
    }

    fn table(cores: &[u32], allowed: u32) -> CoreTable<usize> {
        let mut table = CoreTable::default();
        for (key, cores) in cores.iter().enumerate() {
            assert!(table.admits(*cores, allowed, minute(0)), "run {key}");
            table.start(key, *cores, allowed, minute(0));
        }
        table
    }

    fn running(table: &CoreTable<usize>) -> Vec<usize> {
        (0..10).filter(|key| table.is_running(key)).collect()
    }

    #[test]
    fn wide_unit_displaces_the_newest_narrow_runs() {
        let mut table = table(&[1, 1, 1, 3], 4);
        assert_eq!((running(&table), table.busy()), (vec![0, 3], 4));
        assert!(!table.admits(1, 4, minute(0)));
        table.retain(|key| *key != 0);
        table.update(4, minute(1));
        assert_eq!(running(&table), [1, 3]);
    }

    #[test]
    fn unit_needs_a_free_core_and_displaces_only_narrower_runs() {
        assert!(!table(&[1, 1], 2).admits(2, 2, minute(0)));
        let table = table(&[3, 3], 8);
        let admitted = [1, 2, 3, 4, 9].map(|cores| table.admits(cores, 8, minute(0)));
        assert_eq!(admitted, [true, true, false, true, false]);
    }

    #[test]
    fn displaced_run_is_protected_for_as_long_as_it_waited() {
        for (waited, protected) in [(10, 10), (600, 30)] {
            let mut table = table(&[1, 4], 4);
            table.retain(|key| *key == 0);
            assert!(!table.admits(4, 4, minute(waited)));
            table.update(4, minute(waited));
            assert_eq!(table.changes_at(minute(waited)), Some(minute(waited + protected)));
            assert!(!table.admits(4, 4, minute(waited + protected - 1)));
            assert!(table.admits(3, 4, minute(waited)));
            assert!(table.admits(4, 4, minute(waited + protected)));
        }
    }

    #[test]
    fn run_that_exceeds_the_allowance_is_suspended_and_blocks_nothing() {
        let mut table = table(&[4], 4);
        table.update(2, minute(1));
        assert_eq!(table.busy(), 0);
        assert!(table.admits(1, 2, minute(1)) && !table.has_displaced());
    }
}
