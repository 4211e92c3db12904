//! A bounded write-back cache of one table's rows.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::mem;

use crate::sql::Result;

/// Rows are evicted in two generations, each of about this size.
const GENERATION_BYTES: usize = 64 << 20;

/// A two-generation cache that also records missing rows.
#[derive(Debug)]
pub(super) struct Cache<K, V> {
    rows: RefCell<Rows<K, V>>,
    /// Estimates a row's heap usage.
    heap_bytes: fn(&V) -> usize,
}

#[derive(Debug)]
struct Rows<K, V> {
    /// Used since the last eviction.
    young: BTreeMap<K, Option<V>>,
    young_bytes: usize,
    old: BTreeMap<K, Option<V>>,
    /// Young rows that the database does not have yet.
    dirty: BTreeSet<K>,
}

impl<K: Copy + Ord, V: Clone> Cache<K, V> {
    pub(super) fn new(heap_bytes: fn(&V) -> usize) -> Self {
        let (young, young_bytes, old, dirty) = Default::default();
        Self { rows: RefCell::new(Rows { young, young_bytes, old, dirty }), heap_bytes }
    }

    /// Returns the row, calling `load` on a miss.
    pub(super) fn get(
        &self,
        key: K,
        load: impl FnOnce() -> Result<Option<V>>,
    ) -> Result<Option<V>> {
        if let Some(row) = self.rows.borrow().young.get(&key) {
            return Ok(row.clone());
        }
        let old = self.rows.borrow_mut().old.remove(&key);
        let row = old.map_or_else(load, Ok)?;
        self.insert(key, row.clone());
        Ok(row)
    }

    /// Caches a row that the caller writes to the database.
    pub(super) fn set(&self, key: K, row: V) {
        self.insert(key, Some(row));
    }

    /// Caches a row that was just read from the database, unless the cache is full.
    pub(super) fn offer(&self, key: K, row: &V) {
        let rows = self.rows.borrow();
        if rows.young_bytes < GENERATION_BYTES && !rows.young.contains_key(&key) {
            drop(rows);
            self.insert(key, Some(row.clone()));
        }
    }

    pub(super) fn peek(&self, key: K) -> Option<V> {
        let rows = self.rows.borrow();
        rows.young.get(&key).or_else(|| rows.old.get(&key))?.clone()
    }

    /// Caches a modified row, which the next [`Cache::drain_dirty`] returns.
    pub(super) fn set_dirty(&self, key: K, row: V) {
        self.insert(key, Some(row));
        self.rows.borrow_mut().dirty.insert(key);
    }

    /// Converts each row that has changed since the last call, in the order of the keys.
    pub(super) fn drain_dirty<T>(&self, convert: impl Fn(&V) -> T) -> Vec<T> {
        let mut rows = self.rows.borrow_mut();
        let dirty = mem::take(&mut rows.dirty);
        dirty.iter().filter_map(|key| rows.young.get(key)?.as_ref()).map(convert).collect()
    }

    /// Evicts the old generation if the young one is full. Dirty rows must have been drained.
    pub(super) fn trim(&self) {
        let rows = &mut *self.rows.borrow_mut();
        assert!(rows.dirty.is_empty(), "a dirty row would be lost");
        if rows.young_bytes > GENERATION_BYTES {
            (rows.old, rows.young_bytes) = (mem::take(&mut rows.young), 0);
        }
    }

    fn insert(&self, key: K, row: Option<V>) {
        let bytes = |row: &Option<V>| size_of::<(K, V)>() + row.as_ref().map_or(0, self.heap_bytes);
        let rows = &mut *self.rows.borrow_mut();
        rows.young_bytes += bytes(&row);
        match rows.young.insert(key, row) {
            Some(replaced) => rows.young_bytes -= bytes(&replaced),
            None => drop(rows.old.remove(&key)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_unused_for_two_generations_are_evicted() {
        let cache: Cache<u32, u32> = Cache::new(|_| GENERATION_BYTES);
        let get = |key| cache.get(key, || Ok(Some(0))).unwrap();
        cache.set_dirty(1, 10);
        cache.set_dirty(2, 20);
        cache.set_dirty(1, 11);
        assert_eq!(cache.drain_dirty(|row| *row), [11, 20]);
        cache.trim();
        assert_eq!(get(1), Some(11));
        cache.trim();
        assert_eq!([get(1), get(2)], [Some(11), Some(0)]);
    }
}
