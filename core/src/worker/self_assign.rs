//! Self-assignment: during a coordinator outage, an idle host picks units itself, and publishes
//! commitments to its results. `self_assign/SELF_ASSIGN.md` explains why this is safe.
//!
//! Hosts divide a job's units without communicating, by rendezvous hashing: a unit belongs to the
//! host with the highest *weight*, a hash of the unit and the host's key (Thaler and Ravishankar,
//! *Using name-based mappings to increase hit rates*, IEEE/ACM Transactions on Networking 6, 1998).
//! A host that joins or leaves affects only its own units.

mod state;

use std::collections::{BTreeMap, BTreeSet};

pub use self::state::{AWAY_AFTER, Choosing, is_unnumbered, unnumbered};
use crate::base::digest::Digest;
use crate::base::key::Key;
use crate::base::splitmix::{STEP, mix};
pub use crate::trust::commitment::{Commitment, Salt};

/// Maximum unclaimed self-assigned units per host. More results would wait too long to be useful,
/// and no host should pick a large part of a job.
pub const CHOSEN_MAX: usize = 64;

/// Maximum units scanned per choice. In a larger job each host scans its own range, which holds
/// more units than it may pick.
const SCAN_MAX: u32 = 4_096;

/// Maximum peers whose weights are compared; equal to the peer table's limit on tried peers.
pub const PEERS_MAX: usize = 64;

/// Maximum completed units accepted from one peer. An honest peer never has more.
const DONE_PER_PEER_MAX: usize = CHOSEN_MAX;

/// A job from which a host chooses units itself.
#[derive(Clone, Copy, Debug)]
pub struct Offer<'a> {
    /// The digest of the job's signed manifest.
    pub manifest: &'a Digest,
    /// The number of units in the job.
    pub units_total: u32,
    /// This host's key.
    pub own: &'a Key,
    /// The keys of the other known hosts that self-assign.
    pub peers: &'a BTreeSet<Key>,
}

impl Offer<'_> {
    /// Up to `count` units to compute, in order: those for which this host has the highest weight,
    /// then those for which it ranks second. Units for which `is_done` is true are skipped.
    ///
    /// Hosts that know each other overlap only in their second choices; others may overlap
    /// anywhere. An overlap wastes time, but is safe.
    #[must_use]
    pub fn choose(&self, count: usize, is_done: impl Fn(u32) -> bool) -> Vec<u32> {
        let own = Rendezvous::new(self.manifest, self.own);
        let others = self.peers.iter().filter(|peer| *peer != self.own).take(PEERS_MAX);
        let others: Vec<_> = others.map(|peer| Rendezvous::new(self.manifest, peer)).collect();
        let from = own.scan_start(self.units_total);
        let scanned = (0..self.units_total.min(SCAN_MAX))
            .map(|step| (u64::from(from) + u64::from(step)) % u64::from(self.units_total))
            .filter_map(|index| u32::try_from(index).ok());
        let mut first_choice = Vec::new();
        let mut second_choice = Vec::new();
        for index in scanned {
            let weight = own.weight(index);
            let heavier =
                others.iter().filter(|other| other.weight(index) > weight).take(2).count();
            let choice = match heavier {
                0 => &mut first_choice,
                1 if second_choice.len() < count => &mut second_choice,
                _ => continue,
            };
            // Checked last, because it is the most expensive test.
            if !is_done(index) {
                choice.push(index);
            }
            if first_choice.len() >= count {
                break;
            }
        }
        first_choice.into_iter().chain(second_choice).take(count).collect()
    }
}

/// Computes one host's weights for the units of one job.
#[derive(Clone, Copy, Debug)]
struct Rendezvous(u64);

impl Rendezvous {
    fn new(manifest: &Digest, host: &Key) -> Self {
        let mut hasher = blake3::Hasher::new();
        hasher.update(b"manyhands rendezvous v2\0");
        hasher.update(manifest.as_bytes()).update(host.as_bytes());
        let [a, b, c, d, e, f, g, h, ..]: [u8; 32] = hasher.finalize().into();
        Self(u64::from_le_bytes([a, b, c, d, e, f, g, h]))
    }

    /// The host's weight for a unit. A choice computes thousands, so this uses a fast mixer instead
    /// of a cryptographic hash. An attacker gains nothing from high weights.
    fn weight(self, index: u32) -> u64 {
        mix_next(self.0 ^ mix_next(index.into()))
    }

    /// The first unit to scan, so that hosts scan different ranges of a large job.
    fn scan_start(self, units_total: u32) -> u32 {
        let offset = self.weight(u32::MAX).checked_rem(units_total.into());
        offset.and_then(|offset| u32::try_from(offset).ok()).unwrap_or(0)
    }
}

/// One step of `SplitMix64`.
fn mix_next(z: u64) -> u64 {
    mix(z.wrapping_add(STEP))
}

/// The units of a job that each peer claims to have completed. Only a peer's first [`CHOSEN_MAX`]
/// count, so that no peer can mark the entire job as done.
#[derive(Clone, Debug, Default)]
pub struct Done {
    by_peer: BTreeMap<Key, BTreeSet<u32>>,
}

impl Done {
    /// Records a peer's verified commitment. Returns `true` if it was new and within the limits.
    pub fn hear(&mut self, commitment: &Commitment) -> bool {
        if !self.by_peer.contains_key(&commitment.host) && self.by_peer.len() >= PEERS_MAX {
            return false;
        }
        let units = self.by_peer.entry(commitment.host).or_default();
        units.len() < DONE_PER_PEER_MAX && units.insert(commitment.unit)
    }

    /// Whether any peer claims to have completed the unit.
    #[must_use]
    pub fn has(&self, unit: u32) -> bool {
        self.by_peer.values().any(|units| units.contains(&unit))
    }
}

#[cfg(test)]
mod tests;
