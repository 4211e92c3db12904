//! Whom to dial next, and what came of it.

use std::collections::{BTreeMap, BTreeSet};

use rand_core::Rng;

use super::super::address::{PeerAddress, Reach};
use super::super::record::Witness;
use super::entry::{Entry, Linked, Source};
use super::{Dial, Name, Table};
use crate::base::backoff::{below, pause};
use crate::base::key::Key;
use crate::base::time::{Span, Timestamp};

/// The pause after the first dial in vain, and the longest.
const DIAL_REST: Span = Span::seconds(30);
const DIAL_REST_MAX: Span = Span::hours(1);
/// A peer that was only heard of is forgotten after so many dials in vain,
const FAILURES_MAX: u32 = 3;
/// and one that has answered before, after so many.
const TRIED_FAILURES_MAX: u32 = 10;
/// A dial that nobody reported back counts as over.
const DIAL_MAX: Span = Span::seconds(30);

impl Table {
    /// Whom to dial now, if anybody. Hosts in `busy` are linked to or being dialled.
    ///
    /// First one of two by chance: those who have answered before, or those who were only heard of.
    /// Of the latter, first a kind of source, then a source, then a peer. So it does not matter how
    /// much a source tells.
    pub fn next_dial(
        &mut self,
        busy: &BTreeSet<Key>,
        now: Timestamp,
        rng: &mut impl Rng,
    ) -> Option<Dial> {
        self.next_dial_to(|name| !busy.contains(&name.key), now, rng)
    }

    /// Chooses a peer that is not in `asked` and no farther than `farthest`, and adds it to `asked`.
    pub fn next_to_ask(
        &mut self,
        farthest: Reach,
        asked: &mut BTreeSet<Key>,
        now: Timestamp,
        rng: &mut impl Rng,
    ) -> Option<Dial> {
        let wanted = |name: &Name| name.reach <= farthest && !asked.contains(&name.key);
        let dial = self.next_dial_to(wanted, now, rng)?;
        asked.insert(dial.name.key);
        Some(dial)
    }

    /// Whom to dial now of those that are `wanted`, if anybody: within the same pace, and chosen in the same way.
    pub fn next_dial_to(
        &mut self,
        wanted: impl Fn(&Name) -> bool,
        now: Timestamp,
        rng: &mut impl Rng,
    ) -> Option<Dial> {
        if !self.pace.is_open(now) {
            return None;
        }
        let mut tried = Vec::new();
        let mut new: BTreeMap<u8, BTreeMap<Source, Vec<Dial>>> = BTreeMap::new();
        for (name, entry) in &self.entries {
            if !wanted(name) || entry.rests_until > now {
                continue;
            }
            let dials = self.dialable(entry, now).map(|address| Dial { name: *name, address });
            let Some(dial) = pick(dials.collect(), rng) else { continue };
            if entry.is_tried {
                tried.push(dial);
            } else {
                let sources = new.entry(kind(entry.source)).or_default();
                sources.entry(entry.source).or_default().push(dial);
            }
        }
        let is_tried_next = new.is_empty() || below(2, rng) == 0;
        let dial = match pick(tried, rng).filter(|_| is_tried_next) {
            Some(dial) => dial,
            None => {
                let sources = pick(new.into_values().collect(), rng)?;
                pick(pick(sources.into_values().collect(), rng)?, rng)?
            }
        };
        self.pace.spend(&dial.address, now);
        if let Some(entry) = self.entries.get_mut(&dial.name) {
            entry.rests_until = now.plus(DIAL_MAX);
        }
        Some(dial)
    }

    /// The host dialled a peer, and the peer proved its key.
    pub fn linked(&mut self, dial: &Dial, now: Timestamp) {
        let may_be_tried = self.may_be_tried(dial);
        let Some(entry) = self.entries.get_mut(&dial.name) else { return };
        entry.linked = Some(Linked { at: now, address: dial.address });
        entry.failures = 0;
        entry.rests_until = now;
        entry.is_tried |= may_be_tried;
    }

    /// The host adds its own signature to a peer's record, after [`Self::linked`].
    pub fn witness(&mut self, name: &Name, witness: Witness, now: Timestamp) {
        let Some(mut record) = self.record(name).cloned() else { return };
        record.join(&[witness], |it| self.counts(it, now));
        if let Some(entry) = self.entries.get_mut(name) {
            entry.record = Some(record);
        }
    }

    /// The host dialled a peer in vain, or somebody else answered.
    pub fn failed(&mut self, dial: &Dial, now: Timestamp, rng: &mut impl Rng) {
        let Some(entry) = self.entries.get_mut(&dial.name) else { return };
        if entry.sighting == Some(dial.address) {
            // Anybody may have announced that. It says nothing of a peer that is known otherwise.
            entry.sighting = None;
            if entry.record.is_some() || entry.is_tried {
                return;
            }
        }
        entry.failures = entry.failures.saturating_add(1);
        entry.rests_until = now.plus(pause(DIAL_REST, DIAL_REST_MAX, entry.failures, rng));
        let failures_max = if entry.is_tried { TRIED_FAILURES_MAX } else { FAILURES_MAX };
        if entry.failures >= failures_max || entry.has_nothing() {
            self.entries.remove(&dial.name);
        }
    }

    /// Where a peer may be dialled now: where it is vouched for, or has answered, or was sighted.
    fn dialable(&self, entry: &Entry, now: Timestamp) -> impl Iterator<Item = PeerAddress> {
        let mut found: BTreeSet<PeerAddress> = entry.sighting.into_iter().collect();
        found.extend(entry.linked.map(|link| link.address));
        if let Some(record) = entry.record.as_ref().filter(|it| !it.record().has_expired(now)) {
            let addresses = record.record().addresses().iter().copied();
            found.extend(addresses.filter(|address| self.is_vouched(record, *address, now)));
        }
        found.into_iter().filter(move |address| self.pace.allows(address, now))
    }
}

fn kind(source: Source) -> u8 {
    match source {
        Source::Coordinator => 0,
        Source::Peer(_) => 1,
        Source::Lan => 2,
    }
}

/// One of them, each as likely as any other.
pub(super) fn pick<T>(mut from: Vec<T>, rng: &mut impl Rng) -> Option<T> {
    if from.is_empty() {
        return None;
    }
    let at = usize::try_from(below(from.len() as u64, rng)).unwrap_or(0);
    Some(from.swap_remove(at))
}
