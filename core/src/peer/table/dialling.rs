//! Chooses the next peer to dial, and records the outcome. A peer is *tried* once this host has
//! dialled it successfully.

use std::collections::{BTreeMap, BTreeSet};

use rand_core::Rng;

use super::super::address::{PeerAddress, Reach};
use super::super::record::Witness;
use super::entry::{Entry, LastDial, Source};
use super::{Dial, Name, Table};
use crate::base::backoff::{below, pause};
use crate::base::key::Key;
use crate::base::time::{Span, Timestamp};

/// The initial and the maximum backoff after a failed dial.
const DIAL_BACKOFF: Span = Span::seconds(30);
const DIAL_BACKOFF_MAX: Span = Span::hours(1);
/// Failed dials after which an untried peer is removed.
const FAILURES_MAX: u32 = 3;
/// Failed dials after which a tried peer is removed.
const TRIED_FAILURES_MAX: u32 = 10;
/// A peer may be dialled again after this time if no outcome was reported.
const DIAL_TIMEOUT: Span = Span::seconds(30);

impl Table {
    /// Chooses a peer to dial now. `busy` holds the peers that are connected or being dialled.
    ///
    /// A coin toss chooses between tried and untried peers. For untried peers, it draws a kind of
    /// source, then a source, then a peer, so a source gains nothing by sending many records.
    pub fn next_dial(
        &mut self,
        busy: &BTreeSet<Key>,
        now: Timestamp,
        rng: &mut impl Rng,
    ) -> Option<Dial> {
        self.next_dial_to(|name| !busy.contains(&name.key), now, rng)
    }

    /// Chooses a peer to query, and adds it to `queried`. Skips the peers that are already in that
    /// set, or whose address scope is wider than `max_reach`.
    pub fn next_to_ask(
        &mut self,
        max_reach: Reach,
        queried: &mut BTreeSet<Key>,
        now: Timestamp,
        rng: &mut impl Rng,
    ) -> Option<Dial> {
        let filter = |name: &Name| name.reach <= max_reach && !queried.contains(&name.key);
        let dial = self.next_dial_to(filter, now, rng)?;
        queried.insert(dial.name.key);
        Some(dial)
    }

    /// Like [`Self::next_dial`], but among the peers that match `filter`.
    pub fn next_dial_to(
        &mut self,
        filter: impl Fn(&Name) -> bool,
        now: Timestamp,
        rng: &mut impl Rng,
    ) -> Option<Dial> {
        if !self.limiter.is_open(now) {
            return None;
        }
        let mut tried = Vec::new();
        let mut untried: BTreeMap<u8, BTreeMap<Source, Vec<Dial>>> = BTreeMap::new();
        for (name, entry) in &self.entries {
            if !filter(name) || entry.retry_at > now {
                continue;
            }
            let dials = self.dialable(entry, now).map(|address| Dial { name: *name, address });
            let Some(dial) = pick(dials.collect(), rng) else { continue };
            if entry.is_tried {
                tried.push(dial);
            } else {
                let sources = untried.entry(kind(entry.source)).or_default();
                sources.entry(entry.source).or_default().push(dial);
            }
        }
        let is_tried_next = untried.is_empty() || below(2, rng) == 0;
        let dial = match pick(tried, rng).filter(|_| is_tried_next) {
            Some(dial) => dial,
            None => {
                let sources = pick(untried.into_values().collect(), rng)?;
                pick(pick(sources.into_values().collect(), rng)?, rng)?
            }
        };
        self.limiter.record_dial(&dial.address, now);
        if let Some(entry) = self.entries.get_mut(&dial.name) {
            entry.retry_at = now.plus(DIAL_TIMEOUT);
        }
        Some(dial)
    }

    /// Records a successful, authenticated dial.
    pub fn linked(&mut self, dial: &Dial, now: Timestamp) {
        let may_be_tried = self.may_be_tried(dial);
        let Some(entry) = self.entries.get_mut(&dial.name) else { return };
        entry.last_dial = Some(LastDial { at: now, address: dial.address });
        entry.failures = 0;
        entry.retry_at = now;
        entry.is_tried |= may_be_tried;
    }

    /// Adds this host's witness to a peer's record, after [`Self::linked`].
    pub fn witness(&mut self, name: &Name, witness: Witness, now: Timestamp) {
        let Some(mut record) = self.record(name).cloned() else { return };
        record.merge(&[witness], |it| self.accepts_witness(it, now));
        if let Some(entry) = self.entries.get_mut(name) {
            entry.record = Some(record);
        }
    }

    /// Records a dial that failed, or was answered with the wrong key.
    pub fn failed(&mut self, dial: &Dial, now: Timestamp, rng: &mut impl Rng) {
        let Some(entry) = self.entries.get_mut(&dial.name) else { return };
        if entry.announced == Some(dial.address) {
            // Announcements can be forged, so this must not penalise an otherwise known peer.
            entry.announced = None;
            if entry.record.is_some() || entry.is_tried {
                return;
            }
        }
        entry.failures = entry.failures.saturating_add(1);
        entry.retry_at = now.plus(pause(DIAL_BACKOFF, DIAL_BACKOFF_MAX, entry.failures, rng));
        let failures_max = if entry.is_tried { TRIED_FAILURES_MAX } else { FAILURES_MAX };
        if entry.failures >= failures_max || entry.has_no_address() {
            self.entries.remove(&dial.name);
        }
    }

    /// The peer's verified, previously connected or announced addresses, within the rate limit.
    fn dialable(&self, entry: &Entry, now: Timestamp) -> impl Iterator<Item = PeerAddress> {
        let mut dialable: BTreeSet<PeerAddress> = entry.announced.into_iter().collect();
        dialable.extend(entry.last_dial.map(|dial| dial.address));
        if let Some(record) = entry.record.as_ref().filter(|it| !it.record().has_expired(now)) {
            let addresses = record.record().addresses().iter().copied();
            dialable.extend(addresses.filter(|address| self.is_verified(record, *address, now)));
        }
        dialable.into_iter().filter(move |address| self.limiter.allows(address, now))
    }
}

fn kind(source: Source) -> u8 {
    match source {
        Source::Coordinator => 0,
        Source::Peer(_) => 1,
        Source::Lan => 2,
    }
}

/// Picks an item uniformly at random.
pub(super) fn pick<T>(mut items: Vec<T>, rng: &mut impl Rng) -> Option<T> {
    if items.is_empty() {
        return None;
    }
    let index = usize::try_from(below(items.len() as u64, rng)).unwrap_or(0);
    Some(items.swap_remove(index))
}
