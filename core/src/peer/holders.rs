//! Tracks which hosts claim to hold which blobs. Both the tracker and peers use it.

use std::collections::{BTreeMap, BTreeSet};

#[doc(hidden)]
pub use self::ClaimError as NoRoom;
use super::address::Subnet;
use crate::base::digest::Digest;
use crate::base::key::Key;
use crate::base::time::{Span, Timestamp};

/// Maximum holders stored per blob.
pub const HOLDERS_MAX: usize = 64;
/// Maximum holders per blob in one public subnet.
pub const HOLDERS_SUBNET_MAX: usize = 8;
/// A claim expires after this time unless it is renewed.
pub const HOLDER_LIFE: Span = Span::minutes(15);

/// Why a claim was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ClaimError {
    /// The limit of tracked blobs is reached.
    #[error("the coordinator cannot track any more files for sharing between workers")]
    Blobs,
    /// The blob has [`HOLDERS_MAX`] holders.
    #[error("{HOLDERS_MAX} workers already offer this file, so no more are listed")]
    Holders,
    /// The blob has [`HOLDERS_SUBNET_MAX`] holders in the claimant's subnet.
    #[error(
        "the limit of {HOLDERS_SUBNET_MAX} workers in one subnet offering this file is reached"
    )]
    Subnet,
}

#[derive(Clone, Copy, Debug)]
struct Claim {
    subnet: Option<Subnet>,
    at: Timestamp,
}

/// Blobs and their holders.
#[derive(Clone, Debug)]
pub struct Holders {
    blobs_max: usize,
    blobs: BTreeMap<Digest, BTreeMap<Key, Claim>>,
}

impl Holders {
    /// Creates an empty index for up to `blobs_max` blobs.
    #[must_use]
    pub fn new(blobs_max: usize) -> Self {
        Self { blobs_max, blobs: BTreeMap::new() }
    }

    /// Records or renews a host's claim to be in a blob's swarm. The caller must have checked that
    /// the host was leased a unit that reads or writes the blob. `subnet` is `None` on private
    /// networks.
    ///
    /// # Errors
    /// If a limit is reached.
    pub fn claim(
        &mut self,
        blob: Digest,
        key: Key,
        subnet: Option<Subnet>,
        now: Timestamp,
    ) -> Result<(), ClaimError> {
        if !self.blobs.contains_key(&blob) && self.blobs.len() >= self.blobs_max {
            self.forget(now);
            if self.blobs.len() >= self.blobs_max {
                return Err(ClaimError::Blobs);
            }
        }
        let claims = self.blobs.entry(blob).or_default();
        claims.retain(|_, claim| is_fresh(*claim, now));
        if !claims.contains_key(&key) {
            let in_subnet =
                claims.values().filter(|it| subnet.is_some() && it.subnet == subnet).count();
            if claims.len() >= HOLDERS_MAX {
                return Err(ClaimError::Holders);
            }
            if in_subnet >= HOLDERS_SUBNET_MAX {
                return Err(ClaimError::Subnet);
            }
        }
        claims.insert(key, Claim { subnet, at: now });
        Ok(())
    }

    /// Removes a host's claim to one blob.
    pub fn withdraw(&mut self, blob: &Digest, key: &Key) {
        let Some(claims) = self.blobs.get_mut(blob) else { return };
        claims.remove(key);
        if claims.is_empty() {
            self.blobs.remove(blob);
        }
    }

    /// Removes all claims of a host.
    pub fn leave(&mut self, key: &Key) {
        self.blobs.retain(|_, claims| {
            claims.remove(key);
            !claims.is_empty()
        });
    }

    /// The hosts with an unexpired claim to the blob.
    #[must_use]
    pub fn of(&self, blob: &Digest, now: Timestamp) -> BTreeSet<Key> {
        let claims = self.blobs.get(blob).into_iter().flatten();
        claims.filter(|(_, claim)| is_fresh(**claim, now)).map(|(key, _)| *key).collect()
    }

    /// The blobs that a host holds.
    pub fn held_by(&self, key: &Key) -> impl Iterator<Item = &Digest> {
        self.blobs.iter().filter(|(_, claims)| claims.contains_key(key)).map(|(blob, _)| blob)
    }

    /// The number of tracked blobs.
    #[must_use]
    pub fn blobs(&self) -> usize {
        self.blobs.len()
    }

    /// Removes expired claims.
    pub fn forget(&mut self, now: Timestamp) {
        self.blobs.retain(|_, claims| {
            claims.retain(|_, claim| is_fresh(*claim, now));
            !claims.is_empty()
        });
    }
}

fn is_fresh(claim: Claim, now: Timestamp) -> bool {
    now.since(claim.at) <= HOLDER_LIFE
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Timestamp = Timestamp(1_000_000_000);

    fn blob(name: u8) -> Digest {
        Digest([name; 32])
    }

    fn key(number: u16) -> Key {
        Key(Digest::of(&number.to_be_bytes()).0)
    }

    fn subnet(number: u8) -> Option<Subnet> {
        Some(Subnet::V4([198, 51, number]))
    }

    #[test]
    fn holder_expires_unless_renewed() {
        let mut holders = Holders::new(8);
        holders.claim(blob(1), key(1), subnet(1), NOW).unwrap();
        holders.claim(blob(1), key(2), subnet(2), NOW.plus(Span::minutes(10))).unwrap();
        assert_eq!(holders.of(&blob(1), NOW), BTreeSet::from([key(1), key(2)]));
        assert_eq!(holders.of(&blob(2), NOW), BTreeSet::new());
        assert_eq!(holders.of(&blob(1), NOW.plus(Span::minutes(16))), BTreeSet::from([key(2)]));
        assert_eq!(holders.held_by(&key(2)).collect::<Vec<_>>(), [&blob(1)]);
        holders.withdraw(&blob(1), &key(2));
        holders.forget(NOW.plus(Span::minutes(16)));
        assert_eq!(holders.blobs(), 0);
    }

    /// An attacker with one subnet gets an eighth of the entries. False claims are harmless, since
    /// each piece is verified.
    #[test]
    fn one_subnet_cannot_fill_all_entries() {
        let mut holders = Holders::new(8);
        let flood = (0..1_000).filter(|n| holders.claim(blob(1), key(*n), subnet(1), NOW).is_ok());
        assert_eq!(flood.count(), HOLDERS_SUBNET_MAX);
        assert_eq!(holders.claim(blob(1), key(2_000), subnet(1), NOW), Err(ClaimError::Subnet));
        assert_eq!(holders.claim(blob(1), key(2_000), subnet(2), NOW), Ok(()));
        // Renewals always succeed, and hosts on private networks have no subnet limit.
        assert_eq!(holders.claim(blob(1), key(0), subnet(1), NOW), Ok(()));
        let lan = (3_000..4_000).filter(|n| holders.claim(blob(1), key(*n), None, NOW).is_ok());
        assert_eq!(lan.count(), HOLDERS_MAX - HOLDERS_SUBNET_MAX - 1);
        assert_eq!(holders.claim(blob(1), key(5_000), None, NOW), Err(ClaimError::Holders));
    }

    #[test]
    fn expired_blobs_free_capacity() {
        let mut holders = Holders::new(2);
        holders.claim(blob(1), key(1), None, NOW).unwrap();
        holders.claim(blob(2), key(1), None, NOW).unwrap();
        assert_eq!(holders.claim(blob(3), key(1), None, NOW), Err(ClaimError::Blobs));
        let later = NOW.plus(HOLDER_LIFE).plus(Span(1));
        assert_eq!(holders.claim(blob(3), key(1), None, later), Ok(()));
        assert_eq!(holders.blobs(), 1);
    }
}
