//! The cache's in-memory index: sizes, pin counts and LRU order. It does no I/O.

use std::collections::BTreeMap;

use super::error::CacheError;
use super::name::Name;
use crate::disk_quota::blob_space;

/// How much of a blob is on disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum State {
    /// A prefix, possibly empty.
    Partial,
    /// Some pieces.
    Pieces,
    /// Complete, but not yet hashed by this process.
    Unverified,
    /// Complete, and verified against its digest.
    Verified,
}

impl State {
    /// The folder for blobs in this state.
    pub(super) fn folder(self) -> &'static str {
        match self {
            Self::Partial => "partial",
            Self::Pieces => "pieces",
            Self::Unverified | Self::Verified => "whole",
        }
    }
}

#[derive(Debug)]
struct Entry {
    bytes: u64,
    state: State,
    pins: u32,
    /// The entry's key in `unused` while it is unpinned.
    last_used: u64,
}

#[derive(Debug)]
pub(super) struct Index {
    entries: BTreeMap<Name, Entry>,
    /// Unpinned blobs, least recently used first.
    unused: BTreeMap<u64, Name>,
    /// A logical clock that orders `unused`.
    clock: u64,
    bytes: u64,
    bytes_max: u64,
}

impl Index {
    pub(super) fn new(bytes_max: u64) -> Self {
        Self { entries: BTreeMap::new(), unused: BTreeMap::new(), clock: 0, bytes: 0, bytes_max }
    }

    /// Whether any part of the blob is cached.
    pub(super) fn contains(&self, name: Name) -> bool {
        self.entries.contains_key(&name)
    }

    /// Adds an unpinned blob. Returns `false` if the name is already indexed, so complete blobs
    /// must be added before partial ones.
    pub(super) fn insert(&mut self, name: Name, bytes: u64, state: State) -> bool {
        if self.entries.contains_key(&name) {
            return false;
        }
        self.clock += 1;
        self.unused.insert(self.clock, name);
        self.entries.insert(name, Entry { bytes, state, pins: 0, last_used: self.clock });
        self.bytes += bytes;
        true
    }

    /// Pins an indexed blob, and returns its size and state.
    pub(super) fn pin(&mut self, name: Name) -> Option<(u64, State)> {
        let entry = self.entries.get_mut(&name)?;
        self.unused.remove(&entry.last_used);
        entry.pins += 1;
        Some((entry.bytes, entry.state))
    }

    /// Releases one pin. Releasing the last one makes the blob the most recently used.
    pub(super) fn unpin(&mut self, name: Name) {
        let Some(entry) = self.entries.get_mut(&name) else { return };
        entry.pins = entry.pins.saturating_sub(1);
        if entry.pins == 0 {
            self.clock += 1;
            entry.last_used = self.clock;
            self.unused.insert(self.clock, name);
        }
    }

    /// Releases one pin. If it was the last, removes the entry and returns its state, so that the
    /// caller can delete the file.
    pub(super) fn unpin_and_remove(&mut self, name: Name) -> Option<State> {
        self.unpin(name);
        self.entries.get(&name).filter(|entry| entry.pins == 0)?;
        self.remove(name).map(|(_, state)| state)
    }

    pub(super) fn bytes_max(&self) -> u64 {
        self.bytes_max
    }

    pub(super) fn set_bytes_max(&mut self, bytes_max: u64) {
        self.bytes_max = bytes_max;
    }

    /// The size that is counted for a blob, which may be incomplete.
    pub(super) fn bytes_of(&self, name: Name) -> Option<u64> {
        self.entries.get(&name).map(|entry| entry.bytes)
    }

    pub(super) fn is_complete(&self, name: Name) -> bool {
        self.entries
            .get(&name)
            .is_some_and(|it| matches!(it.state, State::Unverified | State::Verified))
    }

    pub(super) fn disk_bytes(&self) -> u64 {
        blob_space(self.bytes, self.entries.len())
    }

    pub(super) fn is_over_limit(&self) -> bool {
        self.bytes > self.bytes_max
    }

    /// Fails if the blob does not fit alongside the pinned blobs.
    pub(super) fn check_capacity(&self, name: Name, bytes: u64) -> Result<(), CacheError> {
        let others = self.entries.iter().filter(|(other, entry)| **other != name && entry.pins > 0);
        let pinned: u64 = others.map(|(_, entry)| entry.bytes).sum();
        if pinned.saturating_add(bytes) > self.bytes_max && bytes > 0 {
            return Err(CacheError::Full { bytes, bytes_max: self.bytes_max });
        }
        Ok(())
    }

    /// Removes and returns the least recently used blobs until the cache is within its limit.
    pub(super) fn trim(&mut self) -> Vec<(Name, State)> {
        self.remove_while(Self::is_over_limit)
    }

    /// Removes and returns the least recently used blobs until `bytes` of the disk are free.
    pub(super) fn shrink(&mut self, bytes: u64) -> Vec<(Name, State)> {
        let target = self.disk_bytes().saturating_sub(bytes);
        self.remove_while(|index| index.disk_bytes() > target)
    }

    fn remove_while(&mut self, is_too_large: impl Fn(&Self) -> bool) -> Vec<(Name, State)> {
        let mut victims = Vec::new();
        while is_too_large(self)
            && let Some((_, name)) = self.unused.pop_first()
        {
            victims.extend(self.remove(name));
        }
        victims
    }

    /// Removes and returns all unpinned blobs for which `keep` returns `false`.
    pub(super) fn remove_unused(&mut self, keep: impl Fn(Name) -> bool) -> Vec<(Name, State)> {
        let victims: Vec<Name> = self.unused.values().copied().filter(|it| !keep(*it)).collect();
        victims.into_iter().filter_map(|name| self.remove(name)).collect()
    }

    pub(super) fn invalidate(&mut self) {
        for entry in self.entries.values_mut().filter(|entry| entry.state == State::Verified) {
            entry.state = State::Unverified;
        }
    }

    /// Reserves `bytes` for an incoming blob, and pins it.
    pub(super) fn reserve(&mut self, name: Name, bytes: u64) {
        self.insert(name, 0, State::Partial);
        self.pin(name);
        if let Some(entry) = self.entries.get_mut(&name) {
            self.bytes = self.bytes - entry.bytes + bytes;
            entry.bytes = bytes;
        }
    }

    pub(super) fn set_state(&mut self, name: Name, state: State) {
        if let Some(entry) = self.entries.get_mut(&name) {
            entry.state = state;
        }
    }

    fn remove(&mut self, name: Name) -> Option<(Name, State)> {
        let entry = self.entries.remove(&name)?;
        self.unused.remove(&entry.last_used);
        self.bytes -= entry.bytes;
        Some((name, entry.state))
    }
}
