//! Dial candidates for one blob's swarm.
//!
//! Candidates come from the coordinator, from the host's own table, or as referrals from peers.
//! Referrals fill at most half of the list, and a single peer's referrals at most a sixteenth, so
//! that a flood cannot displace the other candidates. [`Table`](super::Table) decides whether and
//! where a candidate is dialled.

use std::collections::BTreeMap;

#[doc(hidden)]
pub use self::{REFERRALS_MAX as HEARSAY_MAX, REFERRALS_PER_PEER_MAX as TELLER_MAX};
use crate::base::key::Key;
use crate::base::time::{Span, Timestamp};

/// Maximum candidates per blob.
pub const CANDIDATES_MAX: usize = 256;
/// Maximum candidates referred by peers.
pub const REFERRALS_MAX: usize = CANDIDATES_MAX / 2;
/// Maximum candidates referred by a single peer.
pub const REFERRALS_PER_PEER_MAX: usize = CANDIDATES_MAX / 16;
/// Minimum interval between dials to the same candidate.
pub const DIAL_AGAIN: Span = Span::seconds(30);

#[derive(Clone, Copy, Debug)]
struct Candidate {
    /// The referring peer; `None` if the candidate came from a coordinator or this host's table.
    referrer: Option<Key>,
    dialled_at: Option<Timestamp>,
}

/// The hosts that may be members of one blob's swarm.
#[derive(Clone, Debug, Default)]
pub struct Candidates(BTreeMap<Key, Candidate>);

impl Candidates {
    /// Adds a candidate from a coordinator or this host's table. It is due immediately, even if it
    /// was dialled before.
    pub fn add_trusted(&mut self, key: Key) {
        if self.0.len() >= CANDIDATES_MAX && !self.0.contains_key(&key) {
            let referred = self.0.iter().find(|(_, candidate)| candidate.referrer.is_some());
            let Some(evicted) = referred.map(|(key, _)| *key) else { return };
            self.0.remove(&evicted);
        }
        self.0.insert(key, Candidate { referrer: None, dialled_at: None });
    }

    /// Adds a candidate that a peer referred. An existing entry is left unchanged.
    pub fn add_referral(&mut self, key: Key, referrer: Key) {
        let referred = || self.0.values().filter_map(|candidate| candidate.referrer);
        let is_full = self.0.len() >= CANDIDATES_MAX
            || referred().count() >= REFERRALS_MAX
            || referred().filter(|by| *by == referrer).count() >= REFERRALS_PER_PEER_MAX;
        if !is_full {
            let new = Candidate { referrer: Some(referrer), dialled_at: None };
            self.0.entry(key).or_insert(new);
        }
    }

    /// Records the start of a dial.
    pub fn dialled(&mut self, key: &Key, now: Timestamp) {
        if let Some(candidate) = self.0.get_mut(key) {
            candidate.dialled_at = Some(now);
        }
    }

    /// The candidates to dial now. Once the blob `is_complete`, no candidate is redialled.
    pub fn due(&self, is_complete: bool, now: Timestamp) -> impl Iterator<Item = &Key> {
        let is_due = move |candidate: &Candidate| match candidate.dialled_at {
            None => true,
            Some(at) => !is_complete && now.since(at) >= DIAL_AGAIN,
        };
        self.0.iter().filter(move |(_, candidate)| is_due(candidate)).map(|(key, _)| key)
    }

    /// Whether there are no candidates.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Timestamp = Timestamp(1_000_000);

    fn key(number: usize) -> Key {
        let mut bytes = [0; 32];
        bytes[..8].copy_from_slice(&(number as u64).to_be_bytes());
        Key(bytes)
    }

    fn due(candidates: &Candidates) -> Vec<Key> {
        candidates.due(false, NOW).copied().collect()
    }

    #[test]
    fn referrals_are_limited_per_peer_and_in_total() {
        let mut candidates = Candidates::default();
        (1_000..2_000).for_each(|host| candidates.add_referral(key(host), key(1)));
        assert_eq!(due(&candidates).len(), REFERRALS_PER_PEER_MAX);
        candidates.add_referral(key(5_000), key(2));
        assert_eq!(due(&candidates).len(), REFERRALS_PER_PEER_MAX + 1);
        for peer in 3..100 {
            (0..50).for_each(|host| candidates.add_referral(key(10_000 * peer + host), key(peer)));
        }
        assert_eq!(due(&candidates).len(), REFERRALS_MAX);
        // The coordinator's candidates evict referrals if necessary.
        (1_000_000..1_000_000 + CANDIDATES_MAX).for_each(|host| candidates.add_trusted(key(host)));
        assert_eq!(due(&candidates).len(), CANDIDATES_MAX);
        assert!(due(&candidates).iter().all(|it| *it >= key(1_000_000)));
        candidates.add_trusted(key(1));
        candidates.add_referral(key(2), key(1));
        assert_eq!(due(&candidates).len(), CANDIDATES_MAX);
    }

    #[test]
    fn repeated_referral_does_not_cause_a_redial() {
        let mut candidates = Candidates::default();
        candidates.add_referral(key(9), key(1));
        candidates.dialled(&key(9), NOW);
        candidates.add_referral(key(9), key(2));
        assert_eq!(due(&candidates), []);
        let later = NOW.plus(DIAL_AGAIN);
        assert_eq!(candidates.due(false, later).count(), 1);
        // A host with the complete blob does not redial.
        assert_eq!(candidates.due(true, later).count(), 0);
        // A mention by the coordinator makes the candidate due again.
        candidates.add_trusted(key(9));
        assert_eq!(due(&candidates), [key(9)]);
    }
}
